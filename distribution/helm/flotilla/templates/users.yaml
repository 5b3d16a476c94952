{{- if and .Values.auth.enabled (not .Values.auth.existingSecret) }}
{{- $installed := lookup "v1" "Secret" .Release.Namespace (include "flotilla.usersSecret" .) -}}
apiVersion: v1
kind: Secret
metadata:
  {{- include "flotilla.metadata" (list . "-users") | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep
# `helm template` cannot look up the passwords. Applying its new ones must fail, or clients would be locked out.
immutable: true
data:
  {{- range list "admin" "prometheus" }}
  {{ . }}: {{ dig "data" . (randAlphaNum 32 | b64enc) $installed | quote }}
  {{- end }}
{{- end }}
