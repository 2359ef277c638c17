rule_files: [../../charts/eventonight/files/rules/invariants.yaml]
evaluation_interval: 1m
tests:
- name: EvenToNightStockMismatch fires
  interval: 1m
  input_series:
  - {series: 'eventonight_sale_problems{namespace="n",kind="places"}', values: 1x10}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 10m
    exp_samples:
    - {labels: '{alertname="EvenToNightStockMismatch"}', value: 1}
- name: EvenToNightStockMismatch does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_sale_problems{namespace="n",kind="places"}', values: 0x10}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 10m
- name: EvenToNightLedgerMismatch fires
  interval: 1m
  input_series:
  - {series: 'eventonight_sale_problems{namespace="n",kind="money"}', values: 1x10}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 10m
    exp_samples:
    - {labels: '{alertname="EvenToNightLedgerMismatch"}', value: 1}
- name: EvenToNightLedgerMismatch does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_sale_problems{namespace="n",kind="money"}', values: 0 1 0x8}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 10m
- name: EvenToNightSaleUnchecked fires
  interval: 1m
  input_series:
  - {series: 'eventonight_sale_checked_timestamp_seconds{namespace="n"}', values: 0x20}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 15m
    exp_samples:
    - {labels: '{alertname="EvenToNightSaleUnchecked"}', value: 1}
- name: EvenToNightSaleUnchecked does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_sale_checked_timestamp_seconds{namespace="n"}', values: 0+60x20}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 15m
