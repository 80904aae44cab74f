{{- include "moldau.checks" . }}
{{- range $pool := include "moldau.pools" . | fromYaml }}
{{- with $ }}
{{- $context := dict "root" . "pool" $pool }}
{{- $external := and $pool.isBroker .Values.external.type }}
{{- $rackLabel := .Values.rack.label }}
{{- $secrets := dict "tls" .Values.tls.secretName "auth" .Values.auth.secretName "external-tls" (and $external .Values.external.tlsSecretName) }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $pool.name }}
  labels: {{ toJson $pool.labels }}
spec:
  serviceName: {{ $pool.service }}
  replicas: {{ int $pool.replicas }}
  # No node becomes ready before a majority of the controllers runs.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{ toJson $pool.labels }}
  template:
    metadata:
      labels: {{ merge dict $pool.labels (.Values.podLabels | default dict) | toJson }}
      {{- with .Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      {{- include "moldau.podFields" . | nindent 6 }}
      terminationGracePeriodSeconds: 120
      nodeSelector: {{ $pool.nodeSelector | default dict | toJson }}
      tolerations: {{ $pool.tolerations | default list | toJson }}
      {{- if $pool.affinity }}
      affinity: {{ toJson $pool.affinity }}
      {{- else }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{ toJson $pool.labels }}
      {{- end }}
      {{- $zones := and .Values.rack.enabled (list (dict "maxSkew" 1 "topologyKey" $rackLabel "whenUnsatisfiable" "DoNotSchedule")) }}
      {{- with .Values.topologySpreadConstraints | default $zones }}
      topologySpreadConstraints:
        {{- range . }}
        - {{ set (deepCopy .) "labelSelector" (.labelSelector | default (dict "matchLabels" $pool.labels)) | toJson }}
        {{- end }}
      {{- end }}
      containers:
        - name: {{ .Values.containerName }}
          {{- include "moldau.containerFields" . | nindent 10 }}
          command:
            - sh
            - -ec
            - |
              {{- include "moldau.nodeScript" $context | nindent 14 }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            {{- if $external }}
            - name: HOST_IP
              valueFrom: {fieldRef: {fieldPath: status.hostIP}}
            {{- end }}
            {{- if and $pool.isBroker .Values.rack.enabled }}
            - name: RACK
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['{{ $rackLabel }}']"}}
            {{- end }}
            - name: CLUSTER_ID
              value: {{ .Values.clusterId | default (printf "%sA" (printf "%s/%s" .Release.Namespace .Release.Name | sha256sum | trunc 21)) | quote }}
            {{- include "moldau.clientVariables" . | nindent 12 }}
            {{- if and $pool.isBroker .Values.tiering.secretName }}
            {{- range list "AWS_ACCESS_KEY_ID" "AWS_SECRET_ACCESS_KEY" }}
            - name: {{ . }}
              valueFrom: {secretKeyRef: {name: {{ quote $context.root.Values.tiering.secretName }}, key: {{ . }}}}
            {{- end }}
            {{- end }}
            {{- if and $pool.isBroker .Values.tables.secretName }}
            - name: KAFKA_CFG_MOLDAU_TABLES_CATALOG_CREDENTIAL
              valueFrom: {secretKeyRef: {name: {{ quote .Values.tables.secretName }}, key: credential}}
            {{- end }}
            {{- with .Values.auth.secretName }}
            - name: KAFKA_CFG_MOLDAU_METRICS_PASSWORD
              valueFrom: {secretKeyRef: {name: {{ quote . }}, key: metrics-password, optional: true}}
            {{- end }}
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
            {{- include "moldau.settings" $context | trim | nindent 12 }}
          ports:
            {{- if $pool.isBroker }}
            - {name: clients, containerPort: 9092}
            {{- end }}
            - {name: controller, containerPort: 9093}
            {{- if $pool.isBroker }}
            - {name: nodes, containerPort: 9094}
            {{- end }}
            - {name: http, containerPort: 9644}
            {{- if $external }}
            - {name: external, containerPort: 9095}
            {{- end }}
            {{- if and $pool.isBroker .Values.registry.enabled }}
            - {name: registry, containerPort: 8081}
            {{- end }}
            {{- if and $pool.isBroker .Values.console.enabled }}
            - {name: console, containerPort: 8080}
            {{- end }}
          # A pod with an empty volume may wait long for the first controller, and has no open port meanwhile.
          startupProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 43200
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            timeoutSeconds: 5
            failureThreshold: 6
          # Rolling updates and the disruption budget then wait until the node's replicas are in sync.
          readinessProbe:
            httpGet: {path: /syncz, port: http}
            {{- if gt (int $pool.replicas) 1 }}
            # A new pod has a new address, and the next pod's stop makes it a leader. Publishing the address takes a moment.
            initialDelaySeconds: {{ int .Values.addressCacheSeconds | add 5 }}
            {{- end }}
            periodSeconds: 2
            timeoutSeconds: 2
            # Outlasts the election of a controller.
            failureThreshold: 3
          resources: {{ $pool.resources | default (dict "requests" $pool.requests) | toJson }}
          volumeMounts:
            {{- range $pool.claims }}
            - {name: {{ quote .name }}, mountPath: {{ .path }}}
            {{- end }}
            - {name: tmp, mountPath: /tmp}
            - {name: run, mountPath: /run/moldau}
            {{- range $name, $secret := $secrets }}
            {{- if $secret }}
            - {name: {{ $name }}, mountPath: /etc/moldau/{{ $name }}, readOnly: true}
            {{- end }}
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: run, emptyDir: {medium: Memory, sizeLimit: 1Mi}}
        {{- range $name, $secret := $secrets }}
        {{- if $secret }}
        - name: {{ $name }}
          secret:
            secretName: {{ quote $secret }}
            {{- if eq $name "auth" }}
            items: [{key: admin-password, path: admin-password}, {key: node-password, path: node-password}]
            {{- end }}
        {{- end }}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    {{- range $pool.claims }}
    - metadata: {name: {{ quote .name }}}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .className }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources: {requests: {storage: {{ toJson .size }}}}
    {{- end }}
{{- end }}
{{- end }}
