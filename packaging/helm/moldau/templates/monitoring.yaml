{{- $monitoring := .Values.monitoring }}
{{- $labels := merge (include "moldau.labels" . | fromYaml) ($monitoring.labels | default dict) }}
{{- if $monitoring.podMonitor }}
{{- if .Values.auth.secretName }}
---
# The Prometheus operator reads a user's name only from a secret.
apiVersion: v1
kind: Secret
metadata:
  name: {{ .Release.Name }}-metrics-user
  labels: {{- include "moldau.labels" . | nindent 4 }}
data: {username: {{ b64enc "metrics" }}}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ .Release.Name }}
  labels: {{ toJson $labels }}
spec:
  selector: {{- include "moldau.nodeSelection" (dict "root" .) | nindent 4 }}
  podMetricsEndpoints:
    - port: http
      path: /metrics
      interval: {{ $monitoring.interval }}
      {{- with .Values.tls.secretName }}
      scheme: https
      tlsConfig:
        ca: {secret: {name: {{ quote . }}, key: ca.crt}}
        serverName: {{ quote $.Release.Name }}
      {{- end }}
      {{- with .Values.auth.secretName }}
      basicAuth:
        username: {name: {{ $.Release.Name }}-metrics-user, key: username}
        password: {name: {{ quote . }}, key: metrics-password}
      {{- end }}
      relabelings:
        # The alerts and the dashboard select this job. A pod's name outlasts its address.
        - {action: replace, targetLabel: job, replacement: moldau}
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_namespace, __meta_kubernetes_pod_name], separator: /}
        {{- if $monitoring.kafkaNames }}
        # Strimzi's dashboards select by these. As labels of the pods they would attract Strimzi's operator.
        - {action: replace, targetLabel: kubernetes_pod_name, sourceLabels: [__meta_kubernetes_pod_name]}
        - {action: replace, targetLabel: container, replacement: kafka}
        - {action: replace, targetLabel: strimzi_io_cluster, replacement: {{ quote .Release.Name }}}
        - {action: replace, targetLabel: strimzi_io_name, replacement: {{ .Release.Name }}-kafka}
        {{- end }}
{{- end }}
{{- if $monitoring.rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ .Release.Name }}
  labels: {{ toJson $labels }}
spec:
  {{- /* The file is a link to config/prometheus-alerts.yml; `helm package` includes its content. */}}
  {{- .Files.Get "files/alerts.yml" | nindent 2 }}
{{- end }}
