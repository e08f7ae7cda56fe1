{{- /* Mistakes that values.schema.json cannot express. Helm would find some of them only after changing other objects. */ -}}
{{- if not (regexMatch "^[a-z][-a-z0-9]{0,45}$" .Release.Name) }}
  {{- fail "the release name must begin with a letter, contain no dot, and have at most 46 characters, because Services and pods are named after it" }}
{{- end }}
{{- $account := .Values.serviceAccount | default dict }}
{{- if and $account.annotations (not $account.create) }}
  {{- fail "serviceAccount.annotations needs serviceAccount.create=true" }}
{{- end }}

{{- range $role := list "pd" "store" }}
  {{- $values := get $.Values $role }}
  {{- $name := printf "%s-%s" $.Release.Name $role }}
  {{- with (fromToml ($values.config | default "")).Error }}
    {{- fail (printf "%s.config is not valid TOML: %s" $role .) }}
  {{- end }}
  {{- range $label := list "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/component" "rutile/revision" }}
    {{- if hasKey ($values.podLabels | default dict) $label }}
      {{- fail (printf "%s.podLabels cannot set %s, by which the chart selects its pods" $role $label) }}
    {{- end }}
  {{- end }}

  {{- with (lookup "apps/v1" "StatefulSet" $.Release.Namespace $name).spec }}
    {{- $claim := (first .volumeClaimTemplates).spec }}
    {{- $remedy := printf "To change it for new pods, first run: kubectl -n %s delete statefulset %s --cascade=orphan" $.Release.Namespace $name }}
    {{- if ne (include "rutile.bytes" $claim.resources.requests.storage) (include "rutile.bytes" $values.storage) }}
      {{- fail (printf "%s.storage must stay %s. %s" $role $claim.resources.requests.storage $remedy) }}
    {{- end }}
    {{- if ne ($claim.storageClassName | default "") ($values.storageClass | default "") }}
      {{- fail (printf "%s.storageClass must stay %q. %s" $role ($claim.storageClassName | default "") $remedy) }}
    {{- end }}
    {{- range .template.spec.containers }}
      {{- range .env }}
        {{- $overridden := has . ($values.env | default list) }}
        {{- if and (eq .name "PD_URL") (not $overridden) (ne (.value | default "") (include "rutile.pdUrl" $)) }}
          {{- fail (printf "tlsSecret cannot be turned on or off after the install, and clusterDomain cannot change: the running servers know PD as %s" .value) }}
        {{- end }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
