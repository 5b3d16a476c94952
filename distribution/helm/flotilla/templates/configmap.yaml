{{- include "flotilla.validateValues" . }}
{{- include "flotilla.validateInstalled" . -}}
apiVersion: v1
kind: ConfigMap
metadata: {{- include "flotilla.metadata" (list . "") | nindent 2 }}
data:
  {{- include "flotilla.files" . | nindent 2 }}
  checkpoint: {{ .Values.restore.checkpoint | default "" | quote }}
  # For the hook of the next upgrade or rollback.
  replicas: {{ quote .Values.replicas }}
  fixed: {{ include "flotilla.fixed" . | quote }}
