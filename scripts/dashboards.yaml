# Grafana's dashboards, which scripts/dashboards writes. `@` stands for the chosen namespace; names are those of
# docs/metrics.md. Each panel has a sentence that says how to read it, and names the alert whose page says what to do.
platform:
  title: Platform
  about: All services at one look.
  panels:
  - &alerts
    title: Alerts that are on
    says: Zero is a quiet night.
    unit: short
    kind: stat
    queries: {"": 'count(ALERTS{@,alertstate="firing"}) or vector(0)'}
    alert: EvenToNightServiceFailing
  - title: Replicas that answer
    says: Of all services together.
    unit: short
    kind: stat
    queries: {"": 'count(eventonight_build_info{@})'}
    alert: EvenToNightServiceGone
  - title: How fast promises are used up
    says: Within five minutes. 1 is as fast as a month allows; above 14.4 for an hour somebody is woken.
    unit: short
    queries: {"{{level}} {{service}} {{channel}}": 'eventonight:burn_rate:5m{@}'}
    alert: EvenToNightServiceFailing
  - title: Requests
    says: Answered requests per second, probes left out.
    unit: reqps
    queries:
      "{{service}}": sum by (service) (rate(eventonight_http_requests_total{@,route!~"/health.*|/metrics"}[$__rate_interval]))
    alert: EvenToNightServiceGone
  - title: Failed requests
    says: Share that ended in 5xx.
    unit: percentunit
    queries:
      "{{service}}": >-
        (sum by (service) (rate(eventonight_http_requests_total{@,route!~"/health.*|/metrics",status=~"5.."}[$__rate_interval]))
        or 0 * sum by (service) (rate(eventonight_http_requests_total{@,route!~"/health.*|/metrics"}[$__rate_interval])))
        / sum by (service) (rate(eventonight_http_requests_total{@,route!~"/health.*|/metrics"}[$__rate_interval]))
    alert: EvenToNightServiceFailing
  - title: Time of requests
    says: 19 of 20 requests take less.
    unit: s
    queries:
      "{{service}}": >-
        histogram_quantile(0.95, sum by (service, le)
        (rate(eventonight_http_request_duration_seconds_bucket{@,route!~"/health.*|/metrics"}[$__rate_interval])))
    alert: EvenToNightServiceSlow
  - &outbox
    title: Oldest message that is not published
    says: Seconds are normal. After minutes other services do not know what has changed.
    unit: s
    queries: {"{{service}}": 'max by (service) (eventonight_outbox_oldest_pending_seconds{@})'}
    alert: EvenToNightMessagesNotPublished
  - &dependencies
    title: Missing dependencies
    says: 1 while something that a service needs does not answer it.
    unit: short
    queries:
      "{{service}}: {{dependency}}": 1 - min by (service, dependency) (eventonight_dependency_up{@})
    alert: EvenToNightDependencyDown
  - title: Processors
    says: Cores that each service uses, its replicas together.
    unit: short
    queries: {"{{job}}": 'sum by (job) (rate(process_cpu_seconds_total{@}[$__rate_interval]))'}
    alert: EvenToNightServiceSlow
  - title: Memory
    says: Of all replicas of a service together.
    unit: bytes
    queries: {"{{job}}": 'sum by (job) (process_resident_memory_bytes{@})'}
    alert: EvenToNightServiceRestarting
