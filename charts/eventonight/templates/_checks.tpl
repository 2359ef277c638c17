{{/* Cross-field validation that values.schema.json cannot express. */}}
{{- define "etn.checks" -}}
{{- $v := .Values -}}
{{- $known := list -}}
{{- range (include "etn.product" . | fromYaml).services }}{{ $known = append $known .name }}{{ end -}}
{{- range $name, $_ := $v.services -}}
{{- if not (has $name $known) }}{{ fail (printf "services.%s: no such service; choose from: %s" $name (join ", " $known)) }}{{ end -}}
{{- end -}}
{{- if eq ($v.realm.name | default "" | toString) "master" }}{{ fail "realm.name: master belongs to Keycloak's administrators; expected another name" }}{{ end -}}
{{- if not (or $v.mongodb.enabled (and (or $v.mongodb.external.hosts $v.mongodb.external.srvHost) $v.secrets.mongodbAdmin)) -}}
{{- fail "mongodb.enabled is false: set mongodb.external.hosts or srvHost, and secrets.mongodbAdmin" -}}
{{- end -}}
{{- if not (or $v.rabbitmq.enabled (and $v.rabbitmq.external.url $v.rabbitmq.external.managementURL $v.secrets.rabbitmqAdmin)) -}}
{{- fail "rabbitmq.enabled is false: set rabbitmq.external.url, rabbitmq.external.managementURL and secrets.rabbitmqAdmin" -}}
{{- end -}}
{{- if not (or $v.keycloak.enabled (and $v.keycloak.external.url $v.secrets.keycloakAdmin)) -}}
{{- fail "keycloak.enabled is false: set keycloak.external.url and secrets.keycloakAdmin" -}}
{{- end -}}
{{- if ($v.postgres.cloudNativePG).enabled -}}
{{- if or $v.postgres.enabled $v.postgres.external.host -}}
{{- fail "postgres.cloudNativePG.enabled is true: set postgres.enabled to false, and leave postgres.external.host empty" -}}
{{- end -}}
{{- else if not (or $v.postgres.enabled (not $v.keycloak.enabled) (and $v.postgres.external.host $v.secrets.keycloakDatabase)) -}}
{{- fail "postgres.enabled is false: set postgres.external.host and secrets.keycloakDatabase, or postgres.cloudNativePG.enabled" -}}
{{- end -}}
{{- if not (or $v.s3.enabled (and $v.s3.external.endpoint $v.secrets.s3)) -}}
{{- fail "s3.enabled is false: set s3.external.endpoint and secrets.s3" -}}
{{- end -}}
{{- if and (eq $v.payments.provider "stripe") (not $v.secrets.payments) -}}
{{- fail "payments.provider is stripe: set secrets.payments, a Secret with secretKey and webhookSecret" -}}
{{- end -}}
{{- if and $v.payments.url (or (ne $v.payments.provider "simulated") (not $v.secrets.payments)) -}}
{{- fail "payments.url is set: set payments.provider to simulated, and secrets.payments to the simulator's keys" -}}
{{- end -}}
{{- /* Helm applies the other objects of a release even if the API server rejects the resource. */}}
{{- with $v.branding -}}
{{- $logo := nospace (.logo | default "") -}}
{{- if and $logo (not (hasPrefix "iVBORw0KGgoAAAANSUhEUgAAAgAAAAIA" $logo)) -}}
{{- fail "branding.logo: expected a base64-encoded PNG image of 512 by 512 pixels" -}}
{{- end -}}
{{- if gt (len $logo) 87384 -}}
{{- fail "branding.logo: expected at most 64 KiB" -}}
{{- end -}}
{{- if and .defaultLanguage .languages (not (has .defaultLanguage .languages)) -}}
{{- fail "branding.defaultLanguage: expected one of branding.languages" -}}
{{- end -}}
{{- end -}}
{{- if ne (empty $v.googleWallet.issuerId) (empty $v.secrets.googleWallet) -}}
{{- fail "Google Wallet needs both googleWallet.issuerId and secrets.googleWallet, a Secret with key.json" -}}
{{- end -}}
{{- include "etn.settlementChecks" . -}}
{{- if and (not $v.map.style) (or $v.map.darkStyle $v.map.extraOrigins) -}}
{{- fail "map.darkStyle and map.extraOrigins require map.style" -}}
{{- end -}}
{{- if or (include "etn.hasUserInfo" $v.map.style) (include "etn.hasUserInfo" $v.map.darkStyle) -}}
{{- fail "map.style and map.darkStyle must not contain a username or password: the URL is sent to every browser" -}}
{{- end -}}
{{- if and $v.secrets.mail (or (not $v.mail.host) (eq $v.mail.encryption "None")) -}}
{{- fail "secrets.mail is set: set mail.host, and mail.encryption to StartTLS or TLS" -}}
{{- end -}}
{{- if and $v.mongodb.enabled (eq (int $v.mongodb.members) 1) (not $v.allowSingleMember) -}}
{{- fail "mongodb.members is 1, which has no redundancy: set allowSingleMember to accept that" -}}
{{- end -}}
{{- if and $v.cloudflared.enabled (not $v.cloudflared.tokenSecret) -}}
{{- fail "cloudflared.enabled is true: set cloudflared.tokenSecret" -}}
{{- end -}}
{{- include "etn.checks.secrets" . -}}
{{- include "etn.checks.external" . -}}
{{- include "etn.checks.shards" . -}}
{{- include "etn.checks.backup" . -}}
{{- include "etn.checks.gateway" . -}}
{{- include "etn.checks.routing" . -}}
{{- if $v.production.enabled }}{{ include "etn.checks.production" . }}{{ end -}}
{{- include "etn.checks.monitoring" . -}}
{{- include "etn.checks.sizes" . -}}
{{- include "etn.checks.pods" . -}}
{{- include "etn.checks.servicePods" . -}}
{{- end }}

