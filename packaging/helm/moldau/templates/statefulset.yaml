apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "moldau.labels" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-nodes
  replicas: {{ .Values.nodes }}
  # No node becomes ready before a majority of the controllers runs.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "moldau.labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "moldau.labels" . | nindent 8 }}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 120
      securityContext: {runAsNonRoot: true, runAsUser: 999, fsGroup: 999, fsGroupChangePolicy: OnRootMismatch}
      imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      {{- if .Values.affinity }}
      affinity: {{ toJson .Values.affinity }}
      {{- else }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "moldau.labels" . | nindent 20 }}
      {{- end }}
      containers:
        - name: moldau
          image: {{ printf "%s:%v" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command:
            - sh
            - -ec
            - |
              host=$POD_NAME.{{ include "moldau.domain" . }}
              export KAFKA_NODE_ID=${POD_NAME##*-} KAFKA_PROCESS_ROLES=broker KAFKA_LISTENERS=CLIENTS://:9092,NODES://:9094
              export KAFKA_ADVERTISED_LISTENERS=CLIENTS://$host:9092,NODES://$host:9094
              if [ "$KAFKA_NODE_ID" -lt {{ include "moldau.controllers" . }} ]; then
                KAFKA_PROCESS_ROLES=broker,controller
                KAFKA_LISTENERS=$KAFKA_LISTENERS,CONTROLLER://:9093
                KAFKA_ADVERTISED_LISTENERS=$KAFKA_ADVERTISED_LISTENERS,CONTROLLER://$host:9093
              fi
              exec moldau-entrypoint
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: CLUSTER_ID
              value: {{ .Values.clusterId | default (printf "%sA" (printf "%s/%s" .Release.Namespace .Release.Name | sha256sum | trunc 21)) | quote }}
            {{- range $name, $value := mergeOverwrite (include "moldau.settings" . | fromYaml) .Values.config }}
            {{- if kindIs "map" $value }}
            {{- fail (printf "config.%s is a map; escape the dots of a setting, as in --set 'config.num\\.partitions=6'" $name) }}
            {{- end }}
            - name: KAFKA_CFG_{{ $name | replace "_" "__" | replace "-" "___" | replace "." "_" | upper }}
              {{- /* JSON keeps large numbers from being written with an exponent. */}}
              value: {{ kindIs "string" $value | ternary $value (toJson $value) | quote }}
            {{- end }}
          ports:
            - {name: clients, containerPort: 9092}
            - {name: controller, containerPort: 9093}
            - {name: nodes, containerPort: 9094}
            - {name: http, containerPort: 9644}
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            timeoutSeconds: 5
            failureThreshold: 6
          # Rolling updates and the disruption budget then wait until the node's replicas are in sync.
          readinessProbe:
            httpGet: {path: /syncz, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
          resources: {{ toJson .Values.resources }}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}, seccompProfile: {type: RuntimeDefault}}
          volumeMounts:
            - {name: data, mountPath: /var/lib/moldau}
            {{- if .Values.tls.secretName }}
            - {name: tls, mountPath: /etc/moldau/tls, readOnly: true}
      volumes:
        - name: tls
          secret: {secretName: {{ .Values.tls.secretName | quote }}}
            {{- end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources: {requests: {storage: {{ .Values.storage.size }}}}
