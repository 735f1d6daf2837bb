{{- include "gossamer.checkBackend" . }}
{{- include "gossamer.checkMembersMin" . }}
{{- $name := include "gossamer.name" . }}
{{- $backendKeys := include "gossamer.backendKeys" . | fromYaml }}
{{- $storeSecret := include "gossamer.storeSecret" . }}
{{- $grace := include "gossamer.graceSeconds" . | int }}
{{- $kept := include "gossamer.keptReplicas" . }}
{{- $peers := printf "%s-peers.%s.svc.%s" $name .Release.Namespace .Values.clusterDomain }}
{{- $peerWait := int .Values.peerWaitSeconds }}
{{- $stateVolume := include "gossamer.stateVolume" . }}
{{- /* A platform may choose a user without an fsGroup, and the files of a Secret then belong to root. */}}
{{- $secretMode := ternary 0440 0444 (not .Values.platformUser) }}
{{- $variables := list }}
{{- range .Values.env }}{{ $variables = append $variables .name }}{{ end }}
{{- $clusterSecret := include "gossamer.clusterSecret" . | fromYaml }}
{{- $keeper := include "gossamer.keeper" . }}
{{- $replicas := int .Values.replicaCount }}
{{- /* The keeper differs from the other pods only in its volume, and in that they wait for it. */}}
{{- range $isKeeper := ternary (list false) (list false true) (empty $keeper) }}
{{- with $ }}
---
apiVersion: apps/v1
{{- if $isKeeper }}
kind: StatefulSet
metadata:
  {{- set (include "gossamer.metadata" . | fromYaml) "name" $keeper | toYaml | nindent 2 }}
spec:
  replicas: {{ if or $replicas .Values.autoscaling.enabled }}1{{ else }}0{{ end }}
  serviceName: {{ $name }}-peers
  podManagementPolicy: Parallel  # Otherwise a rollback would wait for a broken pod.
  volumeClaimTemplates:
    - metadata: {name: revoked-users}
      spec:
        accessModes: [ReadWriteOnce]
        {{- include "gossamer.claimedStorage" . | nindent 8 }}
{{- else }}
kind: Deployment
metadata:
  {{- include "gossamer.metadata" . | nindent 2 }}
