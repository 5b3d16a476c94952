# The guide is docs/operate/kubernetes.md. Values marked "fixed" cannot change in an upgrade.

# No image is published: build one with docker build or scripts/build-image.sh, and push it to your registry.
image:
  repository: flotilla
  # Defaults to the chart's appVersion. Use a new tag for each build: pods are replaced only when it changes.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Every pod is a broker. Its ordinal, counted from 1, is its node id.
replicas: 3
# The first 3 or 5 pods are also controllers; 1 is for a single node. Fixed.
controllers: 3
# Defaults to a hash of the namespace and the name. Fixed.
clusterId: ""
# Fixed.
clusterDomain: cluster.local
# Fixed.
fullnameOverride: ""

persistence:
  # An upgrade can raise it, if the storage class allows expansion.
  size: 20Gi
  # Set it to raise the size with Argo CD or `helm template`, which cannot look up the installed one.
  resize: false
  # Empty for the default class, "-" for none. Fixed.
  storageClass: ""

resources:
  requests:
    cpu: 500m
  limits:
    memory: 3Gi
# The heap's share of the memory limit. Network buffers can take as much again; the JVM and the page cache need the rest.
heapPercent: 35
jvmOptions: ""

# Keys of server.properties, such as `log.retention.hours: 24`. Put secret ones in extraEnv, as FLOTILLA_SOME_KEY.
config: {}

tls:
  # A Secret with tls.crt, tls.key and ca.crt, which turns on TLS on every port. Whether there is one is fixed.
  existingSecret: ""
  # An attribute of that certificate's subject. Any certificate of the CA that has it gets full access.
  nodeSubject: OU=flotilla-node

auth:
  # Requires a login, and enforces ACLs. Needs TLS.
  enabled: false
  # A Secret that maps user names to passwords. By default, the chart generates one for admin and prometheus.
  existingSecret: ""
  superUsers: [admin]

# A listener for clients outside Kubernetes, with one Service for each pod.
external:
  enabled: false
  # LoadBalancer, NodePort, or ClusterIP behind your own proxy.
  type: LoadBalancer
  # The advertised host, such as "broker-{id}.example.com". With NodePort, it defaults to the address of the pod's node.
  host: ""
  port: 9192
  # With NodePort, the port of node 1; the others follow it.
  firstNodePort: 30092
  # {id} is replaced here too.
  annotations: {}
  loadBalancerSourceRanges: []

racks:
  # Spreads the pods over zones, and makes each pod's topology.kubernetes.io/zone label its rack.
  fromZone: false
  # Or racks that the nodes take in turn. This does not affect scheduling.
  names: []

# Tiered storage and continuous backup.
remoteStorage:
  # s3://BUCKET/PREFIX, or file:///DIRECTORY on a shared volume of extraVolumes.
  uri: ""
  endpoint: ""
  region: ""
  # A Secret of environment variables, such as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
  existingSecret: ""

restore:
  # A checkpoint's id, a time or "latest". New volumes are restored from it, and their pods wait until it is empty again.
  checkpoint: ""

metrics:
  # For the Prometheus operator. With auth, it logs in as the user prometheus.
  podMonitor:
    enabled: false
    interval: 30s
    labels: {}

# Refuses scaling down with kubectl, which would not drain. Needs the right to create a ValidatingAdmissionPolicy.
scaleDownPolicy:
  enabled: true
podDisruptionBudget:
  enabled: true
  # Adds a pod that blocks evictions while a node is out of sync. It takes the resources and annotations of hooks.
  guard: true
# How long a terminating pod keeps serving while the other nodes catch up.
safeToStopSeconds: 60

# The Jobs that check the configuration, drain brokers and create users, and the pod of `helm test`.
hooks:
  activeDeadlineSeconds: 3600
  podAnnotations: {}
  resources:
    requests:
      cpu: 100m
      memory: 256Mi
    limits:
      memory: 768Mi

# soft prefers one pod per Kubernetes node, and hard requires it. A podAntiAffinity in affinity replaces it.
antiAffinity: soft
affinity: {}
topologySpreadConstraints: []
nodeSelector: {}
tolerations: []
priorityClassName: ""

podAnnotations: {}
podLabels: {}
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

serviceAccount:
  # An existing account. By default, the chart creates one without rights.
  name: ""
  annotations: {}

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 9092
  runAsGroup: 9092
  fsGroup: 9092
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
