{{- if .Values.external.type }}
{{- $external := .Values.external }}
{{- $port := include "moldau.externalPort" $external | int }}
{{- range $at, $id := prepend (until (int .Values.nodes) | toStrings) "bootstrap" }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $.Release.Name }}-external-{{ $id }}
  labels: {{- include "moldau.labels" $ | nindent 4 }}
  {{- with $external.annotations }}
  annotations: {{ toJson . | replace "{id}" $id }}
  {{- end }}
spec:
  type: {{ $external.type }}
  externalTrafficPolicy: {{ $external.trafficPolicy }}
  # A broker that is not in sync still leads partitions and coordinates groups.
  publishNotReadyAddresses: true
  selector:
    {{- include "moldau.labels" $ | nindent 4 }}
    {{- if $at }}
    statefulset.kubernetes.io/pod-name: {{ $.Release.Name }}-{{ $id }}
    {{- end }}
  {{- if eq $external.type "NodePort" }}
  ports:
    - {name: external, port: 9095, nodePort: {{ add $port $at }}}
  {{- else }}
  ports:
    - {name: external, port: {{ $port }}, targetPort: 9095}
  {{- with $external.sourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  {{- end }}
{{- end }}
{{- end }}
