# Development profile for one node with 2 cores and 8 GiB. Nothing is replicated.
# The gateway uses node port 30080, which manifests/kind.yaml maps to localhost.
host: localhost:30080
deletionPolicy: Delete
allowSingleMember: true
# Allow additional MongoDB or RabbitMQ members to share the single node.
memberAntiAffinity: Preferred

mail:
  showCaught: true

abuseProtection:
  requireSellerApproval: false

legal:
  contactEmail: hello@night.example

serviceDefaults:
  replicas: 1
  resources:
    requests: {cpu: 25m, memory: 112Mi}
    limits: {memory: 320Mi}

services:
  media:
    resources:
      requests: {cpu: 25m, memory: 112Mi}
      limits: {memory: 1536Mi}
  frontend:
    resources:
      requests: {cpu: 10m, memory: 80Mi}
      limits: {memory: 160Mi}

mongodb:
  members: 1
  cacheGB: 0.25
  oplogMB: 200
  storage: {size: 2Gi}
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 768Mi}

rabbitmq:
  nodes: 1
  memoryMB: 384
  diskFreeMB: 200
  storage: {size: 1Gi}
  resources:
    requests: {cpu: 100m, memory: 192Mi}
    limits: {memory: 640Mi}

keycloak:
  replicas: 1
  # TieredStopAtLevel=1 speeds up startup but makes sign-ins use more CPU.
  heap: -Xms128m -Xmx400m -XX:TieredStopAtLevel=1
  resources:
    requests: {cpu: 100m, memory: 512Mi}
    limits: {memory: 992Mi}

postgres:
  storage: {size: 1Gi}
  resources:
    requests: {cpu: 50m, memory: 64Mi}
    limits: {memory: 256Mi}

s3:
  storage: {size: 2Gi}
  resources:
    requests: {cpu: 50m, memory: 128Mi}
    limits: {memory: 448Mi}

portal:
  resources:
    requests: {cpu: 20m, memory: 80Mi}
    limits: {memory: 128Mi}

payments:
  resources:
    requests: {cpu: 20m, memory: 80Mi}
    limits: {memory: 128Mi}

gateway:
  replicas: 1
  service:
    type: NodePort
    nodePort: 30080
    externalTrafficPolicy: Local
  resources:
    requests: {cpu: 50m, memory: 48Mi}
    limits: {memory: 192Mi}

backup:
  resources:
    requests: {cpu: 10m, memory: 128Mi}

restore:
  resources:
    requests: {cpu: 10m, memory: 128Mi}

# Used by `make kind-up monitoring=1`.
prometheus:
  storage: {size: 2Gi}
  resources:
    requests: {cpu: 10m, memory: 128Mi}
    limits: {memory: 512Mi}

seed:
  enabled: true
