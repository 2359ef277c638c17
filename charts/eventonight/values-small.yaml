# Production profile for one club on one node with 2 cores and 8 GiB. Nothing is replicated.
# Copy this file to values.yaml and adapt the first part; see docs/small-site.md.

production:
  enabled: true
host: night.example
scheme: https

ingress:
  enabled: true
  className: traefik # kubectl get ingressclasses
tls:
  issuerRef: {name: letsencrypt} # kubectl get clusterissuers
gateway:
  replicas: 1
  trustedProxies: [10.244.0.0/16] # the IP range of the ingress controller's pods
  resources:
    requests: {cpu: 25m, memory: 64Mi}

payments:
  provider: stripe
mail:
  host: smtp.example
  port: 587
  encryption: StartTLS
  sender: hello@night.example
secrets:
  payments: stripe
  mail: smtp

backup:
  enabled: true
  repository:
    passwordSecret: backup-password
    s3: {endpoint: "https://s3.example", bucket: night-backups, secret: backup-s3}
  resources:
    requests: {cpu: 25m, memory: 128Mi}

alertmanager:
  mailTo: [on-call@night.example]
  # Prometheus stops with the node, so only an outside service can report that the node is down.
  watchdogWebhook: https://heartbeat.example/ping

# The rest needs no change.
allowSingleMember: true

serviceDefaults:
  replicas: 1
  resources:
    requests: {cpu: 25m, memory: 128Mi}

services:
  media:
    resources:
      requests: {cpu: 25m, memory: 128Mi}
      limits: {memory: 1536Mi}
  ticketing:
    resources:
      requests: {cpu: 25m, memory: 192Mi}
      limits: {memory: 384Mi}

mongodb:
  members: 1
  cacheGB: 0.25
  storage: {size: 10Gi}
  resources:
    requests: {cpu: 100m, memory: 512Mi}
    limits: {memory: 1Gi}

rabbitmq:
  nodes: 1
  memoryMB: 384
  storage: {size: 5Gi}
  resources:
    requests: {cpu: 50m, memory: 256Mi}
    limits: {memory: 768Mi}

keycloak:
  replicas: 1
  heap: -Xms128m -Xmx400m
  resources:
    requests: {cpu: 100m, memory: 640Mi}

postgres:
  resources:
    requests: {cpu: 25m, memory: 96Mi}

s3:
  storage: {size: 10Gi}
  resources:
    requests: {cpu: 25m, memory: 192Mi}

prometheus:
  enabled: true
  storage: {size: 5Gi}
  resources:
    requests: {cpu: 25m, memory: 192Mi}

restore:
  resources:
    requests: {cpu: 25m, memory: 128Mi}
