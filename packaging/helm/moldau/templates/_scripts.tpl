{{/*
Writes the file by which commands in the container reach the cluster. Requires the variable `bootstrap`.
Passwords go from the mounted secret to files in memory, and appear in no argument and no variable of another process.
*/}}
{{- define "moldau.clientScript" -}}
{{- /* Without TLS, commands send a login to the registry only if a setting asks for it. */}}
{{- $registryLogin := and .Values.auth.secretName .Values.registry.enabled (not .Values.tls.secretName) }}
{{- if .Values.auth.secretName -}}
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
  {{- if .Values.auth.secretName }}
  config.providers=dir config.providers.dir.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider \
  sasl.mechanism=PLAIN 'sasl.jaas.config=${dir:/run/moldau:admin.jaas}' \
  {{- end }}
  {{- if $registryLogin }}
  'basic.auth.user.info=${dir:/run/moldau:admin.basic}' \
  {{- end }}
  security.protocol={{ include "moldau.protocol" (dict "root" . "tls" .Values.tls.secretName) }}
{{- end }}

{{/*
Sets `voters` to the ids of the cluster's controllers. Other ones would found a second cluster, and a tool that only renders the
chart cannot notice that the values have changed. So a volume keeps the ids that it knows, and a new one asks the first broker.
If that does not respond, a later controller waits for the first controller, which has no leader in a new cluster.
*/}}
{{- define "moldau.votersScript" -}}
{{- $pools := include "moldau.pools" . | fromYaml }}
{{- $pool := $pools.controllers | default $pools.brokers -}}
voters={{ regexReplaceAll "@[^,]*" (include "moldau.voters" .) "" }}
{{- if not (hasKey (.Values.config | default dict) "controller.quorum.voters") }}
state=${KAFKA_CFG_METADATA_LOG_DIR:-${KAFKA_CFG_LOG_DIRS%%,*}}/__cluster_metadata-0/quorum-state
# Sets `present` to the controllers that a node reports, and `response` to the output of the command.
ask() {
  response=$(moldau cluster quorum --timeout 5s --bootstrap "$@" 2>&1) || true
  present=$(echo "$response" | awk '$2 == "leader" || $2 == "voter" { print $1 }' | sort -n | paste -sd,)
}
if [ -e "$state" ]; then
  present=$(grep -o '"voterId":[0-9]*' "$state" | cut -d: -f2 | sort -n | paste -sd,)
else
  ask {{ .Release.Name }}-0.{{ $pools.brokers.domain }}:9092
  case $voters in *,$KAFKA_NODE_ID | *,$KAFKA_NODE_ID,*)
    cp /run/moldau/client.properties /run/moldau/controller.properties
    {{- if .Values.tls.secretName }}
    printf '%s\n' config.providers=dir config.providers.dir.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider \
      ssl.keystore.type=PEM 'ssl.keystore.key=${dir:/etc/moldau/tls:tls.key}' \
      'ssl.keystore.certificate.chain=${dir:/etc/moldau/tls:tls.crt}' >>/run/moldau/controller.properties
    {{- end }}
    trap 'exit 1' TERM
    # Two responses in a row, because a single controller that has just started may not lead yet.
    leaderless=0
    while [ -z "$present" ]; do
      ask {{ $pool.name }}-0.{{ $pool.domain }}:9093 --command-config /run/moldau/controller.properties
      case $present$response in
        [0-9]*) break ;;
        *'quorum has no leader'*) [ $((leaderless += 1)) -lt 2 ] || break ;;
        *) leaderless=0 && echo "moldau: this volume is empty, so the pod waits for {{ $pool.name }}-0: ${response#moldau: }" >&2 ;;
      esac
      sleep 1
    done
  esac
fi
if [ "${present:-$voters}" != "$voters" ]; then
  echo "moldau: the controllers are the nodes $present and cannot become $voters; set 'controllers' and" \
    "'separateControllers.enabled' to match the installation" >&2
  [ "${present%%,*}" = {{ int $pool.firstId }} ] || exit 1
  voters=$present
  KAFKA_CFG_CONTROLLER_QUORUM_VOTERS=$(echo "$voters" | tr , '\n' |
    awk '{ print $1 "@{{ $pool.name }}-" ($1 - {{ int $pool.firstId }}) ".{{ $pool.domain }}:9093" }' | paste -sd,)
