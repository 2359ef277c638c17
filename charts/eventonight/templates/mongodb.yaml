{{- if .Values.mongodb.enabled }}
{{- $component := list . "mongodb" }}
{{- $v := .Values.mongodb }}
{{- $protectsQuorum := include "etn.protectsQuorum" . }}
{{- if $protectsQuorum }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "etn.metadata" $component | nindent 2 }}
data:
  mongodb.pl: |
    {{- .Files.Get "files/members/mongodb.pl" | nindent 4 }}
---
{{- end }}
apiVersion: v1
kind: Service
metadata:
  {{- include "etn.metadata" $component | nindent 2 }}
spec:
  clusterIP: None
  # Members must resolve each other's names before they are ready.
  publishNotReadyAddresses: true
  selector:
    {{- include "etn.selector" $component | nindent 4 }}
  ports:
  - {name: mongodb, port: 27017}
---
# `replicas` is unset because the operator scales the replica set, one member at a time.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "etn.metadata" $component | nindent 2 }}
spec:
  serviceName: mongodb
  selector:
    matchLabels:
      {{- include "etn.selector" $component | nindent 6 }}
  template:
    metadata:
      {{- include "etn.podMetadata" $component | nindent 6 }}
    spec:
      {{- include "etn.podSpec" (concat $component (list 999 "member")) | nindent 6 }}
      # On SIGTERM a primary steps down, which takes up to 15 s, and then flushes its data.
      # The preStop hook takes 10 to 70 s before that.
      terminationGracePeriodSeconds: {{ if $protectsQuorum }}120{{ else }}60{{ end }}
      containers:
      - name: mongod
        {{- include "etn.container" $component | nindent 8 }}
        command: [sh, -ec]
        args:
        - |
          # mongod requires a key file that only its own user can read.
          umask 077
          cp /run/secrets/mongodb/key /tmp/key
          # mongod resolves its own member name only once, so wait until DNS points at this pod.
          for _ in $(seq 90); do
            address=$(getent hosts "$HOSTNAME.mongodb.{{ .Release.Namespace }}.svc" | cut -d' ' -f1)
            if [ -n "$address" ] && grep -qwF "$address" /etc/hosts; then break; fi
            sleep 1
          done
          # The short transaction limit releases a crashed client's locks after 6 s instead of 60 s.
          exec mongod --dbpath=/data/db --bind_ip_all --port=27017 --nounixsocket \
            --replSet=rs0 --auth --keyFile=/tmp/key \
            --wiredTigerCacheSizeGB={{ $v.cacheGB }} --oplogSize={{ $v.oplogMB }} \
            --setParameter=transactionLifetimeLimitSeconds=6
        {{- include "etn.env" (append $component "etn.mongodb.env") | nindent 8 }}
        ports:
        - {name: mongodb, containerPort: 27017}
        {{- $probes := dict "ready" "mongodb" "delay" 10 }}
        {{- /* If the backup agent stops at the same time, its last pass still reads the oplog. */}}
        {{- $preStop := "sleep 10" }}
        {{- if $protectsQuorum }}
        {{- $script := "exec perl /etc/mongodb-eventonight/mongodb.pl" }}
        {{- $service := printf "mongodb.%s.svc:27017" .Release.Namespace }}
        {{- $_ := set $probes "command" (list "sh" "-c" (printf "%s ready $HOSTNAME.%s %s" $script $service $service)) }}
        {{- $preStop = printf "%s; %s stop $HOSTNAME.%s 60" $preStop $script $service }}
        {{- end }}
        lifecycle:
          preStop:
            exec:
              command: [sh, -c, {{ quote $preStop }}]
        {{- include "etn.tcpProbes" $probes | nindent 8 }}
        resources:
          {{- toYaml $v.resources | nindent 10 }}
        volumeMounts:
        - {name: data, mountPath: /data/db}
        - {name: tmp, mountPath: /tmp}
        - {name: key, mountPath: /run/secrets/mongodb, readOnly: true}
        {{- if $protectsQuorum }}
        - {name: scripts, mountPath: /etc/mongodb-eventonight, readOnly: true}
        {{- end }}
      volumes:
      {{- if $protectsQuorum }}
      - name: scripts
        configMap: {name: mongodb}
      {{- end }}
      - name: tmp
        emptyDir: {medium: Memory, sizeLimit: 16Mi}
      - name: key
        secret:
          secretName: {{ include "etn.secretName" (list . "mongodbKeyfile") }}
  volumeClaimTemplates:
  - metadata:
      name: data
    spec:
      {{- include "etn.volumeClaimSpec" . | nindent 6 }}
---
{{ include "etn.podDisruptionBudget" $component }}
{{- end }}

{{- define "etn.mongodb.env" -}}
# The upstream image enables TCMalloc's per-CPU caches, which crash on Linux 6.19 (SERVER-121912).
- {name: GLIBC_TUNABLES, value: glibc.pthread.rseq=1}
{{- end }}
