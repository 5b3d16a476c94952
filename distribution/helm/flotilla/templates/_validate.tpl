{{/* What the data on a volume depends on. It is part of the claim template, so its format must never change. */}}
{{- define "flotilla.identity" -}}
clusterId={{ include "flotilla.clusterId" . }} controllers={{ .Values.controllers }} clusterDomain={{ .Values.clusterDomain }}
{{- end }}

{{/* What a rolling update cannot change. files/hook lets the size grow, by replacing the StatefulSet. */}}
{{- define "flotilla.fixed" -}}
{{ include "flotilla.identity" . }} name={{ include "flotilla.fullname" . }} tls={{ not (empty .Values.tls.existingSecret) }}
{{- with .Values.persistence }} persistence.size={{ .size }} persistence.storageClass={{ .storageClass | default "" }}{{ end }}
{{- end }}

{{/* The checks that values.schema.json cannot express. */}}
{{- define "flotilla.validateValues" -}}
{{- $name := include "flotilla.fullname" . }}
{{- if not (regexMatch "^[a-z][a-z0-9-]*$" $name) }}
  {{- fail (printf "%s cannot name a Service, which starts with a letter and has no dots; set fullnameOverride" $name) }}
{{- end }}
{{- $memory := include "flotilla.memoryMiB" . | int }}
{{- with .Values }}
  {{- if lt (int .replicas) (int .controllers) }}
    {{- fail (printf "replicas=%v must be at least controllers=%v; install a single node with controllers=1" .replicas .controllers) }}
  {{- else if and (eq (int .controllers) 1) (gt (int .replicas) 1) }}
    {{- fail "controllers=1 needs replicas=1: after losing its volume, a single voter would form a second cluster beside the brokers" }}
  {{- else if or (lt $memory 768) (lt (mul $memory .heapPercent) 25600) }}
    {{- fail (printf "resources.limits.memory=%s must be at least 768Mi, and heapPercent=%v of it at least 256Mi" .resources.limits.memory .heapPercent) }}
  {{- else if and .auth.enabled (not .tls.existingSecret) }}
    {{- fail "auth.enabled needs tls.existingSecret: nodes authenticate with certificates" }}
  {{- else if and .auth.existingSecret (not .auth.enabled) }}
    {{- fail "auth.existingSecret needs auth.enabled=true" }}
  {{- else if and .racks.fromZone .racks.names }}
    {{- fail "racks.fromZone and racks.names exclude each other" }}
  {{- else if and (or .restore.checkpoint (values .remoteStorage | compact)) (not .remoteStorage.uri) }}
    {{- fail "restore.checkpoint and the other remoteStorage values need remoteStorage.uri" }}
  {{- else if and (hasPrefix "file:" (toString .remoteStorage.uri)) (not .extraVolumeMounts) }}
    {{- fail "a file: remoteStorage.uri needs a shared volume in extraVolumes and extraVolumeMounts" }}
  {{- else if and .external.enabled (not .external.host) (or .tls.existingSecret (ne .external.type "NodePort")) }}
    {{- fail "external.host must be set, as in broker-{id}.example.com; only NodePort without TLS has a default" }}
  {{- else if and .external.enabled (ne .external.type "NodePort") (gt (int .replicas) 1) (not (contains "{id}" .external.host)) }}
    {{- fail (printf "external.host=%s must contain {id}: each broker needs its own address" .external.host) }}
  {{- end }}
{{- end }}
{{- range $label, $_ := include "flotilla.selector" . | fromYaml }}
  {{- if hasKey ($.Values.podLabels | default dict) $label }}
    {{- fail (printf "podLabels: the chart selects its pods by %s; remove it" $label) }}
  {{- end }}
{{- end }}
{{- end }}

{{/* The checks against what is installed. Under `helm template`, lookup finds nothing, and files/hook checks the fixed values. */}}
{{- define "flotilla.validateInstalled" -}}
{{- $fixed := include "flotilla.fixed" . }}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
  {{- if deepEqual .spec.selector.matchLabels (include "flotilla.selector" $ | fromYaml) }}
    {{- range $i, $installed := dig "annotations" "flotilla.io/fixed" $fixed .metadata | splitList " " }}
      {{- $wanted := index (splitList " " $fixed) $i }}
      {{- if and (ne $installed $wanted) (not (hasPrefix "persistence.size=" $wanted)) }}
        {{- fail (printf "an upgrade cannot change %s to %s; see \"Fixed values\" in docs/operate/kubernetes.md" $installed $wanted) }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- $identity := include "flotilla.identity" . }}
{{- range until (int .Values.controllers) }}
  {{- $claim := printf "data-%s-%d" (include "flotilla.fullname" $) (add1 .) }}
  {{- $kept := lookup "v1" "PersistentVolumeClaim" $.Release.Namespace $claim | dig "metadata" "annotations" "flotilla.io/identity" $identity }}
  {{- if ne $kept $identity }}
    {{- fail (printf "the claim %s belongs to a cluster with %s; set those values, or use another release name" $claim $kept) }}
  {{- end }}
{{- end }}
{{- if .Release.IsInstall }}
  {{- range (lookup "v1" "PersistentVolumeClaim" .Release.Namespace "").items }}
    {{- $id := trimPrefix (printf "data-%s-" (include "flotilla.fullname" $)) .metadata.name }}
    {{- if and (ne $id .metadata.name) (gt (atoi $id) (int $.Values.replicas)) }}
      {{- fail (printf "the claim %s may hold data; raise replicas to %s, or delete the claim if its broker was drained" .metadata.name $id) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- with and .Values.tls.existingSecret (lookup "v1" "Secret" .Release.Namespace .Values.tls.existingSecret) }}
  {{- $secret := . }}
  {{- range list "tls.crt" "tls.key" "ca.crt" }}
    {{- if not (dig "data" . "" $secret) }}
      {{- fail (printf "tls.existingSecret: %s lacks the key %s" $secret.metadata.name .) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- with and .Values.auth.existingSecret (lookup "v1" "Secret" .Release.Namespace .Values.auth.existingSecret) }}
  {{- if and $.Values.metrics.podMonitor.enabled (not (dig "data" "prometheus" "" .)) }}
    {{- fail (printf "auth.existingSecret: %s lacks the user prometheus, which metrics.podMonitor needs" .metadata.name) }}
  {{- end }}
{{- end }}
{{- end }}
