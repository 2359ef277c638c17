# Default values. See values-dev.yaml for a trial, values-small.yaml for production on one node, and
# values-ha.yaml for three or more nodes.
# Install the eventonight-operator chart in the same namespace first. Only one release fits in a
# namespace, because objects have fixed names such as `mongodb`.

# Public host name, with the port unless it is the scheme's default. Services are exposed at
# <service>.<host> and <host>/api/<service>, and Keycloak at auth.<host>.
host: eventonight.example
scheme: http

# Reject settings that are unsafe for a public site; see docs/install.md.
production:
  enabled: false
  # Exceptions: simulatedPayments, noPayments, mailCatcher, publicMailCatcher, noTrustedProxies,
  # plainHTTP, demoData, noBackup, noMonitoring.
  allow: []

# The cluster's DNS domain.
clusterDomain: cluster.local

# The chart overrides all entrypoints, so any image with the program on its PATH works.
# The probes also need perl in MongoDB's image and bash in RabbitMQ's.
images:
  product: eventonight:0.3.0 # services, simulators and the seed job
  mongodb: mongo:8.0.23
  rabbitmq: rabbitmq:4.2.5-management # the plain image disables the statistics that the operator reads
  keycloak: quay.io/keycloak/keycloak:26.7.3
  postgres: postgres:18.6
  redis: valkey/valkey:9.1.0
  s3: chrislusf/seaweedfs:4.48
  gateway: traefik:v3.7
  cloudflared: cloudflare/cloudflared:2026.10.0
  prometheus: prom/prometheus:v3.16.0
  alertmanager: prom/alertmanager:v0.35.1
imagePullPolicy: IfNotPresent
imagePullSecrets: [] # [{name: ...}]

# Policies of the EvenToNight resource; see docs/crd.md.
deletionPolicy: Retain # Delete also removes the queues, realm and databases that the operator created
driftPolicy: Enforce # or Report
adoptionPolicy: IfMatching # or Never, Always
# Allow a MongoDB replica set without redundancy. Also disables the quorum checks and the default
# zone spread of MongoDB and RabbitMQ, so a change restarts their pods.
allowSingleMember: false

# Defaults for all services, overridden under `services`. `kubectl scale etn/...` also changes this
# replica count.
serviceDefaults:
  replicas: 1
  resources:
    requests: {cpu: 100m, memory: 160Mi}
    limits: {memory: 384Mi}

# Overrides by service name: image, replicas or autoscaling {minReplicas, maxReplicas,
# targetCPUUtilizationPercentage, metrics}, podDisruptionBudget {minAvailable}, resources; see
# `kubectl explain etn.spec.services`.
# services:
#   events:
#     autoscaling: {minReplicas: 2, maxReplicas: 6}
#   chat:
#     externalAutoscaler: true # see docs/guides/external-autoscaler.md
#   interactions: # needs externalMetrics.enabled of the operator's chart
#     autoscaling: {minReplicas: 1, maxReplicas: 4, metrics: [{name: queueDepth, target: 1000}]}
services:
  # Sized for two worker processes that decode images concurrently.
  media:
    resources:
      requests: {cpu: 100m, memory: 192Mi}
      limits: {memory: 2Gi}

# Email addresses of the platform's administrators. Each must register, verify the address and add an
# authenticator app before you list it. See docs/guides/administrators.md.
administrators: []

# Email addresses of the support staff, with the same conditions. They look up users and orders and
# help locked-out users, but cannot moderate or move money.
supportAgents: []

# How the site presents itself. An empty value keeps the default. See docs/guides/branding.md.
branding:
  name: ""
  logo: "" # base64-encoded PNG image of 512 by 512 pixels and at most 64 KiB
  accentColor: "" # in quotes, for example "#e4007c"
  defaultCity: ""
  defaultLanguage: "" # defaults to the first of `languages`
  languages: [] # defaults to all: en, it, de, es, fr

