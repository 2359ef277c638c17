rule_files: [../../charts/eventonight/files/rules/money.yaml]
evaluation_interval: 1m
tests:
- name: EvenToNightTransactionsUnmatched fires
  interval: 1m
  input_series:
  - {series: 'eventonight_reconciliation_unmatched{namespace="n"}', values: 1x20}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 15m
    exp_samples:
    - {labels: '{alertname="EvenToNightTransactionsUnmatched"}', value: 1}
- name: EvenToNightTransactionsUnmatched does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_reconciliation_unmatched{namespace="n"}', values: 1x5 0x15}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 15m
- name: EvenToNightReconciliationNotRunning fires
  interval: 1m
  input_series:
  - {series: 'eventonight_reconciliation_timestamp_seconds{namespace="n"}', values: 60x200}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 195m
    exp_samples:
    - {labels: '{alertname="EvenToNightReconciliationNotRunning"}', value: 1}
- name: EvenToNightReconciliationNotRunning does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_reconciliation_timestamp_seconds{namespace="n",pod="a"}', values: 60x200}
  - {series: 'eventonight_reconciliation_timestamp_seconds{namespace="n",pod="b"}', values: 60x59 3600x140}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 195m
- name: EvenToNightReconciliationNotRunning does not fire without a payment provider
  interval: 1m
  input_series:
  - {series: 'eventonight_reconciliation_timestamp_seconds{namespace="n"}', values: 0x200}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 195m
- name: EvenToNightRefundsPending fires
  interval: 1m
  input_series:
  - {series: 'eventonight_pending_refunds{namespace="n"}', values: 2x20}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 15m
    exp_samples:
    - {labels: '{alertname="EvenToNightRefundsPending"}', value: 1}
- name: EvenToNightRefundsPending does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_pending_refunds{namespace="n"}', values: 0x20}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 15m
- name: EvenToNightOrphanedPayments fires
  interval: 1m
  input_series:
  - {series: 'eventonight_orphaned_payments_listed{namespace="n"}', values: 2x20}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 15m
    exp_samples:
    - {labels: '{alertname="EvenToNightOrphanedPayments"}', value: 1}
- name: EvenToNightOrphanedPayments does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_orphaned_payments_listed{namespace="n"}', values: 0x20}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 15m
- name: EvenToNightPayoutFailed fires
  interval: 1m
  input_series:
  - {series: 'eventonight_stuck_payouts{namespace="n",state="failed"}', values: 1x20}
  - {series: 'eventonight_stuck_payouts{namespace="n",state="unknown"}', values: 0x20}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 15m
    exp_samples:
    - {labels: '{alertname="EvenToNightPayoutFailed"}', value: 1}
- name: EvenToNightPayoutFailed does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_stuck_payouts{namespace="n",state="failed"}', values: 0x20}
  - {series: 'eventonight_stuck_payouts{namespace="n",state="unknown"}', values: 1x20}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 15m
- name: EvenToNightPayoutUnknown fires
  interval: 1m
  input_series:
  - {series: 'eventonight_stuck_payouts{namespace="n",state="failed"}', values: 0x100}
  - {series: 'eventonight_stuck_payouts{namespace="n",state="unknown"}', values: 1x100}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 95m
    exp_samples:
    - {labels: '{alertname="EvenToNightPayoutUnknown"}', value: 1}
- name: EvenToNightPayoutUnknown does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_stuck_payouts{namespace="n",state="unknown"}', values: 1x70 0x30}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 95m
- name: EvenToNightDebtNeedsDecision fires
  interval: 1m
  input_series:
  - {series: 'eventonight_undecided_debts{namespace="n"}', values: 1x20}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 15m
    exp_samples:
    - {labels: '{alertname="EvenToNightDebtNeedsDecision"}', value: 1}
- name: EvenToNightDebtNeedsDecision does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_undecided_debts{namespace="n"}', values: 1x5 0x15}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 15m
