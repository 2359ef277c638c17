{{- $root := . }}
{{- $v := .Values.monitoring }}
{{- if and (or $v.enabled .Values.prometheus.enabled) $v.dashboards }}
{{- range $path, $_ := .Files.Glob "files/dashboards/*.json" }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "etn.metadata" (list $root (printf "dashboard-%s" (base $path | trimSuffix ".json"))) | nindent 2 }}
    grafana_dashboard: "1"
data:
  {{ base $path }}: |
    {{- $root.Files.Get $path | replace "\"url\": \"docs/" (printf "\"url\": \"%sdocs/" $v.runbooks) | nindent 4 }}
{{- end }}
{{- end }}
