{{/*
`helm upgrade --reuse-values` takes the defaults from the release's former chart. So templates must work without the values
that the last release lacked: they write (.Values.section).key and repeat the default.
*/}}

{{- define "moldau.labels" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* Selects the brokers, the controllers, and the pods with the suffixes in .also. */}}
{{- define "moldau.nodeSelection" -}}
matchLabels: {app.kubernetes.io/instance: {{ .root.Release.Name | quote }}}
matchExpressions:
  - key: app.kubernetes.io/name
    operator: In
    values:
      {{- range concat (list "" "-controller") (.also | default list) }}
      - {{ $.root.Chart.Name }}{{ . }}
      {{- end }}
{{- end }}

{{- define "moldau.controllers" -}}
{{ if .Values.separateControllers.enabled }}{{ int .Values.controllers }}{{ else }}{{ min .Values.controllers .Values.nodes }}{{ end }}
{{- end }}

{{/*
The groups of pods, each with a StatefulSet: `brokers`, and `controllers` if these are separate. The brokers' selector is
immutable, so other pods differ in the label app.kubernetes.io/name.
*/}}
{{- define "moldau.pools" -}}
{{- $suffix := printf "%s.svc.%s" .Release.Namespace .Values.clusterDomain }}
brokers:
  isBroker: true
  name: {{ .Release.Name | quote }}
  service: {{ .Release.Name }}-nodes
  domain: {{ .Release.Name }}-nodes.{{ $suffix }}
  labels: {{- include "moldau.labels" . | nindent 4 }}
  replicas: {{ int .Values.nodes }}
  firstId: 0
  requests: {cpu: 250m, memory: 512Mi}
  {{- pick .Values "resources" "nodeSelector" "tolerations" "affinity" | toYaml | nindent 2 }}
  claims:
    {{- range prepend (.Values.storage.additional | default list) (dict "name" "data") }}
    - name: {{ .name | quote }}
      path: /var/lib/moldau{{ if ne .name "data" }}-{{ .name }}{{ end }}
      size: {{ .size | default $.Values.storage.size | toJson }}
      className: {{ .className | default $.Values.storage.className | toJson }}
    {{- end }}
{{- if .Values.separateControllers.enabled }}
{{- $own := .Values.separateControllers }}
controllers:
  isBroker: false
  name: {{ .Release.Name }}-controller
  service: {{ .Release.Name }}-controllers
  domain: {{ .Release.Name }}-controllers.{{ $suffix }}
  labels:
    app.kubernetes.io/name: {{ .Chart.Name }}-controller
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
  replicas: {{ int .Values.controllers }}
  firstId: 1000
  requests: {cpu: 100m, memory: 128Mi}
  resources: {{ $own.resources | default dict | toJson }}
  {{- range list "nodeSelector" "tolerations" "affinity" }}
  {{ . }}: {{ get $own . | default (get $.Values .) | toJson }}
  {{- end }}
  claims:
    - name: data
      path: /var/lib/moldau
      size: {{ $own.storage.size | toJson }}
      className: {{ $own.storage.className | default .Values.storage.className | toJson }}
{{- end }}
{{- end }}

{{- define "moldau.voters" -}}
{{- $pools := include "moldau.pools" . | fromYaml }}
{{- $pool := $pools.controllers | default $pools.brokers }}
{{- range until (include "moldau.controllers" . | int) }}
{{- if . }},{{ end }}{{ add $pool.firstId . }}@{{ $pool.name }}-{{ . }}.{{ $pool.domain }}:9093
{{- end }}
{{- end }}

{{/* The security protocol of a listener. Takes the root and `tls`, the name of its secret. */}}
{{- define "moldau.protocol" -}}
{{ if .root.Values.auth.secretName }}SASL_{{ end }}{{ if .tls }}SSL{{ else }}PLAINTEXT{{ end }}
{{- end }}

{{- define "moldau.externalPort" -}}
{{ if eq .type "NodePort" }}{{ .nodePort | int }}{{ else }}{{ .port | int }}{{ end }}
{{- end }}

