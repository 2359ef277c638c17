rule_files: [../../charts/eventonight/files/rules/liveness.yaml]
evaluation_interval: 1m
tests:
- name: EvenToNightOperatorAbsent fires
  interval: 1m
  input_series:
  - {series: 'eventonight_build_info{namespace="n",instance="a",service="users"}', values: 1x30}
  - {series: 'eventonight_operator_leader{namespace="n"}', values: 0x30}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 10m
    exp_samples:
    - {labels: '{alertname="EvenToNightOperatorAbsent"}', value: 1}
- name: EvenToNightOperatorAbsent does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_build_info{namespace="n",instance="a",service="users"}', values: 1x30}
  - {series: 'eventonight_operator_leader{namespace="n"}', values: 1x30}
  - {series: 'eventonight_operator_condition{namespace="n",name="etn",type="Ready",status="True"}', values: 1x30}
  - {series: 'eventonight_operator_leader{namespace="n",pod="other"}', values: 0x30}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 10m
- name: EvenToNightOperatorStuck fires
  interval: 1m
  input_series:
  - {series: 'eventonight_operator_last_pass_timestamp_seconds{namespace="n",name="etn"}', values: 0x3 stale}
  - {series: 'eventonight_build_info{namespace="n",instance="a",service="users"}', values: 1x30}
  - {series: 'eventonight_operator_leader{namespace="n"}', values: 1x30}
  - {series: 'eventonight_operator_condition{namespace="n",name="etn",type="Ready",status="True"}', values: 1x3 stale}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 10m
    exp_samples:
    - {labels: '{alertname="EvenToNightOperatorStuck"}', value: 1}
- name: EvenToNightOperatorStuck does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_operator_last_pass_timestamp_seconds{namespace="n",name="etn"}', values: 0+60x30}
  - {series: 'eventonight_build_info{namespace="n",instance="a",service="users"}', values: 1x30}
  - {series: 'eventonight_operator_leader{namespace="n"}', values: 1x30}
  - {series: 'eventonight_operator_condition{namespace="n",name="etn",type="Ready",status="True"}', values: 1x30}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 10m
- name: EvenToNightReadyUnknown fires
  interval: 1m
  input_series:
  - {series: 'eventonight_build_info{namespace="n",instance="a",service="users"}', values: 1x30}
  - {series: 'eventonight_operator_leader{namespace="n"}', values: 1x30}
  - {series: 'eventonight_operator_condition{namespace="n",name="etn",type="Ready",status="Unknown"}', values: 1x30}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 15m
    exp_samples:
    - {labels: '{alertname="EvenToNightReadyUnknown"}', value: 1}
- name: EvenToNightReadyUnknown does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_build_info{namespace="n",instance="a",service="users"}', values: 1x30}
  - {series: 'eventonight_operator_leader{namespace="n"}', values: 1x30}
  - {series: 'eventonight_operator_condition{namespace="n",name="etn",type="Ready",status="Unknown"}', values: 0x30}
  - {series: 'eventonight_operator_condition{namespace="n",name="etn",type="Ready",status="True"}', values: 1x30}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 15m
- name: EvenToNightReadyUnknown fires when no condition is reported
  interval: 1m
  input_series:
  - {series: 'eventonight_build_info{namespace="n",instance="a",service="users"}', values: 1x30}
  - {series: 'eventonight_operator_leader{namespace="n"}', values: 1x30}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 15m
    exp_samples:
    - {labels: '{alertname="EvenToNightReadyUnknown"}', value: 1}
- name: EvenToNightScrapeFailing fires
  interval: 1m
  input_series:
  - {series: 'eventonight_build_info{namespace="n",instance="b",service="users"}', values: 1x30}
  - {series: 'eventonight_operator_leader{namespace="n"}', values: 1x30}
  - {series: 'eventonight_operator_condition{namespace="n",name="etn",type="Ready",status="True"}', values: 1x30}
  - {series: 'up{namespace="n",instance="a",job="users"}', values: 0x30}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 10m
    exp_samples:
    - {labels: '{alertname="EvenToNightScrapeFailing"}', value: 1}
- name: EvenToNightScrapeFailing does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_build_info{namespace="n",instance="a",service="users"}', values: 1x30}
  - {series: 'eventonight_operator_leader{namespace="n"}', values: 1x30}
  - {series: 'eventonight_operator_condition{namespace="n",name="etn",type="Ready",status="True"}', values: 1x30}
  - {series: 'up{namespace="n",instance="a",job="users"}', values: 1 0 0 1x30}
  - {series: 'up{namespace="foreign",instance="c"}', values: 0x30}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 10m
- name: EvenToNightServiceDown fires
  interval: 1m
  input_series:
  - {series: 'eventonight_build_info{namespace="n",instance="a",service="users"}', values: 1x10 stale}
  - {series: 'eventonight_build_info{namespace="n",instance="a",service="events"}', values: 1x30}
  - {series: 'eventonight_operator_leader{namespace="n"}', values: 1x30}
  - {series: 'eventonight_operator_condition{namespace="n",name="etn",type="Ready",status="True"}', values: 1x30}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 20m
    exp_samples:
    - {labels: '{alertname="EvenToNightServiceDown"}', value: 1}
- name: EvenToNightServiceDown does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_build_info{namespace="n",instance="a",service="users"}', values: 1x10 stale}
  - {series: 'eventonight_build_info{namespace="n",instance="new",service="users"}', values: 1x30}
  - {series: 'eventonight_operator_leader{namespace="n"}', values: 1x30}
  - {series: 'eventonight_operator_condition{namespace="n",name="etn",type="Ready",status="True"}', values: 1x30}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 20m
- name: EvenToNightGatewayDown fires
  interval: 1m
  input_series:
  - {series: 'eventonight_build_info{service="users"}', values: 1x30}
  - {series: 'traefik_config_reloads_total{instance="a"}', values: 1x10 stale}
  promql_expr_test:
  - expr: count by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 12m
    exp_samples:
    - {labels: '{alertname="EvenToNightGatewayDown"}', value: 1}
- name: EvenToNightGatewayDown fires when its Service does not reach its pods
  interval: 1m
  input_series:
  - {series: 'traefik_config_reloads_total{instance="a"}', values: 1x30}
  - {series: 'eventonight_gateway_probe_success{service="frontend"}', values: 1x10 0x10}
  promql_expr_test:
  - expr: count by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 12m
    exp_samples:
    - {labels: '{alertname="EvenToNightGatewayDown"}', value: 1}
- name: EvenToNightGatewayDown does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_gateway_probe_success{instance="c"}', values: 0x30}
  - {series: 'eventonight_gateway_probe_success{instance="d"}', values: 1x30}
  - {series: 'eventonight_build_info{service="users"}', values: 1x30}
  - {series: 'traefik_config_reloads_total{instance="a"}', values: 1x10 stale}
  - {series: 'traefik_config_reloads_total{instance="b"}', values: 1x30}
  - {series: 'traefik_config_reloads_total{namespace="foreign"}', values: 1x10 stale}
  promql_expr_test:
  - expr: count by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 20m
