{{- $monitoring := .Values.monitoring | default dict }}
{{- $labels := merge (include "moldau.labels" . | fromYaml) ($monitoring.labels | default dict) }}
{{- if $monitoring.podMonitor }}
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
      interval: {{ $monitoring.interval | default "30s" }}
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
