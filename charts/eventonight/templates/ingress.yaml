{{- if .Values.ingress.enabled }}
{{- $v := .Values.ingress }}
{{- $name := include "etn.hostname" . }}
{{- $hosts := list $name (printf "auth.%s" $name) }}
{{- if .Values.mail.showCaught }}{{ $hosts = append $hosts (printf "mail.%s" $name) }}{{ end }}
{{- if eq .Values.payments.provider "simulated" }}{{ $hosts = append $hosts (printf "payments.%s" $name) }}{{ end }}
{{- range (include "etn.product" . | fromYaml).services }}
{{- if not (has "host" (.needs | default list)) }}{{ $hosts = append $hosts (printf "%s.%s" .name $name) }}{{ end }}
{{- end }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  {{- include "etn.metadata" (list . "gateway") | nindent 2 }}
  {{- with $v.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with $v.className }}
  ingressClassName: {{ . }}
  {{- end }}
  {{- with $v.tlsSecret }}
  tls:
  - secretName: {{ . }}
    hosts:
    {{- toYaml $hosts | nindent 4 }}
  {{- end }}
  rules:
  {{- range $hosts }}
  - host: {{ . }}
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: gateway
            port: {name: http}
  {{- end }}
{{- end }}
