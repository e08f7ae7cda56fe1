apiVersion: v2
name: rutile
description: Rutile, a distributed transactional key-value store that is compatible with TiKV
type: application
version: 0.7.0-SNAPSHOT
appVersion: 0.7.0-SNAPSHOT
kubeVersion: ">=1.25.0-0"
