{{- $config := printf "# The value `config` of the chart.\n%s" (include "gossamer.config" . | trim) | trim }}
{{- $script := .Files.Get "files/peers.sh" | replace "\r" "" | trim }}
apiVersion: v1
{{- with include "gossamer.configSecret" . }}
kind: Secret
metadata:
  {{- set (include "gossamer.metadata" $ | fromYaml) "name" . | toYaml | nindent 2 }}
type: Opaque
data:
  gossamer.toml: {{ println $config | b64enc | quote }}
  peers.sh: {{ println $script | b64enc | quote }}
{{- else }}
kind: ConfigMap
metadata:
  {{- include "gossamer.metadata" . | nindent 2 }}
data:
  gossamer.toml: |
    {{- $config | nindent 4 }}
  peers.sh: |
    {{- $script | nindent 4 }}
{{- end }}
