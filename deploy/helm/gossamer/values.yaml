# docs/containers.md describes the chart. values.schema.json refuses unknown keys.
# For a new release, add values-production.yaml.

# No image is published: build deploy/Dockerfile and push it to your registry.
image:
  repository: gossamer  # without a tag
  tag: ""  # empty: the chart's appVersion
  digest: ""  # sha256:...; wins over the tag
  pullPolicy: IfNotPresent
imagePullSecrets: []

# One node per pod. The autoscaler decides instead, if it is enabled.
replicaCount: 3

# Options of the program, by their names in docs/reference/options.md. A change replaces the pods.
# Addresses, the drain, and the secrets of the cluster, the store and the backend belong to the chart and are refused here.
# With admin_ui_password, or with credentials in a URL, the options are stored in a Secret instead of a ConfigMap.
# `app: backend` replaces the chat, and drops this web_dir, which has the chat's page.
config:
  web_dir: /usr/share/gossamer/web
  client_dir: /usr/share/gossamer/client
  cluster_exit_when_unwell: true

# For options that are secret, such as GOSSAMER_REDIS and GOSSAMER_ADMIN_UI_PASSWORD: take them from a Secret of yours.
# Variables win over `config`; those that the chart sets are refused.
env: []
envFrom: []

# The secret that the nodes share. Without existingSecret, Kubernetes generates one, which stays across upgrades.
clusterSecret:
  existingSecret: ""
  key: secret

# The store (docs/store.md): a Secret of yours, and its key with a URL such as postgresql://user:password@host/database.
# Without existingSecret, there is no store. Nodes read the URL for each new connection.
storeSecret:
  existingSecret: ""
  key: url

# The secrets of `app: backend`: a Secret of yours, and which of its keys holds each. Empty: the nodes do not get that one.
# A key may hold several secrets, one on each line. Nodes read them only when they start.
backendSecret:
  existingSecret: ""
  keys:
    authSecret: ""  # verifies HS256 tokens
    hookSecret: ""  # signs hooks
    hookStaticHeaders: ""  # lines of `Name: value` that each hook carries
    apiKey: ""  # turns the HTTP API on

# Where `app: backend` saves revoked users, if it has no store. Off: in a ReadWriteOnce volume of one pod, the keeper.
# On: in one volume that all pods share. A claim stays after `helm uninstall`.
persistence:
  enabled: false
  existingClaim: ""  # empty: the chart makes a claim, with the values below
  storageClass: ""  # empty: the cluster's default
  accessMode: ReadWriteMany  # of the shared volume; ReadWriteOnce works only if all pods are on one machine
  size: 1Gi

# The grace period of a pod is the sum of these, plus 120 s for the handover (or a longer config.cluster_handover_time), plus 15 s,
# plus config.hook_timeout with `app: backend`.
drain:
  delaySeconds: 10  # a stopping node is unready but accepts clients, until the balancers have noticed
  timeSeconds: 20  # then it closes its clients one after the other

clusterDomain: cluster.local

# How long an init container waits at most for DNS to list the pod or a running node. Without that, pods that start together may
# serve as separate clusters for half a minute. 0 drops the container, for an image without bash, coreutils and getent.
peerWaitSeconds: 60

service:
  type: ClusterIP
  port: 80
  annotations: {}

# A node has a lane per core of its CPU limit, or of the machine. Without a CPU limit, consider config.lanes.
resources:
  requests:
    cpu: 500m
    memory: 256Mi
  limits:
    memory: 1Gi

podDisruptionBudget:
  enabled: true
  maxUnavailable: 1

topologySpread:
  keys: [topology.kubernetes.io/zone, kubernetes.io/hostname]
  whenUnsatisfiable: ScheduleAnyway

autoscaling:
  enabled: false
  minReplicas: 3
  maxReplicas: 10
  targetCPUUtilizationPercentage: 60  # of resources.requests.cpu
  extraMetrics: []  # as in a HorizontalPodAutoscaler

# With `app: backend`, an Ingress turns on config.public_probes, and has an ALB or GKE's balancer probe /readyz.
ingress:
  enabled: false
  className: ""
  annotations: {}
  hosts: []  # empty: any host
  path: /
  tlsSecret: ""

# Restricts incoming connections. The cluster port is open only to the pods of this release.
networkPolicy:
  enabled: false
  clientsFrom: []  # peers as in a NetworkPolicy, including callers of the HTTP API; empty: anybody
  operatorsFrom: []  # who may read /metrics; empty: nobody

# For the Prometheus operator. The targets get the label job="gossamer".
serviceMonitor:
  enabled: false
  interval: 15s
  labels: {}

# Off: the pods run as user and group 65532. On: they name no user or group, so that a platform such as OpenShift chooses them.
platformUser: false

serviceAccountName: ""
priorityClassName: ""
podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
affinity: {}
extraVolumes: []
extraVolumeMounts: []
