# Generated; see scripts/generate.
groups:
- name: eventonight-slo
  rules:
  - record: eventonight:burn_rate:5m
    expr: (sum by (namespace, service) (increase(eventonight_http_requests_total{route!~"/health.*|/metrics",route!~"/login|/refresh|/register|/session.*|/checkout-sessions.*|/webhooks/.*",status=~"5.."}[5m])))
      / sum by (namespace, service) (increase(eventonight_http_requests_total{route!~"/health.*|/metrics",route!~"/login|/refresh|/register|/session.*|/checkout-sessions.*|/webhooks/.*"}[5m]))
      / 0.001
    labels:
      level: availability
  - record: eventonight:burn_rate:30m
    expr: (sum by (namespace, service) (increase(eventonight_http_requests_total{route!~"/health.*|/metrics",route!~"/login|/refresh|/register|/session.*|/checkout-sessions.*|/webhooks/.*",status=~"5.."}[30m])))
      / sum by (namespace, service) (increase(eventonight_http_requests_total{route!~"/health.*|/metrics",route!~"/login|/refresh|/register|/session.*|/checkout-sessions.*|/webhooks/.*"}[30m]))
      / 0.001
    labels:
      level: availability
  - record: eventonight:burn_rate:1h
    expr: (sum by (namespace, service) (increase(eventonight_http_requests_total{route!~"/health.*|/metrics",route!~"/login|/refresh|/register|/session.*|/checkout-sessions.*|/webhooks/.*",status=~"5.."}[1h]))
      > 10) / sum by (namespace, service) (increase(eventonight_http_requests_total{route!~"/health.*|/metrics",route!~"/login|/refresh|/register|/session.*|/checkout-sessions.*|/webhooks/.*"}[1h]))
      / 0.001
    labels:
      level: availability
  - record: eventonight:burn_rate:6h
    expr: (sum by (namespace, service) (increase(eventonight_http_requests_total{route!~"/health.*|/metrics",route!~"/login|/refresh|/register|/session.*|/checkout-sessions.*|/webhooks/.*",status=~"5.."}[6h]))
      > 10) / sum by (namespace, service) (increase(eventonight_http_requests_total{route!~"/health.*|/metrics",route!~"/login|/refresh|/register|/session.*|/checkout-sessions.*|/webhooks/.*"}[6h]))
      / 0.001
    labels:
      level: availability
  - record: eventonight:burn_rate:5m
    expr: (sum by (namespace, service) (increase(eventonight_http_request_duration_seconds_count{route!~"/health.*|/metrics",route!~"/internal/.*"}[5m]))
      - sum by (namespace, service) (increase(eventonight_http_request_duration_seconds_bucket{method="POST",service=~"users|events|media",route!~"/health.*|/metrics",route!~"/internal/.*",le="5.0"}[5m])
      or ignoring (le) increase(eventonight_http_request_duration_seconds_bucket{route!~"/health.*|/metrics",route!~"/internal/.*",le="1.0"}[5m])))
      / sum by (namespace, service) (increase(eventonight_http_request_duration_seconds_count{route!~"/health.*|/metrics",route!~"/internal/.*"}[5m]))
      / 0.01
    labels:
      level: latency
  - record: eventonight:burn_rate:30m
    expr: (sum by (namespace, service) (increase(eventonight_http_request_duration_seconds_count{route!~"/health.*|/metrics",route!~"/internal/.*"}[30m]))
      - sum by (namespace, service) (increase(eventonight_http_request_duration_seconds_bucket{method="POST",service=~"users|events|media",route!~"/health.*|/metrics",route!~"/internal/.*",le="5.0"}[30m])
      or ignoring (le) increase(eventonight_http_request_duration_seconds_bucket{route!~"/health.*|/metrics",route!~"/internal/.*",le="1.0"}[30m])))
      / sum by (namespace, service) (increase(eventonight_http_request_duration_seconds_count{route!~"/health.*|/metrics",route!~"/internal/.*"}[30m]))
      / 0.01
    labels:
      level: latency
  - record: eventonight:burn_rate:1h
    expr: (sum by (namespace, service) (increase(eventonight_http_request_duration_seconds_count{route!~"/health.*|/metrics",route!~"/internal/.*"}[1h]))
      - sum by (namespace, service) (increase(eventonight_http_request_duration_seconds_bucket{method="POST",service=~"users|events|media",route!~"/health.*|/metrics",route!~"/internal/.*",le="5.0"}[1h])
      or ignoring (le) increase(eventonight_http_request_duration_seconds_bucket{route!~"/health.*|/metrics",route!~"/internal/.*",le="1.0"}[1h]))
      > 10) / sum by (namespace, service) (increase(eventonight_http_request_duration_seconds_count{route!~"/health.*|/metrics",route!~"/internal/.*"}[1h]))
      / 0.01
    labels:
      level: latency
  - record: eventonight:burn_rate:6h
    expr: (sum by (namespace, service) (increase(eventonight_http_request_duration_seconds_count{route!~"/health.*|/metrics",route!~"/internal/.*"}[6h]))
      - sum by (namespace, service) (increase(eventonight_http_request_duration_seconds_bucket{method="POST",service=~"users|events|media",route!~"/health.*|/metrics",route!~"/internal/.*",le="5.0"}[6h])
      or ignoring (le) increase(eventonight_http_request_duration_seconds_bucket{route!~"/health.*|/metrics",route!~"/internal/.*",le="1.0"}[6h]))
      > 10) / sum by (namespace, service) (increase(eventonight_http_request_duration_seconds_count{route!~"/health.*|/metrics",route!~"/internal/.*"}[6h]))
      / 0.01
    labels:
      level: latency
  - record: eventonight:burn_rate:5m
    expr: (sum by (namespace) (increase(traefik_entrypoint_requests_total{entrypoint="web",method!="HEAD",code=~"5.."}[5m])))
      / sum by (namespace) (increase(traefik_entrypoint_requests_total{entrypoint="web",method!="HEAD"}[5m]))
      / 0.001
    labels:
      level: gateway
  - record: eventonight:burn_rate:30m
    expr: (sum by (namespace) (increase(traefik_entrypoint_requests_total{entrypoint="web",method!="HEAD",code=~"5.."}[30m])))
      / sum by (namespace) (increase(traefik_entrypoint_requests_total{entrypoint="web",method!="HEAD"}[30m]))
      / 0.001
    labels:
      level: gateway
  - record: eventonight:burn_rate:1h
    expr: (sum by (namespace) (increase(traefik_entrypoint_requests_total{entrypoint="web",method!="HEAD",code=~"5.."}[1h]))
      > 10) / sum by (namespace) (increase(traefik_entrypoint_requests_total{entrypoint="web",method!="HEAD"}[1h]))
      / 0.001
    labels:
      level: gateway
  - record: eventonight:burn_rate:6h
    expr: (sum by (namespace) (increase(traefik_entrypoint_requests_total{entrypoint="web",method!="HEAD",code=~"5.."}[6h]))
      > 10) / sum by (namespace) (increase(traefik_entrypoint_requests_total{entrypoint="web",method!="HEAD"}[6h]))
      / 0.001
    labels:
      level: gateway
  - record: eventonight:burn_rate:5m
    expr: (sum by (namespace) (increase(eventonight_http_requests_total{service="users",route=~"/login|/refresh|/register|/session.*",status=~"5.."}[5m])))
      / sum by (namespace) (increase(eventonight_http_requests_total{service="users",route=~"/login|/refresh|/register|/session.*"}[5m]))
      / 0.001
    labels:
      level: sign-in
  - record: eventonight:burn_rate:30m
    expr: (sum by (namespace) (increase(eventonight_http_requests_total{service="users",route=~"/login|/refresh|/register|/session.*",status=~"5.."}[30m])))
      / sum by (namespace) (increase(eventonight_http_requests_total{service="users",route=~"/login|/refresh|/register|/session.*"}[30m]))
      / 0.001
    labels:
      level: sign-in
  - record: eventonight:burn_rate:1h
    expr: (sum by (namespace) (increase(eventonight_http_requests_total{service="users",route=~"/login|/refresh|/register|/session.*",status=~"5.."}[1h]))
      > 10) / sum by (namespace) (increase(eventonight_http_requests_total{service="users",route=~"/login|/refresh|/register|/session.*"}[1h]))
      / 0.001
    labels:
      level: sign-in
  - record: eventonight:burn_rate:6h
    expr: (sum by (namespace) (increase(eventonight_http_requests_total{service="users",route=~"/login|/refresh|/register|/session.*",status=~"5.."}[6h]))
      > 10) / sum by (namespace) (increase(eventonight_http_requests_total{service="users",route=~"/login|/refresh|/register|/session.*"}[6h]))
      / 0.001
    labels:
      level: sign-in
  - record: eventonight:burn_rate:5m
    expr: (sum by (namespace) (increase(eventonight_http_requests_total{service="ticketing",route=~"/checkout-sessions.*|/webhooks/.*",status=~"5.."}[5m])))
      / sum by (namespace) (increase(eventonight_http_requests_total{service="ticketing",route=~"/checkout-sessions.*|/webhooks/.*"}[5m]))
      / 0.001
    labels:
      level: sale
  - record: eventonight:burn_rate:30m
    expr: (sum by (namespace) (increase(eventonight_http_requests_total{service="ticketing",route=~"/checkout-sessions.*|/webhooks/.*",status=~"5.."}[30m])))
      / sum by (namespace) (increase(eventonight_http_requests_total{service="ticketing",route=~"/checkout-sessions.*|/webhooks/.*"}[30m]))
      / 0.001
    labels:
      level: sale
  - record: eventonight:burn_rate:1h
    expr: (sum by (namespace) (increase(eventonight_http_requests_total{service="ticketing",route=~"/checkout-sessions.*|/webhooks/.*",status=~"5.."}[1h]))
      > 10) / sum by (namespace) (increase(eventonight_http_requests_total{service="ticketing",route=~"/checkout-sessions.*|/webhooks/.*"}[1h]))
      / 0.001
    labels:
      level: sale
  - record: eventonight:burn_rate:6h
    expr: (sum by (namespace) (increase(eventonight_http_requests_total{service="ticketing",route=~"/checkout-sessions.*|/webhooks/.*",status=~"5.."}[6h]))
      > 10) / sum by (namespace) (increase(eventonight_http_requests_total{service="ticketing",route=~"/checkout-sessions.*|/webhooks/.*"}[6h]))
      / 0.001
    labels:
      level: sale
  - record: eventonight:burn_rate:5m
    expr: (sum by (namespace, service) (increase(eventonight_message_delivery_seconds_count[5m]))
      - sum by (namespace, service) (increase(eventonight_message_delivery_seconds_bucket{le="10.0"}[5m])))
      / sum by (namespace, service) (increase(eventonight_message_delivery_seconds_count[5m])) / 0.01
    labels:
      level: delivery
  - record: eventonight:burn_rate:30m
    expr: (sum by (namespace, service) (increase(eventonight_message_delivery_seconds_count[30m]))
      - sum by (namespace, service) (increase(eventonight_message_delivery_seconds_bucket{le="10.0"}[30m])))
      / sum by (namespace, service) (increase(eventonight_message_delivery_seconds_count[30m])) /
      0.01
    labels:
      level: delivery
  - record: eventonight:burn_rate:1h
    expr: (sum by (namespace, service) (increase(eventonight_message_delivery_seconds_count[1h]))
      - sum by (namespace, service) (increase(eventonight_message_delivery_seconds_bucket{le="10.0"}[1h]))
      > 10) / sum by (namespace, service) (increase(eventonight_message_delivery_seconds_count[1h]))
      / 0.01
    labels:
      level: delivery
  - record: eventonight:burn_rate:6h
    expr: (sum by (namespace, service) (increase(eventonight_message_delivery_seconds_count[6h]))
      - sum by (namespace, service) (increase(eventonight_message_delivery_seconds_bucket{le="10.0"}[6h]))
      > 10) / sum by (namespace, service) (increase(eventonight_message_delivery_seconds_count[6h]))
      / 0.01
    labels:
      level: delivery
  - record: eventonight:burn_rate:5m
    expr: (sum by (namespace, channel) (increase(eventonight_notification_deliveries_total{outcome=~"postponed|failed"}[5m])))
      / sum by (namespace, channel) (increase(eventonight_notification_deliveries_total{outcome!="skipped"}[5m]))
      / 0.01
    labels:
      level: notifications
  - record: eventonight:burn_rate:30m
    expr: (sum by (namespace, channel) (increase(eventonight_notification_deliveries_total{outcome=~"postponed|failed"}[30m])))
      / sum by (namespace, channel) (increase(eventonight_notification_deliveries_total{outcome!="skipped"}[30m]))
      / 0.01
    labels:
      level: notifications
  - record: eventonight:burn_rate:1h
    expr: (sum by (namespace, channel) (increase(eventonight_notification_deliveries_total{outcome=~"postponed|failed"}[1h]))
      > 10) / sum by (namespace, channel) (increase(eventonight_notification_deliveries_total{outcome!="skipped"}[1h]))
      / 0.01
    labels:
      level: notifications
  - record: eventonight:burn_rate:6h
    expr: (sum by (namespace, channel) (increase(eventonight_notification_deliveries_total{outcome=~"postponed|failed"}[6h]))
      > 10) / sum by (namespace, channel) (increase(eventonight_notification_deliveries_total{outcome!="skipped"}[6h]))
      / 0.01
    labels:
      level: notifications
  - alert: EvenToNightServiceFailing
    expr: (0 * (eventonight:burn_rate:6h{level="availability"} > 6 and eventonight:burn_rate:30m{level="availability"}
      > 6) unless eventonight:burn_rate:5m{level="availability"} > 1) or (eventonight:burn_rate:1h{level="availability"}
      > 14.4 and eventonight:burn_rate:5m{level="availability"} > 14.4) or (eventonight:burn_rate:6h{level="availability"}
      > 6 and eventonight:burn_rate:30m{level="availability"} > 6)
    labels:
      severity: critical
    annotations:
      summary: '{{ $labels.service }} has a high rate of 5xx responses'
      runbook_url: docs/alerts/slo.md#eventonightservicefailing
  - alert: EvenToNightServiceSlow
    expr: (0 * (eventonight:burn_rate:6h{level="latency"} > 6 and eventonight:burn_rate:30m{level="latency"}
      > 6) unless eventonight:burn_rate:5m{level="latency"} > 1) or (eventonight:burn_rate:1h{level="latency"}
      > 14.4 and eventonight:burn_rate:5m{level="latency"} > 14.4) or (eventonight:burn_rate:6h{level="latency"}
      > 6 and eventonight:burn_rate:30m{level="latency"} > 6)
    labels:
      severity: critical
    annotations:
      summary: '{{ $labels.service }} takes more than 1 s for too many requests'
      runbook_url: docs/alerts/slo.md#eventonightserviceslow
  - alert: EvenToNightGatewayFailing
    expr: ((0 * (eventonight:burn_rate:6h{level="gateway"} > 6 and eventonight:burn_rate:30m{level="gateway"}
      > 6) unless eventonight:burn_rate:5m{level="gateway"} > 1) or (eventonight:burn_rate:1h{level="gateway"}
      > 14.4 and eventonight:burn_rate:5m{level="gateway"} > 14.4) or (eventonight:burn_rate:6h{level="gateway"}
      > 6 and eventonight:burn_rate:30m{level="gateway"} > 6)) unless on (namespace) ((sum by (namespace)
      (increase(traefik_entrypoint_requests_total{entrypoint="web",method!="HEAD",code=~"5.."}[30m]))
      - 2 * sum by (namespace) (increase(eventonight_http_requests_total{route!~"/health.*|/metrics",status=~"5.."}[30m]))
      or sum by (namespace) (increase(traefik_entrypoint_requests_total{entrypoint="web",method!="HEAD",code=~"5.."}[30m])))
      < 0 unless (sum by (namespace) (increase(traefik_entrypoint_requests_total{entrypoint="web",method!="HEAD",code=~"5.."}[5m]))
      - 2 * sum by (namespace) (increase(eventonight_http_requests_total{route!~"/health.*|/metrics",status=~"5.."}[5m]))
      or sum by (namespace) (increase(traefik_entrypoint_requests_total{entrypoint="web",method!="HEAD",code=~"5.."}[5m])))
      > 10)
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: the gateway has a high rate of 5xx responses
      runbook_url: docs/alerts/slo.md#eventonightgatewayfailing
  - alert: EvenToNightSignInFailing
    expr: (0 * (eventonight:burn_rate:6h{level="sign-in"} > 6 and eventonight:burn_rate:30m{level="sign-in"}
      > 6) unless eventonight:burn_rate:5m{level="sign-in"} > 1) or (eventonight:burn_rate:1h{level="sign-in"}
      > 14.4 and eventonight:burn_rate:5m{level="sign-in"} > 14.4) or (eventonight:burn_rate:6h{level="sign-in"}
      > 6 and eventonight:burn_rate:30m{level="sign-in"} > 6)
    labels:
      severity: critical
    annotations:
      summary: users cannot sign in, register or stay signed in
      runbook_url: docs/alerts/slo.md#eventonightsigninfailing
  - alert: EvenToNightSaleFailing
    expr: (0 * (eventonight:burn_rate:6h{level="sale"} > 6 and eventonight:burn_rate:30m{level="sale"}
      > 6) unless eventonight:burn_rate:5m{level="sale"} > 1) or (eventonight:burn_rate:1h{level="sale"}
      > 14.4 and eventonight:burn_rate:5m{level="sale"} > 14.4) or (eventonight:burn_rate:6h{level="sale"}
      > 6 and eventonight:burn_rate:30m{level="sale"} > 6)
    labels:
      severity: critical
    annotations:
      summary: users cannot buy tickets, or payment webhooks are failing
      runbook_url: docs/alerts/slo.md#eventonightsalefailing
  - alert: EvenToNightDeliverySlow
    expr: (0 * (eventonight:burn_rate:6h{level="delivery"} > 6 and eventonight:burn_rate:30m{level="delivery"}
      > 6) unless eventonight:burn_rate:5m{level="delivery"} > 1) or (eventonight:burn_rate:1h{level="delivery"}
      > 14.4 and eventonight:burn_rate:5m{level="delivery"} > 14.4) or (eventonight:burn_rate:6h{level="delivery"}
      > 6 and eventonight:burn_rate:30m{level="delivery"} > 6)
    labels:
      severity: critical
    annotations:
      summary: '{{ $labels.service }} receives too many messages more than 10 s late'
      runbook_url: docs/alerts/slo.md#eventonightdeliveryslow
  - alert: EvenToNightNotificationsNotSent
    expr: (0 * (eventonight:burn_rate:6h{level="notifications"} > 6 and eventonight:burn_rate:30m{level="notifications"}
      > 6) unless eventonight:burn_rate:5m{level="notifications"} > 1) or (eventonight:burn_rate:1h{level="notifications"}
      > 14.4 and eventonight:burn_rate:5m{level="notifications"} > 14.4) or (eventonight:burn_rate:6h{level="notifications"}
      > 6 and eventonight:burn_rate:30m{level="notifications"} > 6)
    labels:
      severity: critical
    annotations:
      summary: notifications are not being delivered by {{ $labels.channel }}
      runbook_url: docs/alerts/slo.md#eventonightnotificationsnotsent
