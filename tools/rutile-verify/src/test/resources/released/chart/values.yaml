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

# A Job that runs before each upgrade and rollback, and refuses to drop a pod that PD still uses.
upgradeCheck:
  enabled: true
  # Also refuse an upgrade while a server is not ready.
  requireHealthy: true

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
  # The heap and the caches are sized from the memory limit.
  resources:
    requests: {cpu: 500m, memory: 2Gi}
    limits: {memory: 2Gi}
  nodeSelector: {}
  tolerations: []
  # For example RUTILE_JAVA_OPTS, as a list of name and value.
  env: []
  # The content of pd.toml.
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
  # The content of tikv.toml.
  config: ""
