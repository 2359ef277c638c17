{{- include "etn.checks" . }}
{{- $v := .Values }}
{{- $product := include "etn.product" . | fromYaml }}
{{- $messaging := $product.messaging }}
# The desired state that the operator reconciles: services, broker, realm and databases.
apiVersion: eventonight.io/v1alpha1
kind: EvenToNight
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "etn.labels" (list . "eventonight") | nindent 4 }}
spec:
  deletionPolicy: {{ $v.deletionPolicy }}
  version: {{ quote .Chart.AppVersion }}
  {{- /* YAML reads an unquoted `off` as false. */}}
  {{- $update := set (deepCopy $v.update) "policy" ($v.update.policy | default "off") }}
  {{- range list "registry" "publicKey" }}
  {{- if and (ne $update.policy "off") (not (get $update .)) }}
  {{- fail (printf "update.%s: required unless update.policy is off" .) }}
  {{- end }}
  {{- end }}
  {{- range list "registry" "publicKey" "caSecretRef" "window" }}
  {{- if not (get $update .) }}{{ $_ := unset $update . }}{{ end }}
  {{- end }}
  update: {{ toJson $update }}
  reconciliation:
    driftPolicy: {{ $v.driftPolicy }}
    adoptionPolicy: {{ $v.adoptionPolicy }}
  unsafe:
    allowSingleMember: {{ $v.allowSingleMember }}
  gateway:
    host: {{ $v.host }}
    scheme: {{ $v.scheme }}
    requestsPerSecond: {{ $v.gateway.requestsPerSecond }}
    burst: {{ $v.gateway.burst }}
    identityAdmin: {{ $v.gateway.identityAdmin }}
    trustedHops: {{ empty $v.gateway.trustedProxies | ternary 0 1 }}
  defaults:
    replicas: {{ $v.serviceDefaults.replicas }}
    image: {{ $v.images.product }}
    imagePullPolicy: {{ $v.imagePullPolicy }}
    {{- with $v.imagePullSecrets }}
    imagePullSecrets:
    {{- toYaml . | nindent 4 }}
    {{- end }}
    resources:
      {{- toYaml $v.serviceDefaults.resources | nindent 6 }}
  services:
  {{- range $product.services }}
  {{- $overrides := get $v.services .name | default dict }}
  {{- $service := merge (deepCopy .) (omit $overrides "pod") }}
  {{- with include "etn.mergePods" (list $v.pod $v.serviceDefaults.pod $overrides.pod) | fromJson }}
  {{- $_ := set $service "pod" . }}
  {{- end }}
  - {{ toYaml $service | nindent 4 | trim }}
  {{- end }}
  messaging:
    connection:
      {{- if $v.rabbitmq.enabled }}
      managementURL: http://rabbitmq:15672
      url: amqp://rabbitmq:5672
      {{- else }}
      managementURL: {{ $v.rabbitmq.external.managementURL }}
      url: {{ $v.rabbitmq.external.url }}
      {{- end }}
      {{- include "etn.caSecretRef" $v.rabbitmq.external | nindent 6 }}
      adminSecretRef: {name: {{ include "etn.secretName" (list . "rabbitmqAdmin") }}}
    {{- toYaml $messaging | nindent 4 }}
  identity:
    keycloak:
      url: {{ $v.keycloak.enabled | ternary "http://keycloak:8080" $v.keycloak.external.url }}
      {{- include "etn.caSecretRef" $v.keycloak.external | nindent 6 }}
      adminSecretRef: {name: {{ include "etn.secretName" (list . "keycloakAdmin") }}}
      {{- if $v.keycloak.enabled }}
      deployment: keycloak
      {{- end }}
      {{- $postgres := include "etn.postgres" . | fromYaml }}
      {{- if include "etn.knowsKeycloakDatabase" . }}
      database:
        host: {{ quote $postgres.host }}
        port: {{ $postgres.port }}
        name: {{ quote $postgres.database }}
        tls: {{ $postgres.tls | default false }}
        {{- include "etn.caSecretRef" $postgres | nindent 8 }}
        secretRef: {name: {{ include "etn.secretName" (list . "keycloakDatabase") }}}
      {{- end }}
    realm:
      {{- $port := ternary $v.mail.port 1025 (not (empty $v.mail.host)) | int }}
      {{- $mail := dict "host" ($v.mail.host | default "portal") "port" $port "sender" $v.mail.sender }}
      {{- with $v.mail.connections }}{{ $_ := set $mail "connections" . }}{{ end }}
      {{- $campaigns := dict }}
      {{- range $key, $value := $v.mail.campaigns }}{{ if $value }}{{ $_ := set $campaigns $key $value }}{{ end }}{{ end }}
      {{- with $campaigns }}{{ $_ := set $mail "campaigns" . }}{{ end }}
      {{- if $v.mail.host }}{{ $_ := set $mail "encryption" $v.mail.encryption }}{{ end }}
      {{- if and $v.mail.host $v.secrets.mail }}
      {{- $_ := set $mail "secretRef" (dict "name" $v.secrets.mail) }}
      {{- end }}
      {{- $realm := dict "applicationURL" (printf "%s://%s/" $v.scheme $v.host) "mail" $mail }}
      {{- if $v.keycloak.enabled }}{{ $_ := set $realm "loginTheme" "eventonight" }}{{ end }}
      {{- if $v.keycloak.enabled }}{{ $_ := set $realm "emailTheme" "eventonight" }}{{ end }}
      {{- /* Only the bundled Keycloak has the list of common passwords. */}}
      {{- if $v.keycloak.enabled }}{{ $_ := set $realm "passwordPolicy" "length(8) and maxLength(255) and notUsername and notEmail and passwordBlacklist(common.txt)" }}{{ end }}
      {{- toYaml (mergeOverwrite $realm (deepCopy $v.realm)) | nindent 6 }}
    {{- $identity := toYaml $product.identity }}
    {{- if not $v.keycloak.enabled }}
    # An external Keycloak reaches the services through their public URLs.
    {{- range $product.services }}
    {{- $public := printf "%s://%s.%s/" $v.scheme .name $v.host }}
    {{- $identity = replace (printf "http://%s:%d/" .name (int .port)) $public $identity }}
    {{- end }}
    {{- end }}
    {{- $identity | nindent 4 }}
    {{- with $v.administrators }}
    administrators: {{ toJson . }}
    {{- end }}
    {{- with $v.supportAgents }}
    supportAgents: {{ toJson . }}
    {{- end }}
  mongodb:
    replicaSets:
    - name: {{ $v.mongodb.external.replicaSet | default "rs0" }}
      {{- if $v.mongodb.enabled }}
      members: {{ $v.mongodb.members }}
      statefulSet: {name: mongodb}
      keyfileSecretRef: {name: {{ include "etn.secretName" (list . "mongodbKeyfile") }}}
      {{- else }}
      management: DatabasesAndUsers
      {{- if $v.mongodb.external.sharded }}
      sharded: true
      {{- end }}
      {{- with $v.mongodb.external.srvHost }}
      srvHost: {{ quote . }}
      tls: true
      {{- else }}
      hosts: {{ toJson $v.mongodb.external.hosts }}
      tls: {{ $v.mongodb.external.tls }}
      {{- end }}
      {{- end }}
      {{- include "etn.caSecretRef" $v.mongodb.external | nindent 6 }}
      adminSecretRef: {name: {{ include "etn.secretName" (list . "mongodbAdmin") }}}
      {{- range $database := $product.databases }}
      {{- with get ($v.mongodb.external.shards | default dict) $database.user }}{{ $_ := set $database "shard" . }}{{ end }}
      {{- end }}
      databases:
      {{- toYaml $product.databases | nindent 6 }}
  {{- $volumes := list }}
  {{- range $name, $enabled := dict "mongodb" $v.mongodb.enabled "rabbitmq" $v.rabbitmq.enabled "postgres" (and $v.postgres.enabled $v.keycloak.enabled) "s3" $v.s3.enabled "prometheus" $v.prometheus.enabled "alertmanager" $v.prometheus.enabled }}
  {{- $storage := (get $v $name).storage }}
  {{- $entry := dict "statefulSet" $name "size" $storage.size }}
  {{- with $storage.class }}{{ $_ := set $entry "storageClassName" . }}{{ end }}
  {{- if $enabled }}{{ $volumes = append $volumes $entry }}{{ end }}
  {{- end }}
  volumes: {{ toJson $volumes }}
  objectStore:
    endpoint: {{ $v.s3.enabled | ternary "http://s3:8333" $v.s3.external.endpoint }}
    {{- include "etn.caSecretRef" $v.s3.external | nindent 4 }}
    bucket: {{ $v.s3.bucket }}
    secretRef: {name: {{ include "etn.secretName" (list . "s3") }}}
  {{- /* The demo accounts have no verified email addresses, and no administrator approves them. */}}
  abuseProtection:
    {{- toYaml (mergeOverwrite (dict "requireVerifiedEmail" (not $v.seed.enabled) "requireSellerApproval" (not $v.seed.enabled)) (deepCopy $v.abuseProtection)) | nindent 4 }}
  {{- $branding := dict }}
  {{- range $key, $value := $v.branding }}{{ if $value }}{{ $_ := set $branding $key $value }}{{ end }}{{ end }}
  {{- /* The base64 command wraps its output. */}}
  {{- with $branding.logo }}{{ $_ := set $branding "logo" (nospace .) }}{{ end }}
  {{- with $branding }}
  branding: {{ toJson . }}
  {{- end }}
  legal:
    configMapName: legal
    {{- with ($v.legal).contactEmail }}
    contactEmail: {{ quote . }}
    {{- end }}
  payments:
    provider: {{ $v.payments.provider }}
    {{- if eq $v.payments.provider "simulated" }}
    url: {{ $v.payments.url | default "http://payments:8090" }}
    {{- end }}
    {{- if ne $v.payments.provider "none" }}
    secretRef: {name: {{ include "etn.secretName" (list . "payments") }}}
    {{- with include "etn.settlementSpec" . | fromJson }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
    {{- end }}
  {{- include "etn.backupSpec" . | nindent 2 }}
  {{- with $v.secrets.wallet }}
  wallet:
    secretRef: {name: {{ . }}}
  {{- end }}
  {{- with $v.secrets.googleWallet }}
  googleWallet:
    issuerId: {{ $v.googleWallet.issuerId | quote }}
    secretRef: {name: {{ . }}}
  {{- end }}
  {{- if $v.map.style }}
  map:
    style: {{ $v.map.style | quote }}
    {{- with $v.map.darkStyle }}
    darkStyle: {{ quote . }}
    {{- end }}
    extraOrigins: {{ toJson $v.map.extraOrigins }}
  {{- end }}
  {{- if $v.geocoder.url }}
  geocoder: {{ toJson $v.geocoder }}
  {{- end }}
  {{- with $v.monitoring }}
  {{- if or .enabled .prometheus .otlp $v.prometheus.enabled }}
  monitoring:
    {{- if or .prometheus $v.prometheus.enabled }}
    prometheusURL: {{ .prometheus | default "http://prometheus:9090" }}
    {{- end }}
    {{- with .otlp }}
    otlpURL: {{ quote . }}
    {{- end }}
    probeURL: http://gateway:{{ $v.gateway.service.port }}/ping
    consoles:
    {{- range $name, $url := .consoles }}
    - {name: {{ quote $name }}, url: {{ quote $url }}}
    {{- else }} []
    {{- end }}
  {{- end }}
  {{- end }}
  {{- if or $v.redis.enabled $v.redis.external.url }}
  cache:
    url: {{ $v.redis.enabled | ternary "redis://redis:6379/0" $v.redis.external.url }}
    {{- if or $v.redis.enabled $v.secrets.redis }}
    secretRef: {name: {{ include "etn.secretName" (list . "redis") }}}
    {{- end }}
    {{- include "etn.caSecretRef" $v.redis.external | nindent 4 }}
  {{- end }}
