# The nodes find each other by this name. It lists unready pods too, because a node looks for its cluster before it is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "gossamer.name" . }}-peers
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "gossamer.labels" . | nindent 4 }}
    app.kubernetes.io/component: peers
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "gossamer.selector" . | nindent 4 }}
  ports:
    - {name: cluster-tcp, port: 7946, targetPort: cluster-tcp, protocol: TCP}
    - {name: cluster-udp, port: 7946, targetPort: cluster-udp, protocol: UDP}
    - {name: ops, port: 9464, targetPort: ops, protocol: TCP}
