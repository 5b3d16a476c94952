{{- /* Takes the context and a step of files/hook. */}}
{{- define "flotilla.hookPod" -}}
{{- $step := last . }}
{{- with first . -}}
{{- $name := include "flotilla.fullname" . -}}
{{- $claims := and (eq $step "prepare") (include "flotilla.claimsToResize" .) -}}
{{ include "flotilla.pod" . }}
{{- if $claims }}
serviceAccountName: {{ $name }}-resize
{{- end }}
restartPolicy: Never
{{- with (.Values.affinity).nodeAffinity }}
affinity:
  nodeAffinity: {{- toYaml . | nindent 4 }}
{{- end }}
containers:
  - name: {{ $step }}
    command: [/chart/hook, {{ $step }}, {{ quote .Values.replicas }}]
    {{- include "flotilla.container" . | nindent 4 }}
    resources: {{- toYaml .Values.hooks.resources | nindent 6 }}
    {{- if eq $step "prepare" }}
    env:
      - {name: FIXED, value: {{ include "flotilla.fixed" . | quote }}}
      - {name: INSTALLED_FIXED, valueFrom: {configMapKeyRef: {name: {{ $name }}, key: fixed, optional: true}}}
      - {name: INSTALLED_REPLICAS, valueFrom: {configMapKeyRef: {name: {{ $name }}, key: replicas, optional: true}}}
      - {name: CLAIMS, value: {{ quote $claims }}}
      {{- range .Values.extraEnv }}
      {{- if and (hasPrefix "FLOTILLA_" .name) (ne .name "FLOTILLA_OPTS") }}
      - {{ toJson . }}
      {{- end }}
      {{- end }}
    {{- end }}
    volumeMounts:
      {{- include "flotilla.mounts" . | nindent 6 }}
      {{- if eq $step "users" }}
      - {name: users, mountPath: /users}
      {{- else if $claims }}
      - {name: account, mountPath: /account}
      {{- end }}
volumes:
  {{- include "flotilla.volumes" (list . (eq $step "prepare")) | nindent 2 }}
  {{- if eq $step "users" }}
  - {name: users, secret: {secretName: {{ include "flotilla.usersSecret" . | quote }}}}
  {{- else if $claims }}
  - {name: account, projected: {sources: [{serviceAccountToken: {path: token}}, {configMap: {name: kube-root-ca.crt}}]}}
  {{- end }}
{{- end }}
{{- end }}

{{- /* A rollback runs the hooks that were rendered for its target, so only an upgrade can know that it removes no broker. */}}
{{- $events := dict "prepare" "pre-install,pre-upgrade,pre-rollback" }}
{{- if not .Values.restore.checkpoint }}
  {{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "flotilla.fullname" .) }}
  {{- $mayShrink := or (not $installed) (gt (int $installed.spec.replicas) (int .Values.replicas)) }}
  {{- $_ := set $events "unregister" (ternary "post-upgrade,post-rollback" "post-rollback" $mayShrink) }}
  {{- if .Values.auth.enabled }}{{ $_ = set $events "users" "post-install,post-upgrade,post-rollback" }}{{ end }}
{{- end -}}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "flotilla.metadata" (list . "-prepare") | nindent 2 }}
  annotations:
    helm.sh/hook: {{ $events.prepare }}
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
data: {{- include "flotilla.files" . | nindent 2 }}
{{- range $step, $when := $events }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "flotilla.metadata" (list $ (print "-" $step)) | nindent 2 }}
  annotations:
    helm.sh/hook: {{ $when }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  {{- /* The later steps can meet a rolling update. */}}
  backoffLimit: {{ eq $step "prepare" | ternary 0 4 }}
  activeDeadlineSeconds: {{ int $.Values.hooks.activeDeadlineSeconds }}
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels: {{- include "flotilla.labels" $ | nindent 8 }}
      {{- with $.Values.hooks.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec: {{- include "flotilla.hookPod" (list $ $step) | nindent 6 }}
{{- end }}
---
apiVersion: v1
kind: Pod
metadata:
  {{- include "flotilla.metadata" (list . "-test") | nindent 2 }}
  annotations:
    helm.sh/hook: test
    {{- with .Values.hooks.podAnnotations }}{{ toYaml . | nindent 4 }}{{ end }}
spec: {{- include "flotilla.hookPod" (list . "test") | nindent 2 }}
