# Applied after values-dev.yaml and values-ha.yaml. It fits the replicas of the high availability
# profile on one machine with two cores.
production: {enabled: false}
seed: {enabled: false}
abuseProtection:
  requireVerifiedEmail: false
  requireSellerApproval: false
  messagesPer10Seconds: 1000000
  unansweredMessagesPerDay: 1000000

serviceDefaults:
  resources:
    requests: {cpu: 25m, memory: 112Mi}

mongodb:
  cacheGB: 0.25
  storage: {size: 2Gi}
  resources:
    requests: {cpu: 100m, memory: 256Mi}

rabbitmq:
  resources:
    requests: {cpu: 100m, memory: 192Mi}

gateway:
  service: {externalTrafficPolicy: Cluster}
  resources:
    requests: {cpu: 50m, memory: 48Mi}

# These components stand in for replicated or external systems, so they run on the control plane.
postgres: &protected
  pod:
    nodeSelector: {topology.kubernetes.io/zone: zone-a}
  resources:
    requests: {cpu: 20m}
s3: *protected
payments: *protected
portal: *protected
