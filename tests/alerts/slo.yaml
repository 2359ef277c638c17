rule_files: [../../charts/eventonight/files/rules/slo.yaml]
evaluation_interval: 10m
tests:
- name: EvenToNightServiceFailing fires
  interval: 1m
  input_series:
  - {series: 'eventonight_http_requests_total{namespace="n",service="events",route="/",status="200"}', values: 0+100x90}
  - {series: 'eventonight_http_requests_total{namespace="n",service="events",route="/",status="503"}', values: 0+2x90}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 70m
    exp_samples:
    - {labels: '{alertname="EvenToNightServiceFailing"}', value: 1}
- name: EvenToNightServiceFailing does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_http_requests_total{namespace="n",service="events",route="/",status="200"}', values: 0 1 2 3 4 5 6 7 8x80}
  - {series: 'eventonight_http_requests_total{namespace="n",service="events",route="/",status="503"}', values: 0 1 2 3 4 5 6 7 8x80}
  - {series: 'eventonight_http_requests_total{namespace="n",service="events",route="/health/ready",status="503"}', values: 0+9x90}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 70m
- name: EvenToNightServiceFailing fires for a slow burn
  interval: 1m
  input_series:
  - {series: 'eventonight_http_requests_total{namespace="n",service="events",route="/",status="200"}', values: 0+1000x400}
  - {series: 'eventonight_http_requests_total{namespace="n",service="events",route="/",status="503"}', values: 0+8x400}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 370m
    exp_samples:
    - {labels: '{alertname="EvenToNightServiceFailing"}', value: 1}
- name: EvenToNightServiceFailing does not fire after recovery
  interval: 1m
  input_series:
  - {series: 'eventonight_http_requests_total{namespace="n",service="events",route="/",status="200"}', values: 0+100x100}
  - {series: 'eventonight_http_requests_total{namespace="n",service="events",route="/",status="503"}', values: 0+9x60 540x40}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 100m
- name: EvenToNightServiceSlow fires
  interval: 1m
  input_series:
  - {series: 'eventonight_http_request_duration_seconds_count{namespace="n",service="events",route="/"}', values: 0+100x90}
  - {series: 'eventonight_http_request_duration_seconds_bucket{namespace="n",service="events",route="/",le="1.0"}', values: 0+70x90}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 70m
    exp_samples:
    - {labels: '{alertname="EvenToNightServiceSlow"}', value: 1}
- name: EvenToNightServiceSlow does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_http_request_duration_seconds_count{namespace="n",service="events",route="/"}', values: 0+100x90}
  - {series: 'eventonight_http_request_duration_seconds_bucket{namespace="n",service="events",route="/",le="1.0"}', values: 0+98x90}
  - {series: 'eventonight_http_request_duration_seconds_count{namespace="n",service="users",method="POST",route="/register"}', values: 0+25x90}
  - {series: 'eventonight_http_request_duration_seconds_bucket{namespace="n",service="users",method="POST",route="/register",le="1.0"}', values: 0x90}
  - {series: 'eventonight_http_request_duration_seconds_bucket{namespace="n",service="users",method="POST",route="/register",le="5.0"}', values: 0+25x90}
  - {series: 'eventonight_http_request_duration_seconds_count{namespace="n",service="ticketing",route="/internal/orders/{order_id}/email"}', values: 0+25x90}
  - {series: 'eventonight_http_request_duration_seconds_bucket{namespace="n",service="ticketing",route="/internal/orders/{order_id}/email",le="1.0"}', values: 0x90}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 70m
- name: EvenToNightGatewayFailing fires
  interval: 1m
  input_series:
  - {series: 'traefik_entrypoint_requests_total{namespace="n",entrypoint="web",code="200"}', values: 0+100x90}
  - {series: 'traefik_entrypoint_requests_total{namespace="n",entrypoint="web",code="502"}', values: 0+5x90}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 70m
    exp_samples:
    - {labels: '{alertname="EvenToNightGatewayFailing"}', value: 1}
