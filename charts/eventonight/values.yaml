# Every value with its default. values-dev.yaml is for one small machine, values-ha.yaml for three
# nodes or more. The operator (chart eventonight-operator) has to be installed in the namespace
# first. One release per namespace: parts are called by plain names such as `mongodb`.

# The host that people type, with its port where that is not the scheme's own. Services answer at
# <service>.<host> and <host>/api/<service>, Keycloak at auth.<host>.
host: eventonight.example
scheme: http

# What the cluster's DNS calls itself.
clusterDomain: cluster.local

# No image's entrypoint is used, so any image with the program on its PATH does.
images:
  product: eventonight:0.1.0 # services, landing page, demo
  mongodb: mongo:7.0
  rabbitmq: rabbitmq:4.1-management # the plain image turns off the counts that the operator reads
  keycloak: quay.io/keycloak/keycloak:26.7.3
  postgres: postgres:15
  redis: redis:7.4
  s3: chrislusf/seaweedfs:4.48
  gateway: traefik:v3.7
  cloudflared: cloudflare/cloudflared:2026.10.0
  prometheus: prom/prometheus:v3.5.0
  alertmanager: prom/alertmanager:v0.28.1
imagePullPolicy: IfNotPresent
imagePullSecrets: [] # [{name: ...}]

# The resource's own switches.
deletionPolicy: Retain # or Delete: what the operator made in broker, realm and databases goes, too
driftPolicy: Enforce # or Report
adoptionPolicy: IfMatching # or Never, Always
allowSingleMember: false # databases of one member, which survive nothing

# Pods of every service that says nothing else by name under `services`. `kubectl scale etn/...`
# changes these replicas, too.
serviceDefaults:
  replicas: 1
  resources:
    requests: {cpu: 100m, memory: 160Mi}
    limits: {memory: 384Mi}

# By service name: image, replicas or autoscaling {minReplicas, maxReplicas,
# targetCPUUtilizationPercentage, metrics}, podDisruptionBudget {minAvailable}, resources; see
# `kubectl explain etn.spec.services`.
# services:
#   events:
#     autoscaling: {minReplicas: 2, maxReplicas: 6}
#   interactions: # needs externalMetrics.enabled of the operator's chart
#     autoscaling: {minReplicas: 1, maxReplicas: 4, metrics: [{name: queueDepth, target: 1000}]}
services:
  # Pictures are decoded in processes of its own, two at once at most.
  media:
    resources:
      requests: {cpu: 100m, memory: 192Mi}
      limits: {memory: 2Gi}

# What the realm is like, on top of the product's roles and clients; see `kubectl explain
# etn.spec.identity.realm`.
realm: {}

# Where Keycloak sends its mail through. Without a host, the landing page's mail catcher keeps it.
mail:
  host: ""
  port: 25
  encryption: None # StartTLS, usual at port 587, or TLS, at 465; a login needs one of them
  sender: hello@eventonight.example
  # Whether everybody may read what was caught, at mail.<host>, and so set any account's password.
  showCaught: false

# Existing Secrets to use in place of those that the chart makes once, at random, and keeps over
# upgrades and uninstallation. External parts need theirs named here.
secrets:
  mongodbAdmin: "" # username, password
  mongodbKeyfile: "" # key
  rabbitmqAdmin: "" # username, password
  rabbitmqCookie: "" # cookie
  keycloakAdmin: "" # username, password
  keycloakDatabase: "" # username, password
  s3: "" # accessKey, secretKey
  redis: "" # username, password; an external Redis may ask for none
  payments: "" # secretKey, webhookSecret; Stripe's are needed with payments.provider stripe
  wallet: "" # tls.crt, tls.key of an Apple pass type; without it tickets are PDF only
  mail: "" # username, password at mail.host; without it nobody logs in there

mongodb:
  enabled: true
  members: 3 # 1, 3, 5 or 7; the operator adds and removes one at a time
  cacheGB: 0.25 # WiredTiger's share of the memory limit
  oplogMB: 1024
  storage: {size: 20Gi, class: ""}
  resources:
    requests: {cpu: 250m, memory: 512Mi}
    limits: {memory: 1Gi}
  # With enabled false: what the replica set calls itself, and every member of it as host:port.
  external:
    replicaSet: "" # rs0
    hosts: []
    # Encrypted, and only to members whose certificates are of their names. caSecret is an existing
    # Secret with ca.crt, the authorities that vouch for them; without it, those of the image do.
    tls: false
    caSecret: ""

rabbitmq:
  enabled: true
  nodes: 3 # 1, 3, 5 or 7; for fewer than there are, see docs/scale.md
  memoryMB: 512 # publishers are held back above it
  diskFreeMB: 500 # or below that
  storage: {size: 10Gi, class: ""}
  resources:
    requests: {cpu: 250m, memory: 512Mi}
    limits: {memory: 1Gi}
  # With enabled false.
  external:
    managementURL: "" # http(s)://host:port
    url: "" # amqp(s)://host:port
    caSecret: "" # existing Secret with ca.crt, for certificates that no public authority signed

keycloak:
  enabled: true
  replicas: 2
  # Whether images.keycloak is built from keycloak.Dockerfile. A pod of any other image builds
  # Keycloak for PostgreSQL before it starts, which takes a core 15 s.
  prebuilt: false
  heap: -Xms256m -Xmx512m
  resources:
    requests: {cpu: 500m, memory: 768Mi}
    limits: {memory: 1280Mi}
  # With enabled false. It has to take <scheme>://auth.<host> for its own address.
  external:
    url: ""
    caSecret: "" # as in rabbitmq.external