{{/* The variables by which commands in a pod find the cluster and its registry. */}}
{{- define "moldau.clientVariables" -}}
- name: MOLDAU_COMMAND_CONFIG
  value: /run/moldau/client.properties
{{- if .Values.registry.enabled }}
- name: MOLDAU_REGISTRY
  value: http{{ if .Values.tls.secretName }}s{{ end }}://{{ .Release.Name }}:8081
{{- end }}
{{- end }}

{{/* The fields that the pods of nodes and of the job share. */}}
{{- define "moldau.podFields" -}}
{{- $context := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" }}
{{- $user := .Values.userId }}
{{- if not (kindIs "string" $user) }}
{{- $context = merge $context (dict "runAsUser" $user "fsGroup" $user) }}
{{- end -}}
enableServiceLinks: false
automountServiceAccountToken: false
securityContext: {{ mergeOverwrite $context (.Values.podSecurityContext | default dict) | toJson }}
imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
{{- with .Values.serviceAccountName }}
serviceAccountName: {{ quote . }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- end }}

{{/*
The pod of a job that is a client of the cluster. Takes the root, `name`, `script`, and further `sources` of files below /etc/moldau.
All jobs have the labels of `apply`, which the network policy lets in.
*/}}
{{- define "moldau.jobPod" -}}
{{- $job := . }}
{{- with .root -}}
metadata:
  labels: {{ merge dict (include "moldau.jobLabels" . | fromJson) (.Values.podLabels | default dict) | toJson }}
  {{- with .Values.podAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- include "moldau.podFields" . | nindent 2 }}
  restartPolicy: Never
  nodeSelector: {{ toJson .Values.nodeSelector }}
  tolerations: {{ toJson .Values.tolerations }}
  containers:
    - name: {{ $job.name }}
      {{- include "moldau.containerFields" . | nindent 6 }}
      command:
        - sh
        - -ec
        - |
          bootstrap={{ .Release.Name }}:9092
          {{- include "moldau.clientScript" . | nindent 10 }}
          {{- include $job.script . | nindent 10 }}
      env:
        {{- include "moldau.clientVariables" . | nindent 8 }}
      resources: {{ .Values.apply.resources | default (dict "requests" (dict "cpu" "50m" "memory" "64Mi")) | toJson }}
      volumeMounts:
        - {name: run, mountPath: /run/moldau}
        - {name: files, mountPath: /etc/moldau, readOnly: true}
  {{- /* Neither the nodes' key nor their password. */}}
  {{- $sources := $job.sources }}
  {{- with .Values.tls.secretName }}
  {{- $sources = include "moldau.fileSource" (list "secret" . "ca.crt" "tls/ca.crt") | fromJson | append $sources }}
  {{- end }}
  {{- with .Values.auth.secretName }}
  {{- $sources = include "moldau.fileSource" (list "secret" . "admin-password" "auth/admin-password") | fromJson | append $sources }}
  {{- end }}
  volumes:
    - {name: run, emptyDir: {medium: Memory, sizeLimit: 1Mi}}
    - {name: files, projected: {sources: {{ toJson $sources }}}}
{{- end }}
{{- end }}

{{- define "moldau.jobLabels" -}}
{{ dict "app.kubernetes.io/name" (printf "%s-apply" .Chart.Name) "app.kubernetes.io/instance" .Release.Name | toJson }}
{{- end }}

{{/* A file of a projected volume. Takes a list: the kind of object, its name, the key and the path. */}}
{{- define "moldau.fileSource" -}}
{{ dict (index . 0) (dict "name" (index . 1 | toString) "items" (list (dict "key" (index . 2) "path" (index . 3)))) | toJson }}
{{- end }}

{{- define "moldau.containerFields" -}}
{{- $context := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) "seccompProfile" (dict "type" "RuntimeDefault") -}}
image: {{ list (printf "%s:%v" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion)) .Values.image.digest | compact | join "@" | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext: {{ mergeOverwrite $context (.Values.securityContext | default dict) | toJson }}
{{- end }}