- name: EvenToNightGatewayFailing fires for a gateway outage but not for the service outage before it
  interval: 1m
  input_series:
  - {series: 'eventonight_http_requests_total{namespace="n",service="chat",route="/",status="503"}', values: 0+100x10 1000x30}
  - {series: 'traefik_entrypoint_requests_total{namespace="n",entrypoint="web",code="503"}', values: 0+100x10 1000x30}
  - {series: 'traefik_entrypoint_requests_total{namespace="n",entrypoint="web",code="502"}', values: 0x14 10+10x20}
  promql_expr_test:
  - expr: group(ALERTS{alertname="EvenToNightGatewayFailing"})
    eval_time: 10m
  - expr: group(ALERTS{alertname="EvenToNightGatewayFailing",alertstate="firing"})
    eval_time: 30m
    exp_samples:
    - {labels: '{}', value: 1}
- name: EvenToNightGatewayFailing does not fire
  interval: 1m
  input_series:
  - {series: 'traefik_entrypoint_requests_total{namespace="n",entrypoint="web",code="200"}', values: 0+100x90}
  - {series: 'traefik_entrypoint_requests_total{namespace="n",entrypoint="web",code="429"}', values: 0+50x90}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 70m
- name: EvenToNightSignInFailing fires
  interval: 1m
  input_series:
  - {series: 'eventonight_http_requests_total{namespace="n",service="users",route="/login",status="200"}', values: 0+100x90}
  - {series: 'eventonight_http_requests_total{namespace="n",service="users",route="/login",status="503"}', values: 0+5x90}
  - {series: 'traefik_entrypoint_requests_total{namespace="n",entrypoint="web",code="503"}', values: 0+5x90}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 70m
    exp_samples:
    - {labels: '{alertname="EvenToNightSignInFailing"}', value: 1}
- name: EvenToNightSignInFailing does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_http_requests_total{namespace="n",service="users",route="/login",status="200"}', values: 0 1 2 3 4 5 6 7 8x80}
  - {series: 'eventonight_http_requests_total{namespace="n",service="users",route="/login",status="503"}', values: 0 1 2 3 4 5 6 7 8x80}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 70m
- name: EvenToNightSaleFailing fires
  interval: 1m
  input_series:
  - {series: 'eventonight_http_requests_total{namespace="n",service="ticketing",route="/checkout-sessions",status="201"}', values: 0+100x90}
  - {series: 'eventonight_http_requests_total{namespace="n",service="ticketing",route="/checkout-sessions",status="500"}', values: 0+5x90}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 70m
    exp_samples:
    - {labels: '{alertname="EvenToNightSaleFailing"}', value: 1}
- name: EvenToNightSaleFailing does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_http_requests_total{namespace="n",service="ticketing",route="/checkout-sessions",status="201"}', values: 0+100x90}
  - {series: 'eventonight_http_requests_total{namespace="n",service="ticketing",route="/checkout-sessions",status="409"}', values: 0+90x90}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 70m
- name: EvenToNightDeliverySlow fires
  interval: 1m
  input_series:
  - {series: 'eventonight_message_delivery_seconds_count{namespace="n",service="users"}', values: 0+100x90}
  - {series: 'eventonight_message_delivery_seconds_bucket{namespace="n",service="users",le="10.0"}', values: 0+70x90}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 70m
    exp_samples:
    - {labels: '{alertname="EvenToNightDeliverySlow"}', value: 1}
- name: EvenToNightDeliverySlow does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_message_delivery_seconds_count{namespace="n",service="users"}', values: 0+100x90}
  - {series: 'eventonight_message_delivery_seconds_bucket{namespace="n",service="users",le="10.0"}', values: 0+98x90}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 70m
- name: EvenToNightNotificationsNotSent fires
  interval: 1m
  input_series:
  - {series: 'eventonight_notification_deliveries_total{namespace="n",channel="mail",outcome="sent"}', values: 0+10x90}
  - {series: 'eventonight_notification_deliveries_total{namespace="n",channel="mail",outcome="postponed"}', values: 0+5x90}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 70m
    exp_samples:
    - {labels: '{alertname="EvenToNightNotificationsNotSent"}', value: 1}
- name: EvenToNightNotificationsNotSent does not fire
  interval: 1m
  input_series:
  - {series: 'eventonight_notification_deliveries_total{namespace="n",channel="mail",outcome="sent"}', values: 0+10x90}
  - {series: 'eventonight_notification_deliveries_total{namespace="n",channel="mail",outcome="skipped"}', values: 0+90x90}
  - {series: 'eventonight_notification_deliveries_total{namespace="n",channel="mail",outcome="postponed"}', values: 0 1 2 3 4 5 6 7 8x80}
  promql_expr_test:
  - expr: group by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 70m
