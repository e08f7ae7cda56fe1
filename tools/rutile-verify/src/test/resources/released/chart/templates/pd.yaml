{{- $pd := dict "root" . "role" "pd" -}}
{{- $service := .Values.pd.service | default dict -}}
{{ include "rutile.server" $pd }}
---
# The address that clients and stores are given.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-pd
  labels: {{- include "rutile.selector" $pd | nindent 4 }}
  {{- with $service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ $service.type | default "ClusterIP" }}
  selector: {{- include "rutile.selector" $pd | nindent 4 }}
  ports:
    - {name: client, port: 2379}