{{/* Non-empty if the URL contains a username or password. */}}
{{- define "etn.hasUserInfo" -}}
{{- regexFind "^[^/]*//[^/]*@" (toString .) -}}
{{- end }}

{{/* Convert a Kubernetes quantity to a number of cores or bytes. */}}
{{- define "etn.parseQuantity" -}}
{{- $factors := dict "" 1 "m" 0.001 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 -}}
{{- mulf (regexFind "^[0-9.]+" . | float64) (get $factors (regexFind "[A-Za-z]*$" .)) -}}
{{- end }}

{{/* Fail unless a value is below a limit. Arguments: value path, number, limit path, quantity. */}}
{{- define "etn.requireBelow" -}}
{{- if ge (index . 1 | float64) (include "etn.parseQuantity" (index . 3) | float64) -}}
{{- fail (printf "%s is not below %s (%s)" (index . 0) (index . 2) (index . 3)) -}}
{{- end -}}
{{- end }}

{{/* Reject Secret names that the operator uses for the service credentials it rotates. */}}
{{- define "etn.checks.secrets" -}}
{{- $product := include "etn.product" . | fromYaml | toJson -}}
{{- range $key, $name := .Values.secrets -}}
{{- if and $name (contains (printf `"secretRef":{"name":%q}` $name) $product) -}}
{{- fail (printf "secrets.%s: %s is the Secret of a service's account; use a separate Secret" $key $name) -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/*
Validate the `external` settings, which are allowed only if the bundled server is disabled.
*/}}
{{- define "etn.checks.external" -}}
{{- $v := .Values -}}
{{- range $component := list "mongodb" "rabbitmq" "keycloak" "postgres" "redis" "s3" -}}
{{- $values := get $v $component -}}
{{- range $key, $value := $values.external -}}
{{- if and $values.enabled $value (not (has $key (list "port" "database"))) -}}
{{- fail (printf "%s.external.%s is set while %s.enabled is true: use one or the other" $component $key $component) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- if and $v.postgres.external.caSecret (not $v.postgres.external.tls) }}{{ fail "postgres.external.caSecret is set: set postgres.external.tls" }}{{ end -}}
{{- if and $v.mongodb.external.caSecret (not (or $v.mongodb.external.tls $v.mongodb.external.srvHost)) }}{{ fail "mongodb.external.caSecret is set: set mongodb.external.tls" }}{{ end -}}
{{- range $component, $schemes := dict "rabbitmq" "amqps:// or https://" "keycloak" "https://" "s3" "https://" "redis" "rediss://" -}}
{{- $external := (get $v $component).external -}}
{{- if and $external.caSecret (not (regexMatch "(amqps|https|rediss)://" (toJson $external))) -}}
{{- fail (printf "%s.external.caSecret is set: expected a URL with %s" $component $schemes) -}}
{{- end -}}
{{- end -}}
{{- range $component, $secret := dict "rabbitmq" "rabbitmqAdmin" "keycloak" "keycloakAdmin" "s3" "s3" "redis" "redis" -}}
{{- range $key, $address := (get $v $component).external -}}
{{- if include "etn.hasUserInfo" $address -}}
{{- fail (printf "%s.external.%s must not contain a username or password: set a Secret in secrets.%s" $component $key $secret) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- $hosts := $v.mongodb.external.hosts -}}
{{- if $hosts -}}
{{- if $v.mongodb.external.srvHost }}{{ fail "mongodb.external: set hosts or srvHost, not both" }}{{ end -}}
{{- if ne (len (uniq (splitList "," (lower (join "," $hosts))))) (len $hosts) }}{{ fail "mongodb.external.hosts lists a member twice" }}{{ end -}}
{{- end -}}
{{- range concat (list $v.host) $hosts -}}
{{- $port := regexFind ":[0-9]+$" . | trimPrefix ":" -}}
{{- if and $port (or (lt (int $port) 1) (gt (int $port) 65535)) }}{{ fail (printf "%s: expected a port from 1 to 65535" .) }}{{ end -}}
{{- end -}}
{{- end }}

