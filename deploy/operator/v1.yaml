# A cluster for TiDB Operator 1.6. Replace REPOSITORY; see docs/deploying.md.
apiVersion: pingcap.com/v1alpha1
kind: TidbCluster
metadata:
  name: db
spec:
  version: v8.5.0
  # By default, a change of config restarts nothing, and so has no effect.
  configUpdateStrategy: RollingUpdate
  # The image does not run as root.
  podSecurityContext: {fsGroup: 1000}
  pd:
    baseImage: REPOSITORY
    replicas: 3
    requests: {storage: 10Gi}
    limits: {memory: 2Gi}
    config: ""
  tikv:
    baseImage: REPOSITORY
    replicas: 3
    requests: {storage: 100Gi}
    limits: {memory: 8Gi}
    config: ""
    # Merged into the store's container, so that a rollout waits until each store has caught up.
    additionalContainers:
      - name: tikv
        # Required, and overrides baseImage: change both to upgrade.
        image: REPOSITORY:v8.5.0
        readinessProbe: {httpGet: {port: 20180, path: /ready}, timeoutSeconds: 3}
