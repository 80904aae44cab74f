{{/* Rejects combinations of values that values.schema.json cannot explain. */}}
{{- define "moldau.checks" -}}
{{- $nodes := int .Values.nodes }}
{{- $external := .Values.external }}
{{- if $external.type }}
  {{- if not (or .Values.auth.secretName $external.allowWithoutLogin) }}
    {{- fail "external.type opens the cluster to everyone who reaches it; set auth.secretName, or external.allowWithoutLogin=true" }}
  {{- else if and $external.host $external.hosts }}
    {{- fail "external.host and external.hosts are both set; remove one" }}
  {{- else if and $external.hosts (lt (len $external.hosts) $nodes) }}
    {{- fail (printf "external.hosts needs an entry for each of the %d brokers" $nodes) }}
  {{- else if and (eq $external.type "LoadBalancer") (not $external.hosts) (not (contains "{id}" ($external.host | default ""))) }}
    {{- fail "each broker has its own load balancer; set external.host to a name with {id}, or list external.hosts" }}
  {{- else if and (eq $external.type "NodePort") $external.sourceRanges }}
    {{- fail "Kubernetes applies external.sourceRanges only to a LoadBalancer; remove it, and limit the node ports by a firewall" }}
  {{- end }}
{{- end }}
{{- if and .Values.rack.names (lt (len (.Values.rack.names | default list)) $nodes) }}
  {{- fail (printf "rack.names needs an entry for each of the %d brokers" $nodes) }}
{{- end }}

{{- if and .Values.tiering.bucket (not .Values.tiering.region) }}
  {{- fail "tiering.bucket needs tiering.region; most servers without regions take us-east-1" }}
{{- end }}

{{- $volumes := list "data" "tmp" "run" "tls" "external-tls" "auth" }}
{{- range concat (.Values.storage.additional | default list) (.Values.extraVolumes | default list) }}
  {{- if has .name $volumes }}
    {{- fail (printf "the volume name '%s' is taken; choose another one in storage.additional or extraVolumes" .name) }}
  {{- end }}
  {{- $volumes = append $volumes .name }}
{{- end }}

{{- range .Values.apply.users }}
  {{- if not $.Values.auth.secretName }}
    {{- fail "apply.users needs auth.secretName" }}
  {{- else if has .name (list "admin" "node") }}
    {{- fail (printf "apply.users: '%s' is a super user with a password in auth.secretName; choose another name" .name) }}
  {{- end }}
{{- end }}
{{- if and (or .Values.apply.schemas .Values.apply.schemaCompatibility) (not .Values.registry.enabled) }}
  {{- fail "apply.schemas needs registry.enabled=true" }}
{{- end }}

{{- if and .Values.monitoring.podMonitor .Values.auth.secretName }}
  {{- with lookup "v1" "Secret" .Release.Namespace .Values.auth.secretName }}
    {{- if not (get (.data | default dict) "metrics-password") }}
      {{- fail (printf "monitoring.podMonitor needs a login; add the key metrics-password to the secret %s" .metadata.name) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- /* Other voters would form a new quorum without the cluster's metadata. */}}
{{- if not (hasKey (.Values.config | default dict) "controller.quorum.voters") }}
  {{- $wanted := regexReplaceAll "@[^,]*" (include "moldau.voters" .) "" }}
  {{- range dig "spec" "template" "spec" "containers" list (lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name) }}
    {{- range .env }}
      {{- $present := regexReplaceAll "@[^,]*" (.value | default "") "" }}
      {{- if and (eq .name "KAFKA_CFG_CONTROLLER_QUORUM_VOTERS") $present (ne $present $wanted) }}
        {{- fail (printf "the controllers are the nodes %s and cannot become %s; set `controllers` and `separateControllers.enabled` to match the installation" $present $wanted) }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Rejects entries of `config` that defeat the chart. Takes the root, a pool, and all its settings. */}}
{{- define "moldau.checkSettings" -}}
{{- $values := .root.Values }}
{{- $settings := .settings }}

{{- $mounts := list }}
{{- range .pool.claims }}{{ $mounts = append $mounts .path }}{{ end }}
{{- range $values.extraVolumeMounts }}{{ $mounts = clean .mountPath | append $mounts }}{{ end }}
{{- range $name := list (get $settings "log.dirs" | empty | ternary "log.dir" "log.dirs") "metadata.log.dir" }}
  {{- range $directory := get $settings $name | default "" | toString | nospace | splitList "," | compact }}
    {{- $isMounted := false }}
    {{- range $mounts }}{{ $isMounted = or $isMounted (hasPrefix (print . "/") (print (clean $directory) "/")) }}{{ end }}
    {{- if not $isMounted }}
      {{- fail (printf "config.%s: %s is on no volume, so its data would be lost with the pod; remove the setting, or choose a directory in %s" $name $directory (join " or " $mounts)) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- range $name := list "listeners" "advertised.listeners" }}
  {{- with get $settings $name | default "" | toString }}
    {{- $lacksNodes := not (contains (printf "%s://" (get $settings "inter.broker.listener.name") | upper) (upper .)) }}
    {{- /* A variable or an empty host differs from pod to pod. */}}
    {{- $isShared := and (ne $name "listeners") (gt (int $values.nodes) 1) (not (regexMatch "\\$|://:" .)) }}
    {{- if or $lacksNodes $isShared $values.external.type $values.separateControllers.enabled }}
      {{- fail (printf "config.%s replaces the listeners that the chart sets for each pod; remove it, and use `external` for clients outside" $name) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- if $values.auth.secretName }}
  {{- range $name, $value := $settings }}
    {{- if and (regexMatch "^(listener\\.name\\.(clients|nodes|controller)\\.)?sasl\\.enabled\\.mechanisms$" $name) (not (contains "PLAIN" (toString $value))) }}
      {{- fail (printf "config.%s lacks PLAIN, by which admin and the nodes log in; add it, or remove the setting: users have SCRAM anyway" $name) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
