# Every ticketing pod reports the same values, and refreshes them every five minutes.
groups:
- name: eventonight-money
  rules:
  - alert: EvenToNightTransactionsUnmatched
    # The metric counts only items that have been unmatched for 24 hours.
    expr: max by (namespace) (eventonight_reconciliation_unmatched) > 0
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "the ledger and the payment provider have disagreed for over 24 hours (items: {{ $value }})"
      runbook_url: docs/alerts/money.md#eventonighttransactionsunmatched
  - alert: EvenToNightReconciliationNotRunning
    # The metric is 0 if the installation has no payment provider.
    expr: time() - max by (namespace) (eventonight_reconciliation_timestamp_seconds > 0) > 3 * 3600
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "the ledger has not been reconciled with the payment provider for over 3 hours"
      runbook_url: docs/alerts/money.md#eventonightreconciliationnotrunning
  - alert: EvenToNightRefundsPending
    expr: max by (namespace) (eventonight_pending_refunds) > 0
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "refunds are waiting for funds, or have been pending for over 7 days (refunds: {{ $value }})"
      runbook_url: docs/alerts/money.md#eventonightrefundspending
  - alert: EvenToNightOrphanedPayments
    expr: max by (namespace) (eventonight_orphaned_payments_listed) > 0
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "buyers paid for orders that a restore lost, and are not refunded (payments: {{ $value }})"
      runbook_url: docs/alerts/money.md#eventonightorphanedpayments
  - alert: EvenToNightPayoutFailed
    expr: max by (namespace) (eventonight_stuck_payouts{state="failed"}) > 0
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "the payment provider rejected payouts to organizers (events: {{ $value }})"
      runbook_url: docs/alerts/money.md#eventonightpayoutfailed
  - alert: EvenToNightPayoutUnknown
    # Ticketing resolves an unknown outcome within about an hour if the provider responds.
    expr: max by (namespace) (eventonight_stuck_payouts{state="unknown"}) > 0
    for: 90m
    labels: {severity: warning}
    annotations:
      summary: "the outcome of payouts to organizers has been unknown for 90 minutes (events: {{ $value }})"
      runbook_url: docs/alerts/money.md#eventonightpayoutunknown
  - alert: EvenToNightDebtNeedsDecision
    expr: max by (namespace) (eventonight_undecided_debts) > 0
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "refunds or payouts are held for a debt and need an administrator (sellers: {{ $value }})"
      runbook_url: docs/alerts/money.md#eventonightdebtneedsdecision
