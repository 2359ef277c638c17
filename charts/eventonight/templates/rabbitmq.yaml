{{- if .Values.rabbitmq.enabled }}
{{- $part := list . "rabbitmq" }}
{{- $v := .Values.rabbitmq }}
{{- /* Nodes whose pods are gone stay members: those that are left may be a minority, and pause. */}}
{{- $nodes := dig "spec" "replicas" 0 (lookup "apps/v1" "StatefulSet" .Release.Namespace "rabbitmq") | int }}
{{- if lt (int $v.nodes) $nodes }}
{{- fail (printf "rabbitmq.nodes: expected at least the %d that there are; docs/scale.md says how to take nodes out first" $nodes) }}
{{- end }}
{{- $claim := printf "data-rabbitmq-%d" (int $v.nodes) }}
{{- if lookup "v1" "PersistentVolumeClaim" .Release.Namespace $claim }}
{{- fail (printf "rabbitmq.nodes: expected as many as there were, since the volume %s is there; delete it if its node was taken out" $claim) }}
{{- end }}
{{- $domain := printf "rabbitmq-nodes.%s.svc.%s" .Release.Namespace .Values.clusterDomain }}
apiVersion: v1
kind: Service
metadata:
  {{- include "etn.meta" $part | nindent 2 }}
spec:
  selector:
    {{- include "etn.selector" $part | nindent 4 }}
  ports:
  - {name: amqp, port: 5672}
  - {name: management, port: 15672}
  - {name: metrics, port: 15692}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "etn.meta" (list . "rabbitmq-nodes") | nindent 2 }}
spec:
  clusterIP: None
  # Nodes find each other before they are ready.
  publishNotReadyAddresses: true
  selector:
    {{- include "etn.selector" $part | nindent 4 }}
  ports:
  - {name: epmd, port: 4369}
  - {name: distribution, port: 25672}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "etn.meta" $part | nindent 2 }}
automountServiceAccountToken: false
---
# Peer discovery reads the nodes' names; from RabbitMQ 4.1 on it needs no API any more.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "etn.meta" $part | nindent 2 }}
rules:
- apiGroups: [""]
  resources: [endpoints]
  resourceNames: [rabbitmq-nodes]
  verbs: [get]
- apiGroups: [""]
  resources: [events]
  verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "etn.meta" $part | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: rabbitmq
subjects:
- kind: ServiceAccount
  name: rabbitmq
  namespace: {{ .Release.Namespace }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "etn.meta" $part | nindent 2 }}
