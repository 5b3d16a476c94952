apiVersion: v1
kind: Service
metadata: {{- include "flotilla.metadata" (list . "") | nindent 2 }}
spec:
  selector: {{- include "flotilla.selector" . | nindent 4 }}
  ports:
    - {name: client, port: 9092}
    - {name: http, port: 9095}
---
apiVersion: v1
kind: Service
metadata: {{- include "flotilla.metadata" (list . "-headless") | nindent 2 }}
spec:
  clusterIP: None
  # A node must reach the others to become ready, and can lead partitions before it is.
  publishNotReadyAddresses: true
  selector: {{- include "flotilla.selector" . | nindent 4 }}
  ports:
    - {name: client, port: 9092}
    - {name: internal, port: 9093}
    - {name: raft, port: 9094}
{{- $external := .Values.external }}
{{- if $external.enabled }}
{{- range until (int .Values.replicas) }}
{{- $id := add1 . | toString }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "flotilla.metadata" (list $ (printf "-%s-external" $id)) | nindent 2 }}
  {{- with $external.annotations }}
  annotations: {{ toJson . | replace "{id}" $id }}
  {{- end }}
spec:
  type: {{ $external.type }}
  publishNotReadyAddresses: true
  {{- with $external.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector:
    statefulset.kubernetes.io/pod-name: {{ include "flotilla.fullname" $ }}-{{ $id }}
  ports:
    - name: external
      port: {{ $external.port }}
      targetPort: external
      {{- if eq $external.type "NodePort" }}
      nodePort: {{ add $external.firstNodePort . }}
      {{- end }}
{{- end }}
{{- end }}
