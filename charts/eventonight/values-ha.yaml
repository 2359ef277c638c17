# Three nodes or more: three members of MongoDB and RabbitMQ, each on a node of its own, and two
# replicas of every service, of Keycloak and of the gateway. This chart runs three parts once, and
# while the node of one is away its work stands still: Keycloak's PostgreSQL (nobody signs in), the S3
# server (no pictures) and the landing page with its mail catcher. External ones (`postgres.external`,
# `s3.external`, `mail.host`) are rid of that.
memberAntiAffinity: Required

serviceDefaults:
  replicas: 2
  resources:
    requests: {cpu: 250m, memory: 192Mi}
    limits: {memory: 512Mi}

mongodb:
  members: 3
  cacheGB: 1
  storage: {size: 50Gi}
  resources:
    requests: {cpu: 500m, memory: 2Gi}
    limits: {memory: 3Gi}

rabbitmq:
  nodes: 3
  memoryMB: 1024
  resources:
    requests: {cpu: 500m, memory: 1Gi}
    limits: {memory: 2Gi}

# By it, replicas of notifications tell each other at once; without it, within seconds.
redis:
  enabled: true

keycloak:
  replicas: 2

gateway:
  replicas: 2
  # While the other is away, one has the sockets of both pods of notifications.
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 1536Mi}
