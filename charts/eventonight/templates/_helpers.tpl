{{/*
Shared templates. Unless noted, the argument is a list of the root context and a component name.
*/}}

{{- define "etn.labels" -}}
{{- $root := index . 0 -}}
app.kubernetes.io/name: {{ index . 1 }}
app.kubernetes.io/instance: {{ $root.Release.Name }}
app.kubernetes.io/part-of: eventonight
app.kubernetes.io/managed-by: {{ $root.Release.Service }}
helm.sh/chart: {{ printf "%s-%s" $root.Chart.Name $root.Chart.Version | replace "+" "_" | trunc 63 | trimAll "-_." }}
{{- end }}

{{- define "etn.selector" -}}
app.kubernetes.io/name: {{ index . 1 }}
app.kubernetes.io/instance: {{ (index . 0).Release.Name }}
{{- end }}

{{- define "etn.metadata" -}}
name: {{ index . 1 }}
namespace: {{ (index . 0).Release.Namespace }}
labels:
  {{- include "etn.labels" . | nindent 2 }}
{{- end }}

{{/* A container's image and security context. The second argument is a key of `images`. */}}
{{- define "etn.container" -}}
{{- $root := index . 0 -}}
image: {{ index $root.Values.images (index . 1) | quote }}
imagePullPolicy: {{ $root.Values.imagePullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/*
Claim templates are immutable, so they contain a placeholder that never binds. The operator creates
the actual claims from the resource's `volumes` (ADR 66).
*/}}
{{- define "etn.volumeClaimSpec" -}}
accessModes: [ReadWriteOnce]
storageClassName: eventonight-placeholder
resources:
  requests:
    storage: 1Gi
{{- end }}

{{/*
TCP probes. `command` replaces the readiness check. `delay` gives the other members of a cluster
time to reconnect before a rollout continues. `period` is that of the startup probe, in seconds.
minReadySeconds is not used: Kubernetes 1.34 was seen to wait for it forever when the StatefulSet
was scaled down at the same time.
*/}}
{{- define "etn.tcpProbes" -}}
startupProbe:
  tcpSocket: {port: {{ .ready }}}
  periodSeconds: {{ .period | default 3 }}
  failureThreshold: {{ div 600 (.period | default 3) }}
readinessProbe:
  {{- if .command }}
  exec:
    command: {{ toJson .command }}
  timeoutSeconds: 30
  {{- else }}
  tcpSocket: {port: {{ .ready }}}
  {{- end }}
  {{- with .delay }}
  initialDelaySeconds: {{ . }}
  {{- end }}
  periodSeconds: 5
livenessProbe:
  tcpSocket: {port: {{ .live | default .ready }}}
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 6
{{- end }}

{{/*
Non-empty if MongoDB and RabbitMQ get quorum checks and zone spread (ADR 72). This must not depend
on the member count, because adding members would then restart the only one.
*/}}
{{- define "etn.protectsQuorum" -}}
{{- if not .Values.allowSingleMember }}true{{ end -}}
{{- end }}

{{- define "etn.podDisruptionBudget" -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "etn.metadata" . | nindent 2 }}
spec:
  maxUnavailable: 1
  {{- /* A member that is not ready may be catching up, and be needed for a majority. */}}
  {{- if not (has (index . 1) (list "mongodb" "rabbitmq")) }}
  unhealthyPodEvictionPolicy: AlwaysAllow
  {{- end }}
  selector:
    matchLabels:
      {{- include "etn.selector" . | nindent 6 }}
{{- end }}

{{/* The host without its port. */}}
{{- define "etn.hostname" -}}
{{- regexReplaceAll ":[0-9]+$" .Values.host "" -}}
{{- end }}

{{/* All public host names, as a YAML list. */}}
{{- define "etn.publicHosts" -}}
{{- $name := include "etn.hostname" . -}}
{{- $hosts := list $name (printf "auth.%s" $name) -}}
{{- if .Values.mail.showCaught }}{{ $hosts = append $hosts (printf "mail.%s" $name) }}{{ end -}}
{{- if eq .Values.payments.provider "simulated" }}{{ $hosts = append $hosts (printf "payments.%s" $name) }}{{ end -}}
{{- range (include "etn.product" . | fromYaml).services -}}
{{- if not (has "host" (.needs | default list)) }}{{ $hosts = append $hosts (printf "%s.%s" .name $name) }}{{ end -}}
{{- end -}}
{{- toYaml $hosts -}}
{{- end }}

{{/* The Secret with the public certificate. Empty if the chart does not configure TLS. */}}
{{- define "etn.tlsSecret" -}}
{{- if or .Values.tls.secretName .Values.tls.issuerRef.name }}{{ .Values.tls.secretName | default "gateway-tls" }}{{ end -}}
{{- end }}

{{/* Non-empty if the mail catcher is deployed. */}}
{{- define "etn.hasMailCatcher" -}}
{{- if or (not .Values.mail.host) .Values.mail.showCaught }}true{{ end -}}
{{- end }}

{{/* Non-empty if the payment simulator is deployed. */}}
{{- define "etn.hasPaymentSimulator" -}}
{{- if and (eq .Values.payments.provider "simulated") (not .Values.payments.url) }}true{{ end -}}
{{- end }}

{{/* Non-empty if the values describe Keycloak's database, which is optional for an external Keycloak. */}}
{{- define "etn.knowsKeycloakDatabase" -}}
{{- if or .Values.keycloak.enabled (and .Values.postgres.external.host .Values.secrets.keycloakDatabase) }}true{{ end -}}
{{- end }}

{{/* The generated spec sections that are the same in every installation. */}}
{{- define "etn.product" -}}
{{- .Files.Get "files/product.yaml" -}}
{{- end }}

{{/* Default Secret names, by key of the `secrets` value. */}}
{{- define "etn.defaultSecretNames" -}}
mongodbAdmin: mongodb-admin
mongodbKeyfile: mongodb-keyfile
rabbitmqAdmin: rabbitmq-admin
rabbitmqCookie: rabbitmq-cookie
keycloakAdmin: keycloak-admin
keycloakDatabase: {{ if ((index . 0).Values.postgres.cloudNativePG).enabled }}keycloak-db-app{{ else }}postgres-keycloak{{ end }}
s3: object-store
redis: redis
payments: payments
{{- end }}

{{- define "etn.secretName" -}}
{{- $key := index . 1 -}}
{{- index (index . 0).Values.secrets $key | default (get (include "etn.defaultSecretNames" . | fromYaml) $key) -}}
{{- end }}

{{/* An environment variable from a Secret: root, variable, key in `secrets`, key in the Secret. */}}
{{- define "etn.secretEnv" -}}
- name: {{ index . 1 }}
  valueFrom:
    secretKeyRef: {name: {{ include "etn.secretName" (list (index . 0) (index . 2)) }}, key: {{ index . 3 }}}
{{- end }}

{{/* Render caSecretRef if the external server has a `caSecret`. */}}
{{- define "etn.caSecretRef" -}}
{{- with .caSecret }}caSecretRef: {name: {{ . }}}{{ end -}}
{{- end }}

{{/* The address of Keycloak's database, as YAML with the keys of `postgres.external`. */}}
{{- define "etn.postgres" -}}
{{- $v := .Values.postgres -}}
{{- if $v.enabled -}}
{host: postgres, port: 5432, database: postgres, tls: false, caSecret: ""}
{{- else if ($v.cloudNativePG).enabled -}}
{host: keycloak-db-rw, port: 5432, database: keycloak, tls: true, caSecret: keycloak-db-ca}
{{- else -}}
{{- toYaml $v.external -}}
{{- end -}}
{{- end }}
