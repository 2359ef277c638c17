{{/* What values.schema.json cannot say: which values belong together. */}}
{{- define "etn.checks" -}}
{{- $v := .Values -}}
{{- $known := list -}}
{{- range (include "etn.product" . | fromYaml).services }}{{ $known = append $known .name }}{{ end -}}
{{- range $name, $_ := $v.services -}}
{{- if not (has $name $known) }}{{ fail (printf "services.%s: no such service; there are: %s" $name (join ", " $known)) }}{{ end -}}
{{- end -}}
{{- if eq ($v.realm.name | default "" | toString) "master" }}{{ fail "realm.name: master belongs to Keycloak's administrators; expected another name" }}{{ end -}}
{{- if not (or $v.mongodb.enabled (and $v.mongodb.external.hosts $v.secrets.mongodbAdmin)) -}}
{{- fail "mongodb.enabled is false: name mongodb.external.hosts and secrets.mongodbAdmin" -}}
{{- end -}}
{{- if not (or $v.rabbitmq.enabled (and $v.rabbitmq.external.url $v.rabbitmq.external.managementURL $v.secrets.rabbitmqAdmin)) -}}
{{- fail "rabbitmq.enabled is false: name rabbitmq.external.url, rabbitmq.external.managementURL and secrets.rabbitmqAdmin" -}}
{{- end -}}
{{- if not (or $v.keycloak.enabled (and $v.keycloak.external.url $v.secrets.keycloakAdmin)) -}}
{{- fail "keycloak.enabled is false: name keycloak.external.url and secrets.keycloakAdmin" -}}
{{- end -}}
{{- if not (or $v.postgres.enabled (not $v.keycloak.enabled) (and $v.postgres.external.host $v.secrets.keycloakDatabase)) -}}
{{- fail "postgres.enabled is false: name postgres.external.host and secrets.keycloakDatabase" -}}
{{- end -}}
{{- if not (or $v.s3.enabled (and $v.s3.external.endpoint $v.secrets.s3)) -}}
{{- fail "s3.enabled is false: name s3.external.endpoint and secrets.s3" -}}
{{- end -}}
{{- if and (eq $v.payments.provider "stripe") (not $v.secrets.payments) -}}
{{- fail "payments.provider is stripe: name secrets.payments, a Secret with secretKey and webhookSecret" -}}
{{- end -}}
{{- if include "etn.hasUserInfo" $v.map.tiles -}}
{{- fail "map.tiles must not hold a user or password: every browser is told this address" -}}
{{- end -}}
{{- if and $v.secrets.mail (or (not $v.mail.host) (eq $v.mail.encryption "None")) -}}
{{- fail "secrets.mail is named: set mail.host, and mail.encryption to StartTLS or TLS" -}}
{{- end -}}
{{- if and $v.mongodb.enabled (eq (int $v.mongodb.members) 1) (not $v.allowSingleMember) -}}
{{- fail "mongodb.members is 1, which survives nothing: set allowSingleMember to accept that" -}}
{{- end -}}
{{- if and $v.cloudflared.enabled (not $v.cloudflared.tokenSecret) -}}
{{- fail "cloudflared.enabled is true: name cloudflared.tokenSecret" -}}
{{- end -}}
{{- include "etn.checks.secrets" . -}}
{{- include "etn.checks.external" . -}}
{{- include "etn.checks.gateway" . -}}
{{- include "etn.checks.monitoring" . -}}
{{- include "etn.checks.sizes" . -}}
{{- include "etn.checks.pods" . -}}
{{- end }}

{{/* Anything, if an address holds a user or a password. */}}
{{- define "etn.hasUserInfo" -}}
{{- regexFind "^[^/]*//[^/]*@" (toString .) -}}
{{- end }}

{{/* A number of cores or bytes. */}}
{{- define "etn.amount" -}}
{{- $factors := dict "" 1 "m" 0.001 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 -}}
{{- mulf (regexFind "^[0-9.]+" . | float64) (get $factors (regexFind "[A-Za-z]*$" .)) -}}
{{- end }}

{{/* Refuses what is larger than it may be: path and number, then path and quantity of its bound. */}}
{{- define "etn.below" -}}
{{- if ge (index . 1 | float64) (include "etn.amount" (index . 3) | float64) -}}
{{- fail (printf "%s is not below %s (%s)" (index . 0) (index . 2) (index . 3)) -}}
{{- end -}}
{{- end }}

