{{- range include "moldau.pools" . | fromYaml }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .name }}
  labels: {{ toJson .labels }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ toJson .labels }}
{{- end }}
