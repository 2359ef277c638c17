{{- /*
Generate random credentials once and reuse existing values afterwards. A Secret left by another
release is used but not rendered, because Helm rejects objects that it does not own.
*/}}
{{- $root := . }}
{{- $v := .Values }}
{{- $secrets := dict
  "mongodbAdmin" (dict "needed" $v.mongodb.enabled "data" (dict "username" "admin" "password" (randAlphaNum 32)))
  "mongodbKeyfile" (dict "needed" $v.mongodb.enabled "data" (dict "key" (randAlphaNum 256)))
  "rabbitmqAdmin" (dict "needed" $v.rabbitmq.enabled "data" (dict "username" "admin" "password" (randAlphaNum 32)))
  "rabbitmqCookie" (dict "needed" $v.rabbitmq.enabled "data" (dict "cookie" (randAlphaNum 32)))
  "keycloakAdmin" (dict "needed" $v.keycloak.enabled "data" (dict "username" "admin" "password" (randAlphaNum 32)))
  "keycloakDatabase" (dict "needed" (and $v.keycloak.enabled $v.postgres.enabled) "data" (dict "username" "keycloak" "password" (randAlphaNum 32)))
  "s3" (dict "needed" $v.s3.enabled "data" (dict "accessKey" (randAlphaNum 20) "secretKey" (randAlphaNum 40)))
  "payments" (dict "needed" (eq $v.payments.provider "simulated") "data" (dict "secretKey" (printf "sk_test_%s" (randAlphaNum 32)) "webhookSecret" (printf "whsec_%s" (randAlphaNum 32))))
  "redis" (dict "needed" $v.redis.enabled "data" (dict "username" "default" "password" (randAlphaNum 32)))
}}
{{- range $key, $secret := $secrets }}
{{- if and $secret.needed (not (index $v.secrets $key)) }}
{{- $name := include "etn.secretName" (list $root $key) }}
{{- $existing := lookup "v1" "Secret" $root.Release.Namespace $name }}
{{- $existingData := $existing.data | default dict }}
{{- $owner := get (($existing.metadata).annotations | default dict) "meta.helm.sh/release-name" }}
{{- if and $existing (ne $owner $root.Release.Name) }}
{{- range $field, $_ := $secret.data }}
{{- if not (hasKey $existingData $field) }}{{ fail (printf "the Secret %s exists but has no key %s: add the key, delete the Secret, or set secrets.%s" $name $field $key) }}{{ end }}
{{- end }}
{{- else }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- include "etn.metadata" (list $root $name) | nindent 2 }}
  annotations:
    # Volumes survive an uninstall, so their credentials must survive too.
    helm.sh/resource-policy: keep
type: Opaque
data:
  {{- range $field, $fresh := $secret.data }}
  {{ $field }}: {{ get $existingData $field | default ($fresh | b64enc) }}
  {{- end }}
{{- end }}
{{- end }}
{{- end }}
