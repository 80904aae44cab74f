{{- /* A tool that only renders the chart finds no StatefulSet, so there the job runs before each change. */}}
{{- $present := dig "spec" "replicas" -1 (lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name) | int }}
{{- if or (lt $present 0) (gt $present (int .Values.nodes)) }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-check
  labels: {{ include "moldau.jobLabels" . }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 240
  ttlSecondsAfterFinished: 600
  template: {{- include "moldau.jobPod" (dict "root" . "name" "check" "script" "moldau.removalScript" "sources" list) | nindent 4 }}
{{- end }}
