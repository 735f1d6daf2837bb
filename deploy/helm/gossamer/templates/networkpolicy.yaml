{{- with .Values.networkPolicy }}
{{- if .enabled }}
{{- if and $.Values.serviceMonitor.enabled (not .operatorsFrom) }}
{{- fail "networkPolicy.operatorsFrom must name Prometheus, or the policy blocks the serviceMonitor" }}
{{- end }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "gossamer.metadata" $ | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "gossamer.selector" $ | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - {port: 3000, protocol: TCP}
      {{- with .clientsFrom }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    - ports:
        - {port: 7946, protocol: TCP}
        - {port: 7946, protocol: UDP}
      from:
        - podSelector:
            matchLabels:
              {{- include "gossamer.selector" $ | nindent 14 }}
    {{- with .operatorsFrom }}
    - ports:
        - {port: 9464, protocol: TCP}
      from:
        {{- toYaml . | nindent 8 }}
    {{- end }}
{{- end }}
{{- end }}
