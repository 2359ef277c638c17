{{/*
Shared templates. Unless noted, the argument is a list of the root context and a component name.
*/}}

{{- define "etn.labels" -}}
{{- $root := index . 0 -}}
app.kubernetes.io/name: {{ index . 1 }}
app.kubernetes.io/instance: {{ $root.Release.Name }}
app.kubernetes.io/part-of: eventonight
app.kubernetes.io/managed-by: {{ $root.Release.Service }}
helm.sh/chart: {{ printf "%s-%s" $root.Chart.Name $root.Chart.Version }}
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

{{- define "etn.podMetadata" -}}
labels:
  {{- include "etn.selector" . | nindent 2 }}
  app.kubernetes.io/part-of: eventonight
{{- end }}

{{/*
Common pod spec fields. The third argument is the UID. Any fourth argument adds pod anti-affinity,
for members of a replicated data store.
*/}}
{{- define "etn.podSpec" -}}
{{- $root := index . 0 -}}
{{- $user := index . 2 -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: {{ $user }}
  fsGroup: {{ $user }}
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
topologySpreadConstraints:
- maxSkew: 1
  topologyKey: kubernetes.io/hostname
  whenUnsatisfiable: {{ $root.Values.spread }}
  labelSelector:
    matchLabels:
      {{- include "etn.selector" . | nindent 6 }}
{{- if gt (len .) 3 }}
affinity:
  podAntiAffinity:
    {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "etn.selector" . | fromYaml)) }}
    {{- if eq $root.Values.memberAntiAffinity "Required" }}
    requiredDuringSchedulingIgnoredDuringExecution:
    - {{- toYaml $term | nindent 6 }}
    {{- else }}
    preferredDuringSchedulingIgnoredDuringExecution:
    - weight: 100
      podAffinityTerm:
        {{- toYaml $term | nindent 8 }}
    {{- end }}
{{- end }}
{{- with $root.Values.nodeSelector }}
nodeSelector:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with concat (include "etn.failoverTolerations" . | fromYamlArray) ($root.Values.tolerations | default list) }}
tolerations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with $root.Values.imagePullSecrets }}
imagePullSecrets:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/*
Redis has no volume, so it is evicted from a failed node immediately instead of after five minutes
(ADR 49). These tolerations must come first, because the first match for a taint applies.
*/}}
{{- define "etn.failoverTolerations" -}}
{{- if eq (index . 1) "redis" }}
- {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 0}
- {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 0}
{{- end }}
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

{{- define "etn.volumeClaimSpec" -}}
accessModes: [ReadWriteOnce]
{{- with .class }}
storageClassName: {{ . | quote }}
{{- end }}
resources:
  requests:
    storage: {{ .size | quote }}
{{- end }}

{{/*
TCP probes. `delay` gives a cluster member time to catch up before a rollout continues.
minReadySeconds is not used: Kubernetes 1.34 was seen to wait for it forever when the StatefulSet
was scaled down at the same time.
*/}}
{{- define "etn.tcpProbes" -}}
startupProbe:
  tcpSocket: {port: {{ .ready }}}
  periodSeconds: 3
  failureThreshold: 200
readinessProbe:
  tcpSocket: {port: {{ .ready }}}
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
keycloakDatabase: postgres-keycloak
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
