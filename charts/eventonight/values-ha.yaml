# Production profile for three or more nodes. MongoDB and RabbitMQ have three members on
# separate nodes. The services, Keycloak and the gateway have two replicas each.
#
# Two single points of failure remain: PostgreSQL (sign-in) and the S3 server (images). Replace them
# using `postgres.cloudNativePG` and `s3.external`; see docs/high-availability.md.

# Requires HTTPS, Stripe, an SMTP server, backups and monitoring; see docs/install.md.
production:
  enabled: true

allowSingleMember: false
memberAntiAffinity: Required

serviceDefaults:
  replicas: 2
  resources:
    requests: {cpu: 250m, memory: 192Mi}
    limits: {memory: 512Mi}

mongodb:
  members: 3
  cacheGB: 2
  storage: {size: 50Gi}
  resources:
    requests: {cpu: 500m, memory: 3Gi}
    limits: {memory: 4Gi}

rabbitmq:
  nodes: 3
  memoryMB: 1024
  resources:
    requests: {cpu: 500m, memory: 1Gi}
    limits: {memory: 2Gi}

# Redis delivers real-time updates between notifications replicas immediately, instead of in
# seconds.
redis:
  enabled: true

keycloak:
  replicas: 2

gateway:
  replicas: 2
  # Sized so that one gateway replica can hold the sockets of both notifications pods.
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 1536Mi}
