{{- $name := include "gossamer.name" . }}
{{- $grace := include "gossamer.graceSeconds" . | int }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "gossamer.metadata" . | nindent 2 }}
spec:
  {{- if not .Values.autoscaling.enabled }}
  replicas: {{ int .Values.replicaCount }}
  {{- end }}
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  # A roll does not wait for stopping pods. This pace lets one finish its drain before the next begins.
  minReadySeconds: {{ max .Values.drain.timeSeconds 1 }}
  progressDeadlineSeconds: {{ add $grace 600 }}
  selector:
    matchLabels:
      {{- include "gossamer.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- merge (include "gossamer.labels" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      annotations:
        {{- $checksum := dict "checksum/config" (include "gossamer.config" . | sha256sum) }}
        {{- merge $checksum .Values.podAnnotations | toYaml | nindent 8 }}
    spec:
      terminationGracePeriodSeconds: {{ $grace }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: gossamer
          image: {{ include "gossamer.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          # Flags win over variables and the file, so ports, probes and the grace period always match them.
          args:
            - --config=/etc/gossamer/gossamer.toml
            - --listen=[::]:3000
            - --ops-listen=[::]:9464
            - --cluster-listen=$(POD_IP)
            - --cluster-name=$(POD_NAME)
            - --cluster-join={{ $name }}-peers.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
            - --cluster-secret-file=/run/secret/cluster
            - --drain-delay={{ mul .Values.drain.delaySeconds 1000 }}
            - --drain-time={{ mul .Values.drain.timeSeconds 1000 }}
          env:
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            {{- with .Values.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with .Values.envFrom }}
          envFrom:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - {name: http, containerPort: 3000, protocol: TCP}
            - {name: ops, containerPort: 9464, protocol: TCP}
            - {name: cluster-tcp, containerPort: 7946, protocol: TCP}
            - {name: cluster-udp, containerPort: 7946, protocol: UDP}
          startupProbe:
            httpGet: {path: /healthz, port: ops}
            periodSeconds: 1
            timeoutSeconds: 3
            failureThreshold: 60
          readinessProbe:
            httpGet: {path: /readyz, port: ops}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          # /healthz fails during a drain, so this outwaits one. A node with a hanging lane exits by itself sooner.
          livenessProbe:
            httpGet: {path: /healthz, port: ops}
            periodSeconds: 10
            timeoutSeconds: 3
            failureThreshold: {{ add (div $grace 10) 2 }}
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: config, mountPath: /etc/gossamer, readOnly: true}
            - {name: secret, mountPath: /run/secret, readOnly: true}
            - {name: tmp, mountPath: /tmp}  # for the control socket of `gossamer members`
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: config
          configMap: {name: {{ $name }}}
        - name: secret
          secret:
            secretName: {{ .Values.clusterSecret.existingSecret | default $name | quote }}
            defaultMode: 288  # 0440
            items:
              - {key: {{ .Values.clusterSecret.key | quote }}, path: cluster}
        - name: tmp
          emptyDir: {medium: Memory, sizeLimit: 1Mi}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.topologySpread.keys }}
      topologySpreadConstraints:
        {{- range . }}
        - topologyKey: {{ quote . }}
          maxSkew: 1
          whenUnsatisfiable: {{ $.Values.topologySpread.whenUnsatisfiable }}
          matchLabelKeys: [pod-template-hash]  # the pods that a roll replaces do not count
          labelSelector:
            matchLabels:
              {{- include "gossamer.selector" $ | nindent 14 }}
        {{- end }}
      {{- end }}
      {{- range list "imagePullSecrets" "serviceAccountName" "priorityClassName" "nodeSelector" "tolerations" "affinity" }}
      {{- if get $.Values . }}
      {{- pick $.Values . | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
