{{- if and .Values.keycloak.enabled .Values.postgres.enabled }}
{{- $component := list . "postgres" }}
{{- $v := .Values.postgres }}
apiVersion: v1
kind: Service
metadata:
  {{- include "etn.metadata" $component | nindent 2 }}
spec:
  selector:
    {{- include "etn.selector" $component | nindent 4 }}
  ports:
  - {name: postgres, port: 5432}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "etn.metadata" $component | nindent 2 }}
spec:
  serviceName: postgres
  replicas: 1
  selector:
    matchLabels:
      {{- include "etn.selector" $component | nindent 6 }}
  template:
    metadata:
      {{- include "etn.podMetadata" $component | nindent 6 }}
    spec:
      {{- include "etn.podSpec" (append $component 999) | nindent 6 }}
      terminationGracePeriodSeconds: 60
      initContainers:
      - name: initdb
        {{- include "etn.container" $component | nindent 8 }}
        command: [sh, -ec]
        args:
        - |
          if [ -e /data/cluster ]; then
            # fsGroup can make the directory group-writable, which PostgreSQL rejects.
            chmod 700 /data/cluster || true
            exit 0
          fi
          # Initialize in a temporary directory, so an interrupted initdb is repeated.
          rm -rf /data/new
          initdb -D /data/new -U "$OWNER" --pwfile=/run/secrets/postgres/password \
            --auth=scram-sha-256 --encoding=UTF8 --locale=C.UTF-8
          echo 'host all all all scram-sha-256' >>/data/new/pg_hba.conf
          mv /data/new /data/cluster
        env:
        {{- include "etn.secretEnv" (list . "OWNER" "keycloakDatabase" "username") | nindent 8 }}
        resources:
          {{- toYaml $v.resources | nindent 10 }}
        volumeMounts:
        - {name: data, mountPath: /data}
        - {name: tmp, mountPath: /tmp}
        - {name: owner, mountPath: /run/secrets/postgres, readOnly: true}
      containers:
      - name: postgres
        {{- include "etn.container" $component | nindent 8 }}
        command: [postgres, -D, /data/cluster, -h, "*", -k, /tmp, -c, shared_buffers=64MB]
        {{- include "etn.env" $component | nindent 8 }}
        ports:
        - {name: postgres, containerPort: 5432}
        lifecycle:
          preStop:
            exec:
              # After SIGTERM, PostgreSQL would wait for Keycloak's idle connections until it is
              # killed. SIGINT closes them.
              command: [sh, -c, kill -INT "$(head -n 1 /data/cluster/postmaster.pid)"]
        {{- include "etn.tcpProbes" (dict "ready" "postgres" "period" 1) | nindent 8 }}
        resources:
          {{- toYaml $v.resources | nindent 10 }}
        volumeMounts:
        - {name: data, mountPath: /data}
        - {name: tmp, mountPath: /tmp}
        - {name: shm, mountPath: /dev/shm}
      volumes:
      - name: tmp
        emptyDir: {sizeLimit: 64Mi}
      - name: shm
        emptyDir: {medium: Memory, sizeLimit: 64Mi}
      - name: owner
        secret:
          secretName: {{ include "etn.secretName" (list . "keycloakDatabase") }}
  volumeClaimTemplates:
  - metadata:
      name: data
    spec:
      {{- include "etn.volumeClaimSpec" . | nindent 6 }}
---
{{ include "etn.podDisruptionBudget" $component }}
{{- end }}
