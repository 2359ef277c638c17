{{- if .Values.networkPolicies.enabled }}
{{- $root := . }}
{{- $v := .Values }}
{{- $flows := (include "etn.traffic" . | fromYaml).flows }}
{{- $parts := list "gateway" "portal" }}
{{- if eq $v.payments.provider "simulated" }}{{ $parts = append $parts "payments" }}{{ end }}
{{- range (include "etn.product" . | fromYaml).services }}{{ $parts = append $parts .name }}{{ end }}
{{- range list "mongodb" "rabbitmq" "keycloak" "redis" "s3" "seed" "cloudflared" }}
{{- if (get $v .).enabled }}{{ $parts = append $parts . }}{{ end }}
{{- end }}
{{- if and $v.keycloak.enabled $v.postgres.enabled }}{{ $parts = append $parts "postgres" }}{{ end }}
{{- if $v.prometheus.enabled }}
{{- $parts = concat $parts (list "prometheus" "alertmanager") }}
{{- range $flows }}
{{- if and (eq .from "monitoring") (ne .to "prometheus") }}{{ $flows = append $flows (merge (dict "from" "prometheus") .) }}{{ end }}
{{- end }}
{{- end }}
{{- range $part := $parts }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "etn.meta" (list $root $part) | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{ include "etn.peer" $part }}
  policyTypes: [Ingress, Egress]
  ingress:
  {{- range $flows }}
  {{- if eq .to $part }}
  - ports: [{port: {{ int .port }}, protocol: TCP}]
    {{- if eq .from "monitoring" }}
    from:
    - namespaceSelector:
        {{- toYaml $v.monitoring.namespaceSelector | nindent 8 }}
    {{- else if ne .from "world" }}
    from:
    - podSelector:
        matchLabels: {{ include "etn.peer" .from }}
    {{- end }}
  {{- end }}
  {{- end }}
  egress:
  - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
  {{- range $flows }}
  {{- if eq .from $part }}
  {{- if ne .to "outside" }}
  - ports: [{port: {{ int .port }}, protocol: TCP}]
    to:
    - podSelector:
        matchLabels: {{ include "etn.peer" .to }}
  {{- else }}
  - ports: [{port: {{ int .port }}, protocol: TCP}]
  {{- end }}
  {{- end }}
  {{- end }}
  {{- with get $v.networkPolicies.egress $part }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "etn.peer" -}}
{{- if eq . "operator" -}}
{app.kubernetes.io/name: eventonight-operator}
{{- else -}}
{app.kubernetes.io/name: {{ . }}, app.kubernetes.io/part-of: eventonight}
{{- end -}}
{{- end }}
