{{- if .Values.podDisruptionBudget.enabled }}
{{- /* With --reuse-values, a release of an older chart lacks the value. It gets no guard, which its network policies might block. */}}
{{- $guarded := and .Values.podDisruptionBudget.guard (gt (int .Values.controllers) 1) -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "flotilla.metadata" (list . "") | nindent 2 }}
spec:
  maxUnavailable: 1
{{- if not $guarded }}
  selector:
    matchLabels: {{- include "flotilla.selector" . | nindent 6 }}
{{- else }}
  selector:
    matchLabels: {{- include "flotilla.releaseLabels" . | nindent 6 }}
    matchExpressions:
      - {key: app.kubernetes.io/component, operator: In, values: [node, guard]}
  # A node that is down makes the guard unready too, and each would block the other's eviction.
  unhealthyPodEvictionPolicy: AlwaysAllow
---
{{- $labels := set (include "flotilla.releaseLabels" . | fromYaml) "app.kubernetes.io/component" "guard" }}
# A node that falls out of sync stays ready, because it still serves clients. This pod uses up the budget in its place.
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "flotilla.metadata" (list . "-guard") | nindent 2 }}
spec:
  # A second ready guard would allow a second eviction.
  strategy: {type: Recreate}
  selector:
    matchLabels: {{- toYaml $labels | nindent 6 }}
  template:
    metadata:
      labels:
        {{- toYaml $labels | nindent 8 }}
        {{- with .Values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- with .Values.hooks.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "flotilla.pod" . | nindent 6 }}
      serviceAccountName: {{ .Values.serviceAccount.name | default (include "flotilla.fullname" .) | quote }}
      {{- with (.Values.affinity).nodeAffinity }}
      affinity:
        nodeAffinity: {{- toYaml . | nindent 10 }}
      {{- end }}
      containers:
        - name: guard
          command: [bash, -c, "trap exit TERM; sleep infinity & wait"]
          {{- include "flotilla.container" . | nindent 10 }}
          resources: {{- toYaml .Values.hooks.resources | nindent 12 }}
          readinessProbe:
            exec: {command: [/chart/node, guard]}
            periodSeconds: 5
            timeoutSeconds: 60
            failureThreshold: 1
          volumeMounts: {{- include "flotilla.mounts" . | nindent 12 }}
      volumes: {{- include "flotilla.volumes" (list . false) | nindent 8 }}
{{- end }}
{{- end }}
