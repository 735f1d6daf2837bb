{{- with .Values.ingress }}
{{- if .enabled }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  {{- include "gossamer.metadata" $ | nindent 2 }}
  {{- with include "gossamer.ingressAnnotations" $ }}
  annotations:
    {{- nindent 4 . }}
  {{- end }}
spec:
  {{- with .className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- if .tlsSecret }}
  tls:
    - secretName: {{ quote .tlsSecret }}
      hosts: {{ toJson .hosts }}
  {{- end }}
  rules:
    {{- range .hosts | default (list "") }}
    - http:
        paths:
          - path: {{ quote $.Values.ingress.path }}
            pathType: Prefix
            backend:
              service: {name: {{ include "gossamer.name" $ }}, port: {name: http}}
      {{- with . }}
      host: {{ quote . }}
      {{- end }}
    {{- end }}
{{- end }}
{{- end }}
