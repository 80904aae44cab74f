# Clients begin here.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "moldau.labels" . | nindent 4 }}
spec:
  # Readiness means "in sync". Without a quorum no node is ready, although all serve.
  publishNotReadyAddresses: true
  selector: {{- include "moldau.labels" . | nindent 4 }}
  ports:
    - {name: clients, port: 9092}
    {{- if .Values.registry.enabled }}
    # For the commands in pods, which must also work before any node is ready.
    - {name: registry, port: 8081}
    {{- end }}
{{- range include "moldau.pools" . | fromYaml }}
---
# The names of the nodes. They must resolve before a node is ready, because it needs the others to become so.
apiVersion: v1
kind: Service
metadata:
  name: {{ .service }}
  labels: {{ toJson .labels }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ toJson .labels }}
  ports:
    {{- if .isBroker }}
    - {name: clients, port: 9092}
    {{- end }}
    - {name: controller, port: 9093}
    {{- if .isBroker }}
    - {name: nodes, port: 9094}
    {{- end }}
    - {name: http, port: 9644}
{{- end }}
{{- range $name, $port := dict "registry" 8081 "console" 8080 }}
{{- if (get $.Values $name).enabled }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $.Release.Name }}-{{ $name }}
  labels: {{- include "moldau.labels" $ | nindent 4 }}
spec:
  {{- if eq $name "console" }}
  # A login is known to one node only.
  sessionAffinity: ClientIP
  {{- end }}
  selector: {{- include "moldau.labels" $ | nindent 4 }}
  ports:
    - {name: {{ $name }}, port: {{ $port }}}
{{- end }}
{{- end }}
