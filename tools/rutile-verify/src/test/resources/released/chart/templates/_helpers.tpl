{{/*
Templates that concern one kind of server take a dict of root and role. --reuse-values leaves out the defaults that the
installed chart did not have, so every value that is newer than chart 0.3 may be missing.
*/}}

{{- define "rutile.selector" -}}
app.kubernetes.io/name: {{ .root.Chart.Name }}
app.kubernetes.io/instance: {{ .root.Release.Name | quote }}
app.kubernetes.io/component: {{ .component | default .role }}
{{- end }}

{{- define "rutile.domain" -}}
{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "rutile.peerDomain" -}}
{{ .root.Release.Name }}-{{ .role }}-peer.{{ include "rutile.domain" .root }}
{{- end }}

{{- define "rutile.pdUrl" -}}
{{ if .Values.tlsSecret }}https{{ else }}http{{ end }}://{{ .Release.Name }}-pd.{{ include "rutile.domain" . }}:2379
{{- end }}

{{- define "rutile.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}

{{/* Empty for the namespace's default account. */}}
{{- define "rutile.serviceAccount" -}}
{{- $account := .Values.serviceAccount | default dict -}}
{{ $account.name | default (ternary .Release.Name "" (eq true ($account.create | default false))) }}
{{- end }}

{{- define "rutile.ports" -}}
{{- if eq .role "pd" -}}
{client: 2379, peer: 2380}
{{- else -}}
{grpc: 20160, status: 20180}
{{- end -}}
{{- end }}

{{/* Takes a list of the root and a file name. */}}
{{- define "rutile.script" -}}
{{ (first .).Files.Get "files/common.sh" }}
{{ (first .).Files.Get (print "files/" (last .)) }}
{{- end }}

{{/* Not empty if the chart labels the stores, which it does unless store.config has labels. */}}
{{- define "rutile.labelsStores" -}}
{{- $server := (fromToml (.Values.store.config | default "")).server -}}
{{ if not (and (kindIs "map" $server) (hasKey $server "labels")) }}true{{ end }}
{{- end }}

{{/* A role's configuration file, with the chart's defaults added. */}}
{{- define "rutile.config" -}}
{{- $text := (get .root.Values .role).config | default "" -}}
{{- $defaults := dict -}}
{{- if and (eq .role "pd") (include "rutile.labelsStores" .root) -}}
  {{- $defaults = dict "replication" (dict "location-labels" (list "zone" "host")) -}}
{{- else if and (eq .role "store") .root.Values.tlsSecret -}}
  {{- /* A store has no flags for its certificates. */ -}}
  {{- $files := dict "ca-path" "/etc/rutile-tls/ca.crt" "cert-path" "/etc/rutile-tls/tls.crt" "key-path" "/etc/rutile-tls/tls.key" -}}
  {{- $defaults = dict "security" $files -}}
{{- end -}}
{{ if $defaults }}{{ mergeOverwrite $defaults (fromToml $text) | toToml }}{{ else }}{{ $text }}{{ end }}
{{- end }}

{{/* A projected volume's source that turns the annotations rutile/NAME into files. Takes a list of names. */}}
{{- define "rutile.annotationFiles" -}}
downwardAPI:
  items:
    {{- range . }}
    - {path: {{ . }}, fieldRef: {fieldPath: "metadata.annotations['rutile/{{ . }}']"}}
    {{- end }}
{{- end }}

{{/* The number of bytes in a quantity. Kubernetes rewrites 1024Gi as 1Ti, so the texts cannot be compared. */}}
{{- define "rutile.bytes" -}}
{{- $text := ternary . (float64 . | printf "%.0f") (kindIs "string" .) -}}
{{- $units := dict "" 1 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50 -}}
{{- $unit := regexFind "[A-Za-z]*$" $text -}}
{{ mulf (trimSuffix $unit $text) (get $units $unit) | printf "%.0f" }}
{{- end }}
