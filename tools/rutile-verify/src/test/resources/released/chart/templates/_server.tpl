{{/* The labels that select one kind of server. Takes a dict of root and role. */}}
{{- define "rutile.selector" -}}
app.kubernetes.io/name: {{ .root.Chart.Name }}
app.kubernetes.io/instance: {{ .root.Release.Name | quote }}
app.kubernetes.io/component: {{ .role }}
{{- end }}

{{- define "rutile.domain" -}}
{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "rutile.pdUrl" -}}
{{ if .Values.tlsSecret }}https{{ else }}http{{ end }}://{{ .Release.Name }}-pd.{{ include "rutile.domain" . }}:2379
{{- end }}

{{/* A role's configuration file with defaults added. Takes a dict of root, role and defaults. */}}
{{- define "rutile.config" -}}
{{- $text := (get .root.Values .role).config -}}
{{- if .defaults -}}
  {{- $given := fromToml $text -}}
  {{- with $given.Error }}{{ fail (print $.role ".config: " .) }}{{ end -}}
  {{- $text = mergeOverwrite .defaults $given | toToml -}}
{{- end -}}
{{ $text }}
{{- end }}

{{/* Not empty if the chart labels the stores, which it does unless store.config has labels. */}}
{{- define "rutile.labelsStores" -}}
{{ if not (hasKey (fromToml .Values.store.config | dig "server" dict) "labels") }}true{{ end }}
{{- end }}

{{/* The handler of a readiness check. The kubelet has no client certificate, so with TLS the pod asks itself. */}}
{{- define "rutile.ready" -}}
{{- if .root.Values.tlsSecret -}}
exec:
  command: [curl, -fsS, --cacert, /etc/rutile-tls/ca.crt, --cert, /etc/rutile-tls/tls.crt, --key, /etc/rutile-tls/tls.key,
    "https://127.0.0.1:{{ .httpPort }}{{ .readyPath }}"]
{{- else -}}
httpGet: {port: {{ .httpPort }}, path: {{ .readyPath }}}
{{- end }}
{{- end }}

{{/* Everything that PD and the stores each need. Takes a dict of root, role, config, ports, httpPort and readyPath. */}}
{{- define "rutile.server" -}}
{{- $all := .root.Values -}}
{{- $values := get $all .role -}}
{{- $name := printf "%s-%s" .root.Release.Name .role -}}
{{- $script := print (.root.Files.Get "files/common.sh") "\n" (.root.Files.Get (printf "files/start-%s.sh" .role)) -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "rutile.selector" . | nindent 4 }}
data:
  config.toml: {{ .config | quote }}
  start.sh: | {{- $script | nindent 4 }}
  {{- if eq .role "pd" }}
  # These are not in the checksum, so that scaling restarts nothing.
  {{- range $role := list "pd" "store" }}
  {{- $set := printf "%s-%s" $.root.Release.Name $role }}
  {{ $role }}-hosts: |
    {{- range until (int (max 1 (get $all $role).replicas)) }}
    {{ $set }}-{{ . }}.{{ $set }}-peer.{{ include "rutile.domain" $.root }}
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
    {{- range $port, $number := .ports }}
    - {name: {{ $port }}, port: {{ $number }}}
    {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{- include "rutile.selector" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "rutile.selector" . | nindent 6 }}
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
  template:
    metadata:
      labels: {{- include "rutile.selector" . | nindent 8 }}
      annotations:
        checksum/config: {{ print .config $script | sha256sum | quote }}
        prometheus.io/scrape: "true"
        prometheus.io/port: {{ .httpPort | quote }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # A server gives up on a graceful shutdown after 60 seconds.
      terminationGracePeriodSeconds: 75
      securityContext: {{ toJson ($all.podSecurityContext | default dict) }}
      imagePullSecrets: {{ toJson $all.image.pullSecrets }}
      nodeSelector: {{ toJson $values.nodeSelector }}
      tolerations: {{ toJson $values.tolerations }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "rutile.selector" . | nindent 14 }}
      affinity:
        podAntiAffinity:
          {{- $term := dict "topologyKey" $all.topologyKey "labelSelector" (dict "matchLabels" (include "rutile.selector" . | fromYaml)) }}
          {{- if eq $all.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution: [{{ toJson $term }}]
          {{- else if eq $all.antiAffinity "preferred" }}
          preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, podAffinityTerm: {{ toJson $term }}}]
          {{- else }}
          {{- fail "antiAffinity must be required or preferred" }}
          {{- end }}
      containers:
        - name: {{ .role }}
          image: "{{ $all.image.repository }}:{{ $all.image.tag | default .root.Chart.AppVersion }}"
          imagePullPolicy: {{ $all.image.pullPolicy }}
          command: [/bin/bash, /etc/rutile/start.sh]
          env:
            - {name: PD_URL, value: {{ include "rutile.pdUrl" .root | quote }}}
            - {name: PEER_DOMAIN, value: "{{ $name }}-peer.{{ include "rutile.domain" .root }}"}
            {{- if and (eq .role "store") (include "rutile.labelsStores" .root) }}
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            # Kubernetes 1.35 and later copy this label from the node. Before that, it is empty.
            - {name: ZONE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}}
            {{- end }}
            {{- range $values.env }}
            - {{ toJson . }}
            {{- end }}
          ports:
            {{- range $port, $number := .ports }}
            - {name: {{ $port }}, containerPort: {{ $number }}}
            {{- end }}
          # Liveness does not depend on other servers: a restart would not bring back a lost majority.
          startupProbe:
            tcpSocket: {port: {{ .httpPort }}}
            periodSeconds: 5
            failureThreshold: 360
          livenessProbe:
            tcpSocket: {port: {{ .httpPort }}}
            periodSeconds: 10
            failureThreshold: 6
          readinessProbe:
            {{- include "rutile.ready" . | nindent 12 }}
            periodSeconds: 5
            timeoutSeconds: 3
          resources: {{ toJson $values.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/rutile}
            - {name: config, mountPath: /etc/rutile, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            {{- if $all.tlsSecret }}
            - {name: tls, mountPath: /etc/rutile-tls, readOnly: true}
            {{- end }}
      volumes:
        - {name: config, configMap: {name: {{ $name }}}}
        - {name: tmp, emptyDir: {}}
        {{- if $all.tlsSecret }}
        - {name: tls, secret: {secretName: {{ $all.tlsSecret | quote }}}}
        {{- end }}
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