sale-night:
  title: Sale night
  about: Whether tickets are sold, paid and let in.
  panels:
  - *alerts
  - title: What does not add up
    says: Places and money of events with recent sales. Anything but zero is to be looked at now.
    unit: short
    kind: stat
    queries: {"{{kind}}": 'max by (kind) (eventonight_sale_problems{@})'}
    alert: EvenToNightMoneyDoesNotAddUp
  - title: Since places and money were counted
    says: A few minutes are normal.
    unit: s
    kind: stat
    queries: {"": 'time() - max(eventonight_sale_checked_timestamp_seconds{@})'}
    alert: EvenToNightSaleUnchecked
  - title: Orders
    says: Paid orders and refunds per second.
    unit: ops
    queries:
      "{{routing_key}}": >-
        sum by (routing_key)
        (rate(eventonight_messages_published_total{@,routing_key=~"payments[.]order[.].*"}[$__rate_interval]))
    alert: EvenToNightSaleFailing
  - title: Purchases by answer
    says: 201 holds tickets. 409 and 429 go to those who come too late or ask too often.
    unit: reqps
    queries:
      "{{status}}": >-
        sum by (status)
        (rate(eventonight_http_requests_total{@,service="ticketing",route=~"/checkout-sessions.*"}[$__rate_interval]))
    alert: EvenToNightSaleFailing
  - title: Time of purchases
    says: 19 of 20 buyers hear sooner.
    unit: s
    queries:
      "": >-
        histogram_quantile(0.95, sum by (le) (rate(eventonight_http_request_duration_seconds_bucket{@,service="ticketing",
        route=~"/checkout-sessions.*"}[$__rate_interval])))
    alert: EvenToNightSaleFailing
  - title: Places
    says: Of everything that is on sale. Free ones become held, then sold; held ones are free again after half an hour.
    unit: short
    queries: {"{{state}}": 'max by (state) (eventonight_places{@})'}
    alert: EvenToNightPlacesDoNotAddUp
  - title: Payments that are awaited
    says: Orders whose buyers are still to pay. If they only grow, nobody gets through to the provider.
    unit: short
    queries: {"": 'max(eventonight_unpaid_orders{@})'}
    alert: EvenToNightSaleFailing
  - title: Holds past their time
    says: Places that nobody pays for and nobody else can buy.
    unit: short
    queries: {"": 'max(eventonight_overdue_holds{@})'}
    alert: EvenToNightHoldsOverdue
  - title: The door
    says: Tickets that are shown there, by answer.
    unit: reqps
    queries:
      "{{status}}": >-
        sum by (status)
        (rate(eventonight_http_requests_total{@,service="ticketing",route=~".*/(verify|admission)"}[$__rate_interval]))
    alert: EvenToNightServiceFailing
live:
  title: Live
  about: Whether people are told at once.
  panels:
  - title: Connected clients
    says: Sockets of each service.
    unit: short
    queries: {"{{service}}": 'sum by (service) (eventonight_sockets{@})'}
    alert: EvenToNightDeliverySlow
  - title: Time until others know
    says: From a change in one service to its effect in another. 19 of 20 take less.
    unit: s
    queries:
      "{{service}}": >-
        histogram_quantile(0.95, sum by (service, le) (rate(eventonight_message_delivery_seconds_bucket{@}[$__rate_interval])))
    alert: EvenToNightDeliverySlow
  - title: Mail and push
    says: News that was due. What was needless had been read before.
    unit: ops
    queries:
      "{{channel}} {{outcome}}": sum by (channel, outcome) (rate(eventonight_news_total{@}[$__rate_interval]))
    alert: EvenToNightNewsNotSent
  - *outbox
  - &queues
    title: Waiting messages
    says: Per queue. They go down again when a rush is over.
    unit: short
    queries: {"{{queue}}": 'max by (queue) (eventonight_queue_messages_ready{@})'}
    alert: EvenToNightConsumerBehind
