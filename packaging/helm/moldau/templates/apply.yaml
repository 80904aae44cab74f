{{- $apply := .Values.apply }}
{{- $state := omit $apply "prune" "timeoutSeconds" "resources" }}
{{- $users := list }}
{{- $sources := include "moldau.fileSource" (list "configMap" (print .Release.Name "-apply") "cluster.yaml" "apply/cluster.yaml") | fromJson | list }}
{{- range $at, $user := $apply.users }}
{{- $sources = include "moldau.fileSource" (list "secret" $user.secretName ($user.key | default "password") (print "users/" $at)) | fromJson | append $sources }}
{{- $users = set (pick $user "name" "mechanisms") "passwordFile" (printf "/etc/moldau/users/%d" $at) | append $users }}
{{- $_ := set $state "users" $users }}
{{- end }}
{{- if $state }}
{{- $labels := include "moldau.jobLabels" . | fromJson }}
{{- $timeout := $apply.timeoutSeconds | int }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-apply
  labels: {{ toJson $labels }}
data:
  cluster.yaml: {{ toYaml $state | printf "%s\n" | toJson }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-apply
  labels: {{ toJson $labels }}
  annotations:
    # Not after a rollback, because `prune` would delete the topics of the later revision.
    helm.sh/hook: post-install,post-upgrade
    # The job stays until the next run, because its log shows what it has changed.
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  backoffLimit: 0
  # A pod that waits for a secret must not apply an outdated state later. The margin lets the script end first, with a log.
  activeDeadlineSeconds: {{ add $timeout 120 }}
  ttlSecondsAfterFinished: 86400
  template: {{- include "moldau.jobPod" (dict "root" . "name" "apply" "script" "moldau.applyScript" "sources" $sources) | nindent 4 }}
{{- end }}
