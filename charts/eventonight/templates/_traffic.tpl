{{/*
The allowed network connections. All NetworkPolicies are generated from this list.
An endpoint is a component of this release, or one of:
  world       any source, inside or outside the cluster
  outside     any destination, or only the flow's `cidr`
  public      any destination with a public IP address
  operator    the operator's pods in this namespace
  monitoring  pods in the monitoring namespace, and the bundled Prometheus
*/}}
{{- define "etn.traffic" -}}
{{- $v := .Values -}}
{{- $product := include "etn.product" . | fromYaml -}}
{{- $needs := .Files.Get "files/dependencies.yaml" | fromYaml -}}
{{- $repositories := include "etn.repositories" . | fromJson -}}
{{- range keys $repositories }}{{ $_ := set $needs . (list "mongodb" "s3") }}{{ end -}}
{{- if $v.restore.enabled }}{{ $_ := set $needs "recover" (list "mongodb" "rabbitmq" "keycloak" "s3") }}{{ end -}}
{{- $ports := dict -}}
{{- range $product.services }}{{ $_ := set $ports .name (int .port) }}{{ end -}}
{{- $hosts := list }}
{{- range $v.mongodb.external.hosts }}{{ $hosts = append $hosts (printf "mongodb://%s" .) }}{{ end -}}
{{- with $v.mongodb.external.srvHost }}{{ $hosts = list (printf "mongodb://%s:%d" . (int $v.mongodb.external.port)) }}{{ end -}}
{{- $outside := dict "mongodb" $hosts "rabbitmq" (list $v.rabbitmq.external.url) "keycloak" (list $v.keycloak.external.url) "s3" (list $v.s3.external.endpoint) -}}
{{- $inside := dict "mongodb" 27017 "rabbitmq" 5672 "keycloak" 8080 "s3" 8333 -}}
flows:
- {from: world, to: gateway, port: 8000}
- {from: gateway, to: portal, port: 8079}
{{- range $name, $port := $ports }}
- {from: gateway, to: {{ $name }}, port: {{ $port }}}
- {from: monitoring, to: {{ $name }}, port: {{ $port }}}
- {from: operator, to: {{ $name }}, port: {{ $port }}}
{{- if $v.redis.enabled }}
- {from: {{ $name }}, to: redis, port: 6379}
{{- else if $v.redis.external.url }}
- {from: {{ $name }}, to: outside, port: {{ include "etn.portOf" $v.redis.external.url }}}
{{- end }}
{{- end }}
{{- range $name, $dependencies := $needs }}
{{- range without $dependencies "redis" }}
{{- if hasKey $ports . }}
- {from: {{ $name }}, to: {{ . }}, port: {{ get $ports . }}}
{{- else if (get $v .).enabled }}
- {from: {{ $name }}, to: {{ . }}, port: {{ get $inside . }}}
{{- else }}
{{- $used := list }}
{{- range get $outside . }}{{ $used = append $used (include "etn.portOf" .) }}{{ end }}
{{- range uniq $used }}
- {from: {{ $name }}, to: outside, port: {{ . }}}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
- {from: monitoring, to: gateway, port: 8082}
{{- if $v.mongodb.enabled }}
- {from: operator, to: mongodb, port: 27017}
- {from: mongodb, to: mongodb, port: 27017}
{{- end }}
{{- if $v.rabbitmq.enabled }}
- {from: operator, to: rabbitmq, port: 5672}
- {from: operator, to: rabbitmq, port: 15672}
- {from: rabbitmq, to: rabbitmq, port: 4369}
- {from: rabbitmq, to: rabbitmq, port: 25672}
- {from: monitoring, to: rabbitmq, port: 15692}
{{- end }}
{{- if $v.s3.enabled }}
- {from: monitoring, to: s3, port: 9327}
{{- end }}
{{- if $v.keycloak.enabled }}
- {from: gateway, to: keycloak, port: 8080}
- {from: operator, to: keycloak, port: 8080}
- {from: monitoring, to: keycloak, port: 9000}
# OpenID Connect back-channel logout.
- {from: keycloak, to: notifications, port: {{ $ports.notifications }}}
{{- if gt (int $v.keycloak.replicas) 1 }}
- {from: keycloak, to: keycloak, port: 7800}
- {from: keycloak, to: keycloak, port: 57800}
{{- end }}
{{- if $v.postgres.enabled }}
- {from: keycloak, to: postgres, port: 5432}
{{- else }}
- {from: keycloak, to: outside, port: {{ (include "etn.postgres" . | fromYaml).port }}}
{{- end }}
{{- if $v.mail.host }}
- {from: keycloak, to: outside, port: {{ $v.mail.port }}}
{{- else }}
- {from: keycloak, to: portal, port: 1025}
{{- end }}
{{- else }}
- {from: gateway, to: outside, port: {{ include "etn.portOf" $v.keycloak.external.url }}}
{{- end }}
{{- if include "etn.hasPaymentSimulator" . }}
- {from: gateway, to: payments, port: 8090}
- {from: ticketing, to: payments, port: 8090}
- {from: payments, to: ticketing, port: {{ $ports.ticketing }}}
{{- else if $v.payments.url }}
- {from: gateway, to: outside, port: {{ include "etn.portOf" $v.payments.url }}}
- {from: ticketing, to: outside, port: {{ include "etn.portOf" $v.payments.url }}}
{{- end }}
{{- range $name, $repository := $repositories }}
{{- with ($repository.s3).endpoint }}
- {from: {{ $name }}, to: outside, port: {{ include "etn.portOf" . }}}
{{- end }}
{{- if ($repository.s3).workloadIdentity }}
# The token is exchanged at AWS STS, or at the node's EKS Pod Identity Agent.
- {from: {{ $name }}, to: outside, port: 443}
- {from: {{ $name }}, to: outside, port: 80, cidr: 169.254.170.23/32}
{{- end }}
{{- if include "etn.knowsKeycloakDatabase" $ }}
- {from: {{ $name }}, to: {{ $v.postgres.enabled | ternary "postgres" "outside" }}, port: {{ (include "etn.postgres" $ | fromYaml).port }}}
{{- end }}
{{- end }}
{{- if $v.backup.enabled }}
- {from: operator, to: backup, port: 9080}
- {from: monitoring, to: backup, port: 9080}
{{- end }}
{{- if and $v.restore.enabled (include "etn.hasPaymentSimulator" .) }}
- {from: recover, to: payments, port: 8090}
{{- else if and $v.restore.enabled (ne $v.payments.provider "none") }}
- {from: recover, to: outside, port: {{ include "etn.portOf" ($v.payments.url | default "https://api.stripe.com") }}}
{{- end }}
# Organizers' webhook endpoints, Stripe and Google Wallet.
- {from: ticketing, to: public, port: 443}
{{- with $v.geocoder.url }}
- {from: events, to: outside, port: {{ include "etn.portOf" . }}}
{{- end }}
# Browsers' push services.
- {from: notifications, to: public, port: 443}
{{- range $product.services }}
{{- if has "sockets" (.needs | default list) }}
# Long-polling requests are forwarded to the pod that owns the session.
- {from: {{ .name }}, to: {{ .name }}, port: {{ .port }}}
{{- end }}
{{- if has "mail" (.needs | default list) }}
{{- if $v.mail.host }}
- {from: {{ .name }}, to: outside, port: {{ $v.mail.port }}}
{{- else }}
- {from: {{ .name }}, to: portal, port: 1025}
{{- if eq .name "notifications" }}
- {from: portal, to: notifications, port: {{ .port }}}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- if or $v.monitoring.enabled $v.monitoring.prometheus $v.monitoring.otlp $v.prometheus.enabled }}
- {from: frontend, to: gateway, port: 8000}
{{- end }}
{{- if $v.monitoring.otlp }}
{{- range $product.services }}
- {from: {{ .name }}, to: outside, port: {{ include "etn.portOf" $v.monitoring.otlp }}}
{{- end }}
{{- end }}
{{- with $v.monitoring.prometheus }}
- {from: frontend, to: outside, port: {{ include "etn.portOf" . }}}
{{- end }}
{{- if $v.prometheus.enabled }}
- {from: frontend, to: prometheus, port: 9090}
- {from: monitoring, to: prometheus, port: 9090}
- {from: prometheus, to: operator, port: 8080}
- {from: prometheus, to: alertmanager, port: 9093}
{{- range compact (list $v.alertmanager.webhook $v.alertmanager.watchdogWebhook) }}
- {from: alertmanager, to: outside, port: {{ include "etn.portOf" . }}}
{{- end }}
{{- if and $v.alertmanager.mailTo $v.mail.host }}
- {from: alertmanager, to: outside, port: {{ $v.mail.port }}}
{{- else if $v.alertmanager.mailTo }}
- {from: alertmanager, to: portal, port: 1025}
{{- end }}
{{- end }}
# The ports of the Kubernetes API server in common distributions.
{{- range list 443 6443 8443 16443 }}
- {from: create-secrets, to: outside, port: {{ . }}}
{{- end }}
{{- if $v.seed.enabled }}
- {from: seed, to: gateway, port: 8000}
{{- end }}
{{- if $v.cloudflared.enabled }}
- {from: cloudflared, to: gateway, port: 8000}
- {from: cloudflared, to: outside, port: 443}
- {from: cloudflared, to: outside, port: 7844}
- {from: monitoring, to: cloudflared, port: 2000}
{{- end }}
{{- end }}