{{- define "etn.checks.shards" -}}
{{- $v := .Values -}}
{{- $external := $v.mongodb.external -}}
{{- if and $external.shards (not $external.sharded) }}{{ fail "mongodb.external.shards is set: set mongodb.external.sharded" }}{{ end -}}
{{- $services := list -}}
{{- range (include "etn.product" . | fromYaml).databases }}{{ $services = append $services .user }}{{ end -}}
{{- range $name, $_ := $external.shards -}}
{{- if not (has $name $services) }}{{ fail (printf "mongodb.external.shards.%s: no such service with a database; choose from: %s" $name (join ", " $services)) }}{{ end -}}
{{- end -}}
{{- range list "backup" "restore" -}}
{{- if and $external.sharded (get $v .).enabled -}}
{{- fail (printf "%s.enabled: the built-in %s does not support mongodb.external.sharded. Use the cluster's own backup tool; see docs/guides/sharded-mongodb.md" . .) -}}
{{- end -}}
{{- end -}}
{{- end }}

{{- define "etn.checks.gateway" -}}
{{- $v := .Values -}}
{{- $gateway := $v.gateway -}}
{{- if gt (int $gateway.requestsPerSecond) (int $gateway.burst) -}}
{{- fail (printf "gateway.requestsPerSecond (%d) is above gateway.burst (%d)" (int $gateway.requestsPerSecond) (int $gateway.burst)) -}}
{{- end -}}
{{- range $key := list "nodePort" "externalTrafficPolicy" -}}
{{- if and (get $gateway.service $key) (eq $gateway.service.type "ClusterIP") -}}
{{- fail (printf "gateway.service.%s needs gateway.service.type NodePort or LoadBalancer" $key) -}}
{{- end -}}
{{- end -}}
{{- end }}

{{- define "etn.checks.routing" -}}
{{- $v := .Values -}}
{{- $api := $v.gatewayAPI -}}
{{- $createsGateway := and $api.enabled $api.className -}}
{{- if and $api.enabled (eq (empty $api.className) (empty $api.parentRefs)) -}}
{{- fail "gatewayAPI.enabled is true: set either gatewayAPI.className or gatewayAPI.parentRefs" -}}
{{- end -}}
{{- if include "etn.tlsSecret" . -}}
{{- if ne $v.scheme "https" }}{{ fail "tls is set: set scheme to https" }}{{ end -}}
{{- if not (or $v.ingress.enabled $createsGateway) -}}
{{- fail "tls is set: set ingress.enabled, or gatewayAPI.enabled and gatewayAPI.className. An existing Gateway uses its own certificate" -}}
{{- end -}}
{{- else if and $createsGateway (eq $v.scheme "https") -}}
{{- fail "gatewayAPI.className is set and scheme is https: set tls.secretName or tls.issuerRef.name" -}}
{{- end -}}
{{- end }}

