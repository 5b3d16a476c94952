{{- /* The names of the claims that the Job NAME-prepare may grow; empty unless the size changes. */}}
{{- define "flotilla.claimsToResize" -}}
{{- $name := include "flotilla.fullname" . }}
{{- $size := printf " persistence.size=%s " .Values.persistence.size }}
{{- $installed := lookup "v1" "ConfigMap" .Release.Namespace $name | dig "data" "fixed" $size }}
{{- if or .Values.persistence.resize (not (contains $size $installed)) }}
  {{- $claims := list }}
  {{- range until (int .Values.replicas) }}{{ $claims = append $claims (printf "data-%s-%d" $name (add1 .)) }}{{ end }}
  {{- /* Scaling up reuses the claims of removed brokers. */}}
  {{- range (lookup "v1" "PersistentVolumeClaim" .Release.Namespace "").items }}
    {{- if regexMatch (printf "^data-%s-[0-9]+$" $name) .metadata.name }}{{ $claims = append $claims .metadata.name }}{{ end }}
  {{- end }}
  {{- uniq $claims | join " " }}
{{- end }}
{{- end }}

{{- define "flotilla.resizeMetadata" -}}
{{ include "flotilla.metadata" (list . "-resize") }}
annotations:
  helm.sh/hook: pre-install,pre-upgrade,pre-rollback
  helm.sh/hook-weight: "-1"
  helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end }}

{{- $name := include "flotilla.fullname" . }}
{{- with include "flotilla.claimsToResize" . -}}
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "flotilla.resizeMetadata" $ | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "flotilla.resizeMetadata" $ | nindent 2 }}
rules:
  - {apiGroups: [""], resources: [persistentvolumeclaims], resourceNames: {{ splitList " " . | toJson }}, verbs: [get, patch]}
  - {apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ quote $name }}], verbs: [get, delete]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "flotilla.resizeMetadata" $ | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-resize}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}-resize, namespace: {{ quote $.Release.Namespace }}}
{{- end }}