{{/* The operator writes the Secrets of the services' accounts, and rotates them. */}}
{{- define "etn.checks.secrets" -}}
{{- $product := include "etn.product" . | fromYaml | toJson -}}
{{- range $key, $name := .Values.secrets -}}
{{- if and $name (contains (printf `"secretRef":{"name":%q}` $name) $product) -}}
{{- fail (printf "secrets.%s: %s is the Secret of a service's account; expected one of its own" $key $name) -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/* Parts that are elsewhere, and only those, have an address. */}}
{{- define "etn.checks.external" -}}
{{- $v := .Values -}}
{{- range $part := list "mongodb" "rabbitmq" "keycloak" "postgres" "redis" "s3" -}}
{{- $values := get $v $part -}}
{{- range $key, $value := $values.external -}}
{{- if and $values.enabled $value (not (has $key (list "port" "database"))) -}}
{{- fail (printf "%s.external.%s is named while %s.enabled is true: it is one or the other" $part $key $part) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- if and $v.postgres.external.caSecret (not $v.postgres.external.tls) }}{{ fail "postgres.external.caSecret is named: set postgres.external.tls" }}{{ end -}}
{{- if and $v.mongodb.external.caSecret (not $v.mongodb.external.tls) }}{{ fail "mongodb.external.caSecret is named: set mongodb.external.tls" }}{{ end -}}
{{- range $part, $schemes := dict "rabbitmq" "amqps:// or https://" "keycloak" "https://" "s3" "https://" "redis" "rediss://" -}}
{{- $external := (get $v $part).external -}}
{{- if and $external.caSecret (not (regexMatch "(amqps|https|rediss)://" (toJson $external))) -}}
{{- fail (printf "%s.external.caSecret is named: expected an address with %s" $part $schemes) -}}
{{- end -}}
{{- end -}}
{{- range $part, $secret := dict "rabbitmq" "rabbitmqAdmin" "keycloak" "keycloakAdmin" "s3" "s3" "redis" "redis" -}}
{{- range $key, $address := (get $v $part).external -}}
{{- if include "etn.hasUserInfo" $address -}}
{{- fail (printf "%s.external.%s must not hold a user or password: name their Secret in secrets.%s" $part $key $secret) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- $hosts := $v.mongodb.external.hosts -}}
{{- if $hosts -}}
{{- if not (has (len $hosts) (list 1 3 5 7)) }}{{ fail (printf "mongodb.external.hosts: expected 1, 3, 5 or 7 members, got %d" (len $hosts)) }}{{ end -}}
{{- if ne (len (uniq (splitList "," (lower (join "," $hosts))))) (len $hosts) }}{{ fail "mongodb.external.hosts names a member twice" }}{{ end -}}
{{- if and (eq (len $hosts) 1) (not $v.allowSingleMember) }}{{ fail "mongodb.external.hosts is one member, which survives nothing: set allowSingleMember to accept that" }}{{ end -}}
{{- end -}}
{{- range concat (list $v.host) $hosts -}}
{{- $port := regexFind ":[0-9]+$" . | trimPrefix ":" -}}
{{- if and $port (or (lt (int $port) 1) (gt (int $port) 65535)) }}{{ fail (printf "%s: expected a port from 1 to 65535" .) }}{{ end -}}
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
{{- if and $v.ingress.tlsSecret (or (not $v.ingress.enabled) (ne $v.scheme "https")) -}}
{{- fail "ingress.tlsSecret is named: set ingress.enabled, and scheme to https" -}}
{{- end -}}
{{- end }}

{{- define "etn.checks.monitoring" -}}
{{- $v := .Values -}}
{{- range list "mailTo" "webhook" -}}
{{- if and (get $v.alertmanager .) (not $v.prometheus.enabled) -}}
{{- fail (printf "alertmanager.%s is named: set prometheus.enabled, or nobody is told" .) -}}
{{- end -}}
{{- end -}}
{{- if and $v.prometheus.enabled $v.monitoring.prometheus -}}
{{- fail "monitoring.prometheus is named while prometheus.enabled is true: it is one or the other" -}}
{{- end -}}
{{- if and $v.alertmanager.mailTo $v.mail.host (ne (eq $v.mail.encryption "TLS") (eq (int $v.mail.port) 465)) -}}
{{- fail "alertmanager.mailTo is named: Alertmanager has mail.encryption TLS at mail.port 465, and only there" -}}
{{- end -}}
{{- end }}

