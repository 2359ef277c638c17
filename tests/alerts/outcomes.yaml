rule_files: [../../charts/eventonight/files/rules/outcomes.yaml]
evaluation_interval: 1m
tests:
- name: EvenToNightJourneyFailing fires
  interval: 1m
  input_series:
  - {series: 'eventonight_operator_condition{namespace="n",name="etn",type="Selling",status="False"}', values: 0x5 1x15}
  promql_expr_test:
  - expr: group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[20m]))
    eval_time: 20m
    exp_samples:
    - {labels: '{alertname="EvenToNightJourneyFailing"}', value: 1}
- name: EvenToNightJourneyFailing does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_operator_condition{namespace="n",name="etn",type="Selling",status="False"}', values: 0x20}
  - {series: 'eventonight_operator_condition{namespace="n",name="etn",type="Selling",status="Unknown"}', values: 1x20}
  promql_expr_test:
  - expr: group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[20m]))
    eval_time: 20m
- name: EvenToNightJourneyNotRunning fires
  interval: 1m
  input_series:
  - {series: 'eventonight_operator_condition{namespace="n",name="etn",type="Ready",status="True"}', values: 1x20}
  - {series: 'eventonight_operator_journeys_total{namespace="n",name="etn",result="passed"}', values: 0+1x2 2x17}
  - {series: 'eventonight_operator_journeys_total{namespace="n",name="etn",result="unsupported"}', values: 0+1x20}
  promql_expr_test:
  - expr: group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[20m]))
    eval_time: 20m
    exp_samples:
    - {labels: '{alertname="EvenToNightJourneyNotRunning"}', value: 1}
- name: EvenToNightJourneyNotRunning does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_operator_condition{namespace="n",name="etn",type="Ready",status="True"}', values: 1x20}
  - {series: 'eventonight_operator_journeys_total{namespace="n",name="etn",result="passed"}', values: 0+1x20}
  promql_expr_test:
  - expr: group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[20m]))
    eval_time: 20m
- name: a paused or fenced installation needs no journey
  interval: 1m
  input_series:
  - {series: 'eventonight_operator_condition{namespace="n",name="etn",type="Ready",status="True"}', values: 0x20}
  - {series: 'eventonight_operator_journeys_total{namespace="n",name="etn",result="passed"}', values: 2x20}
  promql_expr_test:
  - expr: group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[20m]))
    eval_time: 20m
- name: EvenToNightCheckoutsFailing fires
  interval: 1m
  input_series:
  - {series: 'eventonight_http_requests_total{namespace="n",method="POST",route="/checkout-sessions",status="400"}', values: 0+2x20}
  - {series: 'eventonight_http_requests_total{namespace="n",method="POST",route="/checkout-sessions",status="201"}', values: 7x20}
  - {series: 'eventonight_places{namespace="n",state="free"}', values: 50x20}
  promql_expr_test:
  - expr: group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[20m]))
    eval_time: 20m
    exp_samples:
    - {labels: '{alertname="EvenToNightCheckoutsFailing"}', value: 1}
- name: checkouts that the payment provider rejects are failures
  interval: 1m
  input_series:
  - {series: 'eventonight_http_requests_total{namespace="n",method="POST",route="/checkout-sessions",status="409"}', values: 0+2x20}
  - {series: 'eventonight_failed_checkout_sessions_total{namespace="n"}', values: 0+2x20}
  - {series: 'eventonight_places{namespace="n",state="free"}', values: 50x20}
  promql_expr_test:
  - expr: group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[20m]))
    eval_time: 20m
    exp_samples:
    - {labels: '{alertname="EvenToNightCheckoutsFailing"}', value: 1}
- name: EvenToNightCheckoutsFailing does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_http_requests_total{namespace="n",method="POST",route="/checkout-sessions",status="400"}', values: 0+20x20}
  - {series: 'eventonight_http_requests_total{namespace="n",method="POST",route="/checkout-sessions",status="201"}', values: 0+1x20}
  - {series: 'eventonight_places{namespace="n",state="free"}', values: 50x20}
  promql_expr_test:
  - expr: group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[20m]))
    eval_time: 20m
- name: bots and a rush on one sold-out event are not failures
  interval: 1m
  input_series:
  - {series: 'eventonight_http_requests_total{namespace="n",method="POST",route="/checkout-sessions",status="401"}', values: 0+99x20}
  - {series: 'eventonight_http_requests_total{namespace="n",method="POST",route="/checkout-sessions",status="409"}', values: 0+99x20}
  - {series: 'eventonight_http_requests_total{namespace="n",method="POST",route="/checkout-sessions",status="429"}', values: 0+99x20}
  - {series: 'eventonight_places{namespace="n",state="free"}', values: 50x20}
  promql_expr_test:
  - expr: group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[20m]))
    eval_time: 20m
- name: checkouts need not succeed without tickets
  interval: 1m
  input_series:
  - {series: 'eventonight_http_requests_total{namespace="n",method="POST",route="/checkout-sessions",status="400"}', values: 0+2x20}
  - {series: 'eventonight_places{namespace="n",state="free"}', values: 0x20}
  promql_expr_test:
  - expr: group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[20m]))
    eval_time: 20m
- name: a few failed checkouts prove nothing
  interval: 1m
  input_series:
  - {series: 'eventonight_http_requests_total{namespace="n",method="POST",route="/checkout-sessions",status="400"}', values: 0x5 3x15}
  - {series: 'eventonight_places{namespace="n",state="free"}', values: 50x20}
  promql_expr_test:
  - expr: group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[20m]))
    eval_time: 20m
- name: EvenToNightJobCrashing fires
  interval: 1m
  input_series:
  - {series: 'eventonight_job_crashes_total{namespace="n",service="chat",job_name="consumer chat_queue"}', values: 0+20x20}
  - {series: 'eventonight_dependency_up{namespace="n",service="chat",dependency="rabbitmq"}', values: 1x20}
  promql_expr_test:
  - expr: group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[20m]))
    eval_time: 20m
    exp_samples:
    - {labels: '{alertname="EvenToNightJobCrashing"}', value: 1}
- name: EvenToNightJobCrashing does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_job_crashes_total{namespace="n",service="chat",job_name="consumer chat_queue"}', values: 0x5 9 30x14}
  - {series: 'eventonight_dependency_up{namespace="n",service="chat",dependency="rabbitmq"}', values: 1x20}
  promql_expr_test:
  - expr: group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[20m]))
    eval_time: 20m
- name: an outage explains crashes
  interval: 1m
  input_series:
  - {series: 'eventonight_job_crashes_total{namespace="n",service="chat",job_name="consumer chat_queue"}', values: 0+20x20}
  - {series: 'eventonight_dependency_up{namespace="n",service="chat",dependency="rabbitmq"}', values: 0x20}
  promql_expr_test:
  - expr: group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[20m]))
    eval_time: 20m
- name: EvenToNightWebhooksMissed fires
  interval: 1m
  input_series:
  - {series: 'eventonight_payment_webhooks_total{namespace="n",outcome="recovered"}', values: 0x5 4x15}
  promql_expr_test:
  - expr: group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[20m]))
    eval_time: 20m
    exp_samples:
    - {labels: '{alertname="EvenToNightWebhooksMissed"}', value: 1}
- name: EvenToNightWebhooksMissed does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_payment_webhooks_total{namespace="n",outcome="recovered"}', values: 0x5 1x15}
  promql_expr_test:
  - expr: group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[20m]))
    eval_time: 20m
