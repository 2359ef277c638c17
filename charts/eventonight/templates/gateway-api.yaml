{{- /* Fields that the API server would default are explicit, or Argo CD would report a difference. */}}
{{- if .Values.gatewayAPI.enabled }}
{{- $v := .Values.gatewayAPI }}
{{- $secret := include "etn.tlsSecret" . }}
{{- $parents := $v.parentRefs | default (list (dict "name" "eventonight" "sectionName" .Values.scheme)) }}
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  {{- include "etn.metadata" (list . "gateway") | nindent 2 }}
spec:
  parentRefs:
  {{- range $parents }}
  - {{ merge (deepCopy .) (dict "group" "gateway.networking.k8s.io" "kind" "Gateway") | toJson }}
  {{- end }}
  hostnames:
  {{- include "etn.publicHosts" . | nindent 2 }}
  rules:
  - matches:
    - path: {type: PathPrefix, value: /}
    backendRefs:
    - {group: "", kind: Service, name: gateway, port: {{ .Values.gateway.service.port }}, weight: 1}
    {{- with $v.requestTimeout }}
    timeouts: {request: {{ . }}}
    {{- end }}
{{- if $v.className }}
---
# Not named `gateway`, because some controllers create a Deployment with the Gateway's name.
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  {{- include "etn.metadata" (list . "eventonight") | nindent 2 }}
  {{- with $v.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  gatewayClassName: {{ $v.className }}
  listeners:
  - name: http
    protocol: HTTP
    port: {{ $v.ports.http }}
    allowedRoutes: {namespaces: {from: Same}}
  {{- with $secret }}
  - name: https
    protocol: HTTPS
    port: {{ $v.ports.https }}
    allowedRoutes: {namespaces: {from: Same}}
    tls:
      mode: Terminate
      certificateRefs:
      - {group: "", kind: Secret, name: {{ . }}}
  {{- end }}
{{- if $secret }}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  {{- include "etn.metadata" (list . "https-redirect") | nindent 2 }}
spec:
  parentRefs:
  - {group: gateway.networking.k8s.io, kind: Gateway, name: eventonight, sectionName: http}
  hostnames:
  {{- include "etn.publicHosts" . | nindent 2 }}
  rules:
  - matches:
    - path: {type: PathPrefix, value: /}
    filters:
    - type: RequestRedirect
      requestRedirect: {scheme: https, statusCode: 301}
{{- end }}
{{- end }}
{{- end }}
