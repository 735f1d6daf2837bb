{{- if not .Values.clusterSecret.existingSecret }}
{{- /* A new secret would split the cluster during a roll. The stored one stays, even if its key is renamed. */}}
{{- $key := .Values.clusterSecret.key }}
{{- $stored := (lookup "v1" "Secret" .Release.Namespace (include "gossamer.name" .)).data | default dict }}
apiVersion: v1
kind: Secret
metadata:
  {{- include "gossamer.metadata" . | nindent 2 }}
type: Opaque
data:
  {{ $key | quote }}: {{ get $stored $key | default (values $stored | first) | default (randAlphaNum 48 | b64enc) | quote }}
{{- end }}