{{/* Report all settings that are unsafe in production and not listed in production.allow. */}}
{{- define "etn.checks.production" -}}
{{- $v := .Values -}}
{{- /* The gateway does not terminate TLS, so HTTPS implies a proxy. */ -}}
{{- $hasProxy := or (eq $v.scheme "https") $v.ingress.enabled $v.gatewayAPI.enabled $v.cloudflared.enabled -}}
{{- $hasReceiver := and $v.prometheus.enabled (or $v.alertmanager.mailTo $v.alertmanager.webhook) -}}
{{- $hasAlerts := and $v.monitoring.rules (or $v.monitoring.enabled $hasReceiver) -}}
{{- $backupAdvice := $v.mongodb.external.sharded | default false | ternary "The built-in backup does not support a sharded cluster. Back up MongoDB, PostgreSQL, the images and the Secrets with other tools (docs/guides/sharded-mongodb.md), then allow noBackup" "Set backup.enabled" -}}
{{- $problems := dict
  "simulatedPayments" (and (eq $v.payments.provider "simulated") "tickets are issued for fake payments. Set payments.provider to stripe")
  "noPayments" (and (eq $v.payments.provider "none") "tickets are issued without payment. Set payments.provider to stripe")
  "mailCatcher" (and (not $v.mail.host) "no email is delivered. Set mail.host")
  "publicMailCatcher" (and $v.mail.showCaught "any visitor can read password reset links. Set mail.showCaught to false")
  "noTrustedProxies" (and $hasProxy (not $v.gateway.trustedProxies) "all visitors share the proxy's rate limit. Set gateway.trustedProxies")
  "plainHTTP" (and (ne $v.scheme "https") "passwords are sent unencrypted. Set scheme to https")
  "noBackup" (and (not $v.backup.enabled) (print "lost data cannot be restored. " $backupAdvice))
  "noMonitoring" (and (not $hasAlerts) "no alert is sent when sales or backups stop. Set monitoring.enabled, or prometheus.enabled with alertmanager.mailTo or alertmanager.webhook, and keep monitoring.rules")
  "demoData" (and $v.seed.enabled "the demo accounts have public passwords. Set seed.enabled to false")
-}}
{{- $lines := list -}}
{{- range $name, $problem := $problems -}}
{{- if and $problem (not (has $name $v.production.allow)) }}{{ $lines = append $lines (printf "- %s: %s" $name $problem) }}{{ end -}}
{{- end -}}
{{- with $lines -}}
{{- fail (printf "production.enabled is true. Fix these problems, or list their names in production.allow:\n%s" (join "\n" .)) -}}
{{- end -}}
{{- end }}

{{- define "etn.checks.monitoring" -}}
{{- $v := .Values -}}
{{- range list "mailTo" "webhook" "watchdogWebhook" -}}
{{- if and (get $v.alertmanager .) (not $v.prometheus.enabled) -}}
{{- fail (printf "alertmanager.%s is set: set prometheus.enabled, or no alerts are sent" .) -}}
{{- end -}}
{{- end -}}
{{- if and $v.prometheus.enabled $v.monitoring.prometheus -}}
{{- fail "monitoring.prometheus is set while prometheus.enabled is true: use one or the other" -}}
{{- end -}}
{{- if and $v.alertmanager.mailTo $v.mail.host (ne (eq $v.mail.encryption "TLS") (eq (int $v.mail.port) 465)) -}}
{{- fail "alertmanager.mailTo is set: Alertmanager requires mail.encryption TLS and mail.port 465 to be used together" -}}
{{- end -}}
{{- end }}

