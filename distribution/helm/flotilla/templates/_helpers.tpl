{{/* At most 50 characters, so that NAME-999-external is a DNS label. A hash keeps shortened names apart. */}}
{{- define "flotilla.fullname" -}}
{{- $name := contains .Chart.Name .Release.Name | ternary .Release.Name (printf "%s-%s" .Release.Name .Chart.Name) -}}
{{- $name = .Values.fullnameOverride | default $name -}}
{{- gt (len $name) 50 | ternary (printf "%s-%s" (trunc 41 $name) (sha256sum $name | trunc 8)) $name -}}
{{- end }}

{{- define "flotilla.domain" -}}
{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* Not random, because `helm template` and a reinstall over kept volumes must arrive at the same id. */}}
{{- define "flotilla.clusterId" -}}
{{ .Values.clusterId | default (printf "%s/%s" .Release.Namespace (include "flotilla.fullname" .) | sha256sum | trunc 22) }}
{{- end }}

{{- define "flotilla.usersSecret" -}}
{{ .Values.auth.existingSecret | default (printf "%s-users" (include "flotilla.fullname" .)) }}
{{- end }}

{{- define "flotilla.memoryMiB" -}}
{{- $limit := .Values.resources.limits.memory -}}
{{- $unit := regexFind "[MG]i?" $limit -}}
{{- get (dict "M" 0.9536 "Mi" 1 "G" 953.6 "Gi" 1024) $unit | mulf (trimSuffix $unit $limit) | int -}}
{{- end }}

{{- define "flotilla.releaseLabels" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ quote .Release.Name }}
{{- end }}

{{- define "flotilla.selector" -}}
{{ include "flotilla.releaseLabels" . }}
app.kubernetes.io/component: node
{{- end }}

{{- define "flotilla.labels" -}}
{{ include "flotilla.releaseLabels" . }}
app.kubernetes.io/version: {{ quote .Chart.AppVersion }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ .Chart.Name }}-{{ replace "+" "_" .Chart.Version }}
{{- end }}

{{/* Takes the context and a suffix for the name. */}}
{{- define "flotilla.metadata" -}}
name: {{ print (include "flotilla.fullname" (first .)) (last .) | quote }}
namespace: {{ quote (first .).Release.Namespace }}
labels: {{- include "flotilla.labels" (first .) | nindent 2 }}
{{- end }}

{{/* The fields that the pods of nodes and hooks share. */}}
{{- define "flotilla.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext: {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- range $key, $value := pick .Values "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
{{- if $value }}
{{ dict $key $value | toYaml }}
{{- end }}
{{- end }}
{{- end }}

{{- define "flotilla.container" -}}
image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext: {{- toYaml .Values.securityContext | nindent 2 }}
terminationMessagePolicy: FallbackToLogsOnError
{{- end }}

{{- define "flotilla.mounts" -}}
- {name: chart, mountPath: /chart}
- {name: run, mountPath: /run/flotilla}
- {name: tmp, mountPath: /tmp}
{{- if .Values.tls.existingSecret }}
- {name: tls, mountPath: /tls}
{{- end }}
{{- end }}

{{/* Takes the context, and whether the pod runs before the release's resources exist. */}}
{{- define "flotilla.volumes" -}}
- name: chart
  configMap:
    name: {{ include "flotilla.fullname" (first .) }}{{ if last . }}-prepare{{ end }}
    defaultMode: 0555
- {name: run, emptyDir: {medium: Memory}}
- {name: tmp, emptyDir: {}}
{{- with (first .).Values.tls.existingSecret }}
- {name: tls, secret: {secretName: {{ quote . }}, optional: {{ last $ }}}}
{{- end }}
{{- end }}
