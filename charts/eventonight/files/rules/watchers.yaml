# On one machine no operator runs, and nothing has a namespace.
groups:
- name: eventonight-watchers
  interval: 15s
  rules:
  - alert: EvenToNightOperatorAbsent
    expr: >-
      group by (namespace) (eventonight_build_info{namespace!=""})
      unless on (namespace) eventonight_operator_leader == 1
    for: 45s
    labels: {severity: critical}
    annotations:
      summary: "no operator leads in {{ $labels.namespace }}: nothing is repaired"
      runbook_url: docs/alerts/watchers.md#eventonightoperatorabsent
  # Its liveness probe restarts it after three minutes, and a new process knows of no last pass.
  - alert: EvenToNightOperatorStuck
    expr: >-
      time() - max by (namespace) (max_over_time(eventonight_operator_last_pass_timestamp_seconds[6h])) > 300
      and on (namespace) max_over_time(eventonight_operator_leader[3m]) == 1
      and on (namespace) eventonight_build_info
    for: 2m
    labels: {severity: critical}
    annotations:
      summary: "the operator in {{ $labels.namespace }} has not finished a look for five minutes"
      runbook_url: docs/alerts/watchers.md#eventonightoperatorstuck
  - alert: EvenToNightReadyUnknown
    expr: >-
      max by (namespace, name) (eventonight_operator_condition{type="Ready",status="Unknown"}) == 1
      or group by (namespace) (eventonight_operator_leader == 1)
      and on (namespace) eventonight_build_info
      unless on (namespace) eventonight_operator_condition{type="Ready"}
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "nobody knows whether the installation in {{ $labels.namespace }} is ready"
      runbook_url: docs/alerts/watchers.md#eventonightreadyunknown
  - alert: EvenToNightScrapeFailing
    expr: up == 0 and on (namespace) last_over_time(eventonight_build_info[1h])
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.job }} at {{ $labels.instance }} does not tell its metrics"
      runbook_url: docs/alerts/watchers.md#eventonightscrapefailing
  - alert: EvenToNightServiceGone
    expr: >-
      group by (namespace, service) (last_over_time(eventonight_build_info[6h]))
      unless on (namespace, service) eventonight_build_info
    for: 45s
    labels: {severity: critical}
    annotations:
      summary: "{{ $labels.service }} was there and tells nothing any more"
      runbook_url: docs/alerts/watchers.md#eventonightservicegone
  - alert: EvenToNightGatewayGone
    expr: >-
      group by (namespace) (last_over_time(traefik_config_reloads_total[6h]))
      and on (namespace) eventonight_build_info unless on (namespace) traefik_config_reloads_total
      or max by (namespace) (eventonight_gateway_probe_success) == 0 and on (namespace) traefik_config_reloads_total
    for: 45s
    labels: {severity: critical}
    annotations:
      summary: "the gateway, or the way to it, is gone: nobody reaches anything"
      runbook_url: docs/alerts/watchers.md#eventonightgatewaygone
