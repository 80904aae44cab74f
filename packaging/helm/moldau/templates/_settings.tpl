{{/* The chart's settings for the nodes of .pool, as YAML. */}}
{{- define "moldau.defaultSettings" -}}
{{- $values := .root.Values }}
{{- $external := and .pool.isBroker $values.external.type }}
{{- $externalTls := and $external $values.external.tlsSecretName }}
{{- $protocols := printf "CLIENTS:%[1]s,NODES:%[1]s,CONTROLLER:%[1]s" (include "moldau.protocol" (dict "root" .root "tls" $values.tls.secretName)) }}
{{- $replicas := min 3 $values.nodes }}
controller.quorum.voters: {{ include "moldau.voters" .root | quote }}
controller.listener.names: CONTROLLER
inter.broker.listener.name: NODES
listener.security.protocol.map: {{ $protocols }}
  {{- if $external }},EXTERNAL:{{ include "moldau.protocol" (dict "root" .root "tls" (or $externalTls $values.tls.secretName)) }}{{ end }}
log.dirs: {{ range $at, $claim := .pool.claims }}{{ if $at }},{{ end }}{{ $claim.path }}/data{{ end }}
default.replication.factor: {{ $replicas }}
offsets.topic.replication.factor: {{ $replicas }}
transaction.state.log.replication.factor: {{ $replicas }}
share.coordinator.state.topic.replication.factor: {{ $replicas }}
min.insync.replicas: {{ max 1 (sub $replicas 1) }}
transaction.state.log.min.isr: {{ max 1 (sub $replicas 1) }}
share.coordinator.state.topic.min.isr: {{ max 1 (sub $replicas 1) }}
broker.heartbeat.interval.ms: 500
broker.session.timeout.ms: 3000
moldau.address.cache.ms: {{ int $values.addressCacheSeconds | mul 1000 }}
{{- if $values.monitoring.kafkaNames }}
moldau.metrics.kafka.names: true
{{- end }}

{{- if or $values.tls.secretName $externalTls $values.auth.secretName }}
{{- if not (hasKey ($values.config | default dict) "listener.security.protocol.map") }}
# Also on controllers, whose own listener admits only nodes.
moldau.http.security: CLIENTS
{{- end }}
config.providers: dir
config.providers.dir.class: org.apache.kafka.common.config.provider.DirectoryConfigProvider
{{- end }}
{{- if $values.tls.secretName }}
ssl.keystore.type: PEM
ssl.keystore.key: ${dir:/etc/moldau/tls:tls.key}
ssl.keystore.certificate.chain: ${dir:/etc/moldau/tls:tls.crt}
ssl.truststore.type: PEM
ssl.truststore.location: /etc/moldau/tls/ca.crt
listener.name.nodes.ssl.client.auth: required
listener.name.controller.ssl.client.auth: required
{{- end }}
{{- if $externalTls }}
listener.name.external.ssl.keystore.type: PEM
listener.name.external.ssl.keystore.key: ${dir:/etc/moldau/external-tls:tls.key}
listener.name.external.ssl.keystore.certificate.chain: ${dir:/etc/moldau/external-tls:tls.crt}
# No other node connects here, so the names may follow the number of brokers.
listener.name.external.ssl.allow.dn.changes: true
listener.name.external.ssl.allow.san.changes: true
{{- end }}

{{- if $values.auth.secretName }}
authorizer.class.name: org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users: User:node;User:admin
sasl.enabled.mechanisms: PLAIN
sasl.mechanism.inter.broker.protocol: PLAIN
sasl.mechanism.controller.protocol: PLAIN
listener.name.controller.plain.sasl.jaas.config: ${dir:/run/moldau:nodes.jaas}
{{- if .pool.isBroker }}
listener.name.nodes.plain.sasl.jaas.config: ${dir:/run/moldau:nodes.jaas}
{{- end }}
listener.name.clients.sasl.enabled.mechanisms: SCRAM-SHA-512,SCRAM-SHA-256,PLAIN
listener.name.clients.plain.sasl.jaas.config: ${dir:/run/moldau:clients.jaas}
{{- if $external }}
listener.name.external.sasl.enabled.mechanisms: SCRAM-SHA-512,SCRAM-SHA-256
{{- end }}
{{- end }}

{{- if $values.tiering.bucket }}
remote.log.storage.system.enable: true
rsm.config.storage.backend.class: io.aiven.kafka.tieredstorage.storage.s3.S3Storage
rsm.config.storage.s3.bucket.name: {{ quote $values.tiering.bucket }}
rsm.config.storage.s3.region: {{ quote $values.tiering.region }}
{{- with $values.tiering.endpoint }}
rsm.config.storage.s3.endpoint.url: {{ quote . }}
rsm.config.storage.s3.path.style.access.enabled: true
{{- end }}
{{- with $values.tiering.prefix }}
rsm.config.key.prefix: {{ quote . }}
{{- end }}
{{- end }}

{{- if and .pool.isBroker $values.tables.catalogUri }}
moldau.tables.catalog.uri: {{ quote $values.tables.catalogUri }}
{{- with $values.tables.warehouse }}
moldau.tables.catalog.warehouse: {{ quote . }}
{{- end }}
{{- end }}

{{- if and .pool.isBroker $values.registry.enabled }}
moldau.registry.listener: ":8081"
moldau.registry.security: CLIENTS
{{- end }}
{{- if and .pool.isBroker $values.console.enabled }}
moldau.console.listener: ":8080"
moldau.console.security: CLIENTS
moldau.console.read.only: {{ $values.console.readOnly }}
{{- end }}
{{- end }}

{{/* A value as a setting has it. JSON keeps large numbers from being written with an exponent. */}}
{{- define "moldau.settingText" -}}
{{ kindIs "string" . | ternary . (toJson .) }}
{{- end }}

{{/* The variables with the chart's settings and those of `config`. */}}
{{- define "moldau.settings" -}}
{{- $settings := include "moldau.defaultSettings" . | fromYaml }}
{{- /* The nodes need the chart's entries of these lists. */}}
{{- $separators := dict "config.providers" "," "super.users" ";" }}
{{- range $name, $value := .root.Values.config }}
{{- $separator := get $separators $name }}
{{- if kindIs "slice" $value }}
{{- $texts := list }}
{{- range $value }}{{ $texts = include "moldau.settingText" . | append $texts }}{{ end }}
{{- $value = join ($separator | default ",") $texts }}
{{- end }}
{{- if kindIs "map" $value }}
{{- fail (printf "config.%s is a map; escape the dots of a setting, as in --set 'config.num\\.partitions=6'" $name) }}
{{- else if and $separator (hasKey $settings $name) }}
{{- $_ := printf "%s%s%s" (get $settings $name) $separator $value | splitList $separator | compact | uniq | join $separator | set $settings $name }}
{{- else if or $.pool.isBroker (not (regexMatch "^(moldau\\.(registry|console)\\.|log\\.dirs$)" $name)) }}
{{- $_ := set $settings $name $value }}
{{- end }}
{{- end }}
{{- include "moldau.checkSettings" (dict "root" .root "pool" .pool "settings" $settings) }}
{{- range $name, $value := $settings }}
- name: KAFKA_CFG_{{ $name | replace "_" "__" | replace "-" "___" | replace "." "_" | upper }}
  value: {{ include "moldau.settingText" $value | quote }}
{{- end }}
{{- end }}
