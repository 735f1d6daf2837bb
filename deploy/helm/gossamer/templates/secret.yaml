{{- $name := include "gossamer.name" . }}
{{- $live := lookup "v1" "Secret" .Release.Namespace $name }}
{{- /* If existingSecret names the generated one, that stays in the release, or Helm would delete it. */}}
{{- $generated := eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $live) .Release.Name }}
{{- $existing := .Values.clusterSecret.existingSecret }}
{{- if or (not $existing) (and $generated (eq $existing $name)) }}
{{- /* A new secret would split the cluster during a roll. The stored one stays, even if its key is renamed. */}}
{{- $key := .Values.clusterSecret.key }}
{{- $stored := $live.data | default dict }}
apiVersion: v1
kind: Secret
metadata:
  {{- include "gossamer.metadata" . | nindent 2 }}
type: Opaque
data:
  {{ $key | quote }}: {{ get $stored $key | default (values $stored | first) | default (randAlphaNum 48 | b64enc) | quote }}
{{- end }}
