{{- if and .Values.keycloak.enabled (.Values.postgres.cloudNativePG).enabled }}
{{- $v := .Values.postgres }}
{{- $pod := include "etn.pod" (list . "postgres") | fromJson }}
{{- $instances := dict "matchLabels" (dict "cnpg.io/cluster" "keycloak-db") }}
{{- /*
CloudNativePG's own default is the newest PostgreSQL, which the backup agent's pg_dump may reject.
`make generated` sets the version of that pg_dump here.
*/}}
{{- $default := "ghcr.io/cloudnative-pg/postgresql:18.6-standard-trixie" }}
{{- $image := $v.cloudNativePG.image | default $default }}
{{- $supported := include "etn.majorVersion" $default }}
{{- if and .Values.backup.enabled (gt (include "etn.majorVersion" $image | int) (int $supported)) }}
{{- fail (printf "postgres.cloudNativePG.image: backups need PostgreSQL %s or older" $supported) }}
{{- end }}
{{- /* Another major version would start an offline upgrade, or be rejected as a downgrade. */}}
{{- if and (not $v.cloudNativePG.image) (.Capabilities.APIVersions.Has "postgresql.cnpg.io/v1") }}
{{- $running := lookup "postgresql.cnpg.io/v1" "Cluster" .Release.Namespace "keycloak-db" | dig "spec" "imageName" $default }}
{{- if ne (include "etn.majorVersion" $running) $supported }}
{{- fail (printf "postgres.cloudNativePG.image: the default has another major version than the running %s. Set one of the two images, as docs/upgrade.md describes" $running) }}
{{- end }}
{{- end }}
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata:
  {{- include "etn.metadata" (list . "keycloak-db") | nindent 2 }}
  # Deleting a Cluster also deletes its volumes.
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
spec:
  instances: {{ $v.cloudNativePG.instances }}
  imageName: {{ quote $image }}
  imagePullPolicy: {{ .Values.imagePullPolicy }}
  {{- with .Values.imagePullSecrets }}
  imagePullSecrets: {{ toJson . }}
  {{- end }}
  primaryUpdateMethod: switchover
  # Keycloak never closes its pooled connections, so waiting for them would only delay a failover.
  smartShutdownTimeout: 0
  postgresql:
    # A commit waits for one standby, so it survives the loss of the primary.
    synchronous: {method: any, number: 1}
  bootstrap:
    initdb:
      database: keycloak
      owner: keycloak
      {{- with .Values.secrets.keycloakDatabase }}
      secret: {name: {{ . }}}
      {{- end }}
  storage:
    size: {{ $v.storage.size }}
    {{- with $v.storage.class }}
    storageClass: {{ . }}
    {{- end }}
  resources: {{ toJson $v.resources }}
  {{- with pick $pod "labels" "annotations" }}
  inheritedMetadata: {{ toJson . }}
  {{- end }}
  {{- with pick $pod "env" "priorityClassName" }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
  affinity:
    topologyKey: kubernetes.io/hostname
    podAntiAffinityType: {{ lower .Values.memberAntiAffinity }}
    {{- with pick $pod "nodeSelector" "tolerations" }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
    {{- range $kind, $rules := $pod.affinity }}
    {{ replace "pod" "additionalPod" $kind }}: {{ toJson $rules }}
    {{- end }}
  {{- with get (dict "Preferred" "ScheduleAnyway" "Required" "DoNotSchedule") ($pod.zoneSpread | default "Preferred") }}
  topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: topology.kubernetes.io/zone
    whenUnsatisfiable: {{ . }}
    labelSelector: {{ toJson $instances }}
  {{- end }}
{{- if .Values.networkPolicies.enabled }}
---
# Egress is not restricted, because the instances need the Kubernetes API.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "etn.metadata" (list . "keycloak-db") | nindent 2 }}
spec:
  podSelector: {{ toJson $instances }}
  policyTypes: [Ingress]
  ingress:
  - ports: [{port: 5432, protocol: TCP}]
    from:
    {{- range (include "etn.traffic" . | fromYaml).flows }}
    {{- if eq (int .port) 5432 }}
    - podSelector:
        matchLabels: {{ include "etn.peerLabels" .from }}
    {{- end }}
    {{- end }}
  - ports: [{port: 5432, protocol: TCP}, {port: 8000, protocol: TCP}]
    from:
    - podSelector: {{ toJson $instances }}
    - namespaceSelector:
        matchLabels: {kubernetes.io/metadata.name: {{ quote $v.cloudNativePG.operatorNamespace }}}
      podSelector:
        matchLabels: {app.kubernetes.io/name: cloudnative-pg}
  - ports: [{port: 9187, protocol: TCP}]
    from:
    - namespaceSelector: {{ toJson .Values.monitoring.namespaceSelector }}
{{- end }}
{{- end }}

{{/* The number at the start of an image's tag. */}}
{{- define "etn.majorVersion" -}}
{{- splitList "@" . | first | base | regexFind ":[0-9]+" | trimPrefix ":" -}}
{{- end }}