spec:
  {{- if not .Values.autoscaling.enabled }}
  {{- /* The keeper votes, so it counts as a replica. It needs one pod to serve while it restarts. */}}
  replicas: {{ if and $keeper (gt $replicas 1) }}{{ sub $replicas 1 }}{{ else }}{{ $replicas }}{{ end }}
  {{- else if $kept }}
  replicas: {{ $kept }}
  {{- end }}
  strategy:
    type: RollingUpdate
    # If all old pods are broken, the new ones must meet any cluster_members_min by themselves.
    rollingUpdate: {maxSurge: {{ include "gossamer.membersMin" . }}, maxUnavailable: 0}
  # A roll does not wait for stopping pods. This pace lets them finish their drain before the next ones begin.
  minReadySeconds: {{ max .Values.drain.timeSeconds 1 }}
  # A new pod gets 10 minutes to start, and 10 more to receive its copies.
  progressDeadlineSeconds: {{ add $grace 1200 }}
{{- end }}
  {{- $role := ternary (dict "app.kubernetes.io/component" "keeper") dict $isKeeper }}
  selector:
    matchLabels:
      {{- merge (include "gossamer.selector" . | fromYaml) $role | toYaml | nindent 6 }}
  template:
    metadata:
      labels:
        {{- merge (include "gossamer.labels" . | fromYaml) $role .Values.podLabels | toYaml | nindent 8 }}
      annotations:
        {{- $checksum := dict "checksum/config" (include "gossamer.configChecksum" .) }}
        {{- $defaults := dict "kubectl.kubernetes.io/default-container" "gossamer" }}
        {{- /* Otherwise an emptyDir on disk keeps the cluster autoscaler from removing the machine. */}}
        {{- $_ := set $defaults "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes" "revoked-users" }}
        {{- merge $checksum .Values.podAnnotations $defaults | toYaml | nindent 8 }}
    spec:
      terminationGracePeriodSeconds: {{ $grace }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        {{- if not .Values.platformUser }}
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        {{- end }}
        seccompProfile: {type: RuntimeDefault}
      {{- if $peerWait }}
      initContainers:
        - name: peers
          image: {{ include "gossamer.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [/bin/bash, /etc/gossamer/peers.sh, {{ if and $keeper (not $isKeeper) }}follow{{ else }}wait{{ end }}, {{ $peers }}, "{{ $peerWait }}"]
          env:
            - {name: GOSSAMER_CLUSTER_LISTEN, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            {{- include "gossamer.containerSecurity" . | nindent 12 }}
          volumeMounts:
            - {name: config, mountPath: /etc/gossamer, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      {{- end }}
      containers:
        - name: gossamer
          image: {{ include "gossamer.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          # Variables, because gossamer::launched reads no flags. They win over envFrom and the file.
          env:
            - {name: GOSSAMER_CONFIG, value: /etc/gossamer/gossamer.toml}
            - {name: GOSSAMER_LISTEN, value: "[::]:3000"}  # This makes the chat public too.
            - {name: GOSSAMER_OPS_LISTEN, value: "[::]:9464"}
            - {name: GOSSAMER_CLUSTER_LISTEN, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: GOSSAMER_CLUSTER_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: GOSSAMER_CLUSTER_JOIN, value: "{{ $peers }}{{ if $peerWait }},exec:/bin/bash /etc/gossamer/peers.sh seeds{{ end }}"}
            - {name: GOSSAMER_CLUSTER_SECRET_FILE, value: /run/secret/cluster}
            - {name: GOSSAMER_DRAIN_DELAY, value: "{{ mul .Values.drain.delaySeconds 1000 }}"}
            - {name: GOSSAMER_DRAIN_TIME, value: "{{ mul .Values.drain.timeSeconds 1000 }}"}
            {{- if not (or (has "GOSSAMER_CLUSTER_MACHINE" $variables) (hasKey (.Values.config | default dict) "cluster_machine")) }}
            - {name: GOSSAMER_CLUSTER_MACHINE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            {{- end }}
            {{- if not (has "STATE_DIRECTORY" $variables) }}
            - {name: STATE_DIRECTORY, value: /var/lib/gossamer}
            {{- end }}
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
          # /healthz passes while the node receives its copies, so only readiness waits for them.
          startupProbe:
            httpGet: {path: /healthz, port: ops}
            periodSeconds: 1
            timeoutSeconds: 3
            failureThreshold: 60
          # GKE's Ingress copies this probe, but only if it is on the port of the service.
          readinessProbe:
            httpGet: {path: /readyz, port: {{ if include "gossamer.hasPublicProbes" . }}http{{ else }}ops{{ end }}}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          # /healthz fails during a stop, so this outwaits one. A node with a hanging lane exits by itself sooner.
          livenessProbe:
            httpGet: {path: /healthz, port: ops}
            periodSeconds: 10
            timeoutSeconds: 3
            failureThreshold: {{ add (div $grace 10) 2 }}
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            {{- include "gossamer.containerSecurity" . | nindent 12 }}
          volumeMounts:
            - {name: config, mountPath: /etc/gossamer, readOnly: true}
            - {name: secret, mountPath: /run/secret, readOnly: true}
            {{- if $storeSecret }}
            - {name: store-secret, mountPath: /run/store, readOnly: true}
            {{- end }}
            {{- if $backendKeys }}
            - {name: backend-secret, mountPath: /run/backend, readOnly: true}
            {{- end }}
            - {name: tmp, mountPath: /tmp}  # for the control socket of `gossamer members`, and for peers.sh
            {{- if $stateVolume }}
            - {name: revoked-users, mountPath: /var/lib/gossamer}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: config
          {{- with include "gossamer.configSecret" . }}
          secret: {secretName: {{ . }}, defaultMode: {{ $secretMode }} }
          {{- else }}
          configMap: {name: {{ $name }}}
          {{- end }}
        - name: secret
          secret:
            secretName: {{ quote $clusterSecret.name }}
            defaultMode: {{ $secretMode }}
            items:
              - {key: {{ quote $clusterSecret.key }}, path: cluster}
        {{- with $storeSecret }}
        - name: store-secret
          secret:
            secretName: {{ quote . }}
            defaultMode: {{ $secretMode }}
            items:
              - {key: {{ $.Values.storeSecret.key | default "url" | quote }}, path: url}
        {{- end }}
        {{- with $backendKeys }}
        - name: backend-secret
          secret:
            secretName: {{ quote $.Values.backendSecret.existingSecret }}
            defaultMode: {{ $secretMode }}
            items:
              {{- range $option, $key := . }}
              - {key: {{ quote $key }}, path: {{ $option }}}
              {{- end }}
        {{- end }}
        - name: tmp
          emptyDir: {medium: Memory, sizeLimit: 1Mi}
        {{- if and $stateVolume (not $isKeeper) }}
        - name: revoked-users
          {{ $stateVolume }}
        {{- end }}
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
{{- end }}
{{- end }}