{{/* Check that cache, heap and oplog sizes fit within their memory limits and volumes. */}}
{{- define "etn.checks.sizes" -}}
{{- $v := .Values -}}
{{- with ($v.mongodb.resources.limits).memory -}}
{{- include "etn.requireBelow" (list "mongodb.cacheGB" (mulf $v.mongodb.cacheGB 1073741824) "mongodb.resources.limits.memory" .) -}}
{{- end -}}
{{- include "etn.requireBelow" (list "mongodb.oplogMB" (mulf $v.mongodb.oplogMB 1048576) "mongodb.storage.size" $v.mongodb.storage.size) -}}
{{- include "etn.requireBelow" (list "rabbitmq.diskFreeMB" (mulf $v.rabbitmq.diskFreeMB 1000000) "rabbitmq.storage.size" $v.rabbitmq.storage.size) -}}
{{- $heap := regexFind "-Xmx[0-9]+[kKmMgG]" $v.keycloak.heap | trimPrefix "-Xmx" | upper -}}
{{- with and $heap ($v.keycloak.resources.limits).memory -}}
{{- include "etn.requireBelow" (list "keycloak.heap" (include "etn.parseQuantity" (printf "%si" $heap)) "keycloak.resources.limits.memory" .) -}}
{{- end -}}
{{- range $component := list "rabbitmq" "redis" -}}
{{- $values := get $v $component -}}
{{- with ($values.resources.limits).memory -}}
{{- include "etn.requireBelow" (list (printf "%s.memoryMB" $component) (mulf $values.memoryMB 1000000) (printf "%s.resources.limits.memory" $component) .) -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/* Validate resource requests, autoscaling ranges, disruption budgets and component names. */}}
{{- define "etn.checks.pods" -}}
{{- $v := .Values -}}
{{- $components := list "gateway" "portal" "payments" "mongodb" "rabbitmq" "keycloak" "postgres" "redis" "s3" "seed" "cloudflared" "prometheus" "alertmanager" "backup" "restore" -}}
{{- $paths := dict "serviceDefaults" $v.serviceDefaults "createSecrets" $v.createSecrets -}}
{{- range $components }}{{ $paths = set $paths . (get $v .) }}{{ end -}}
{{- range $name, $settings := $v.services }}{{ $paths = set $paths (printf "services.%s" $name) $settings }}{{ end -}}
{{- range $path, $settings := $paths -}}
{{- range $kind, $request := ($settings.resources).requests -}}
{{- $limit := get ($settings.resources.limits | default dict) $kind -}}
{{- if and $limit (gt (include "etn.parseQuantity" $request | float64) (include "etn.parseQuantity" $limit | float64)) -}}
{{- fail (printf "%s.resources: requests.%s (%s) is above limits.%s (%s)" $path $kind $request $kind $limit) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- range $name, $settings := $v.services -}}
{{- $pods := int (hasKey $settings "replicas" | ternary $settings.replicas $v.serviceDefaults.replicas) -}}
{{- with $settings.autoscaling -}}
{{- $pods = int (.minReplicas | default 2) -}}
{{- if gt $pods (int .maxReplicas) }}{{ fail (printf "services.%s.autoscaling: minReplicas (%d) is above maxReplicas (%d)" $name $pods (int .maxReplicas)) }}{{ end -}}
{{- end -}}
{{- if and $settings.externalAutoscaler (or $settings.autoscaling (hasKey $settings "replicas")) -}}
{{- fail (printf "services.%s.externalAutoscaler cannot be combined with replicas or autoscaling" $name) -}}
{{- end -}}
{{- if and $settings.podDisruptionBudget (not $settings.externalAutoscaler) (ge (int $settings.podDisruptionBudget.minAvailable) (max $pods 1)) -}}
{{- fail (printf "services.%s.podDisruptionBudget.minAvailable: expected less than its %d pods, or no node can ever be drained" $name $pods) -}}
{{- end -}}
{{- end -}}
{{- range (include "etn.product" . | fromYaml).services }}{{ $components = append $components .name }}{{ end -}}
{{- $components = concat $components (list "create-secrets" "recover") -}}
{{- range $name, $_ := $v.networkPolicies.egress -}}
{{- if not (has $name $components) }}{{ fail (printf "networkPolicies.egress.%s: no such component; choose from: %s" $name (join ", " $components)) }}{{ end -}}
{{- end -}}
{{- end }}

{{/* Repeat the CRD's rules for `pod`, because Helm applies the resource after all other objects. */}}
{{- define "etn.checks.servicePods" -}}
{{- $v := .Values -}}
{{- $reserved := dict "labels" (list "eventonight.io/" "pod-template-hash") "annotations" (list "eventonight.io/" "container.apparmor.security.") -}}
{{- $layers := dict -}}
{{- range (include "etn.product" . | fromYaml).services -}}
{{- $overrides := get $v.services .name | default dict -}}
{{- $_ := set $layers (printf "pod, serviceDefaults.pod or services.%s.pod" .name) (list $v.pod $v.serviceDefaults.pod $overrides.pod) -}}
{{- end -}}
{{- range include "etn.repositories" . | fromJson | keys -}}
{{- $_ := set $layers (printf "pod or %s.pod" .) (list $v.pod (get $v .).pod) -}}
{{- end -}}
{{- range $path, $pods := $layers -}}
{{- $pod := include "etn.mergePods" $pods | fromJson -}}
{{- if hasPrefix "system-" ($pod.priorityClassName | default "") -}}
{{- fail (printf "%s: priorityClassName must not start with system-" $path) -}}
{{- end -}}
{{- range $variable := $pod.env -}}
{{- with ($variable.valueFrom).secretKeyRef -}}
{{- if not (regexMatch "^env-[-.a-z0-9]+$" (toString .name)) -}}
{{- fail (printf "%s: env %s: the Secret's name must start with env-" $path $variable.name) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- range $field, $prefixes := $reserved -}}
{{- range $key, $_ := get $pod $field | default dict -}}
{{- range $prefixes -}}
{{- if hasPrefix . $key }}{{ fail (printf "%s: %s must not start with %s" $path $field .) }}{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end }}
