{{/* The keys that all nodes share. files/lib.sh adds those of one node. */}}
{{- define "flotilla.properties" -}}
{{- $name := include "flotilla.fullname" . }}
{{- $domain := include "flotilla.domain" . }}
{{- $voters := list }}
{{- $controllers := list }}
{{- range until (int .Values.controllers) }}
  {{- $host := printf "%s-%d.%s-headless.%s" $name (add1 .) $name $domain }}
  {{- $voters = append $voters (printf "%d@%s:9094" (add1 .) $host) }}
  {{- $controllers = append $controllers (printf "%s:9093" $host) }}
{{- end }}
{{- $internal := empty .Values.tls.existingSecret | ternary "PLAINTEXT" "SSL" }}
{{- $client := empty .Values.auth.enabled | ternary $internal "SASL_SSL" }}
{{- $listeners := "CLIENT://0.0.0.0:9092,INTERNAL://0.0.0.0:9093" }}
{{- $protocols := printf "CLIENT:%s,INTERNAL:%s" $client $internal }}
{{- if .Values.external.enabled }}
  {{- $listeners = print $listeners ",EXTERNAL://0.0.0.0:9192" }}
  {{- $protocols = print $protocols ",EXTERNAL:" $client }}
{{- end }}

{{- /* log.dirs is below the mount point, which may hold lost+found. */}}
{{- $keys := dict
  "cluster.id" (include "flotilla.clusterId" .)
  "listeners" $listeners
  "listener.security.protocol.map" $protocols
  "http.listener" "0.0.0.0:9095"
  "log.dirs" "/var/lib/flotilla/data"
  "controller.quorum.voters" (join "," $voters)
  "controller.quorum.bootstrap.servers" (join "," $controllers)
  "controller.quorum.rejoin.enable" "true" }}
{{- range $key, $value := pick .Values.remoteStorage "uri" "endpoint" "region" }}
  {{- if $value }}{{ $_ := set $keys (print "remote.storage." $key) $value }}{{ end }}
{{- end }}
{{- if .Values.tls.existingSecret }}
  {{- $keys = merge $keys (dict
    "ssl.keystore.type" "PEM"
    "ssl.keystore.location" "/run/flotilla/node.pem"
    "ssl.truststore.type" "PEM"
    "ssl.truststore.location" "/tls/ca.crt"
    "ssl.node.subject" .Values.tls.nodeSubject) }}
{{- end }}
{{- if .Values.auth.enabled }}
  {{- $keys = merge $keys (dict
    "authorizer.class.name" "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
    "ssl.client.auth" "requested"
    "sasl.certificate.login.enable" "true"
    "super.users" (prepend (.Values.auth.superUsers | default list) .Values.tls.nodeSubject | join ";User:" | print "User:")) }}
{{- end }}

{{- $reserved := list "node.id" "broker.id" "process.roles" "advertised.listeners" "broker.rack" "log.dir" "metadata.log.dir" }}
{{- range $key, $value := .Values.config }}
  {{- if or (hasKey $keys $key) (has $key $reserved) }}
    {{- fail (printf "config: the chart sets %s from its other values; remove it" $key) }}
  {{- else if or (kindIs "map" $value) (kindIs "slice" $value) }}
    {{- fail (printf "config: %s must be text, a number or a boolean. With --set, escape a key's dots: 'config.log\\.retention\\.hours=24'" $key) }}
  {{- else if kindIs "float64" $value }}
    {{- if ge (maxf $value (mulf $value -1)) 9007199254740992.0 }}
      {{- fail (printf "config: Helm rounds a number as large as that of %s; put it in quotes" $key) }}
    {{- end }}
    {{- /* toString would write 1000000 as 1e+06. */}}
    {{- $_ := set $keys $key (toJson $value) }}
  {{- else if not (kindIs "invalid" $value) }}
    {{- $_ := set $keys $key (toString $value | trim) }}
  {{- end }}
{{- end }}

{{- $_ := get $keys "auto.balance.enable" | default "true" | set $keys "auto.balance.enable" }}
{{- $service := print $name "." .Release.Namespace }}
{{- $hosts := list $name $service (print $service ".svc") (print $name "." $domain) (get $keys "http.api.allowed.hosts") }}
{{- $_ = compact $hosts | join "," | set $keys "http.api.allowed.hosts" }}
{{- if .Values.auth.enabled }}
  {{- /* Hooks log in with the node certificate, of whose subject the chart knows one attribute. */}}
  {{- $rule := printf `RULE:^(.*[^\\],)?%s(,.*)?$/%s/,` (regexQuoteMeta .Values.tls.nodeSubject) .Values.tls.nodeSubject }}
  {{- $_ = get $keys "ssl.principal.mapping.rules" | default "DEFAULT" | print $rule | set $keys "ssl.principal.mapping.rules" }}
{{- end }}
{{- range $key, $value := $keys }}
  {{- if regexMatch `[\p{Cc}\p{Zl}\p{Zp}]` $value }}
    {{- fail (printf "the value of %s has a line break or control character; write it on one line" $key) }}
  {{- end }}
{{ $key }}={{ replace `\` `\\` $value }}
{{- end }}
{{- end }}

{{/* The files in /chart. A change restarts the pods, so they must not depend on the number of replicas. */}}
{{- define "flotilla.files" -}}
{{- $external := .Values.external -}}
server.properties: |
  {{- include "flotilla.properties" . | trim | nindent 2 }}
settings: |
  {{- range $variable, $value := dict
    "NAME" (include "flotilla.fullname" .)
    "DOMAIN" (include "flotilla.domain" .)
    "CONTROLLERS" .Values.controllers
    "HEAP" (div (mul (include "flotilla.memoryMiB" .) .Values.heapPercent) 100 | printf "%dm")
    "JVM_OPTIONS" (regexReplaceAll `[\p{Cc}\p{Z}]+` (.Values.jvmOptions | default "") " ")
    "TLS" (not (empty .Values.tls.existingSecret))
    "EXTERNAL_TYPE" (and $external.enabled $external.type)
    "EXTERNAL_HOST" $external.host
    "EXTERNAL_PORT" (eq $external.type "NodePort" | ternary $external.firstNodePort $external.port)
    "RACK_FROM_ZONE" .Values.racks.fromZone
    "RACK_NAMES" (join " " .Values.racks.names) }}
  {{ $variable }}={{ $value | default "" | toString | replace "'" `'\''` | squote }}
  {{- end }}
{{ (.Files.Glob "files/*").AsConfig }}
{{- end }}
