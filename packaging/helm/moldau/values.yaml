# docs/start/kubernetes.md explains these values with examples.

image:
  repository: moldau
  tag: ""  # default: the chart's appVersion
  digest: ""  # such as sha256:…; it wins over the tag
  pullPolicy: IfNotPresent
  pullSecrets: []

# The number of brokers. The first ones are controllers too, unless the controllers are separate.
nodes: 3
# The number of controllers cannot change after the installation.
controllers: 3

# Controllers in pods of their own, with the node ids from 1000. This cannot change after the installation.
separateControllers:
  enabled: false
  storage:
    size: 5Gi
    className: ""  # default: storage.className
  resources: {}  # default: requests of 100m and 128Mi
  # Default: the values of the brokers.
  nodeSelector: {}
  tolerations: []
  affinity: {}

clusterDomain: cluster.local
# How long clients may use the former address of a pod: 30 s in CoreDNS, and 30 s more in Java. A rollout waits so long for each pod.
addressCacheSeconds: 60
# Default: derived from the namespace and the name of the release. It cannot change after the installation.
clusterId: ""

storage:
  size: 20Gi
  className: ""  # default: the default storage class, which EKS lacks
  # Further volumes of each broker, such as {name: disk2, size: 100Gi, className: fast}. Size and class default to those above.
  additional: []

# A secret with tls.crt, tls.key and ca.crt, as cert-manager writes it. All Kafka listeners and /metrics then use TLS, and nodes
# require certificates from each other. The certificate must name *.<release>-nodes.<namespace>.svc.<clusterDomain> and the service
# <release>, and allow both server and client authentication. A renewal needs no restart.
tls:
  secretName: ""

# A secret with the keys admin-password and node-password. All Kafka listeners and /metrics then require a login, and ACLs apply.
# With the key metrics-password, Prometheus logs in as the user `metrics`.
auth:
  secretName: ""

# The state that `moldau apply` establishes after each installation and upgrade.
apply:
  # Takes the sections of its file: config, topics, groups, users, acls, quotas, schemaCompatibility, schemas and keep.
  # A user is written as {name: alice, secretName: alice}; optional are key (default: password) and mechanisms.
  # `prune` deletes the undeclared objects of the sections that are present, topics too. To remove all users, write `users: []`.
  prune: false
  timeoutSeconds: 240
  resources: {}  # default: requests of 50m and 64Mi

# A listener for clients outside Kubernetes, with one service for each broker and one for the first connection.
external:
  type: ""  # NodePort or LoadBalancer
  # The name that brokers advertise; {id} stands for the node id. Default for NodePort: the address of the pod's machine.
  host: ""
  # In place of `host`: one name or address for each broker.
  hosts: []
  # LoadBalancer: the port of all services.
  port: 9095
  # NodePort: the port for the first connection. Broker N has this port + 1 + N.
  nodePort: 30095
  # Of the services. In values, {id} stands for the node id or for "bootstrap".
  annotations: {}
  # LoadBalancer: the networks that may connect.
  sourceRanges: []
  trafficPolicy: Cluster
  # A secret with tls.crt and tls.key for this listener. Default: tls.secretName.
  tlsSecretName: ""
  # Must be true for this listener to open without auth.secretName.
  allowWithoutLogin: false

# Spreads the pods over zones, and gives each broker its zone as broker.rack.
rack:
  enabled: false
  # The label of machines that names the zone. Kubernetes 1.35 and later copy this one to pods.
  label: topology.kubernetes.io/zone
  # For pods without that label: the rack of each broker. It places no pod, so it must name the zone of the broker's volume.
  names: []

# Tiered storage and backups in a bucket of S3. Topics use it with remote.storage.enable=true.
tiering:
  bucket: ""
  region: ""
  endpoint: ""  # of another server than Amazon's, as https://host:port; the bucket then goes into the path
  prefix: ""
  # A secret with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Without it, give serviceAccountName a role.
  secretName: ""

# An Iceberg REST catalog. Topics get a table with moldau.table.mode=schema. Further settings go into `config`.
tables:
  catalogUri: ""
  warehouse: ""
  # A secret with the key `credential`, an OAuth2 client as ID:SECRET.
  secretName: ""

registry:
  enabled: false
console:
  enabled: false
  readOnly: false

monitoring:
  # Both need the Prometheus operator. `labels` are those by which your Prometheus selects its objects.
  podMonitor: false
  rules: false
  labels: {}
  interval: 30s
  # Adds the series that dashboards for Apache Kafka expect, and Strimzi's labels.
  kafkaNames: false

networkPolicy:
  enabled: false
  # Peers as in a NetworkPolicy. Default: all pods of the namespace.
  clients: []     # port 9092, registry and console
  monitoring: []  # metrics

# Further settings by their names in server.properties; Helm cannot check these names. For a password, use extraEnv and a config
# provider. After the installation, min.insync.replicas changes only by apply.config.
config: {}

# Default: requests of 250m and 512Mi, and no limits. docs/operating/sizing.md tells what a load needs.
resources: {}
nodeSelector: {}
tolerations: []
# Default: nodes prefer different machines.
affinity: {}
# Default: with rack.enabled, an even spread over zones. A constraint without a labelSelector gets that of its pods.
topologySpreadConstraints: []
priorityClassName: ""
serviceAccountName: ""
# Strimzi's panels of processor time and memory need the name kafka.
containerName: moldau
podLabels: {}
podAnnotations: {}

# The user of the processes and the group of the volumes. "auto" leaves both to the platform, as OpenShift requires.
userId: 999
# These override single fields of the chart's restrictive defaults.
podSecurityContext: {}
securityContext: {}

extraEnv: []
extraVolumes: []
extraVolumeMounts: []
