{{/*
Writes the file by which commands in the container reach the cluster. Requires the variable `bootstrap`.
Passwords go from the mounted secret to files in memory, and appear in no argument and no variable of another process.
*/}}
{{- define "moldau.clientScript" -}}
{{- /* Without TLS, commands send a login to the registry only if a setting asks for it. */}}
{{- $registryLogin := and (.Values.auth).secretName (.Values.registry).enabled (not .Values.tls.secretName) }}
{{- if (.Values.auth).secretName -}}
# Prints the first line of a password file.
first_line() { sed -n '1{s/^\xef\xbb\xbf//;s/\r.*//;p}' "/etc/moldau/auth/$1"; }
# Prints it escaped for JAAS.
password() {
  first_line "$1" | sed 's/[\\"]/\\&/g' | grep -a . ||
    { echo "moldau: the first line of $1 in the secret of auth.secretName is empty" >&2; exit 1; }
}
plain='org.apache.kafka.common.security.plain.PlainLoginModule required'
admin=$(password admin-password)
printf '%s username="admin" password="%s";' "$plain" "$admin" >/run/moldau/admin.jaas
{{- if $registryLogin }}
printf 'admin:%s' "$(first_line admin-password)" >/run/moldau/admin.basic
{{- end }}
{{ end -}}
printf '%s\n' "bootstrap.servers=$bootstrap" >/run/moldau/client.properties \
  {{- if .Values.tls.secretName }}
  ssl.truststore.type=PEM ssl.truststore.location=/etc/moldau/tls/ca.crt \
  {{- end }}
  {{- if (.Values.auth).secretName }}
  config.providers=dir config.providers.dir.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider \
  sasl.mechanism=PLAIN 'sasl.jaas.config=${dir:/run/moldau:admin.jaas}' \
  {{- end }}
  {{- if $registryLogin }}
  'basic.auth.user.info=${dir:/run/moldau:admin.basic}' \
  {{- end }}
  security.protocol={{ include "moldau.protocol" (dict "root" . "tls" .Values.tls.secretName) }}
{{- end }}

{{/* Starts a node of .pool with the settings that differ from pod to pod. */}}
{{- define "moldau.nodeScript" -}}
{{- $values := .root.Values -}}
number=${POD_NAME##*-}
host=$POD_NAME.{{ .pool.domain }}
bootstrap={{ ternary "$host" .root.Release.Name .pool.isBroker }}:9092
{{ include "moldau.clientScript" .root }}
{{- if ($values.auth).secretName }}
node=$(password node-password)
printf '%s username="node" password="%s" user_node="%s" user_admin="%s";' "$plain" "$node" "$node" "$admin" >/run/moldau/nodes.jaas
printf '%s user_admin="%s";' "$plain" "$admin" >/run/moldau/clients.jaas
{{- end }}
export KAFKA_NODE_ID=$((number + {{ .pool.firstId }}))
{{- if not .pool.isBroker }}
export KAFKA_PROCESS_ROLES=controller KAFKA_LISTENERS=CONTROLLER://:9093 KAFKA_ADVERTISED_LISTENERS=CONTROLLER://$host:9093
{{- else }}
export KAFKA_PROCESS_ROLES=broker KAFKA_LISTENERS=CLIENTS://:9092,NODES://:9094
export KAFKA_ADVERTISED_LISTENERS=CLIENTS://$host:9092,NODES://$host:9094
{{- if not ($values.separateControllers).enabled }}
if [ "$number" -lt {{ include "moldau.controllers" .root }} ]; then
  KAFKA_PROCESS_ROLES=broker,controller
  KAFKA_LISTENERS=$KAFKA_LISTENERS,CONTROLLER://:9093
  KAFKA_ADVERTISED_LISTENERS=$KAFKA_ADVERTISED_LISTENERS,CONTROLLER://$host:9093
fi
{{- end }}
{{- if ($values.external).type }}
{{- $external := $values.external }}
{{- if $external.hosts }}
outside=$(echo {{ join "," $external.hosts | squote }} | cut -d, -f$((number + 1)))
{{- else }}
outside={{ $external.host | default "$HOST_IP" | replace "{id}" "${number}" | quote }}
{{- end }}
case $outside in *:*) outside="[$outside]" ;; esac
KAFKA_LISTENERS=$KAFKA_LISTENERS,EXTERNAL://:9095
KAFKA_ADVERTISED_LISTENERS=$KAFKA_ADVERTISED_LISTENERS,EXTERNAL://$outside:$(({{ include "moldau.externalPort" $external }}{{ if eq $external.type "NodePort" }} + 1 + number{{ end }}))
{{- end }}
{{- if ($values.rack).enabled }}
{{- with $values.rack.names }}
RACK=$(echo {{ join "," . | squote }} | cut -d, -f$((number + 1)))
{{- else }}
[ -n "$RACK" ] || { echo "moldau: this pod lacks the label of rack.label; before Kubernetes 1.35, set rack.names" >&2; exit 1; }
{{- end }}
export KAFKA_BROKER_RACK="$RACK"
{{- end }}
{{- end }}
exec moldau-entrypoint
{{- end }}
