{{- /* After --reuse-values, any of these values may be absent. */}}
{{- $persistence := .Values.persistence | default dict }}
{{- if and $persistence.enabled (not $persistence.existingClaim) }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  {{- include "gossamer.metadata" . | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep
spec:
  accessModes: [{{ $persistence.accessMode | default "ReadWriteMany" }}]
  {{- include "gossamer.claimedStorage" . | nindent 2 }}
{{- end }}
