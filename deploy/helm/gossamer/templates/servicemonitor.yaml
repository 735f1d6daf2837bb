{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "gossamer.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- merge (include "gossamer.labels" . | fromYaml) .Values.serviceMonitor.labels | toYaml | nindent 4 }}
spec:
  jobLabel: app.kubernetes.io/name  # job="gossamer", whatever the release is called
  selector:
    matchLabels:
      {{- include "gossamer.selector" . | nindent 6 }}
      app.kubernetes.io/component: peers
  endpoints:
    - port: ops
      path: /metrics
      interval: {{ .Values.serviceMonitor.interval }}
      # The program's label `namespace` is the Socket.IO namespace. Otherwise that of Kubernetes would displace it.
      honorLabels: true
{{- end }}
