{{- /* The defaults are repeated here because --reuse-values leaves out those that the installed chart did not have. */ -}}
{{- $values := .Values.gateway | default dict }}
{{- if $values.enabled }}
{{- $selector := include "rutile.selector" (dict "root" . "role" "gateway") | fromYaml }}
{{- $service := $values.service | default dict }}
{{- $resources := dict "requests" (dict "cpu" "250m" "memory" "512Mi") "limits" (dict "memory" "1536Mi") }}
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-gateway
  labels: {{ toJson $selector }}
  annotations: {{ toJson ($service.annotations | default dict) }}
spec:
  type: {{ $service.type | default "ClusterIP" }}
  selector: {{ toJson $selector }}
  ports:
    - {name: client, port: 2378}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}-gateway
  labels: {{ toJson $selector }}
spec:
  replicas: {{ dig "replicas" 1 $values }}
  selector:
    matchLabels: {{ toJson $selector }}
  template:
    metadata:
      labels: {{ merge dict $selector ($values.podLabels | default dict) | toJson }}
      annotations: {{ merge dict ($values.podAnnotations | default dict) (dict "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes" "tmp") | toJson }}
    spec:
      {{- with include "rutile.serviceAccount" . }}
      serviceAccountName: {{ quote . }}
      serviceAccount: {{ quote . }}
      {{- end }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ quote . }}
      {{- end }}
      securityContext: {{ toJson (.Values.podSecurityContext | default dict) }}
      imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
      nodeSelector: {{ toJson ($values.nodeSelector | default dict) }}
      tolerations: {{ toJson ($values.tolerations | default list) }}
      containers:
        - name: gateway
          image: {{ include "rutile.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command:
            - /opt/rutile/bin/rutile
            - gateway
            - --addr=0.0.0.0:2378
            - --pd={{ include "rutile.pdUrl" . }}
            {{- with $values.advertiseAddr }}
            - {{ print "--advertise-addr=" . | quote }}
            {{- end }}
            {{- if .Values.tlsSecret }}
            - --cacert=/etc/rutile-tls/ca.crt
            - --cert=/etc/rutile-tls/tls.crt
            - --key=/etc/rutile-tls/tls.key
            {{- end }}
          env: {{ toJson ($values.env | default list) }}
          ports:
            - {name: client, containerPort: 2378}
          # The port opens once PD has answered.
          readinessProbe:
            tcpSocket: {port: 2378}
            periodSeconds: 5
          resources: {{ toJson (dig "resources" $resources $values) }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            {{- if .Values.tlsSecret }}
            - {name: tls, mountPath: /etc/rutile-tls, readOnly: true}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        {{- with .Values.tlsSecret }}
        - {name: tls, secret: {secretName: {{ quote . }}}}
        {{- end }}
{{- end }}
