# This chart needs Helm 3.17 or later.

image:
  # Push the image to a registry that your cluster can reach, and name it here.
  repository: rutile
  # Defaults to the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

clusterDomain: cluster.local

# A Secret with ca.crt, tls.crt and tls.key turns on mutual TLS. Set it before the first install. The certificate must be
# valid for servers and clients, and for 127.0.0.1 and these names, each followed by .NAMESPACE.svc.CLUSTER_DOMAIN:
# RELEASE-pd, *.RELEASE-pd-peer and *.RELEASE-store-peer.
tlsSecret: ""

# "required" puts each PD member, and each store, on a node of its own. "preferred" lets a small test cluster share nodes.
antiAffinity: required
topologyKey: kubernetes.io/hostname
# "required" leaves a pod pending rather than spread the pods unevenly over zones, and needs nodes with zone labels.
# With "preferred", two of three stores can end up in one zone, and zonal volumes keep them there.
zoneSpread: preferred

priorityClassName: ""

# The account of PD and the stores, for example to give them a cloud identity for backups.
serviceAccount:
  create: false
  # Defaults to the release's name if create is true, and otherwise to the namespace's default account.
  name: ""
  annotations: {}

# How long a pod that is told to stop waits for the other servers to be ready. The grace period is 75 seconds longer.
stopWaitSeconds: 300
# AlwaysAllow lets a drain evict pods that are not ready, even if they still vote. Needs Kubernetes 1.27.
unhealthyPodEvictionPolicy: ""

# Hooks that check the pod templates and configuration files, and refuse to drop a pod that PD still uses.
upgradeCheck:
  enabled: true
  # Also refuse an upgrade while a server is not ready.
  requireHealthy: true
  podLabels: {}
  podAnnotations: {}

# Set to null where the platform assigns user IDs, as OpenShift does.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault

pd:
  replicas: 3
  storage: 10Gi
  storageClass: ""
  # The heap may grow to a quarter of the memory limit. Allow 4Gi per 250,000 regions, and request half of it or more.
  resources:
    requests: {cpu: 500m, memory: 2Gi}
    limits: {memory: 4Gi}
  nodeSelector: {}
  tolerations: []
  # For example RUTILE_JAVA_OPTS, as a list of name and value.
  env: []
  podLabels: {}
  podAnnotations: {}
  extraVolumes: []
  extraVolumeMounts: []
  # The Service RELEASE-pd. Clients must also be able to reach every server under its pod's name, or use the gateway.
  service:
    type: ClusterIP
    annotations: {}
  # The content of pd.toml, as text. Without TiDB, set gc.retention, or old versions stay forever.
  config: ""

store:
  replicas: 3
  # Kubernetes does not let storage or storageClass change after the install.
  storage: 100Gi
  storageClass: ""
  resources:
    requests: {cpu: "2", memory: 8Gi}
    limits: {memory: 8Gi}
  nodeSelector: {}
  tolerations: []
  env: []
  podLabels: {}
  podAnnotations: {}
  # For example a backup directory, or a Secret with a master key.
  extraVolumes: []
  extraVolumeMounts: []
  # The content of tikv.toml, as text.
  config: ""

# One address for clients outside Kubernetes: kubectl port-forward service/RELEASE-gateway 2378
gateway:
  enabled: false
  replicas: 1
  # HOST:PORT, only behind a proxy that rewrites the address that clients have dialed.
  advertiseAddr: ""
  # The limit fits the default heap. To change that, set RUTILE_HEAP in env.
  resources:
    requests: {cpu: 250m, memory: 512Mi}
    limits: {memory: 1536Mi}
  nodeSelector: {}
  tolerations: []
  env: []
  podLabels: {}
  podAnnotations: {}
  # Without tlsSecret, anyone who reaches this Service can read and write all data. With it, the certificate must also be
  # valid for the name that clients dial.
  service:
    type: ClusterIP
    annotations: {}
