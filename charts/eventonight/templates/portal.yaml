{{- if include "etn.hasMailCatcher" . }}
{{- $component := list . "portal" }}
# The mail catcher. It receives all outgoing email unless mail.host is set.
apiVersion: v1
kind: Service
metadata:
  {{- include "etn.metadata" $component | nindent 2 }}
spec:
  selector:
    {{- include "etn.selector" $component | nindent 4 }}
  ports:
  - {name: http, port: 8079}
  - {name: smtp, port: 1025}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "etn.metadata" $component | nindent 2 }}
spec:
  replicas: 1
  selector:
    matchLabels:
      {{- include "etn.selector" $component | nindent 6 }}
  template:
    metadata:
      {{- include "etn.podMetadata" $component | nindent 6 }}
    spec:
      {{- include "etn.podSpec" (append $component 10001) | nindent 6 }}
      containers:
      - name: portal
        {{- include "etn.container" (list . "product") | nindent 8 }}
        command:
        - python
        - -m
        - simulators
        - mail
        - --bind=0.0.0.0
        - --port=8079
        - --smtp=1025
        {{- range (include "etn.product" . | fromYaml).services }}
        {{- if eq .name "notifications" }}
        - --reports-url=http://notifications:{{ .port }}/mail-reports
        {{- end }}
        {{- end }}
        - --state=/tmp/portal
        {{- include "etn.env" $component | nindent 8 }}
        ports:
        - {name: http, containerPort: 8079}
        - {name: smtp, containerPort: 1025}
        startupProbe:
          httpGet: {path: /health, port: http}
          periodSeconds: 2
          timeoutSeconds: 3
          failureThreshold: 60
        readinessProbe:
          httpGet: {path: /health, port: http}
          periodSeconds: 5
          timeoutSeconds: 3
        livenessProbe:
          httpGet: {path: /health, port: http}
          periodSeconds: 10
          timeoutSeconds: 5
          failureThreshold: 6
        resources:
          {{- toYaml .Values.portal.resources | nindent 10 }}
        volumeMounts:
        - {name: tmp, mountPath: /tmp}
      volumes:
      - name: tmp
        emptyDir: {sizeLimit: 1Gi}
---
{{ include "etn.podDisruptionBudget" $component }}
{{- end }}
