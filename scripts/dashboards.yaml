# Source of the Grafana dashboards, rendered by scripts/dashboards. `@` expands to the namespace
# matcher. Metrics must be listed in docs/metrics.md. `alert` selects the runbook that a panel links
# to.
platform:
  title: Platform
  description: Overview of all services.
  panels:
  - &alerts
    title: Firing alerts
    description: Number of alerts that are currently firing.
    unit: short
    kind: stat
    queries: {"": 'count(ALERTS{@,alertstate="firing",severity!="none"}) or vector(0)'}
    alert: EvenToNightServiceFailing
  - title: Running replicas
    description: Replicas that report metrics, across all services.
    unit: short
    kind: stat
    queries: {"": 'count(eventonight_build_info{@})'}
    alert: EvenToNightServiceDown
  - title: Error budget burn rate
    description: Measured over 5 minutes. 1 uses the budget in 30 days. Above 14.4 for an hour, an alert fires.
    unit: short
    queries: {"{{level}} {{service}} {{channel}}": 'eventonight:burn_rate:5m{@}'}
    alert: EvenToNightServiceFailing
  - title: Request rate
    description: Requests per second, excluding probes and scrapes.
    unit: reqps
    queries:
      "{{service}}": sum by (service) (rate(eventonight_http_requests_total{@,route!~"/health.*|/metrics"}[$__rate_interval]))
    alert: EvenToNightServiceDown
  - title: Error rate
    description: Fraction of requests with a 5xx response.
    unit: percentunit
    queries:
      "{{service}}": >-
        (sum by (service) (rate(eventonight_http_requests_total{@,route!~"/health.*|/metrics",status=~"5.."}[$__rate_interval]))
        or 0 * sum by (service) (rate(eventonight_http_requests_total{@,route!~"/health.*|/metrics"}[$__rate_interval])))
        / sum by (service) (rate(eventonight_http_requests_total{@,route!~"/health.*|/metrics"}[$__rate_interval]))
    alert: EvenToNightServiceFailing
  - title: Request latency (p95)
    description: 95th percentile of request duration, by service.
    unit: s
    queries:
      "{{service}}": >-
        histogram_quantile(0.95, sum by (service, le)
        (rate(eventonight_http_request_duration_seconds_bucket{@,route!~"/health.*|/metrics"}[$__rate_interval])))
    alert: EvenToNightServiceSlow
  - &outbox
    title: Oldest unpublished outbox message
    description: A few seconds is normal. Minutes mean that other services have stale data.
    unit: s
    queries: {"{{service}}": 'max by (service) (eventonight_outbox_oldest_pending_seconds{@})'}
    alert: EvenToNightMessagesNotPublished
  - &dependencies
    title: Unavailable dependencies
    description: 1 while a service cannot use a dependency.
    unit: short
    queries:
      "{{service}}: {{dependency}}": 1 - min by (service, dependency) (eventonight_dependency_up{@})
    alert: EvenToNightDependencyDown
  - title: Crashed jobs
    description: Restarts of background jobs and queue consumers in the last five minutes.
    unit: short
    queries:
      "{{service}}": sum by (service) (increase(eventonight_job_crashes_total{@}[5m]))
    alert: EvenToNightJobCrashing
  - title: CPU usage
    description: Cores used by all replicas of each service.
    unit: short
    queries: {"{{job}}": 'sum by (job) (rate(process_cpu_seconds_total{@}[$__rate_interval]))'}
    alert: EvenToNightServiceSlow
  - title: Memory usage
    description: Resident memory of all replicas of each service.
    unit: bytes
    queries: {"{{job}}": 'sum by (job) (process_resident_memory_bytes{@})'}
    alert: EvenToNightServiceRestarting
