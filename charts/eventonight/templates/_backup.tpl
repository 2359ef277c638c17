{{/* Backup and restore; see docs/backup.md. Unless noted, the argument is the root context. */}}

{{/* The repository values of each enabled section, `backup` and `restore`, as a JSON object. */}}
{{- define "etn.repositories" -}}
{{- $v := .Values -}}
{{- $repositories := dict -}}
{{- if $v.backup.enabled }}{{ $_ := set $repositories "backup" $v.backup.repository }}{{ end -}}
{{- if $v.restore.enabled }}{{ $_ := set $repositories "restore" ($v.restore.repository | default $v.backup.repository) }}{{ end -}}
{{- toJson $repositories -}}
{{- end }}

{{/* The resource's `backup` and `restore` sections. */}}
{{- define "etn.backupSpec" -}}
{{- $v := .Values -}}
{{- range $section, $repository := include "etn.repositories" . | fromJson }}
{{- $values := get $v $section }}
{{ $section }}:
  repository:
    passwordSecretRef: {name: {{ quote $repository.passwordSecret }}}
    {{- if $repository.volumeClaim }}
    volume: {claimName: {{ quote $repository.volumeClaim }}}
    {{- else }}
    s3:
      {{- range $key, $value := pick $repository.s3 "endpoint" "bucket" "prefix" "region" }}
      {{- if $value }}
      {{ $key }}: {{ quote $value }}
      {{- end }}
      {{- end }}
      {{- if $repository.s3.workloadIdentity }}
      workloadIdentity: true
      {{- else }}
      secretRef: {name: {{ quote $repository.s3.secret }}}
      {{- end }}
      {{- include "etn.caSecretRef" $repository.s3 | nindent 6 }}
    {{- end }}
  {{- pick $values "schedule" "retentionDays" "oplogIntervalSeconds" "timeoutSeconds" "scratchSize" "resources" | toYaml | nindent 2 }}
  {{- with include "etn.pod" (list $ $section) | fromJson }}
  pod: {{ toJson . }}
  {{- end }}
  {{- if eq $section "backup" }}
  extraSecrets: {{ include "etn.extraSecrets" $ }}
  {{- else if $values.drill.schedule }}
  drill: {{ toJson $values.drill }}
  {{- end }}
{{- end }}
{{- end }}

{{/* References to the backed-up Secrets that no other field of the resource names. */}}
{{- define "etn.extraSecrets" -}}
{{- $v := .Values -}}
{{- $names := list -}}
{{- if $v.rabbitmq.enabled }}{{ $names = append $names (include "etn.secretName" (list . "rabbitmqCookie")) }}{{ end -}}
{{- if not $v.tls.issuerRef.name }}{{ $names = append $names $v.tls.secretName }}{{ end -}}
{{- $references := list -}}
{{- range compact $names | uniq }}{{ $references = append $references (dict "name" .) }}{{ end -}}
{{- toJson $references -}}
{{- end }}

{{- define "etn.checks.backup" -}}
{{- $v := .Values -}}
{{- range $section, $repository := include "etn.repositories" . | fromJson -}}
{{- $path := printf "%s.repository" $section -}}
{{- $s3 := $repository.s3 | default dict -}}
{{- if not $repository.passwordSecret }}{{ fail (printf "%s.passwordSecret: required if %s.enabled is true" $path $section) }}{{ end -}}
{{- if eq (empty $s3.endpoint) (empty $repository.volumeClaim) }}{{ fail (printf "%s: set either s3.endpoint or volumeClaim" $path) }}{{ end -}}
{{- if and $s3.workloadIdentity (not $s3.endpoint) }}{{ fail (printf "%s.s3.workloadIdentity: requires s3.endpoint" $path) }}{{ end -}}
{{- with $s3.endpoint -}}
{{- if not $s3.bucket }}{{ fail (printf "%s.s3.bucket: required if s3.endpoint is set" $path) }}{{ end -}}
{{- if eq (empty $s3.secret) (empty $s3.workloadIdentity) }}{{ fail (printf "%s.s3: set either secret or workloadIdentity" $path) }}{{ end -}}
{{- if include "etn.hasUserInfo" . }}{{ fail (printf "%s.s3.endpoint must not contain a username or password" $path) }}{{ end -}}
{{- if and $s3.caSecret (not (hasPrefix "https://" .)) }}{{ fail (printf "%s.s3.caSecret is set: expected an endpoint with https://" $path) }}{{ end -}}
{{- if or (eq . "http://s3:8333") (and (eq . $v.s3.external.endpoint) (eq $s3.bucket $v.s3.bucket)) -}}
{{- fail (printf "%s.s3 is the store of the images: use a separate bucket outside the installation" $path) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- if and (not $v.restore.enabled) (or $v.restore.targetTime $v.restore.drill.schedule) -}}
{{- fail "restore.targetTime and restore.drill.schedule require restore.enabled" -}}
{{- end -}}
{{- if $v.restore.drill.schedule }}{{ include "etn.checks.drill" . }}{{ end -}}
{{- end }}

{{/* Stop a drill with copied production values from using production's servers or host names. */}}
{{- define "etn.checks.drill" -}}
{{- $v := .Values -}}
{{- range list "backup" "ingress" "gatewayAPI" "cloudflared" -}}
{{- if (get $v .).enabled }}{{ fail (printf "%s.enabled: must be false in a drill" .) }}{{ end -}}
{{- end -}}
{{- range list "mongodb" "rabbitmq" "keycloak" "postgres" "s3" -}}
{{- if not (get $v .).enabled }}{{ fail (printf "%s.enabled: must be true in a drill, which overwrites its servers" .) }}{{ end -}}
{{- end -}}
{{- if ne $v.gateway.service.type "ClusterIP" }}{{ fail "gateway.service.type: must be ClusterIP in a drill" }}{{ end -}}
{{- if $v.restore.targetTime }}{{ fail "restore.targetTime: must be empty in a drill, which restores the latest state" }}{{ end -}}
{{- end }}
