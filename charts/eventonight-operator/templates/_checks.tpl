{{/* Cross-field validation that values.schema.json cannot express. */}}
{{- define "operator.checks" -}}
{{- range $kind, $request := (.Values.resources).requests -}}
{{- $limit := get ($.Values.resources.limits | default dict) $kind -}}
{{- if and $limit (gt (include "operator.parseQuantity" $request | float64) (include "operator.parseQuantity" $limit | float64)) -}}
{{- fail (printf "resources: requests.%s (%v) is above limits.%s (%v)" $kind $request $kind $limit) -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/* Convert a Kubernetes quantity to a number of cores or bytes. */}}
{{- define "operator.parseQuantity" -}}
{{- $factors := dict "" 1 "m" 0.001 "k" 1e3 "M" 1e6 "G" 1e9 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 -}}
{{- mulf (regexFind "^[0-9.]+" (toString .) | float64) (get $factors (regexFind "[A-Za-z]*$" (toString .))) -}}
{{- end }}
