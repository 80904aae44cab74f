nodes: 4
auth: {secretName: logins}
tls: {secretName: tls}
external:
  type: LoadBalancer
  host: kafka-{id}.example.com
  tlsSecretName: public
  sourceRanges: [192.0.2.0/24]
  annotations: {external-dns.alpha.kubernetes.io/hostname: "kafka-{id}.example.com"}
rack: {enabled: true, names: [a, b, c, a]}
