# These alerts ask whether work succeeds, because a broken release need not return any 5xx response.
groups:
- name: eventonight-outcomes
  interval: 15s
  rules:
  # The condition is False only after three failed runs in a row.
  - alert: EvenToNightJourneyFailing
    expr: max by (namespace, name) (eventonight_operator_condition{type="Selling",status="False"}) == 1
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: "the synthetic journey cannot buy and check in a ticket"
      runbook_url: docs/alerts/outcomes.md#eventonightjourneyfailing
  # A paused, fenced or starting installation is not Ready, and is not expected to run the journey.
  - alert: EvenToNightJourneyNotRunning
    expr: >-
      max by (namespace, name) (eventonight_operator_condition{type="Ready",status="True"}) == 1
      unless sum by (namespace, name) (increase(eventonight_operator_journeys_total{result=~"passed|failed"}[5m])) > 0
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "the synthetic journey is not running, so nothing verifies that tickets can be bought"
      runbook_url: docs/alerts/outcomes.md#eventonightjourneynotrunning
  # Anonymous clients (401), and buyers who meet a limit or a sold-out event, do not count.
  - alert: EvenToNightCheckoutsFailing
    expr: >-
      sum by (namespace) (
      increase(eventonight_http_requests_total{method="POST",route="/checkout-sessions",status!~"2..|401|403|409|429"}[10m])
      or increase(eventonight_failed_checkout_sessions_total[10m])) >= 5
      and on (namespace) eventonight_places{state="free"} > 0
      unless on (namespace) increase(eventonight_http_requests_total{method="POST",route="/checkout-sessions",status=~"2.."}[10m]) > 0
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: "checkouts are attempted and none succeeds, although tickets are left"
      runbook_url: docs/alerts/outcomes.md#eventonightcheckoutsfailing
  # The pending period exceeds the window, so one burst of crashes does not fire.
  - alert: EvenToNightJobCrashing
    expr: >-
      sum by (namespace, service, job_name) (increase(eventonight_job_crashes_total[3m])) > 0
      unless on (namespace, service) min_over_time(eventonight_dependency_up[3m]) == 0
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: "the job {{ $labels.job_name }} of {{ $labels.service }} keeps crashing"
      runbook_url: docs/alerts/outcomes.md#eventonightjobcrashing
  - alert: EvenToNightWebhooksMissed
    expr: sum by (namespace) (increase(eventonight_payment_webhooks_total{outcome="recovered"}[1h])) >= 3
    labels: {severity: warning}
    annotations:
      summary: "payment webhooks are lost or ignored, so buyers wait for their tickets"
      runbook_url: docs/alerts/outcomes.md#eventonightwebhooksmissed