# Keycloak's database.
postgres:
  enabled: true
  storage: {size: 5Gi, class: ""}
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 512Mi}
  # With enabled false.
  external:
    host: ""
    port: 5432
    database: keycloak
    # Encrypted, and only to a server whose certificate is of its name: one that Java's own list of
    # authorities vouches for, or those of ca.crt in an existing Secret.
    tls: false
    caSecret: ""

# A cache and a meeting point, never a store: it may be lost at any time. With several replicas of
# notifications, what happens reaches everybody at once by it, and within seconds otherwise. Where
# there is one, here or elsewhere, every service is told of it and may reach it.
redis:
  enabled: false
  memoryMB: 128
  resources:
    requests: {cpu: 50m, memory: 32Mi}
    limits: {memory: 256Mi}
  # With enabled false.
  external:
    url: "" # redis(s)://host:port/database; user and password are in secrets.redis
    caSecret: "" # as in rabbitmq.external, of rediss://

# Who takes the money for tickets: stripe; simulated, which says so on its page and on every ticket, as
# no money moves; or none, where tickets are good at once and unpaid. Stripe has to be told to send its
# events to <scheme>://ticketing.<host>/webhooks/stripe.
payments:
  provider: simulated
  # Of the simulation.
  resources:
    requests: {cpu: 20m, memory: 80Mi}
    limits: {memory: 256Mi}

# The web app's map. It has coasts and the nights' places, and asks nobody; with the address of a tile, like
# https://tiles.example/{z}/{x}/{y}.png (256 pixels), it shows those, and browsers may ask that host, too.
map:
  tiles: ""
  attribution: "" # whom it names as their source; most want that

# Pictures.
s3:
  enabled: true
  bucket: eventonight-media
  storage: {size: 20Gi, class: ""}
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 768Mi}
  # With enabled false. The bucket has to be there.
  external:
    endpoint: "" # http(s)://host:port
    caSecret: "" # as in rabbitmq.external

gateway:
  replicas: 2
  # Per client address and route of a service; five times that for pictures.
  requestsPerSecond: 100
  burst: 200 # not below requestsPerSecond
  # Whether auth.<host> has Keycloak's administration (/admin and the realm master), too.
  identityAdmin: false
  # Addresses of the proxies in front, whose X-Forwarded-For is believed. With any, the limits
  # count the last address in it.
  trustedProxies: []
  service:
    type: ClusterIP # or NodePort, LoadBalancer
    port: 80
    nodePort: null
    externalTrafficPolicy: null # Local keeps the client's address
    annotations: {}
  resources:
    requests: {cpu: 100m, memory: 64Mi}
    limits: {memory: 768Mi} # 120 KB for each open socket: 5,000 of them

# Catches mail where no server is named.
portal:
  resources:
    requests: {cpu: 20m, memory: 96Mi}
    limits: {memory: 256Mi}

ingress:
  enabled: false
  className: ""
  annotations: {}
  tlsSecret: ""

# A Cloudflare tunnel to the gateway, with the token from an existing Secret.
cloudflared:
  enabled: false
  replicas: 2
  tokenSecret: "" # key: token
  resources:
    requests: {cpu: 50m, memory: 64Mi}
    limits: {memory: 256Mi}

# Brings demo people and events in, once.
seed:
  enabled: false

networkPolicies:
  enabled: true
  # Further ways out, by part: lists of NetworkPolicy egress rules.
  egress: {}

monitoring:
  # PodMonitors and alerts, for the Prometheus operator, whose CRDs the cluster needs. The operator's own
  # chart has a switch like it, serviceMonitor.enabled: what is told of the operator needs that, too.
  enabled: false
  rules: true # alerts
  dashboards: true # ConfigMaps with the label that Grafana's sidecar looks for
  # Where people read docs/alerts: what its address has before docs/, such as https://git.example/etn/blob/main/
  runbooks: ""
  interval: 15s # with a longer one, alerts come later than two minutes after a fault
  labels: {} # that the Prometheus in charge selects by
  # Address of that Prometheus inside the cluster, http://prometheus-operated.monitoring:9090, say. The web app's
  # page about tonight's sale asks it, and `kubectl etn status --tonight`; it leads on to the consoles: {Grafana: https://...}.
  prometheus: ""
  consoles: {}
  otlp: "" # where services send traces, by OTLP over HTTP: http://collector.monitoring:4318, say
  # Who may read measures, as a NetworkPolicy peer's namespaceSelector.
  namespaceSelector:
    matchLabels: {kubernetes.io/metadata.name: monitoring}

# A Prometheus and an Alertmanager of the installation's own, for a cluster that has none; they need no CRDs.
# Rules, runbooks, interval and dashboards are those of `monitoring`, whose own switch can stay off.
prometheus:
  enabled: false
  retention: 15d
  storage: {size: 10Gi, class: ""}
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 1Gi}

# Whom it tells when an alert begins and ends: per alert at most every 15 seconds, and again after four hours.
alertmanager:
  mailTo: [] # addresses; sent through `mail`
  webhook: "" # http(s)://..., gets Alertmanager's JSON
  storage: {size: 1Gi, class: ""} # silences
  resources:
    requests: {cpu: 10m, memory: 32Mi}
    limits: {memory: 128Mi}

# How pods of one part are spread over nodes: ScheduleAnyway or DoNotSchedule. Services always take the first.
spread: ScheduleAnyway
# Whether members of MongoDB and RabbitMQ must be on nodes of their own (Required, so that as many
# nodes as members are needed), or should be where that is possible (Preferred).
memberAntiAffinity: Required
# Of all pods, those of the services too.
nodeSelector: {}
tolerations: []

# Overrides of spec.abuseProtection (see docs/crd.md). requireVerifiedEmail is true unless the demo is seeded.
abuseProtection: {}
