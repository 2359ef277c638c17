{{- $root := . }}
{{- $v := .Values.monitoring }}
{{- if $v.enabled }}
{{- range $name, $port := include "etn.scrapeTargets" . | fromYaml }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- include "etn.metadata" (list $root $name) | nindent 2 }}
    {{- with $v.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: {{ $name }}
      app.kubernetes.io/part-of: eventonight
  podMetricsEndpoints:
  - port: {{ $port }}
    path: /metrics
    interval: {{ $v.interval }}
{{- end }}
{{- end }}
{{- if and $v.enabled $v.rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "etn.metadata" (list . "eventonight") | nindent 2 }}
    {{- with $v.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  groups:
  {{- /*
  A shared Prometheus also scrapes other installations, so limit each rule to this namespace.
  */}}
  {{- $namespaceFilter := printf `label_replace(vector(1), "namespace", %q, "", "")` .Release.Namespace }}
  {{- $groups := include "etn.rules" . | fromYamlArray }}
  {{- range $groups }}
  {{- range .rules }}
  {{- $_ := set . "expr" (printf "(%s) and on (namespace) %s" .expr $namespaceFilter) }}
  {{- end }}
  {{- end }}
  {{- toYaml $groups | nindent 2 }}
{{- end }}