data:
  ordinals: {{ until (int $v.nodes) | join " " | quote }}
  enabled_plugins: |
    [rabbitmq_management,rabbitmq_prometheus,rabbitmq_peer_discovery_k8s,rabbitmq_consistent_hash_exchange].
  rabbitmq.conf: |
    cluster_name = {{ .Release.Name }}
    cluster_formation.peer_discovery_backend = rabbit_peer_discovery_k8s
    cluster_formation.k8s.host = kubernetes.default.svc.{{ .Values.clusterDomain }}
    cluster_formation.k8s.address_type = hostname
    cluster_formation.k8s.service_name = rabbitmq-nodes
    cluster_formation.k8s.hostname_suffix = .{{ $domain }}
    cluster_formation.target_cluster_size_hint = {{ $v.nodes }}
    cluster_partition_handling = pause_minority
    queue_leader_locator = balanced
    collect_statistics_interval = 5000
    log.console.level = warning
    vm_memory_high_watermark.absolute = {{ $v.memoryMB }}MB
    disk_free_limit.absolute = {{ $v.diskFreeMB }}MB
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "etn.meta" $part | nindent 2 }}
spec:
  serviceName: rabbitmq-nodes
  replicas: {{ $v.nodes }}
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "etn.selector" $part | nindent 6 }}
  template:
    metadata:
      {{- include "etn.podmeta" $part | nindent 6 }}
      annotations:
        # More nodes restart none: the first may still hold the only member of every queue.
        checksum/config: {{ omit $v "nodes" | toJson | sha256sum }}
    spec:
      {{- include "etn.pod" (concat $part (list 999 "member")) | replace "automountServiceAccountToken: false" "automountServiceAccountToken: true" | nindent 6 }}
      serviceAccountName: rabbitmq
      terminationGracePeriodSeconds: 120
      containers:
      - name: rabbitmq
        {{- include "etn.container" $part | nindent 8 }}
        command: [sh, -ec]
        args:
        - |
          # Erlang insists that the cookie is its own and nobody else's to read.
          umask 077
          cp /run/secrets/rabbitmq/cookie "$HOME/.erlang.cookie"
          cp /etc/rabbitmq-eventonight/rabbitmq.conf "$HOME/rabbitmq.conf"
          printf 'default_user = %s\ndefault_pass = %s\n' "$ADMIN_USERNAME" "$ADMIN_PASSWORD" >>"$HOME/rabbitmq.conf"
          unset ADMIN_USERNAME ADMIN_PASSWORD
          # A node that lost its volume would found a second broker: the others refuse one that they
          # still take for a member, and from 4.1 on the first pod asks nobody.
          [ -d "$RABBITMQ_MNESIA_BASE/$RABBITMQ_NODENAME" ] || for number in $(cat /etc/rabbitmq-eventonight/ordinals); do
            peer=rabbit@rabbitmq-$number.{{ $domain }}
            [ "$peer" != "$RABBITMQ_NODENAME" ] || continue
            members=$(timeout 30 rabbitmqctl --node "$peer" cluster_status 2>/dev/null) || continue
            case $members in *"$RABBITMQ_NODENAME"*)
              timeout 120 rabbitmqctl --node "$peer" forget_cluster_node "$RABBITMQ_NODENAME" ;;
            esac
            case $(rabbitmqctl version) in
              3.* | 4.0.*) ;;
              *) echo "cluster_formation.k8s.seed_node = $peer" >/var/lib/rabbitmq/seed.conf ;;
            esac
            break
          done
          # From the volume: a start that ends before it has joined leaves the node's folder there.
          [ ! -e /var/lib/rabbitmq/seed.conf ] || cat /var/lib/rabbitmq/seed.conf >>"$HOME/rabbitmq.conf"
          exec rabbitmq-server
        env:
        - name: POD_NAME
          valueFrom:
            fieldRef: {fieldPath: metadata.name}
        {{- include "etn.env" (list . "ADMIN_USERNAME" "rabbitmqAdmin" "username") | nindent 8 }}
        {{- include "etn.env" (list . "ADMIN_PASSWORD" "rabbitmqAdmin" "password") | nindent 8 }}
        - {name: HOME, value: /run/rabbitmq}
        - {name: LANG, value: C.UTF-8}
        - {name: RABBITMQ_NODENAME, value: rabbit@$(POD_NAME).{{ $domain }}}
        - {name: RABBITMQ_USE_LONGNAME, value: "true"}
        - {name: RABBITMQ_CONFIG_FILE, value: /run/rabbitmq/rabbitmq.conf}
        - {name: RABBITMQ_ENABLED_PLUGINS_FILE, value: /etc/rabbitmq-eventonight/enabled_plugins}
        - {name: RABBITMQ_MNESIA_BASE, value: /var/lib/rabbitmq/mnesia}
        - {name: RABBITMQ_GENERATED_CONFIG_DIR, value: /run/rabbitmq/generated}
        - {name: RABBITMQ_LOGS, value: "-"}
        - {name: RABBITMQ_LOG_BASE, value: /tmp}
        - {name: ERL_CRASH_DUMP_SECONDS, value: "0"}
        # Two schedulers that sleep when there is nothing to do, whatever the node's cores.
        - {name: RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS, value: +S 2:2 +sbwt none +sbwtdcpu none +sbwtdio none}
        ports:
        - {name: amqp, containerPort: 5672}
        - {name: management, containerPort: 15672}
        - {name: metrics, containerPort: 15692}
        - {name: epmd, containerPort: 4369}
        - {name: distribution, containerPort: 25672}
        # A node that waits for its majority closes AMQP but is alive.
        {{- include "etn.tcp" (dict "ready" "amqp" "live" "distribution" "delay" 10) | nindent 8 }}
        resources:
          {{- toYaml $v.resources | nindent 10 }}
        volumeMounts:
        - {name: data, mountPath: /var/lib/rabbitmq}
        - {name: run, mountPath: /run/rabbitmq}
        - {name: tmp, mountPath: /tmp}
        - {name: config, mountPath: /etc/rabbitmq-eventonight, readOnly: true}
        - {name: cookie, mountPath: /run/secrets/rabbitmq, readOnly: true}
      volumes:
      - name: run
        emptyDir: {medium: Memory, sizeLimit: 16Mi}
      - name: tmp
        emptyDir: {sizeLimit: 64Mi}
      - name: config
        configMap: {name: rabbitmq}
      - name: cookie
        secret:
          secretName: {{ include "etn.secret" (list . "rabbitmqCookie") }}
  volumeClaimTemplates:
  - metadata:
      name: data
    spec:
      {{- include "etn.claim" $v.storage | nindent 6 }}
---
{{ include "etn.budget" $part }}
{{- end }}
