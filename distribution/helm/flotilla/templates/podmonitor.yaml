{{- if .Values.metrics.podMonitor.enabled }}
{{- $name := include "flotilla.fullname" . -}}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- $metadata := include "flotilla.metadata" (list . "") | fromYaml }}
  {{- dict "labels" (.Values.metrics.podMonitor.labels | default dict) | mergeOverwrite $metadata | toYaml | nindent 2 }}
spec:
  selector:
    matchLabels: {{- include "flotilla.selector" . | nindent 6 }}
  podMetricsEndpoints:
    - port: http
      interval: {{ .Values.metrics.podMonitor.interval }}
      relabelings:
        # The alerts and the dashboard expect one job per cluster, whose name starts with flotilla.
        - {action: replace, targetLabel: job, replacement: flotilla/{{ .Release.Namespace }}/{{ $name }}}
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
      {{- with .Values.tls.existingSecret }}
      scheme: https
      tlsConfig:
        serverName: {{ $name }}.{{ include "flotilla.domain" $ }}
        ca: {secret: {name: {{ quote . }}, key: ca.crt}}
      {{- end }}
{{- if .Values.auth.enabled }}
      basicAuth:
        username: {name: {{ $name }}-metrics, key: username}
        password: {name: {{ include "flotilla.usersSecret" . | quote }}, key: prometheus}
---
apiVersion: v1
kind: Secret
metadata: {{- include "flotilla.metadata" (list . "-metrics") | nindent 2 }}
data:
  username: {{ b64enc "prometheus" }}
{{- end }}
{{- end }}
