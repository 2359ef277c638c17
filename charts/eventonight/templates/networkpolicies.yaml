{{- if .Values.networkPolicies.enabled }}
{{- $root := . }}
{{- $v := .Values }}
{{- $flows := (include "etn.traffic" . | fromYaml).flows }}
{{- $components := list "gateway" "create-secrets" }}
{{- if include "etn.hasMailCatcher" . }}{{ $components = append $components "portal" }}{{ end }}
{{- if include "etn.hasPaymentSimulator" . }}{{ $components = append $components "payments" }}{{ end }}
{{- range (include "etn.product" . | fromYaml).services }}{{ $components = append $components .name }}{{ end }}
{{- range list "mongodb" "rabbitmq" "keycloak" "redis" "s3" "seed" "cloudflared" "backup" }}
{{- if (get $v .).enabled }}{{ $components = append $components . }}{{ end }}
{{- end }}
{{- if and $v.keycloak.enabled $v.postgres.enabled }}{{ $components = append $components "postgres" }}{{ end }}
{{- if $v.restore.enabled }}{{ $components = concat $components (list "restore" "recover") }}{{ end }}
{{- if $v.prometheus.enabled }}
{{- $components = concat $components (list "prometheus" "alertmanager") }}
{{- range $flows }}
{{- if and (eq .from "monitoring") (ne .to "prometheus") }}{{ $flows = append $flows (merge (dict "from" "prometheus") .) }}{{ end }}
{{- end }}
{{- end }}
{{- range $component := $components }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "etn.metadata" (list $root $component) | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{ include "etn.peerLabels" $component }}
  policyTypes: [Ingress, Egress]
  ingress:
  {{- range $flows }}
  {{- if eq .to $component }}
  - ports: [{port: {{ int .port }}, protocol: TCP}]
    {{- if eq .from "monitoring" }}
    from:
    - namespaceSelector:
        {{- toYaml $v.monitoring.namespaceSelector | nindent 8 }}
    {{- else if ne .from "world" }}
    from:
    - podSelector:
        matchLabels: {{ include "etn.peerLabels" .from }}
    {{- end }}
  {{- end }}
  {{- end }}
  egress:
  - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
  # Policies match the pod's port, and OpenShift's DNS pods listen on 5353.
  - ports: [{port: 5353, protocol: UDP}, {port: 5353, protocol: TCP}]
    to:
    - namespaceSelector:
        matchLabels: {kubernetes.io/metadata.name: openshift-dns}
  {{- range $flows }}
  {{- if eq .from $component }}
  {{- if eq .to "public" }}
  - ports: [{port: {{ int .port }}, protocol: TCP}]
    to:
    {{- include "etn.publicPeers" . | nindent 4 }}
  {{- else if ne .to "outside" }}
  - ports: [{port: {{ int .port }}, protocol: TCP}]
    to:
    - podSelector:
        matchLabels: {{ include "etn.peerLabels" .to }}
  {{- else }}
  - ports: [{port: {{ int .port }}, protocol: TCP}]
    {{- with .cidr }}
    to: [{ipBlock: {cidr: {{ . }}}}]
    {{- end }}
  {{- end }}
  {{- end }}
  {{- end }}
  {{- with get $v.networkPolicies.egress $component }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "etn.peerLabels" -}}
{{- if eq . "operator" -}}
{app.kubernetes.io/name: eventonight-operator}
{{- else -}}
{app.kubernetes.io/name: {{ . }}, app.kubernetes.io/part-of: eventonight}
{{- end -}}
{{- end }}
