# The operator keeps the EvenToNight resources of the namespace it is installed in.

# Two replicas: one leads, the other takes over within 20 s.
replicas: 2

image:
  repository: eventonight
  tag: ""  # the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: []

crd:
  # Made and upgraded with the first release of this chart in the cluster, used by all others, and
  # kept when it is uninstalled. False where this release may not look at definitions at all.
  install: true

clusterRole:
  # Lets the operator look at EvenToNights of other namespaces and at the uid of kube-system. False where
  # this release may not allow it: then what an earlier resource left is refused until somebody says that
  # its owner is gone.
  create: true

logLevel: info  # debug, info, warning or error

resources:
  requests: {cpu: 50m, memory: 128Mi}
  limits: {memory: 256Mi}

podDisruptionBudget:
  enabled: true
  minAvailable: 1

networkPolicy:
  # Lets in only probes and whoever reads metrics; lets out whatever it has to reach.
  enabled: true
  metricsFrom:  # peers of a NetworkPolicy; none: no pod at all
  - namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: monitoring}
  - podSelector:  # with prometheus.enabled of the chart eventonight
      matchLabels: {app.kubernetes.io/name: prometheus, app.kubernetes.io/part-of: eventonight}

externalMetrics:
  # Lets services be scaled by `autoscaling.metrics`: the operator serves external.metrics.k8s.io. A cluster has
  # one server of it: leave this off where KEDA or a Prometheus adapter is that one, and in every release but one.
  enabled: false

serviceMonitor:
  enabled: false
  interval: 15s
  labels: {}

nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}
podLabels: {}
