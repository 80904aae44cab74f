{{- $apply := .Values.apply | default dict }}
{{- $state := omit $apply "prune" "timeoutSeconds" "resources" }}
{{- $users := list }}
{{- range $at, $user := $apply.users }}
{{- $users = set (pick $user "name" "mechanisms") "passwordFile" (printf "/etc/moldau/users/%d" $at) | append $users }}
{{- $_ := set $state "users" $users }}
{{- end }}
{{- if $state }}
{{- $labels := dict "app.kubernetes.io/name" (printf "%s-apply" .Chart.Name) "app.kubernetes.io/instance" .Release.Name }}
{{- $timeout := $apply.timeoutSeconds | default 240 | int }}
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
  template:
    metadata:
      labels: {{ merge dict $labels (.Values.podLabels | default dict) | toJson }}
      {{- with .Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      {{- include "moldau.podFields" . | nindent 6 }}
      restartPolicy: Never
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      containers:
        - name: apply
          {{- include "moldau.containerFields" . | nindent 10 }}
          command:
            - sh
            - -ec
            - |
              bootstrap={{ .Release.Name }}:9092
              {{- include "moldau.clientScript" . | nindent 14 }}
              deadline=$(($(date +%s) + {{ $timeout }}))
              while :; do
                brokers=$(moldau cluster api-versions 2>/dev/null | grep -c 'isFenced: false') || true
                moldau apply -f /etc/moldau/apply/cluster.yaml --execute{{ if $apply.prune }} --prune{{ end }} && exit || status=$?
                # Exit code 2 means a mistake in the file, unless brokers are still starting or restarting.
                [ $status != 2 ] || [ "$brokers" -lt {{ int .Values.nodes }} ] || exit $status
                [ "$(date +%s)" -lt $deadline ] || exit $status
                sleep 3
              done
          env:
            {{- include "moldau.clientVariables" . | nindent 12 }}
          resources: {{ $apply.resources | default dict | toJson }}
          volumeMounts:
            - {name: run, mountPath: /run/moldau}
            - {name: files, mountPath: /etc/moldau, readOnly: true}
      volumes:
        - {name: run, emptyDir: {medium: Memory, sizeLimit: 1Mi}}
        # Neither the nodes' key nor their password.
        - name: files
          projected:
            sources:
              - configMap: {name: {{ .Release.Name }}-apply, items: [{key: cluster.yaml, path: apply/cluster.yaml}]}
              {{- with .Values.tls.secretName }}
              - secret: {name: {{ quote . }}, items: [{key: ca.crt, path: tls/ca.crt}]}
              {{- end }}
              {{- with (.Values.auth).secretName }}
              - secret: {name: {{ quote . }}, items: [{key: admin-password, path: auth/admin-password}]}
              {{- end }}
              {{- range $at, $user := $apply.users }}
              - secret: {name: {{ quote $user.secretName }}, items: [{key: {{ $user.key | default "password" | quote }}, path: users/{{ $at }}}]}
              {{- end }}
{{- end }}