# Legal texts by language (en, it, de, es, fr); see docs/install.md. A line that starts with "## " is
# a heading, and a blank line separates paragraphs.
legal:
  contactEmail: "" # public contact address for users and authorities
  terms: {} # for example {en: "## Buying tickets ..."}
  privacy: {}
  imprint: {}

# Keycloak realm settings; see `kubectl explain etn.spec.identity.realm`.
realm: {}

# SMTP server for outgoing email. If `host` is empty, all email goes to the mail catcher.
mail:
  host: ""
  port: 25
  encryption: None # or StartTLS (usually port 587) or TLS (465); authentication requires encryption
  sender: hello@night.example
  # The most connections of each notifications pod, by kind of email. The SMTP server must allow
  # their sum from every pod. See docs/scale.md#email.
  connections: {codes: 8, tickets: 8, bulk: 4, campaigns: 2}
  # Organizers' emails to their subscribers. See docs/campaigns.md#set-up-sending.
  campaigns:
    emailsPerMinute: 600 # all organizers and pods together
    sender: "" # defaults to mail.sender; a separate subdomain protects the reputation of tickets
    bounceAddress: "" # must accept name+anything@domain; defaults to the sender, without a tag
  # Expose the mail catcher at mail.<host>. Any visitor can then reset any account's password.
  showCaught: false

# Names of existing Secrets, with the keys they must contain. By default a Job generates random
# credentials, which survive upgrades and uninstalls. External servers require existing Secrets.
secrets:
  mongodbAdmin: "" # username, password
  mongodbKeyfile: "" # key
  rabbitmqAdmin: "" # username, password
  rabbitmqCookie: "" # cookie
  keycloakAdmin: "" # username, password
  keycloakDatabase: "" # username, password
  s3: "" # accessKey, secretKey
  redis: "" # username, password; optional for an external Redis
  payments: "" # secretKey, webhookSecret; required if payments.provider is stripe
  wallet: "" # tls.crt, tls.key of an Apple pass type; enables Apple Wallet
  googleWallet: "" # key.json of a Google service account; required with googleWallet.issuerId
  mail: "" # username, password; if unset, SMTP is used without authentication

# The Job that generates the Secrets that are not named above.
createSecrets:
  resources:
    requests: {cpu: 50m, memory: 128Mi}
    limits: {memory: 256Mi}

mongodb:
  enabled: true
  members: 3 # 1, 3, 5 or 7; the operator adds and removes one at a time
  # WiredTiger cache size, at most half of the memory limit. 1 GB fits about 100,000 events and
  # their sales; see docs/scale.md.
  cacheGB: 1
  oplogMB: 1024
  storage: {size: 20Gi, class: ""}
  resources:
    requests: {cpu: 250m, memory: 1536Mi}
    limits: {memory: 2Gi}
  # Used if `enabled` is false. The operator manages only databases and users, never the members.
  external:
    srvHost: "" # host name of a mongodb+srv:// URL; implies TLS
    port: 27017 # port in the SRV records, which the NetworkPolicies allow
    # Without srvHost: the replica set's name, and some or all of its members as host:port.
    replicaSet: "" # rs0
    hosts: []
    # srvHost or hosts name the mongos routers of a sharded cluster. Excludes backup and restore.
    sharded: false
    # The shard on which each service's database is created, such as {ticketing: sales}. MongoDB
    # chooses for the other services. An existing database is never moved.
    shards: {}
    # Connect with TLS and verify host names. `caSecret` is an existing Secret with ca.crt. Without
    # it, the image's CA certificates are used.
    tls: false
    caSecret: ""

rabbitmq:
  enabled: true
  nodes: 3 # 1, 3, 5 or 7; to scale down, see docs/scale.md
  memoryMB: 512 # publishers are blocked when memory use exceeds this
  diskFreeMB: 500 # publishers are blocked when free disk space falls below this
  storage: {size: 10Gi, class: ""}
  resources:
    requests: {cpu: 250m, memory: 512Mi}
    limits: {memory: 1Gi}
  # Used if `enabled` is false.
  external:
    managementURL: "" # http(s)://host:port
    url: "" # amqp(s)://host:port
    caSecret: "" # existing Secret with the ca.crt of a private CA

