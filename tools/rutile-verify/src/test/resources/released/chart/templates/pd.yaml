{{- $defaults := dict -}}
{{- if include "rutile.labelsStores" . -}}
  {{- $defaults = dict "replication" (dict "location-labels" (list "zone" "host")) -}}
{{- end -}}
{{- $config := include "rutile.config" (dict "root" . "role" "pd" "defaults" $defaults) -}}
{{- $pd := dict "root" . "role" "pd" "config" $config "ports" (dict "client" 2379 "peer" 2380) "httpPort" 2379 "readyPath" "/pd/api/v2/ready" -}}
{{ include "rutile.server" $pd }}
---
# The address that clients and stores are given.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-pd
  labels: {{- include "rutile.selector" $pd | nindent 4 }}
spec:
  selector: {{- include "rutile.selector" $pd | nindent 4 }}
  ports:
    - {name: client, port: 2379}
