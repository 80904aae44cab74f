{{- define "moldau.labels" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "moldau.domain" -}}
{{ .Release.Name }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "moldau.controllers" -}}
{{ min .Values.controllers .Values.nodes }}
{{- end }}

{{/* The settings that all nodes share, as YAML. */}}
{{- define "moldau.settings" -}}
{{- $voters := list }}
{{- range until (include "moldau.controllers" . | int) }}
{{- $voters = append $voters (printf "%d@%s-%d.%s:9093" . $.Release.Name . (include "moldau.domain" $)) }}
{{- end }}
{{- $protocol := ternary "SSL" "PLAINTEXT" (ne .Values.tls.secretName "") }}
{{- $replicas := min 3 .Values.nodes }}
controller.quorum.voters: {{ join "," $voters | quote }}
controller.listener.names: CONTROLLER
inter.broker.listener.name: NODES
listener.security.protocol.map: {{ printf "CLIENTS:%[1]s,NODES:%[1]s,CONTROLLER:%[1]s" $protocol | quote }}
log.dirs: /var/lib/moldau/data
default.replication.factor: {{ $replicas }}
offsets.topic.replication.factor: {{ $replicas }}
transaction.state.log.replication.factor: {{ $replicas }}
min.insync.replicas: {{ max 1 (sub $replicas 1) }}
transaction.state.log.min.isr: {{ max 1 (sub $replicas 1) }}
broker.heartbeat.interval.ms: 500
broker.session.timeout.ms: 3000
{{- if .Values.tls.secretName }}
config.providers: dir
config.providers.dir.class: org.apache.kafka.common.config.provider.DirectoryConfigProvider
ssl.keystore.type: PEM
ssl.keystore.key: ${dir:/etc/moldau/tls:tls.key}
ssl.keystore.certificate.chain: ${dir:/etc/moldau/tls:tls.crt}
ssl.truststore.type: PEM
ssl.truststore.location: /etc/moldau/tls/ca.crt
listener.name.nodes.ssl.client.auth: required
listener.name.controller.ssl.client.auth: required
{{- end }}
{{- end }}