{{/* What a part fills is smaller than where it goes. */}}
{{- define "etn.checks.sizes" -}}
{{- $v := .Values -}}
{{- with ($v.mongodb.resources.limits).memory -}}
{{- include "etn.below" (list "mongodb.cacheGB" (mulf $v.mongodb.cacheGB 1073741824) "mongodb.resources.limits.memory" .) -}}
{{- end -}}
{{- include "etn.below" (list "mongodb.oplogMB" (mulf $v.mongodb.oplogMB 1048576) "mongodb.storage.size" $v.mongodb.storage.size) -}}
{{- include "etn.below" (list "rabbitmq.diskFreeMB" (mulf $v.rabbitmq.diskFreeMB 1000000) "rabbitmq.storage.size" $v.rabbitmq.storage.size) -}}
{{- $heap := regexFind "-Xmx[0-9]+[kKmMgG]" $v.keycloak.heap | trimPrefix "-Xmx" | upper -}}
{{- with and $heap ($v.keycloak.resources.limits).memory -}}
{{- include "etn.below" (list "keycloak.heap" (include "etn.amount" (printf "%si" $heap)) "keycloak.resources.limits.memory" .) -}}
{{- end -}}
{{- range $part := list "rabbitmq" "redis" -}}
{{- $values := get $v $part -}}
{{- with ($values.resources.limits).memory -}}
{{- include "etn.below" (list (printf "%s.memoryMB" $part) (mulf $values.memoryMB 1000000) (printf "%s.resources.limits.memory" $part) .) -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/* Requests within limits, ranges that are none, budgets that leave nothing to move, and names of no part. */}}
{{- define "etn.checks.pods" -}}
{{- $v := .Values -}}
{{- $parts := list "gateway" "portal" "payments" "mongodb" "rabbitmq" "keycloak" "postgres" "redis" "s3" "seed" "cloudflared" "prometheus" "alertmanager" -}}
{{- $paths := dict "serviceDefaults" $v.serviceDefaults -}}
{{- range $parts }}{{ $paths = set $paths . (get $v .) }}{{ end -}}
{{- range $name, $one := $v.services }}{{ $paths = set $paths (printf "services.%s" $name) $one }}{{ end -}}
{{- range $path, $one := $paths -}}
{{- range $kind, $asked := ($one.resources).requests -}}
{{- $limit := get ($one.resources.limits | default dict) $kind -}}
{{- if and $limit (gt (include "etn.amount" $asked | float64) (include "etn.amount" $limit | float64)) -}}
{{- fail (printf "%s.resources: requests.%s (%s) is above limits.%s (%s)" $path $kind $asked $kind $limit) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- range $name, $one := $v.services -}}
{{- $pods := int (hasKey $one "replicas" | ternary $one.replicas $v.serviceDefaults.replicas) -}}
{{- with $one.autoscaling -}}
{{- $pods = int (.minReplicas | default 2) -}}
{{- if gt $pods (int .maxReplicas) }}{{ fail (printf "services.%s.autoscaling: minReplicas (%d) is above maxReplicas (%d)" $name $pods (int .maxReplicas)) }}{{ end -}}
{{- end -}}
{{- if and $one.podDisruptionBudget (ge (int $one.podDisruptionBudget.minAvailable) (max $pods 1)) -}}
{{- fail (printf "services.%s.podDisruptionBudget.minAvailable: expected less than its %d pods, or no node can ever be drained" $name $pods) -}}
{{- end -}}
{{- end -}}
{{- range (include "etn.product" . | fromYaml).services }}{{ $parts = append $parts .name }}{{ end -}}
{{- range $name, $_ := $v.networkPolicies.egress -}}
{{- if not (has $name $parts) }}{{ fail (printf "networkPolicies.egress.%s: no such part; there are: %s" $name (join ", " $parts)) }}{{ end -}}
{{- end -}}
{{- end }}
