groups:
- name: eventonight-invariants
  rules:
  - alert: EvenToNightStockMismatch
    expr: max by (namespace) (eventonight_sale_problems{kind="places"}) > 0
    for: 2m
    labels: {severity: critical}
    annotations:
      summary: "an event's free, held, allotted and sold tickets do not add up to its capacity"
      runbook_url: docs/alerts/invariants.md#eventonightstockmismatch
  - alert: EvenToNightLedgerMismatch
    expr: max by (namespace) (eventonight_sale_problems{kind="money"}) > 0
    for: 2m
    labels: {severity: critical}
    annotations:
      summary: "an event's payments do not match its tickets and refunds"
      runbook_url: docs/alerts/invariants.md#eventonightledgermismatch
  - alert: EvenToNightSaleUnchecked
    # The check cannot run until the installation has a database. An outage has its own alert.
    expr: >-
      time() - max by (namespace) (eventonight_sale_checked_timestamp_seconds) > 300
      unless on (namespace) eventonight_dependency_up{service="ticketing",dependency="mongodb"} == 0
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "the consistency check of ticket stock and payments is not running"
      runbook_url: docs/alerts/invariants.md#eventonightsaleunchecked
