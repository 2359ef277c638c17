{{- $texts := dict }}
{{- range $document := list "terms" "privacy" "imprint" }}
{{- range $language, $text := get ($.Values.legal | default dict) $document | default dict }}
{{- $_ := set $texts (printf "%s.%s.md" $document $language) $text }}
{{- end }}
{{- end }}
{{- if and .Values.seed.enabled (not $texts) }}
{{- $texts = (.Files.Glob "files/demo-legal/*").AsConfig | fromYaml }}
{{- end }}
# The legal texts, which the operator mounts in the frontend's pods.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "etn.metadata" (list . "legal") | nindent 2 }}
data:
  {{- toYaml $texts | nindent 2 }}
