# The chat in three pods with two workers each. It needs your image and the Secret chat; see docs/node-deployment.md.
apiVersion: apps/v1
kind: Deployment
metadata: {name: chat}
spec:
  replicas: 3
  # A pod stops only when its successor is ready to take sessions.
  strategy:
    rollingUpdate: {maxSurge: 2, maxUnavailable: 0}
  # A roll does not wait for stopping pods. At this pace, the clients of at most two pods move at a time.
  minReadySeconds: 10
  selector:
    matchLabels: {app: chat}
  template:
    metadata:
      labels: {app: chat}
    spec:
      terminationGracePeriodSeconds: 130  # It covers preStop and a handover. Add the drainMs of your rules.
      automountServiceAccountToken: false
      enableServiceLinks: false
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: chat}
      containers:
        - name: chat
          image: registry.example/chat:1
          env:
            - {name: WORKERS, value: "2"}
            - {name: GOSSAMER_CLUSTER_LISTEN, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: GOSSAMER_CLUSTER_JOIN, value: chat-peers}
            # Replace these ranges with the addresses of your Ingress controller or balancer.
            - {name: GOSSAMER_TRUSTED_PROXIES, value: "10.244.0.0/16,fd00:10:244::/56"}
            - {name: GOSSAMER_CLUSTER_SECRET, valueFrom: {secretKeyRef: {name: chat, key: cluster}}}
            - {name: SESSION_SECRET, valueFrom: {secretKeyRef: {name: chat, key: session}}}
          ports:
            - {name: http, containerPort: 3000}
            - {name: ops, containerPort: 9400}
          readinessProbe:
            httpGet: {path: /readyz, port: ops}
            periodSeconds: 2
            timeoutSeconds: 2
          livenessProbe:
            httpGet: {path: /healthz, port: ops}
            timeoutSeconds: 3
            failureThreshold: 6
          # SIGTERM closes the port, so the pod first waits until the balancers have dropped it.
          lifecycle:
            preStop:
              exec: {command: [sleep, "10"]}
          resources:
            requests: {cpu: 500m, memory: 256Mi}
            limits: {memory: 1Gi}
          securityContext:
            runAsNonRoot: true
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
---
apiVersion: v1
kind: Service
metadata:
  name: chat
  # A cookie keeps a browser on one pod. Without it, most clients that begin with polling depend on two pods, and a failure of
  # either reaches them. These are for Traefik, and for an ALB with the target type ip; see docs/reference/containers.md for others.
  annotations:
    traefik.ingress.kubernetes.io/service.sticky.cookie: "true"
    alb.ingress.kubernetes.io/target-group-attributes: stickiness.enabled=true,stickiness.lb_cookie.duration_seconds=75
spec:
  selector: {app: chat}
  ports:
    - {name: http, port: 80, targetPort: http}
---
# The pods find each other by this name. It lists unready pods too, because a pod joins before it is ready.
apiVersion: v1
kind: Service
metadata: {name: chat-peers}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: chat}
  ports:
    - {name: ops, port: 9400, targetPort: ops}
    # A service mesh such as Istio must find the cluster ports here: 7946, and three more for each worker.
    - {name: tcp-7946, port: 7946, protocol: TCP}
    - {name: tcp-7947, port: 7947, protocol: TCP}
    - {name: tcp-7948, port: 7948, protocol: TCP}
    - {name: tcp-7949, port: 7949, protocol: TCP}
    - {name: tcp-7950, port: 7950, protocol: TCP}
    - {name: tcp-7951, port: 7951, protocol: TCP}
    - {name: tcp-7952, port: 7952, protocol: TCP}
    - {name: udp-7946, port: 7946, protocol: UDP}
    - {name: udp-7947, port: 7947, protocol: UDP}
    - {name: udp-7948, port: 7948, protocol: UDP}
    - {name: udp-7949, port: 7949, protocol: UDP}
    - {name: udp-7950, port: 7950, protocol: UDP}
    - {name: udp-7951, port: 7951, protocol: UDP}
    - {name: udp-7952, port: 7952, protocol: UDP}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: chat}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: chat}