fi
{{- end }}
{{- end }}

{{/* Starts a node of .pool with the settings that differ from pod to pod. */}}
{{- define "moldau.nodeScript" -}}
{{- $values := .root.Values -}}
number=${POD_NAME##*-}
host=$POD_NAME.{{ .pool.domain }}
bootstrap={{ ternary "$host" .root.Release.Name .pool.isBroker }}:9092
{{ include "moldau.clientScript" .root }}
{{- if $values.auth.secretName }}
node=$(password node-password)
printf '%s username="node" password="%s" user_node="%s" user_admin="%s";' "$plain" "$node" "$node" "$admin" >/run/moldau/nodes.jaas
printf '%s user_admin="%s";' "$plain" "$admin" >/run/moldau/clients.jaas
{{- end }}
export KAFKA_NODE_ID=$((number + {{ .pool.firstId }}))
{{ include "moldau.votersScript" .root }}
{{- if not .pool.isBroker }}
export KAFKA_PROCESS_ROLES=controller KAFKA_LISTENERS=CONTROLLER://:9093 KAFKA_ADVERTISED_LISTENERS=CONTROLLER://$host:9093
{{- else }}
export KAFKA_PROCESS_ROLES=broker KAFKA_LISTENERS=CLIENTS://:9092,NODES://:9094
export KAFKA_ADVERTISED_LISTENERS=CLIENTS://$host:9092,NODES://$host:9094
{{- if not $values.separateControllers.enabled }}
if [ "$number" -le "${voters##*,}" ]; then
  KAFKA_PROCESS_ROLES=broker,controller
  KAFKA_LISTENERS=$KAFKA_LISTENERS,CONTROLLER://:9093
  KAFKA_ADVERTISED_LISTENERS=$KAFKA_ADVERTISED_LISTENERS,CONTROLLER://$host:9093
fi
{{- end }}
{{- if $values.external.type }}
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
{{- if $values.rack.enabled }}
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

{{- define "moldau.applyScript" -}}
deadline=$(($(date +%s) + {{ .Values.apply.timeoutSeconds | int }}))
while :; do
  brokers=$(moldau cluster api-versions 2>/dev/null | grep -c 'isFenced: false') || true
  moldau apply -f /etc/moldau/apply/cluster.yaml --execute{{ if .Values.apply.prune }} --prune{{ end }} && exit || status=$?
  # Exit code 2 means a mistake in the file, unless brokers are still starting or restarting.
  [ $status != 2 ] || [ "$brokers" -lt {{ int .Values.nodes }} ] || exit $status
  [ "$(date +%s)" -lt $deadline ] || exit $status
  sleep 3
done
{{- end }}

{{/* Fails if a running pod that `nodes` would remove is a controller or has replicas. */}}
{{- define "moldau.removalScript" -}}
# The cluster may not exist yet, or need this very upgrade.
nodes=$(moldau cluster describe --timeout 10s) || { echo "moldau: the cluster does not respond, so nothing is checked"; exit 0; }
leaving() { echo "$nodes" | awk '$1 >= {{ int .Values.nodes }} && $2 ~ /^{{ .Release.Name }}-[0-9]/ && $4 == "active" && $5 ~ /'$1'/ { print $1 }' | xargs; }
brokers=$(leaving .)
[ -n "$brokers" ] || exit 0
if [ -n "$(leaving controller)" ]; then
  echo "moldau: 'nodes' would remove the controllers $(leaving controller); they cannot change after the installation" >&2
  exit 1
fi
moldau cluster decommission $brokers --output json 2>/dev/null | grep -q '"partitions": *\[\]' || {
  echo "moldau: 'nodes' would remove brokers that have replicas; first run: moldau cluster decommission $brokers --execute" >&2
  exit 1
}
{{- end }}
