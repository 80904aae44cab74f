separateControllers:
  enabled: true
  resources: {requests: {memory: 256Mi}}
monitoring: {podMonitor: true, rules: true, kafkaNames: true, labels: {release: prometheus}}
containerName: kafka
networkPolicy:
  enabled: true
  monitoring: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]
resources: {requests: {cpu: 1, memory: 4Gi}, limits: {memory: 4Gi}}
topologySpreadConstraints: [{maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway}]
podLabels: {team: data}
podAnnotations: {example.com/owner: data}
extraEnv: [{name: TOKEN_KEY, valueFrom: {secretKeyRef: {name: tokens, key: key}}}]
extraVolumes: [{name: audit, emptyDir: {}}]
extraVolumeMounts: [{name: audit, mountPath: /var/log/moldau}]
config:
  config.providers: env
  config.providers.env.class: org.apache.kafka.common.config.provider.EnvVarConfigProvider
  delegation.token.secret.key: ${env:TOKEN_KEY}
  moldau.audit.file: /var/log/moldau/audit.json
