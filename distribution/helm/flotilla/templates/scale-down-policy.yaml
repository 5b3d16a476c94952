{{- /* A preStop hook cannot refuse, and a drain can outlast any grace period. Scaling to 0 only stops the cluster. */}}
{{- if .Values.scaleDownPolicy.enabled }}
{{- $name := include "flotilla.fullname" . }}
{{- /* An added pod would lack its external Service, or depend on a single voter. */}}
{{- $onlyHelmAdds := or .Values.external.enabled (eq (int .Values.controllers) 1) }}
{{- $policy := printf "%s.%s.scale-down.flotilla.io" $name .Release.Namespace -}}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $policy }}
  labels: {{- include "flotilla.labels" . | nindent 4 }}
spec:
  matchConstraints:
    namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: {{ quote .Release.Namespace }}
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [statefulsets, statefulsets/scale]
        resourceNames: [{{ quote $name }}]
  variables:
    - {name: before, expression: "has(oldObject.spec.replicas) ? oldObject.spec.replicas : 0"}
    - {name: after, expression: "has(object.spec.replicas) ? object.spec.replicas : 0"}
  # The last case is Helm's own update, whose hook has drained the brokers.
  validations:
    - expression: >-
        variables.after == variables.before
        || (variables.after == 0 && variables.before == {{ .Values.replicas }})
        || (variables.after > variables.before && variables.after {{ if $onlyHelmAdds }}=={{ else }}>={{ end }} {{ .Values.replicas }})
        || (has(object.metadata.annotations) && 'flotilla.io/replicas' in object.metadata.annotations
        && object.metadata.annotations['flotilla.io/replicas'] == string(variables.after)
        && ['flotilla.io/replicas', 'flotilla.io/revision'].exists(key, object.metadata.annotations[?key] != oldObject.metadata.annotations[?key]))
      message: brokers must be drained before they are removed{{ if $onlyHelmAdds }}, and kubectl cannot add any to this release{{ end }}; use helm upgrade --set replicas=N
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $policy }}
  labels: {{- include "flotilla.labels" . | nindent 4 }}
spec:
  policyName: {{ $policy }}
  validationActions: [Deny]
{{- end }}
