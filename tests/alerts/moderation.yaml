rule_files: [../../charts/eventonight/files/rules/moderation.yaml]
evaluation_interval: 1m
tests:
- name: EvenToNightCaseWaiting fires
  interval: 1m
  input_series:
  - {series: 'eventonight_moderation_oldest_case_age_seconds{namespace="n"}', values: 86400+60x20}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 15m
    exp_samples:
    - {labels: '{alertname="EvenToNightCaseWaiting"}', value: 1}
- name: EvenToNightCaseWaiting does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_moderation_oldest_case_age_seconds{namespace="n"}', values: 84600+60x20}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 15m
- name: EvenToNightSellerWaiting fires
  interval: 1m
  input_series:
  - {series: 'eventonight_oldest_verification_age_seconds{namespace="n"}', values: 259200+60x20}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 15m
    exp_samples:
    - {labels: '{alertname="EvenToNightSellerWaiting"}', value: 1}
- name: EvenToNightSellerWaiting does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_oldest_verification_age_seconds{namespace="n"}', values: 257400+60x20}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 15m
