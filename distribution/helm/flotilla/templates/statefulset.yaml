{{- define "flotilla.nodeContainer" -}}
{{ include "flotilla.container" . }}
resources: {{- toYaml .Values.resources | nindent 2 }}
env:
  - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
  - {name: HOST_IP, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
  - {name: ZONE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}}
  {{- with .Values.extraEnv }}{{ toYaml . | nindent 2 }}{{ end }}
{{- with .Values.remoteStorage.existingSecret }}
envFrom:
  - secretRef: {name: {{ quote . }}}
{{- end }}
volumeMounts:
  - {name: data, mountPath: /var/lib/flotilla}
  {{- include "flotilla.mounts" . | nindent 2 }}
  {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 2 }}{{ end }}
{{- end }}

{{- $name := include "flotilla.fullname" . }}
{{- $selector := dict "matchLabels" (include "flotilla.selector" . | fromYaml) }}
{{- $scheme := empty .Values.tls.existingSecret | ternary "HTTP" "HTTPS" -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "flotilla.metadata" (list . "") | nindent 2 }}
  annotations:
    flotilla.io/fixed: {{ include "flotilla.fixed" . | quote }}
    flotilla.io/replicas: {{ quote .Values.replicas }}
    flotilla.io/revision: {{ quote .Release.Revision }}
spec:
  replicas: {{ .Values.replicas }}
  ordinals: {start: 1}
  serviceName: {{ $name }}-headless
  # No pod is ready without a quorum, so they must start together. Updates still replace one at a time.
  podManagementPolicy: Parallel
  # Clients must find a pod's new address before the next pod stops. Cluster DNS and the JVM cache the old one for up to 30 s.
  minReadySeconds: 30
  selector: {{- toYaml $selector | nindent 4 }}
  template:
    metadata:
      labels:
        {{- include "flotilla.selector" . | nindent 8 }}
        {{- with .Values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      annotations:
        checksum/config: {{ include "flotilla.files" . | sha256sum | quote }}
        kubectl.kubernetes.io/default-container: flotilla
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      {{- include "flotilla.pod" . | nindent 6 }}
      serviceAccountName: {{ .Values.serviceAccount.name | default $name | quote }}
      terminationGracePeriodSeconds: {{ add .Values.safeToStopSeconds 60 }}
      affinity:
        {{- with .Values.affinity }}{{ toYaml . | nindent 8 }}{{ end }}
        {{- if not (hasKey (.Values.affinity | default dict) "podAntiAffinity") }}
        {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $selector }}
        podAntiAffinity:
          {{- if eq .Values.antiAffinity "hard" }}
          requiredDuringSchedulingIgnoredDuringExecution: {{- list $term | toYaml | nindent 12 }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: {{- toYaml $term | nindent 16 }}
          {{- end }}
        {{- end }}
      {{- if .Values.topologySpreadConstraints }}
      topologySpreadConstraints: {{- toYaml .Values.topologySpreadConstraints | nindent 8 }}
      {{- else if .Values.racks.fromZone }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector: {{- toYaml $selector | nindent 12 }}
      {{- end }}
      initContainers:
        - name: restore
          command: [/chart/node, restore]
          {{- include "flotilla.nodeContainer" . | nindent 10 }}
      containers:
        - name: flotilla
          command: [/chart/node, start]
          {{- include "flotilla.nodeContainer" . | nindent 10 }}
          ports:
            - {name: client, containerPort: 9092}
            - {name: internal, containerPort: 9093}
            - {name: raft, containerPort: 9094}
            - {name: http, containerPort: 9095}
            {{- if .Values.external.enabled }}
            - {name: external, containerPort: 9192}
            {{- end }}
          startupProbe:
            httpGet: {path: /health/live, port: http, scheme: {{ $scheme }}}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /health/live, port: http, scheme: {{ $scheme }}}
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /health/caught-up, port: http, scheme: {{ $scheme }}}
            {{- if gt (int .Values.controllers) 1 }}
            # Evictions ignore minReadySeconds, and so do Parallel updates before Kubernetes 1.34. DNS has the address meanwhile.
            initialDelaySeconds: 30
            {{- end }}
            periodSeconds: 2
            timeoutSeconds: 5
          lifecycle:
            preStop:
              exec:
                command: [/chart/node, await-safe-to-stop, {{ quote .Values.safeToStopSeconds }}]
      volumes:
        {{- include "flotilla.volumes" (list . false) | nindent 8 }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        annotations:
          flotilla.io/identity: {{ include "flotilla.identity" . | quote }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ trimPrefix "-" . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.persistence.size }}