sale-night:
  title: Ticket sales
  description: Checkouts, payments and check-ins.
  panels:
  - *alerts
  - title: Consistency violations
    description: Stock or payment mismatches in events with recent sales. Investigate any value above zero.
    unit: short
    kind: stat
    queries: {"{{kind}}": 'max by (kind) (eventonight_sale_problems{@})'}
    alert: EvenToNightLedgerMismatch
  - title: Time since last consistency check
    description: Up to a few minutes is normal.
    unit: s
    kind: stat
    queries: {"": 'time() - max(eventonight_sale_checked_timestamp_seconds{@})'}
    alert: EvenToNightSaleUnchecked
  - title: Orders
    description: Paid orders and refunds per second.
    unit: ops
    queries:
      "{{routing_key}}": >-
        sum by (routing_key)
        (rate(eventonight_messages_published_total{@,routing_key=~"payments[.]order[.].*"}[$__rate_interval]))
    alert: EvenToNightSaleFailing
  - title: Checkouts by status code
    description: 201 means that tickets were held. 409 usually means sold out, and 429 rate limited.
    unit: reqps
    queries:
      "{{status}}": >-
        sum by (status)
        (rate(eventonight_http_requests_total{@,service="ticketing",route=~"/checkout-sessions.*"}[$__rate_interval]))
    alert: EvenToNightSaleFailing
  - title: Synthetic journeys
    description: Test purchases in the last five minutes, by result. The operator makes one every minute.
    unit: short
    queries:
      "{{result}}": sum by (result) (increase(eventonight_operator_journeys_total{@}[5m]))
    alert: EvenToNightJourneyFailing
  - title: Payment webhooks
    description: Events per second. Recovered events were fetched from the provider, because their webhook had no effect.
    unit: ops
    queries:
      "{{outcome}}": sum by (outcome) (rate(eventonight_payment_webhooks_total{@}[$__rate_interval]))
    alert: EvenToNightWebhooksMissed
  - title: Checkout latency (p95)
    description: 95th percentile of checkout request duration.
    unit: s
    queries:
      "": >-
        histogram_quantile(0.95, sum by (le) (rate(eventonight_http_request_duration_seconds_bucket{@,service="ticketing",
        route=~"/checkout-sessions.*"}[$__rate_interval])))
    alert: EvenToNightSaleFailing
  - title: Ticket stock
    description: Tickets on sale, by state. Unpaid holds are released after 30 minutes.
    unit: short
    queries: {"{{state}}": 'max by (state) (eventonight_places{@})'}
    alert: EvenToNightStockMismatch
  - title: Unpaid orders
    description: Orders awaiting payment. Steady growth suggests that buyers cannot reach the payment provider.
    unit: short
    queries: {"": 'max(eventonight_unpaid_orders{@})'}
    alert: EvenToNightSaleFailing
  - title: Overdue holds
    description: Expired holds whose tickets are not yet back on sale.
    unit: short
    queries: {"": 'max(eventonight_overdue_holds{@})'}
    alert: EvenToNightHoldsOverdue
  - title: Check-ins
    description: Ticket check-in requests, by status code.
    unit: reqps
    queries:
      "{{status}}": >-
        sum by (status)
        (rate(eventonight_http_requests_total{@,service="ticketing",route=~".*/(verify|admission)"}[$__rate_interval]))
    alert: EvenToNightServiceFailing
live:
  title: Real-time delivery
  description: Sockets, message delivery and notifications.
  panels:
  - title: Connected clients
    description: Open sockets, by service.
    unit: short
    queries: {"{{service}}": 'sum by (service) (eventonight_sockets{@})'}
    alert: EvenToNightDeliverySlow
  - title: Message delivery latency (p95)
    description: Time from a change in one service until another service has processed it.
    unit: s
    queries:
      "{{service}}": >-
        histogram_quantile(0.95, sum by (service, le) (rate(eventonight_message_delivery_seconds_bucket{@}[$__rate_interval])))
    alert: EvenToNightDeliverySlow
  - title: Email and push notifications
    description: Deliveries by outcome. "skipped" means that the user had already read the notification.
    unit: ops
    queries:
      "{{channel}} {{outcome}}": sum by (channel, outcome) (rate(eventonight_notification_deliveries_total{@}[$__rate_interval]))
    alert: EvenToNightNotificationsNotSent
  - title: Email backlog
    description: Emails that are due and wait for a worker. If it grows, add connections or replicas.
    unit: short
    queries: {"{{lane}}": 'max by (lane) (eventonight_email_backlog{@})'}
    alert: EvenToNightNotificationsNotSent
  - *outbox
  - &queues
    title: Queue depth
    description: Messages waiting in each queue. The backlog should drain after a traffic peak.
    unit: short
    queries: {"{{queue}}": 'max by (queue) (eventonight_queue_messages_ready{@})'}
    alert: EvenToNightConsumerBehind