keycloak:
  enabled: true
  replicas: 2
  # Set to true if images.keycloak was built from keycloak.Dockerfile. Otherwise each pod builds
  # Keycloak for PostgreSQL at startup, which takes about 15 s of CPU time.
  prebuilt: false
  heap: -Xms256m -Xmx512m
  resources:
    requests: {cpu: 500m, memory: 768Mi}
    limits: {memory: 1280Mi}
  # Used if `enabled` is false. Keycloak's hostname must be set to <scheme>://auth.<host>.
  external:
    url: ""
    caSecret: "" # existing Secret with the ca.crt of a private CA

# Keycloak's database.
postgres:
  enabled: true
  storage: {size: 5Gi, class: ""}
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 512Mi}
  # The choice for production: a replicated CloudNativePG Cluster with the storage and resources
  # above. Requires that operator, and `enabled: false` above. See docs/high-availability.md.
  cloudNativePG:
    enabled: false
    instances: 3
    image: "" # defaults to CloudNativePG's image of the version in docs/versions.md
    operatorNamespace: cnpg-system # allowed by the NetworkPolicy
  # Used if neither of the above is enabled.
  external:
    host: ""
    port: 5432
    database: keycloak
    # Connect with TLS and verify the host name. `caSecret` is an existing Secret with ca.crt.
    # Without it, Java's default trust store is used.
    tls: false
    caSecret: ""

# Optional cache and pub/sub channel, whose data may be lost at any time. With several notifications
# replicas, Redis delivers real-time updates immediately instead of within seconds. If Redis is
# configured, every service receives its URL and may connect to it.
redis:
  enabled: false
  memoryMB: 128
  resources:
    requests: {cpu: 50m, memory: 32Mi}
    limits: {memory: 256Mi}
  # Used if `enabled` is false.
  external:
    url: "" # redis(s)://host:port/database; user and password are in secrets.redis
    caSecret: "" # existing Secret with the ca.crt of a private CA, for rediss://

# Payment provider:
#   stripe     Configure Stripe to send webhooks to <scheme>://ticketing.<host>/webhooks/stripe.
#   simulated  No money is charged. The checkout page and the tickets are marked as simulated.
#   none       Tickets are issued immediately, without payment.
payments:
  provider: simulated
  # URL of a payment simulator outside this release, whose payments survive the loss of the
  # namespace. Requires secrets.payments.
  url: ""
  # See docs/guides/go-live-with-stripe.md for the payouts, the fee and the currencies.
  payouts:
    # manual   You pay organizers by bank transfer, and record it with `kubectl etn payouts`.
    # connect  Organizers are paid automatically through Stripe Connect. Requires currencies.
    mode: manual
    delayDays: 3 # days from the end of an event until its payout is due
    # Refunds after a payout need an administrator once an organizer owes more than this, in
    # major units of the first currency.
    debtLimit: 500
    # These protections are on unless the demo is seeded.
    # objectionHours: 72 # pause of payouts after a change of the seller details or bank account
    # requireSecondFactor: true # for payout details; also enables emailed step-up codes for organizers
  # The platform fee of each paid order.
  fee:
    percent: 0 # 0 to 50, with at most two decimals
    fixed: {} # per order, in major units, e.g. {EUR: 0.37}
  # The currencies in which organizers can sell tickets, e.g. [EUR]. Empty allows all.
  currencies: []
  # Resources of the payment simulator.
  resources:
    requests: {cpu: 20m, memory: 80Mi}
    limits: {memory: 256Mi}

# Without a style, the web app shows addresses and directions links but no maps. See docs/maps.md.
map:
  style: "" # URL of a MapLibre style
  darkStyle: "" # style for the dark theme; defaults to `style`
  extraOrigins: [] # other origins from which the styles load tiles, fonts or icons

