{{- $source := include "gossamer.clusterSecret" . | fromYaml }}
{{- if eq $source.origin "generated" }}
# Kubernetes signs a token for this account, once, and stores it in the Secret. That token is the cluster's secret. So it cannot be
# guessed, although each rendering of the chart is the same. The account has no role, and no pod runs as it.
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- set (include "gossamer.metadata" . | fromYaml) "name" $source.name | toYaml | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: v1
kind: Secret
metadata:
  {{- set (include "gossamer.metadata" . | fromYaml) "name" $source.name | toYaml | nindent 2 }}
  annotations:
    kubernetes.io/service-account.name: {{ $source.name }}
type: kubernetes.io/service-account-token
{{- else if eq $source.origin "stored" }}
apiVersion: v1
kind: Secret
metadata:
  {{- include "gossamer.metadata" . | nindent 2 }}
type: Opaque
data:
  {{ $source.key | quote }}: {{ $source.value | quote }}
{{- end }}