operator:
  title: Operator
  about: Whether the installation is kept as its resource says.
  panels:
  - title: Conditions that need a look
    says: docs/troubleshoot.md explains each.
    unit: short
    queries:
      "{{name}}: {{type}} is {{status}}": >-
        eventonight_operator_condition{@,type!~"Degraded|Paused|DriftDetected|DeletionBlocked",status!="True"} > 0
        or eventonight_operator_condition{@,type=~"Degraded|Paused|DriftDetected|DeletionBlocked",status="True"} > 0
        or on () vector(0)
    alert: EvenToNightNotReady
  - title: Since the last look
    says: Each resource is looked at once a minute at least.
    unit: s
    queries: {"{{name}}": 'time() - max by (name) (eventonight_operator_last_pass_timestamp_seconds{@})'}
    alert: EvenToNightOperatorStuck
  - title: Attempts
    says: How attempts at each system end.
    unit: ops
    queries:
      "{{system}} {{result}}": sum by (system, result) (rate(eventonight_operator_reconcile_total{@}[$__rate_interval]))
    alert: EvenToNightOperatorStuck
  - title: Time of attempts
    says: 19 of 20 take less.
    unit: s
    queries:
      "{{system}}": >-
        histogram_quantile(0.95, sum by (system, le)
        (rate(eventonight_operator_reconcile_duration_seconds_bucket{@}[$__rate_interval])))
    alert: EvenToNightOperatorStuck
  - title: Repairs
    says: Changes of others that were undone within an hour.
    unit: short
    queries:
      # A series begins at 1, which is no increase.
      "{{kind}}": >-
        sum by (kind) ((eventonight_operator_drift_corrections_total{@}
        unless eventonight_operator_drift_corrections_total{@} offset 1h)
        or increase(eventonight_operator_drift_corrections_total{@}[1h]))
    alert: EvenToNightNotReady
  - title: Writes
    says: What the operator changes in each system.
    unit: ops
    queries: {"{{system}}": 'sum by (system) (rate(eventonight_operator_external_writes_total{@}[$__rate_interval]))'}
    alert: EvenToNightNotReady
broker:
  title: Broker
  about: Whether messages flow.
  panels:
  - title: Messages that were given up
    says: They wait for a person.
    unit: short
    queries: {"{{queue}}": 'max by (queue) (eventonight_dead_letters{@})'}
    alert: EvenToNightDeadLetters
  - *queues
  - title: Consumed messages
    says: By how it ended. Retried and dead-lettered ones need a look.
    unit: ops
    queries:
      "{{queue}} {{outcome}}": >-
        sum by (queue, outcome) (rate(eventonight_messages_consumed_total{@}[$__rate_interval]))
    alert: EvenToNightConsumerStuck
  - title: Published messages
    says: The ten most frequent kinds.
    unit: ops
    queries:
      "{{routing_key}}": >-
        topk(10, sum by (routing_key) (rate(eventonight_messages_published_total{@}[$__rate_interval])))
    alert: EvenToNightMessagesNotPublished
  - title: Memory
    says: Share of what a node may use. At 1 nobody may publish.
    unit: percentunit
    queries:
      "{{instance}}": rabbitmq_process_resident_memory_bytes{@} / rabbitmq_resident_memory_limit_bytes{@}
    alert: EvenToNightBrokerDiskShort
  - title: Free disk
    says: How many times the limit under which nobody may publish.
    unit: short
    queries:
      "{{instance}}": rabbitmq_disk_space_available_bytes{@} / rabbitmq_disk_space_available_limit_bytes{@}
    alert: EvenToNightBrokerDiskShort
database:
  title: Database
  about: Whether what is acknowledged is safe.
  panels:
  - title: Missing parts
    says: Members, queues and services that should be there, as the operator sees them.
    unit: short
    queries: {"{{name}} {{system}}": 'eventonight_operator_parts_wanted{@} - eventonight_operator_parts_working{@}'}
    alert: EvenToNightMemberMissing
  - title: One member before standing still
    says: Replica sets and queues that stop with the next member that goes.
    unit: short
    queries: {"{{system}}": 'max by (system) (eventonight_operator_quorum_critical{@})'}
    alert: EvenToNightQuorumCritical
  - title: Free disk
    says: Of the disk that each service's database is on.
    unit: percentunit
    queries: {"{{service}}": 'min by (service) (eventonight_database_disk_free_ratio{@})'}
    alert: EvenToNightDatabaseDiskFilling
  - title: Messages that are not published
    says: Committed together with a change, and waiting in the database.
    unit: short
    queries: {"{{service}}": 'max by (service) (eventonight_outbox_pending_messages{@})'}
    alert: EvenToNightMessagesNotPublished