{{/* The same addresses as in services/kit/runtime/public_client.py. The last block is NAT64. */}}
{{- define "etn.publicPeers" -}}
- ipBlock:
    cidr: 0.0.0.0/0
    except:
    - 0.0.0.0/8
    - 10.0.0.0/8
    - 100.64.0.0/10
    - 127.0.0.0/8
    - 168.63.129.16/32
    - 169.254.0.0/16
    - 172.16.0.0/12
    - 192.0.0.0/24
    - 192.0.2.0/24
    - 192.88.99.0/24
    - 192.168.0.0/16
    - 198.18.0.0/15
    - 198.51.100.0/24
    - 203.0.113.0/24
    - 224.0.0.0/3
- ipBlock:
    cidr: 2000::/3
    except:
    - 2001::/23
    - 2001:db8::/32
    - 2002::/16
    - 3fff::/20
- ipBlock:
    cidr: 64:ff9b::/96
    except:
    - 64:ff9b::/104
    - 64:ff9b::a00:0/104
    - 64:ff9b::6440:0/106
    - 64:ff9b::7f00:0/104
    - 64:ff9b::a83f:8110/128
    - 64:ff9b::a9fe:0/112
    - 64:ff9b::ac10:0/108
    - 64:ff9b::c000:0/120
    - 64:ff9b::c000:200/120
    - 64:ff9b::c058:6300/120
    - 64:ff9b::c0a8:0/112
    - 64:ff9b::c612:0/111
    - 64:ff9b::c633:6400/120
    - 64:ff9b::cb00:7100/120
    - 64:ff9b::e000:0/99
{{- end }}

{{/* The port of a URL, or the default port of its scheme. */}}
{{- define "etn.portOf" -}}
{{- $defaultPorts := dict "http" 80 "https" 443 "amqp" 5672 "amqps" 5671 "redis" 6379 "rediss" 6379 "mongodb" 27017 -}}
{{- $address := urlParse . -}}
{{- regexFind ":[0-9]+$" $address.host | trimPrefix ":" | default (get $defaultPorts $address.scheme) -}}
{{- end }}
