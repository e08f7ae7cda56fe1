apiVersion: v2
name: rutile
description: Rutile, a distributed transactional key-value store that is compatible with TiKV
type: application
version: 0.6.0
appVersion: 0.6.0
kubeVersion: ">=1.25.0-0"
