{{- if .Values.networkPolicy.enabled }}
{{- $namespace := list (dict "podSelector" dict) }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "moldau.labels" . | nindent 4 }}
spec:
  podSelector: {{- include "moldau.nodeSelection" (dict "root" .) | nindent 4 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 9093}, {port: 9094}]
      from:
        - podSelector: {{- include "moldau.nodeSelection" (dict "root" .) | nindent 12 }}
    - ports:
        - port: 9092
        {{- if .Values.registry.enabled }}
        - port: 8081
        {{- end }}
        {{- if .Values.console.enabled }}
        - port: 8080
        {{- end }}
      from:
        # Registry, console and the job are clients too.
        - podSelector: {{- include "moldau.nodeSelection" (dict "root" . "also" (list "-apply")) | nindent 12 }}
        {{- range .Values.networkPolicy.clients | default $namespace }}
        - {{ toJson . }}
        {{- end }}
    - ports: [{port: 9644}]
      from: {{ .Values.networkPolicy.monitoring | default $namespace | toJson }}
    {{- if .Values.external.type }}
    - ports: [{port: 9095}]
    {{- end }}
{{- end }}