identity:
  title: Identity
  about: Whether people can sign in.
  panels:
  - title: Answers of Keycloak
    says: By outcome. A steady trickle of client errors is users asking whether the database answers.
    unit: reqps
    queries: {"{{outcome}}": 'sum by (outcome) (rate(http_server_requests_seconds_count{@}[$__rate_interval]))'}
    alert: EvenToNightSignInFailing
  - title: Time of Keycloak's answers
    says: On average. To check a password takes a tenth of a second on purpose.
    unit: s
    queries:
      "": >-
        sum(rate(http_server_requests_seconds_sum{@}[$__rate_interval]))
        / sum(rate(http_server_requests_seconds_count{@}[$__rate_interval]))
    alert: EvenToNightSignInFailing
  - title: Sign-ins and registrations by answer
    says: 401 is a wrong password, 429 somebody who guesses.
    unit: reqps
    queries:
      "{{status}}": >-
        sum by (status) (rate(eventonight_http_requests_total{@,service="users",
        route=~"/(login|register|refresh|session.*)"}[$__rate_interval]))
    alert: EvenToNightSignInFailing
  - title: Memory of Keycloak
    says: Its heap.
    unit: bytes
    queries: {"": 'sum(jvm_memory_used_bytes{@,area="heap"})'}
    alert: EvenToNightSignInFailing
  - title: Waiting for Keycloak's database
    says: Requests that have no connection. A few for long are a sign of a slow disk.
    unit: short
    queries: {"": 'sum(agroal_awaiting_count{@})'}
    alert: EvenToNightSignInFailing
service:
  title: One service
  about: By its routes.
  by_service: true
  panels:
  - title: Requests
    says: By route.
    unit: reqps
    queries:
      "{{method}} {{route}}": >-
        sum by (method, route)
        (rate(eventonight_http_requests_total{@,service="$service",route!~"/health.*|/metrics"}[$__rate_interval]))
    alert: EvenToNightServiceFailing
  - title: Refused and failed requests
    says: By route and status.
    unit: reqps
    queries:
      "{{status}} {{route}}": >-
        sum by (status, route)
        (rate(eventonight_http_requests_total{@,service="$service",status=~"[45].."}[$__rate_interval]))
    alert: EvenToNightServiceFailing
  - title: Time of requests
    says: Half, 19 of 20 and 99 of 100 take less.
    unit: s
    queries:
      half: >-
        histogram_quantile(0.5, sum by (le) (rate(eventonight_http_request_duration_seconds_bucket{@,service="$service",
        route!~"/health.*|/metrics"}[$__rate_interval])))
      19 of 20: >-
        histogram_quantile(0.95, sum by (le) (rate(eventonight_http_request_duration_seconds_bucket{@,service="$service",
        route!~"/health.*|/metrics"}[$__rate_interval])))
      99 of 100: >-
        histogram_quantile(0.99, sum by (le) (rate(eventonight_http_request_duration_seconds_bucket{@,service="$service",
        route!~"/health.*|/metrics"}[$__rate_interval])))
    alert: EvenToNightServiceSlow
  - title: Memory
    says: Of each replica.
    unit: bytes
    queries: {"{{instance}}": 'process_resident_memory_bytes{@,job=~".*$service"}'}
    alert: EvenToNightServiceRestarting
  - title: Consumed messages
    says: By how it ended.
    unit: ops
    queries:
      "{{outcome}}": >-
        sum by (outcome) (rate(eventonight_messages_consumed_total{@,service="$service"}[$__rate_interval]))
    alert: EvenToNightConsumerStuck
  - *dependencies