operator:
  title: Operator
  description: Reconciliation of the EvenToNight resource.
  panels:
  - title: Abnormal conditions
    description: See docs/troubleshoot.md for each condition.
    unit: short
    queries:
      "{{name}}: {{type}} is {{status}}": >-
        eventonight_operator_condition{@,type!~"Degraded|Paused|DriftDetected|DeletionBlocked|Updat.*",status!="True"} > 0
        or eventonight_operator_condition{@,type=~"Degraded|Paused|DriftDetected|DeletionBlocked|UpdateFailed|UpdatesPaused",status="True"} > 0
        or on () vector(0)
    alert: EvenToNightNotReady
  - title: Time since last reconcile pass
    description: Each resource is reconciled at least once a minute.
    unit: s
    queries: {"{{name}}": 'time() - max by (name) (eventonight_operator_last_pass_timestamp_seconds{@})'}
    alert: EvenToNightOperatorStuck
  - title: Reconcile passes
    description: Passes per second, by system and result.
    unit: ops
    queries:
      "{{system}} {{result}}": sum by (system, result) (rate(eventonight_operator_reconcile_total{@}[$__rate_interval]))
    alert: EvenToNightOperatorStuck
  - title: Reconcile duration (p95)
    description: 95th percentile of the duration of a pass, by system.
    unit: s
    queries:
      "{{system}}": >-
        histogram_quantile(0.95, sum by (system, le)
        (rate(eventonight_operator_reconcile_duration_seconds_bucket{@}[$__rate_interval])))
    alert: EvenToNightOperatorStuck
  - title: Drift corrections
    description: External changes that the operator reverted in the last hour.
    unit: short
    queries:
      # increase() misses the first increment of a new series, so count new series separately.
      "{{kind}}": >-
        sum by (kind) ((eventonight_operator_drift_corrections_total{@}
        unless eventonight_operator_drift_corrections_total{@} offset 1h)
        or increase(eventonight_operator_drift_corrections_total{@}[1h]))
    alert: EvenToNightNotReady
  - title: Writes
    description: Changes per second that the operator applies to each system.
    unit: ops
    queries: {"{{system}}": 'sum by (system) (rate(eventonight_operator_external_writes_total{@}[$__rate_interval]))'}
    alert: EvenToNightNotReady
broker:
  title: Broker
  description: RabbitMQ queues, throughput and resources.
  panels:
  - title: Dead letters
    description: Failed messages that need a manual replay.
    unit: short
    queries: {"{{queue}}": 'max by (queue) (eventonight_dead_letters{@})'}
    alert: EvenToNightDeadLetters
  - *queues
  - title: Consumed messages
    description: Messages by outcome. Investigate retried and dead-lettered messages.
    unit: ops
    queries:
      "{{queue}} {{outcome}}": >-
        sum by (queue, outcome) (rate(eventonight_messages_consumed_total{@}[$__rate_interval]))
    alert: EvenToNightConsumerStuck
  - title: Published messages
    description: The ten most frequent routing keys.
    unit: ops
    queries:
      "{{routing_key}}": >-
        topk(10, sum by (routing_key) (rate(eventonight_messages_published_total{@}[$__rate_interval])))
    alert: EvenToNightMessagesNotPublished
  - title: Memory usage
    description: Fraction of the memory high watermark. At 100%, publishers are blocked.
    unit: percentunit
    queries:
      "{{instance}}": rabbitmq_process_resident_memory_bytes{@} / rabbitmq_resident_memory_limit_bytes{@}
    alert: EvenToNightBrokerDiskLow
  - title: Free disk space
    description: Multiple of the free disk limit. Below 1, publishers are blocked.
    unit: short
    queries:
      "{{instance}}": rabbitmq_disk_space_available_bytes{@} / rabbitmq_disk_space_available_limit_bytes{@}
    alert: EvenToNightBrokerDiskLow
