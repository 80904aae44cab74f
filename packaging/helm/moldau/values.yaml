image:
  repository: moldau
  tag: ""  # default: the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: []

# All nodes are brokers. The first ones are controllers too; their number cannot change after the installation.
nodes: 3
controllers: 3

clusterDomain: cluster.local
# Default: derived from the namespace and the name of the release. It cannot change after the installation.
clusterId: ""

storage:
  size: 20Gi
  className: ""

# A secret with tls.crt, tls.key and ca.crt, as cert-manager writes it. All Kafka listeners then use TLS, and nodes require
# certificates from each other. The certificate must name *.<release>-nodes.<namespace>.svc.<clusterDomain> and the service
# <release>, and allow both server and client authentication.
tls:
  secretName: ""

# Further settings by their names in server.properties.
config: {}

resources: {}
nodeSelector: {}
tolerations: []
# Default: nodes prefer different machines.
affinity: {}
