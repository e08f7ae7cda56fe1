{{- $check := .Values.upgradeCheck | default dict }}
{{- if dig "enabled" true $check }}
{{- range $role := list "pd" "store" }}
{{- $server := dict "root" $ "role" $role "component" (print $role "-check") }}
{{- $pod := include "rutile.pod" $server | fromYaml }}
{{- $_ := set $pod.spec "volumes" (append $pod.spec.volumes (dict "name" "data" "emptyDir" dict)) }}
---
# Creates no pod. It has Kubernetes validate the pod template before either StatefulSet changes.
apiVersion: apps/v1
kind: ReplicaSet
metadata:
  name: {{ $.Release.Name }}-{{ $role }}-check
  labels: {{- include "rutile.selector" $server | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed
spec:
  replicas: 0
  selector:
    matchLabels: {{- include "rutile.selector" $server | nindent 6 }}
  template: {{- toYaml $pod | nindent 4 }}
{{- end }}

{{- range $event := list "install" "upgrade" "rollback" }}
{{- $labels := include "rutile.selector" (dict "root" $ "role" "check") }}
{{- /* At an install, a parent chart may not have created the Secret yet. */}}
{{- $tls := and (ne $event "install") $.Values.tlsSecret }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $.Release.Name }}-{{ $event }}-check
  labels: {{- $labels | nindent 4 }}
  annotations:
    helm.sh/hook: pre-{{ $event }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  # helm uninstall does not delete a failed Job.
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      labels: {{- merge (fromYaml $labels) ($check.podLabels | default dict) | toYaml | nindent 8 }}
      annotations:
        {{- with $check.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
        rutile/check.sh: {{ include "rutile.script" (list $ "check.sh") | toJson }}
        rutile/pd.toml: {{ include "rutile.config" (dict "root" $ "role" "pd") | toJson }}
        rutile/store.toml: {{ include "rutile.config" (dict "root" $ "role" "store") | toJson }}
    spec:
      restartPolicy: Never
      {{- /* If the account or the class does not exist, this pod is the one that cannot be created. */}}
      {{- $account := $.Values.serviceAccount | default dict }}
      {{- if and $account.name (not $account.create) (ne $event "install") }}
      serviceAccountName: {{ quote $account.name }}
      {{- end }}
      {{- if and $.Values.priorityClassName (ne $event "install") }}
      priorityClassName: {{ quote $.Values.priorityClassName }}
      {{- end }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: {{ toJson ($.Values.podSecurityContext | default dict) }}
      imagePullSecrets: {{ toJson $.Values.image.pullSecrets }}
      nodeSelector: {{ toJson $.Values.pd.nodeSelector }}
      tolerations: {{ toJson $.Values.pd.tolerations }}
      containers:
        - name: check
          image: {{ include "rutile.image" $ | quote }}
          imagePullPolicy: {{ $.Values.image.pullPolicy }}
          command: [/bin/bash, /etc/rutile/check.sh]
          env:
            - {name: EVENT, value: {{ $event }}}
            - {name: PD_URL, value: {{ include "rutile.pdUrl" $ | quote }}}
            - {name: PEER_DOMAIN, value: {{ include "rutile.peerDomain" (dict "root" $ "role" "pd") | quote }}}
            - {name: RELEASE, value: {{ quote $.Release.Name }}}
            - {name: DOMAIN, value: {{ include "rutile.domain" $ | quote }}}
            - {name: PD_REPLICAS, value: {{ quote $.Values.pd.replicas }}}
            - {name: STORE_REPLICAS, value: {{ quote $.Values.store.replicas }}}
            # A rollback is how an unhealthy release gets repaired.
            - {name: REQUIRE_HEALTHY, value: {{ and (eq $event "upgrade") (dig "requireHealthy" true $check) | quote }}}
          resources:
            requests: {cpu: 50m, memory: 256Mi}
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: files, mountPath: /etc/rutile, readOnly: true}
            {{- if $tls }}
            - {name: tls, mountPath: /etc/rutile-tls, readOnly: true}
            {{- end }}
      volumes:
        - name: files
          projected:
            sources:
              - {{- include "rutile.annotationFiles" (list "check.sh" "pd.toml" "store.toml") | nindent 16 }}
        {{- if $tls }}
        - {name: tls, secret: {secretName: {{ quote $tls }}}}
        {{- end }}
{{- end }}
{{- end }}