database:
  title: Database
  description: MongoDB replication, disk space and outboxes.
  panels:
  - title: Missing components
    description: Desired minus working members, queues and services, as reported by the operator.
    unit: short
    queries: {"{{name}} {{system}}": 'eventonight_operator_parts_wanted{@} - eventonight_operator_parts_working{@}'}
    alert: EvenToNightMemberMissing
  - title: Quorum at risk
    description: Replica sets and queues that lose quorum if one more member fails.
    unit: short
    queries: {"{{system}}": 'max by (system) (eventonight_operator_quorum_critical{@})'}
    alert: EvenToNightQuorumCritical
  - title: Free disk space
    description: Free fraction of the disk that holds each service's database.
    unit: percentunit
    queries: {"{{service}}": 'min by (service) (eventonight_database_disk_free_ratio{@})'}
    alert: EvenToNightDatabaseDiskFilling
  - title: Outbox backlog
    description: Messages committed to the database but not yet published.
    unit: short
    queries: {"{{service}}": 'max by (service) (eventonight_outbox_pending_messages{@})'}
    alert: EvenToNightMessagesNotPublished
identity:
  title: Identity
  description: Sign-in and Keycloak health.
  panels:
  - title: Keycloak responses
    description: Responses by outcome. A low, steady rate of client errors comes from the users service's health check.
    unit: reqps
    queries: {"{{outcome}}": 'sum by (outcome) (rate(http_server_requests_seconds_count{@}[$__rate_interval]))'}
    alert: EvenToNightSignInFailing
  - title: Keycloak latency
    description: Mean response time. Password hashing deliberately takes about 100 ms.
    unit: s
    queries:
      "": >-
        sum(rate(http_server_requests_seconds_sum{@}[$__rate_interval]))
        / sum(rate(http_server_requests_seconds_count{@}[$__rate_interval]))
    alert: EvenToNightSignInFailing
  - title: Sign-ins and registrations by status code
    description: 401 means wrong credentials. 429 means too many attempts.
    unit: reqps
    queries:
      "{{status}}": >-
        sum by (status) (rate(eventonight_http_requests_total{@,service="users",
        route=~"/(login|register|refresh|session.*)"}[$__rate_interval]))
    alert: EvenToNightSignInFailing
  - title: Keycloak memory
    description: JVM heap in use.
    unit: bytes
    queries: {"": 'sum(jvm_memory_used_bytes{@,area="heap"})'}
    alert: EvenToNightSignInFailing
  - title: Keycloak connection pool waits
    description: Requests waiting for a database connection. Sustained waits suggest a slow disk.
    unit: short
    queries: {"": 'sum(agroal_awaiting_count{@})'}
    alert: EvenToNightSignInFailing
service:
  title: Service details
  description: Requests, memory and messages of one service.
  by_service: true
  panels:
  - title: Request rate
    description: Requests per second, by route.
    unit: reqps
    queries:
      "{{method}} {{route}}": >-
        sum by (method, route)
        (rate(eventonight_http_requests_total{@,service="$service",route!~"/health.*|/metrics"}[$__rate_interval]))
    alert: EvenToNightServiceFailing
  - title: 4xx and 5xx responses
    description: Error responses per second, by route and status code.
    unit: reqps
    queries:
      "{{status}} {{route}}": >-
        sum by (status, route)
        (rate(eventonight_http_requests_total{@,service="$service",status=~"[45].."}[$__rate_interval]))
    alert: EvenToNightServiceFailing
  - title: Request latency
    description: 50th, 95th and 99th percentile of request duration.
    unit: s
    queries:
      p50: >-
        histogram_quantile(0.5, sum by (le) (rate(eventonight_http_request_duration_seconds_bucket{@,service="$service",
        route!~"/health.*|/metrics"}[$__rate_interval])))
      p95: >-
        histogram_quantile(0.95, sum by (le) (rate(eventonight_http_request_duration_seconds_bucket{@,service="$service",
        route!~"/health.*|/metrics"}[$__rate_interval])))
      p99: >-
        histogram_quantile(0.99, sum by (le) (rate(eventonight_http_request_duration_seconds_bucket{@,service="$service",
        route!~"/health.*|/metrics"}[$__rate_interval])))
    alert: EvenToNightServiceSlow
  - title: Memory usage
    description: Resident memory of each replica.
    unit: bytes
    queries: {"{{instance}}": 'process_resident_memory_bytes{@,job=~".*$service"}'}
    alert: EvenToNightServiceRestarting
  - title: Consumed messages
    description: Messages per second, by outcome.
    unit: ops
    queries:
      "{{outcome}}": >-
        sum by (outcome) (rate(eventonight_messages_consumed_total{@,service="$service"}[$__rate_interval]))
    alert: EvenToNightConsumerStuck
  - *dependencies