# Automatic updates of the services. See docs/guides/automatic-updates.md.
update:
  policy: "off" # or notify, patch, minor
  registry: "" # for example registry.example/eventonight
  publicKey: "" # the content of cosign.pub
  insecure: false # use plain HTTP for the registry
  caSecretRef: {} # {name: ...} of a Secret whose ca.crt verifies the registry
  checkIntervalSeconds: 3600
  analysisSeconds: 300 # how long the canary pods, and then the updated services, must be healthy
  progressDeadlineSeconds: 600
  maxDelaySeconds: 604800 # longest wait for running events and opening sales
  window: {} # for example {days: [Tue], start: "09:00", end: "12:00", timeZone: Europe/Rome}

# Encrypted online backups. See docs/backup.md.
backup:
  enabled: false
  # A restic repository, either in S3 or on a volume.
  repository:
    passwordSecret: "" # existing Secret with `password`; store a copy outside the cluster
    s3:
      endpoint: "" # http(s)://host:port
      bucket: ""
      prefix: ""
      region: ""
      secret: "" # existing Secret with accessKey and secretKey
      workloadIdentity: false # use the ServiceAccount's cloud identity instead of `secret`
      caSecret: "" # existing Secret with the ca.crt of a private CA
    volumeClaim: "" # existing PersistentVolumeClaim
  serviceAccount: {} # annotations and labels of eventonight-backup, for workloadIdentity
  schedule: "0 3 * * *" # cron schedule of base backups, in UTC
  retentionDays: 14
  oplogIntervalSeconds: 60
  scratchSize: 10Gi # temporary disk space for dumps, oplog and images
  resources:
    requests: {cpu: 100m, memory: 192Mi}
    limits: {memory: 1Gi}

# Start a new installation from a backup. Its services run only after the restore has completed.
restore:
  enabled: false
  repository: {} # same fields as backup.repository, which is the default
  serviceAccount: {} # for eventonight-restore; the default is backup.serviceAccount
  targetTime: "" # such as 2027-01-02T21:30:00Z; the default is the latest state
  orphanedPayments: Refund # or List; applies to payments whose orders are not in the backup
  drill:
    # With a cron schedule, the installation restores repeatedly and never starts its services.
    schedule: ""
  timeoutSeconds: 21600
  scratchSize: 10Gi
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 1Gi}

# Address search in the event editor. Without a URL, organizers type addresses in.
geocoder:
  url: ""
  api: nominatim # or photon

# Google Wallet passes. Also set secrets.googleWallet.
googleWallet:
  issuerId: "" # in quotes, because YAML would round the number

# Object storage for uploaded images.
s3:
  enabled: true
  bucket: eventonight-media
  storage: {size: 20Gi, class: ""}
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 768Mi}
  # Used if `enabled` is false. The bucket must already exist.
  external:
    endpoint: "" # http(s)://host:port
    caSecret: "" # existing Secret with the ca.crt of a private CA

gateway:
  replicas: 2
  # Rate limit per client IP address and service route. Images get five times this limit.
  # The defaults allow for 500 guests on a venue's Wi-Fi. See docs/rate-limits.md.
  requestsPerSecond: 300
  burst: 600 # not below requestsPerSecond
  # Expose Keycloak's admin console and master realm at auth.<host>.
  identityAdmin: false
  # IP addresses or CIDRs of proxies whose X-Forwarded-For header is trusted. If set, rate limits
  # apply to the last IP address in that header.
  trustedProxies: []
  service:
    type: ClusterIP # or NodePort, LoadBalancer
    port: 80
    nodePort: null
    externalTrafficPolicy: null # Local preserves the client's IP address
    annotations: {}
  resources:
    requests: {cpu: 100m, memory: 64Mi}
    limits: {memory: 768Mi} # enough for 5,000 open sockets at 120 KB each

# The mail catcher, which receives all email unless mail.host is set.
portal:
  resources:
    requests: {cpu: 20m, memory: 96Mi}
    limits: {memory: 256Mi}

ingress:
  enabled: false
  className: ""
  annotations: {}

