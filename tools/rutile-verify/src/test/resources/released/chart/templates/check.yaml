{{- /* --reuse-values leaves out the defaults that the installed chart did not have. */ -}}
{{- $check := .Values.upgradeCheck | default dict }}
{{- if dig "enabled" true $check }}
{{- range $event := list "upgrade" "rollback" }}
{{- $labels := include "rutile.selector" (dict "root" $ "role" "check") }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $.Release.Name }}-{{ $event }}-check
  labels: {{- $labels | nindent 4 }}
  annotations:
    helm.sh/hook: pre-{{ $event }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: {{ toJson ($.Values.podSecurityContext | default dict) }}
      imagePullSecrets: {{ toJson $.Values.image.pullSecrets }}
      nodeSelector: {{ toJson $.Values.pd.nodeSelector }}
      tolerations: {{ toJson $.Values.pd.tolerations }}
      containers:
        - name: check
          image: "{{ $.Values.image.repository }}:{{ $.Values.image.tag | default $.Chart.AppVersion }}"
          imagePullPolicy: {{ $.Values.image.pullPolicy }}
          command:
            - /bin/bash
            - -c
            - | {{- print ($.Files.Get "files/common.sh") "\n" ($.Files.Get "files/check.sh") | nindent 14 }}
          env:
            - {name: PD_URL, value: {{ include "rutile.pdUrl" $ | quote }}}
            - {name: RELEASE, value: {{ quote $.Release.Name }}}
            - {name: DOMAIN, value: {{ include "rutile.domain" $ | quote }}}
            - {name: PD_REPLICAS, value: {{ quote $.Values.pd.replicas }}}
            - {name: STORE_REPLICAS, value: {{ quote $.Values.store.replicas }}}
            # A rollback is how an unhealthy release gets repaired.
            - {name: REQUIRE_HEALTHY, value: {{ and (eq $event "upgrade") (dig "requireHealthy" true $check) | quote }}}
          resources:
            requests: {cpu: 50m, memory: 64Mi}
            limits: {memory: 64Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          {{- with $.Values.tlsSecret }}
          volumeMounts:
            - {name: tls, mountPath: /etc/rutile-tls, readOnly: true}
      volumes:
        - {name: tls, secret: {secretName: {{ quote . }}}}
          {{- end }}
{{- end }}
{{- end }}
