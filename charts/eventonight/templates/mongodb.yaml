{{- if .Values.mongodb.enabled }}
{{- $part := list . "mongodb" }}
{{- $v := .Values.mongodb }}
apiVersion: v1
kind: Service
metadata:
  {{- include "etn.meta" $part | nindent 2 }}
spec:
  clusterIP: None
  # Members find each other before they are ready.
  publishNotReadyAddresses: true
  selector:
    {{- include "etn.selector" $part | nindent 4 }}
  ports:
  - {name: mongodb, port: 27017}
---
# Starts with one pod. The number of replicas is the operator's, which adds and removes members of
# the replica set one at a time.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "etn.meta" $part | nindent 2 }}
spec:
  serviceName: mongodb
  selector:
    matchLabels:
      {{- include "etn.selector" $part | nindent 6 }}
  template:
    metadata:
      {{- include "etn.podmeta" $part | nindent 6 }}
    spec:
      {{- include "etn.pod" (concat $part (list 999 "member")) | nindent 6 }}
      # A primary steps down on SIGTERM, which takes up to 15 s, and then writes what is left.
      terminationGracePeriodSeconds: 60
      containers:
      - name: mongod
        {{- include "etn.container" $part | nindent 8 }}
        command: [sh, -ec]
        args:
        - |
          # mongod insists that the key is its own and nobody else's to read.
          umask 077
          cp /run/secrets/mongodb/key /tmp/key
          # mongod looks for itself among the members once, by a name that DNS learns after the pod's start.
          for _ in $(seq 90); do
            address=$(getent hosts "$HOSTNAME.mongodb.{{ .Release.Namespace }}.svc" | cut -d' ' -f1)
            if [ -n "$address" ] && grep -qwF "$address" /etc/hosts; then break; fi
            sleep 1
          done
          # What a client that died left open must not hold up others for a minute.
          exec mongod --dbpath=/data/db --bind_ip_all --port=27017 --nounixsocket \
            --replSet=rs0 --auth --keyFile=/tmp/key \
            --wiredTigerCacheSizeGB={{ $v.cacheGB }} --oplogSize={{ $v.oplogMB }} \
            --setParameter=transactionLifetimeLimitSeconds=6
        ports:
        - {name: mongodb, containerPort: 27017}
        {{- include "etn.tcp" (dict "ready" "mongodb" "delay" 10) | nindent 8 }}
        resources:
          {{- toYaml $v.resources | nindent 10 }}
        volumeMounts:
        - {name: data, mountPath: /data/db}
        - {name: tmp, mountPath: /tmp}
        - {name: key, mountPath: /run/secrets/mongodb, readOnly: true}
      volumes:
      - name: tmp
        emptyDir: {medium: Memory, sizeLimit: 16Mi}
      - name: key
        secret:
          secretName: {{ include "etn.secret" (list . "mongodbKeyfile") }}
  volumeClaimTemplates:
  - metadata:
      name: data
    spec:
      {{- include "etn.claim" $v.storage | nindent 6 }}
---
{{ include "etn.budget" $part }}
{{- end }}
