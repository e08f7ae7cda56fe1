# A cluster for TiDB Operator 2.0. Replace REPOSITORY; see docs/deploying.md.
apiVersion: core.pingcap.com/v1alpha1
kind: Cluster
metadata:
  name: db
spec: {}
---
apiVersion: core.pingcap.com/v1alpha1
kind: PDGroup
metadata:
  name: db
spec:
  cluster: {name: db}
  replicas: 3
  template:
    spec:
      image: REPOSITORY
      version: v8.5.0
      resources: {memory: 2Gi}
      volumes:
        - {name: data, storage: 10Gi, mounts: [{type: data}]}
      config: ""
      overlay:
        pod:
          spec:
            # The image does not run as root.
            securityContext: {fsGroup: 1000}
---
apiVersion: core.pingcap.com/v1alpha1
kind: TiKVGroup
metadata:
  name: db
spec:
  cluster: {name: db}
  replicas: 3
  template:
    spec:
      image: REPOSITORY
      version: v8.5.0
      resources: {memory: 8Gi}
      volumes:
        - {name: data, storage: 100Gi, mounts: [{type: data}]}
      config: ""
      overlay:
        pod:
          spec:
            securityContext: {fsGroup: 1000}
            # A rollout then waits until each store has caught up.
            containers:
              - name: tikv
                readinessProbe: {httpGet: {port: 20180, path: /ready}, timeoutSeconds: 3}