# An HTTPRoute to the gateway. Set either `className` or `parentRefs`.
gatewayAPI:
  enabled: false
  className: "" # create a Gateway of this class
  # The ports of its listeners. Traefik needs the ports of its entry points, by default 8000 and 8443.
  ports: {http: 80, https: 443}
  annotations: {} # of the created Gateway
  parentRefs: [] # attach to existing Gateways: [{name: ..., namespace: ..., sectionName: ...}]
  requestTimeout: 120s # allows long polling; "" if your controller does not support route timeouts

# The certificate of the Ingress or the created Gateway. Requires `scheme: https`.
tls:
  secretName: "" # an existing TLS Secret, or the Secret that cert-manager writes (gateway-tls)
  # If `name` is set, the chart requests the certificate from cert-manager.
  issuerRef: {name: "", kind: ClusterIssuer, group: cert-manager.io}

# A Cloudflare tunnel to the gateway, with the token from an existing Secret.
cloudflared:
  enabled: false
  replicas: 2
  tokenSecret: "" # key: token
  resources:
    requests: {cpu: 50m, memory: 64Mi}
    limits: {memory: 256Mi}

# Run a Job that loads demo users and events.
seed:
  enabled: false

networkPolicies:
  enabled: true
  # Additional NetworkPolicy egress rules, by component name.
  egress: {}

monitoring:
  # Create PodMonitors and a PrometheusRule. Requires the Prometheus Operator's CRDs. For operator
  # metrics and alerts, also set serviceMonitor.enabled in the operator's chart.
  enabled: false
  rules: true # alerts
  dashboards: true # ConfigMaps with the label that Grafana's sidecar looks for
  # Base URL for runbook links, to which docs/alerts/... is appended. Example:
  # https://git.example/etn/blob/main/
  runbooks: ""
  interval: 15s # scrape interval; a longer one can delay alerts beyond two minutes
  labels: {} # labels by which your Prometheus selects monitors and rules
  # In-cluster URL of your Prometheus, such as http://prometheus-operated.monitoring:9090. Used by
  # the sale health page and by `kubectl etn status --tonight`.
  prometheus: ""
  consoles: {} # links shown on the sale health page, such as {Grafana: https://...}
  otlp: "" # OTLP/HTTP endpoint for traces, such as http://collector.monitoring:4318
  # Namespaces that the NetworkPolicies allow to scrape metrics.
  namespaceSelector:
    matchLabels: {kubernetes.io/metadata.name: monitoring}

# Bundled Prometheus and Alertmanager, which need no CRDs. They use the `rules`, `runbooks`,
# `interval` and `dashboards` settings of `monitoring`, even if monitoring.enabled is false.
prometheus:
  enabled: false
  retention: 15d
  storage: {size: 10Gi, class: ""}
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 1Gi}

# Receivers of firing and resolved alerts. Notifications for an alert are sent at most every 15
# seconds and repeated after four hours.
alertmanager:
  mailTo: [] # email addresses; uses the SMTP settings in `mail`
  webhook: "" # URL that receives Alertmanager's webhook payload
  # URL of a dead man's switch, which receives the always-firing Watchdog alert about once a minute.
  watchdogWebhook: ""
  storage: {size: 1Gi, class: ""} # stores silences
  resources:
    requests: {cpu: 10m, memory: 32Mi}
    limits: {memory: 128Mi}

# Topology spread policy: ScheduleAnyway or DoNotSchedule. The services always use ScheduleAnyway.
spread: ScheduleAnyway
# Anti-affinity of MongoDB and RabbitMQ members: Required (one node per member) or Preferred.
memberAntiAffinity: Required

# Settings for all pods, including the services. Override them in <component>.pod,
# serviceDefaults.pod or services.<name>.pod; see docs/guides/customize-pods.md.
pod:
  annotations: {}
  labels: {}
  env: []
  nodeSelector: {}
  tolerations: []
  affinity: {}
  # zoneSpread: Preferred # or Required; the default is None, but Preferred for replicated stores
  priorityClassName: ""
  securityContext: {} # replaces the default user and group IDs; on OpenShift: {runAsNonRoot: true}

# Overrides of spec.abuseProtection (see docs/crd.md). requireVerifiedEmail and requireSellerApproval
# are true unless the demo is seeded.
abuseProtection: {}
