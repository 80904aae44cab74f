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
---
# The names of the nodes. They must resolve before a node is ready, because it needs the others to become so.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-nodes
  labels: {{- include "moldau.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "moldau.labels" . | nindent 4 }}
  ports:
    - {name: clients, port: 9092}
    - {name: controller, port: 9093}
    - {name: nodes, port: 9094}
    - {name: http, port: 9644}
