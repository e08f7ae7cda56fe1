{{- $defaults := dict -}}
{{- if .Values.tlsSecret -}}
  {{- /* A store has no flags for its certificates, so they are merged into its configuration. */ -}}
  {{- $files := dict "ca-path" "/etc/rutile-tls/ca.crt" "cert-path" "/etc/rutile-tls/tls.crt" "key-path" "/etc/rutile-tls/tls.key" -}}
  {{- $defaults = dict "security" $files -}}
{{- end -}}
{{- $config := include "rutile.config" (dict "root" . "role" "store" "defaults" $defaults) -}}
{{ include "rutile.server" (dict "root" . "role" "store" "config" $config "ports" (dict "grpc" 20160 "status" 20180) "httpPort" 20180 "readyPath" "/ready") }}
