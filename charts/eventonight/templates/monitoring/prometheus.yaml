{{/* The operator's own chart tells the Prometheus operator of it. */}}
{{- define "etn.prometheus.targets" -}}
{{ include "etn.targets" . }}
eventonight-operator: http
alertmanager: http
{{- end }}

{{- define "etn.prometheus.files" -}}
{{- $v := .Values.monitoring -}}
prometheus.yaml: |
  global:
    scrape_interval: {{ $v.interval }}
    evaluation_interval: {{ $v.interval }}
  rule_files: [rules.yaml]
  alerting:
    alertmanagers:
    - static_configs:
      - targets: ["alertmanager:9093"]
  scrape_configs:
  {{- range $name, $_ := include "etn.prometheus.targets" . | fromYaml }}
  - job_name: {{ $name }}
    dns_sd_configs:
    - names: [_metrics._tcp.{{ $name }}-metrics.{{ $.Release.Namespace }}.svc.{{ $.Values.clusterDomain }}.]
      refresh_interval: 5s
    relabel_configs:
    - {target_label: namespace, replacement: {{ quote $.Release.Namespace }}}
  {{- end }}
rules.yaml: |
  groups:
  {{- if $v.rules }}{{ include "etn.rules" . | indent 2 }}{{ end }}
{{- end }}

{{- if .Values.prometheus.enabled }}
{{- $part := list . "prometheus" }}
{{- $v := .Values.prometheus }}
{{- $files := include "etn.prometheus.files" . }}
apiVersion: v1
kind: Service
metadata:
  {{- include "etn.meta" $part | nindent 2 }}
spec:
  selector:
    {{- include "etn.selector" $part | nindent 4 }}
  ports:
  - {name: http, port: 9090}
{{- range $name, $port := include "etn.prometheus.targets" . | fromYaml }}
---
# Pods are discovered by DNS, for which Prometheus needs no rights in the cluster.
apiVersion: v1
kind: Service
metadata:
  {{- include "etn.meta" (list $ (printf "%s-metrics" $name)) | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ include "etn.peer" (trimPrefix "eventonight-" $name) }}
  ports:
  - {name: metrics, port: 9090, targetPort: {{ $port }}}
{{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "etn.meta" $part | nindent 2 }}
data:
  {{- $files | nindent 2 }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "etn.meta" $part | nindent 2 }}
spec:
  serviceName: prometheus
  replicas: 1
  selector:
    matchLabels:
      {{- include "etn.selector" $part | nindent 6 }}
  template:
    metadata:
      {{- include "etn.podmeta" $part | nindent 6 }}
      annotations:
        checksum/configuration: {{ sha256sum $files }}
    spec:
      {{- include "etn.pod" (append $part 65534) | nindent 6 }}
      containers:
      - name: prometheus
        {{- include "etn.container" $part | nindent 8 }}
        command:
        - prometheus
        - --config.file=/configuration/prometheus.yaml
        - --storage.tsdb.path=/prometheus
        - --storage.tsdb.retention.time={{ $v.retention }}
        # Compaction needs the rest of the volume.
        - --storage.tsdb.retention.size={{ mulf (include "etn.amount" $v.storage.size) 0.8 | int64 }}B
        - --enable-feature=exemplar-storage
        - --log.level=warn
        ports:
        - {name: http, containerPort: 9090}
        {{- include "etn.monitoring.probes" . | nindent 8 }}
        resources:
          {{- toYaml $v.resources | nindent 10 }}
        volumeMounts:
        - {name: configuration, mountPath: /configuration}
        - {name: data, mountPath: /prometheus}
      volumes:
      - name: configuration
        configMap: {name: prometheus}
  volumeClaimTemplates:
  - metadata:
      name: data
    spec:
      {{- include "etn.claim" $v.storage | nindent 6 }}
---
{{ include "etn.budget" $part }}
{{- end }}
