{{/* The files that pods of chart 0.4 and earlier read from the ConfigMap. They stay as they are until those pods are gone. */}}
{{- define "rutile.oldFiles" -}}
{{- $name := printf "%s-%s" .root.Release.Name .role -}}
{{- $set := lookup "apps/v1" "StatefulSet" .root.Release.Namespace $name -}}
{{- $replaced := and (dig "spec" "template" "metadata" "labels" "rutile/revision" "" $set)
  (eq (dig "status" "currentRevision" "" $set) (dig "status" "updateRevision" "unknown" $set)) -}}
{{- if not $replaced -}}
{{- $live := (lookup "v1" "ConfigMap" .root.Release.Namespace $name).data | default dict -}}
config.toml: {{ dig "config.toml" (include "rutile.config" .) $live | toJson }}
start.sh: {{ dig "start.sh" (include "rutile.script" (list .root (printf "start-%s.sh" .role))) $live | toJson }}
{{- end }}
{{- end }}

{{/* Everything that PD and the stores each need. */}}
{{- define "rutile.server" -}}
{{- $all := .root.Values -}}
{{- $values := get $all .role -}}
{{- $name := printf "%s-%s" .root.Release.Name .role -}}
{{- $revision := include "rutile.pod" . | fromYaml | toJson | sha256sum | trunc 16 -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "rutile.selector" . | nindent 4 }}
data:
  {{- include "rutile.oldFiles" . | nindent 2 }}
  {{- if eq .role "pd" }}
  # These are not in the pod template, so that scaling restarts nothing.
  {{- range $role := list "pd" "store" }}
  {{ $role }}-hosts: |
    {{- range until (int (max 1 (get $all $role).replicas)) }}
    {{ $.root.Release.Name }}-{{ $role }}-{{ . }}.{{ include "rutile.peerDomain" (dict "root" $.root "role" $role) }}
    {{- end }}
  {{- end }}
  {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-peer
  labels: {{- include "rutile.selector" . | nindent 4 }}
spec:
  clusterIP: None
  # Servers must find each other in order to become ready.
  publishNotReadyAddresses: true
  selector: {{- include "rutile.selector" . | nindent 4 }}
  ports:
    {{- range $port, $number := include "rutile.ports" . | fromYaml }}
    - {name: {{ $port }}, port: {{ $number }}}
    {{- end }}
{{- /*
A rollout ignores disruption budgets, so evictions must wait for it. The first budget protects the pods that are yet to
be replaced. The second counts those pods as unavailable, and so protects the others.
*/}}
{{- range $outdated := list true false }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}{{ if $outdated }}-outdated{{ end }}
  labels: {{- include "rutile.selector" $ | nindent 4 }}
spec:
  maxUnavailable: {{ ternary 0 1 $outdated }}
  {{- with $all.unhealthyPodEvictionPolicy }}
  unhealthyPodEvictionPolicy: {{ . }}
  {{- end }}
  selector:
    matchLabels: {{- include "rutile.selector" $ | nindent 6 }}
    matchExpressions:
      - {key: rutile/revision, operator: {{ ternary "NotIn" "In" $outdated }}, values: [{{ quote $revision }}]}
{{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "rutile.selector" . | nindent 4 }}
spec:
  serviceName: {{ $name }}-peer
  replicas: {{ $values.replicas }}
  # After a full restart, no pod is ready until a majority is up.
  podManagementPolicy: Parallel
  minReadySeconds: 15
  selector:
    matchLabels: {{- include "rutile.selector" . | nindent 6 }}
  template: {{- include "rutile.pod" (dict "root" .root "role" .role "revision" $revision) | nindent 4 }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $values.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ $values.storage }}}
{{- end }}
