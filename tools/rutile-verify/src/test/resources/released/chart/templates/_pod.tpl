{{/* The handler of a readiness check. The kubelet has no client certificate, so with TLS the pod asks itself. */}}
{{- define "rutile.ready" -}}
{{- $port := ternary 2379 20180 (eq .role "pd") -}}
{{- $path := ternary "/pd/api/v2/ready" "/ready" (eq .role "pd") -}}
{{- if .root.Values.tlsSecret -}}
exec:
  command: [curl, -fsS, --cacert, /etc/rutile-tls/ca.crt, --cert, /etc/rutile-tls/tls.crt, --key, /etc/rutile-tls/tls.key,
    "https://127.0.0.1:{{ $port }}{{ $path }}"]
{{- else -}}
httpGet: {port: {{ $port }}, path: {{ $path }}}
{{- end }}
{{- end }}

{{/* The chart's variables, except those that the user sets, and then the user's. */}}
{{- define "rutile.env" -}}
{{- $given := (get .root.Values .role).env | default list -}}
{{- $names := list -}}
{{- range $given }}{{ $names = append $names .name }}{{ end -}}
{{- $own := dict "PD_URL" (dict "value" (include "rutile.pdUrl" .root)) "PEER_DOMAIN" (dict "value" (include "rutile.peerDomain" .)) -}}
{{- if and (eq .role "store") (include "rutile.labelsStores" .root) -}}
  {{- /* Kubernetes 1.35 and later copy the zone label from the node. Before that, it is empty. */ -}}
  {{- range $name, $field := dict "NODE_NAME" "spec.nodeName" "ZONE" "metadata.labels['topology.kubernetes.io/zone']" -}}
    {{- $_ := set $own $name (dict "valueFrom" (dict "fieldRef" (dict "fieldPath" $field))) -}}
  {{- end -}}
{{- end -}}
{{- $env := list -}}
{{- range $name, $source := $own -}}
  {{- if not (has $name $names) }}{{ $env = append $env (set $source "name" $name) }}{{ end -}}
{{- end -}}
{{ concat $env $given | toJson }}
{{- end }}

{{/* A server's pod template. The dict may also have a revision, and a component that replaces the role in the labels. */}}
{{- define "rutile.pod" -}}
{{- $all := .root.Values -}}
{{- $values := get $all .role -}}
{{- $httpPort := ternary 2379 20180 (eq .role "pd") -}}
{{- $stopWait := ternary 300 (int $all.stopWaitSeconds) (kindIs "invalid" $all.stopWaitSeconds) -}}
{{- $annotations := dict
  "prometheus.io/scrape" "true"
  "prometheus.io/port" (toString $httpPort)
  "prometheus.io/scheme" (ternary "http" "https" (empty $all.tlsSecret))
  "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes" "tmp" -}}
metadata:
  labels:
    {{- include "rutile.selector" . | nindent 4 }}
    rutile/revision: {{ .revision | default "" | quote }}
    {{- with $values.podLabels }}{{ toYaml . | nindent 4 }}{{ end }}
  annotations:
    {{- mergeOverwrite $annotations ($values.podAnnotations | default dict) | toYaml | nindent 4 }}
    # In a ConfigMap, a change would also reach the pods that a rollout has not replaced.
    rutile/config.toml: {{ include "rutile.config" . | toJson }}
    rutile/start.sh: {{ include "rutile.script" (list .root (printf "start-%s.sh" .role)) | toJson }}
    rutile/stop.sh: {{ include "rutile.script" (list .root "stop.sh") | toJson }}
spec:
  {{- with include "rutile.serviceAccount" .root }}
  serviceAccountName: {{ quote . }}
  # Kubernetes restores the name from this deprecated alias, unless an upgrade or rollback removes both.
  serviceAccount: {{ quote . }}
  {{- end }}
  automountServiceAccountToken: false
  enableServiceLinks: false
  {{- with $all.priorityClassName }}
  priorityClassName: {{ quote . }}
  {{- end }}
  # A server gives up on a graceful shutdown after 60 seconds.
  terminationGracePeriodSeconds: {{ add $stopWait 75 }}
  securityContext: {{ toJson ($all.podSecurityContext | default dict) }}
  imagePullSecrets: {{ toJson $all.image.pullSecrets }}
  nodeSelector: {{ toJson $values.nodeSelector }}
  tolerations: {{ toJson $values.tolerations }}
  topologySpreadConstraints:
    - topologyKey: topology.kubernetes.io/zone
      maxSkew: 1
      whenUnsatisfiable: {{ ternary "DoNotSchedule" "ScheduleAnyway" (eq "required" ($all.zoneSpread | default "")) }}
      labelSelector:
        matchLabels: {{- include "rutile.selector" . | nindent 10 }}
  affinity:
    podAntiAffinity:
      {{- $term := dict "topologyKey" $all.topologyKey "labelSelector" (dict "matchLabels" (include "rutile.selector" . | fromYaml)) }}
      {{- if eq $all.antiAffinity "required" }}
      requiredDuringSchedulingIgnoredDuringExecution: [{{ toJson $term }}]
      {{- else }}
      preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, podAffinityTerm: {{ toJson $term }}}]
      {{- end }}
  containers:
    - name: {{ .role }}
      image: {{ include "rutile.image" .root | quote }}
      imagePullPolicy: {{ $all.image.pullPolicy }}
      command: [/bin/bash, /etc/rutile/start.sh]
      env: {{ include "rutile.env" . }}
      ports:
        {{- range $port, $number := include "rutile.ports" . | fromYaml }}
        - {name: {{ $port }}, containerPort: {{ $number }}}
        {{- end }}
      {{- if $stopWait }}
      lifecycle:
        preStop:
          exec:
            command: [/bin/bash, /etc/rutile/stop.sh, {{ .role }}, {{ quote $stopWait }}]
      {{- end }}
      # Liveness does not depend on other servers: a restart would not bring back a lost majority.
      startupProbe:
        tcpSocket: {port: {{ $httpPort }}}
        periodSeconds: 5
        failureThreshold: 360
      livenessProbe:
        tcpSocket: {port: {{ $httpPort }}}
        periodSeconds: 10
        failureThreshold: 6
      readinessProbe:
        {{- include "rutile.ready" . | nindent 8 }}
        periodSeconds: 5
        timeoutSeconds: 3
      resources: {{ toJson $values.resources }}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
      volumeMounts:
        - {name: data, mountPath: /var/lib/rutile}
        - {name: files, mountPath: /etc/rutile, readOnly: true}
        - {name: tmp, mountPath: /tmp}
        {{- if $all.tlsSecret }}
        - {name: tls, mountPath: /etc/rutile-tls, readOnly: true}
        {{- end }}
        {{- range $values.extraVolumeMounts }}
        - {{ toJson . }}
        {{- end }}
  volumes:
    - name: files
      projected:
        sources:
          - {{- include "rutile.annotationFiles" (list "config.toml" "start.sh" "stop.sh") | nindent 12 }}
          {{- if eq .role "pd" }}
          - configMap:
              name: {{ .root.Release.Name }}-pd
              items: [{key: pd-hosts, path: pd-hosts}, {key: store-hosts, path: store-hosts}]
          {{- end }}
    # Not on the data volume, so that a store can start when that is full.
    - {name: tmp, emptyDir: {}}
    {{- if $all.tlsSecret }}
    - {name: tls, secret: {secretName: {{ $all.tlsSecret | quote }}}}
    {{- end }}
    {{- range $values.extraVolumes }}
    - {{ toJson . }}
    {{- end }}
{{- end }}
