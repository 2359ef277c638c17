{{- $component := list . "gateway" }}
{{- $v := .Values.gateway }}
{{- $realm := .Values.realm.name | default "eventonight" | replace "." "\\." }}
{{- $file := .Files.Get "files/gateway.yaml" | replace "@HOST@" (include "etn.hostname" .) | replace "@REALM@" $realm | fromYaml }}
{{- $http := $file.dynamic.http }}
{{- if not $v.identityAdmin }}
{{- $_ := unset $http.routers "auth-admin" }}
{{- end }}
{{- if not .Values.mail.showCaught }}
{{- $_ := unset $http.routers "mail" }}
{{- $_ := set $http.routers.icon "rule" (replace (printf " || Host(`mail.%s`)" (include "etn.hostname" .)) "" $http.routers.icon.rule) }}
{{- $_ := unset $http.services "mail" }}
{{- $_ := unset $http.middlewares "prefix-mail" }}
{{- end }}
{{- if ne .Values.payments.provider "simulated" }}
{{- $_ := unset $http.routers "payments" }}
{{- $_ := unset $http.services "payments" }}
{{- $_ := unset $http.middlewares "prefix-payments" }}
{{- else if .Values.payments.url }}
{{- $_ := set $http.services.payments.loadBalancer "servers" (list (dict "url" .Values.payments.url)) }}
{{- end }}
{{- /*
Limits in the generated file are multipliers of the Helm values.
*/}}
{{- range $http.middlewares }}
{{- with .rateLimit }}
{{- $_ := set . "average" (mul .average $v.requestsPerSecond) }}
{{- $_ := set . "burst" (mul .burst $v.burst) }}
{{- end }}
{{- with .inFlightReq }}
{{- $_ := set . "amount" (mul .amount $v.burst) }}
{{- end }}
{{- if $v.trustedProxies }}
{{- with or .rateLimit .inFlightReq }}
{{- $_ := set . "sourceCriterion" (dict "ipStrategy" (dict "depth" 1)) }}
{{- end }}
{{- end }}
{{- end }}
{{- /*
An Ingress cannot request a redirect, and some controllers also serve it over plain HTTP. Requests
from inside the cluster have no X-Forwarded-For, so they are not redirected.
*/}}
{{- if and .Values.ingress.enabled (include "etn.tlsSecret" .) }}
{{- $rule := "Header(`X-Forwarded-Proto`, `http`) && HeaderRegexp(`X-Forwarded-For`, `.`)" }}
{{- $_ := set $http.routers "plain-http" (dict "rule" $rule "priority" 999999 "entryPoints" (list "web") "middlewares" (list "https") "service" "noop@internal") }}
{{- $port := include "etn.portOf" (printf "https://%s" .Values.host) }}
{{- $_ := set $http.middlewares "https" (dict "redirectScheme" (dict "scheme" "https" "port" $port "permanent" true)) }}
{{- end }}
{{- if not .Values.keycloak.enabled }}
{{- $_ := set $http.services.auth.loadBalancer "servers" (list (dict "url" .Values.keycloak.external.url)) }}
{{- end }}
{{- $ca := .Values.keycloak.external.caSecret }}
{{- if $ca }}
{{- $_ := set $http.services.auth.loadBalancer "serversTransport" "keycloak" }}
{{- $_ := set $http.serversTransports "keycloak" (merge (dict "rootCAs" (list "/run/secrets/keycloak/ca.crt")) $http.serversTransports.default) }}
{{- end }}
apiVersion: v1
kind: Service
metadata:
  {{- include "etn.metadata" $component | nindent 2 }}
  {{- with $v.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ $v.service.type }}
  {{- with $v.service.externalTrafficPolicy }}
  externalTrafficPolicy: {{ . }}
  {{- end }}
  selector:
    {{- include "etn.selector" $component | nindent 4 }}
  ports:
  - name: http
    port: {{ $v.service.port }}
    targetPort: http
    {{- with $v.service.nodePort }}
    nodePort: {{ . }}
    {{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "etn.metadata" $component | nindent 2 }}
data:
  dynamic.yaml: |
    {{- toYaml $file.dynamic | nindent 4 }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "etn.metadata" $component | nindent 2 }}
spec:
  replicas: {{ $v.replicas }}
  # An upgrade starts a new pod of every service, which delays endpoint updates on a busy node. Old
  # gateway pods stay until that peak has passed. Those of release 0.2.0 stop within 5 s.
  minReadySeconds: 30
  selector:
    matchLabels:
      {{- include "etn.selector" $component | nindent 6 }}
  template:
    metadata:
      {{- include "etn.podMetadata" $component | nindent 6 }}
    spec:
      {{- include "etn.podSpec" (append $component 65532) | nindent 6 }}
      # The preStop hook, Traefik's 20 s for open requests, and a margin.
      terminationGracePeriodSeconds: 50
      containers:
      - name: traefik
        {{- include "etn.container" $component | nindent 8 }}
        command:
        - traefik
        {{- range $file.arguments }}
        - {{ . | quote }}
        {{- end }}
        - --providers.file.directory=/etc/traefik-eventonight
        - --entrypoints.metrics.address=:8082
        - --metrics.prometheus=true
        - --metrics.prometheus.entrypoint=metrics
        {{- with $v.trustedProxies }}
        - --entrypoints.web.forwardedheaders.trustedips={{ join "," . }}
        {{- end }}
        {{- include "etn.env" $component | nindent 8 }}
        ports:
        - {name: http, containerPort: 8000}
        - {name: metrics, containerPort: 8082}
        lifecycle:
          # Continue serving until load balancers have stopped sending connections. During a drain,
          # kube-proxy on a busy node has needed more than 10 s.
          preStop:
            sleep: {seconds: 25}
        # /ping is a dynamic route, so the pod is ready only after all routes are loaded.
        readinessProbe:
          httpGet: {path: /ping, port: http}
          periodSeconds: 3
        startupProbe:
          httpGet: {path: /ping, port: http}
          periodSeconds: 1
          failureThreshold: 60
        livenessProbe:
          httpGet: {path: /ping, port: http}
          periodSeconds: 10
          timeoutSeconds: 5
          failureThreshold: 6
        resources:
          {{- toYaml $v.resources | nindent 10 }}
        volumeMounts:
        - {name: config, mountPath: /etc/traefik-eventonight, readOnly: true}
        - {name: tmp, mountPath: /tmp}
        {{- if $ca }}
        - {name: keycloak-ca, mountPath: /run/secrets/keycloak, readOnly: true}
        {{- end }}
      volumes:
      {{- with $ca }}
      - name: keycloak-ca
        secret: {secretName: {{ . }}}
      {{- end }}
      - name: config
        configMap: {name: gateway}
      - name: tmp
        emptyDir: {sizeLimit: 64Mi}
---
{{ include "etn.podDisruptionBudget" $component }}
