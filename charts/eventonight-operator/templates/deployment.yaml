{{- include "operator.checks" . -}}
{{- $pod := .Values.pod -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "operator.name" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "operator.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  revisionHistoryLimit: 3
  selector:
    matchLabels: {{- include "operator.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (include "operator.labels" . | fromYaml) ($pod.labels | default dict) | toYaml | nindent 8 }}
      {{- with $pod.annotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ include "operator.name" . }}
      automountServiceAccountToken: true
      enableServiceLinks: false
      # Leaves time to remove finalizers when the namespace is being deleted.
      terminationGracePeriodSeconds: 45
      {{- $security := $pod.securityContext | default (dict "runAsUser" 10001 "runAsGroup" 10001 "fsGroup" 10001) }}
      securityContext: {{ merge (deepCopy $security) (dict "runAsNonRoot" true "seccompProfile" (dict "type" "RuntimeDefault")) | toJson }}
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels: {{- include "operator.selector" . | nindent 12 }}
      {{- with get (dict "Preferred" "ScheduleAnyway" "Required" "DoNotSchedule") ($pod.zoneSpread | default "None") }}
      - maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: {{ . }}
        labelSelector:
          matchLabels: {{- include "operator.selector" $ | nindent 12 }}
      {{- end }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
      {{- range . }}
      - name: {{ . }}
      {{- end }}
      {{- end }}
      {{- range $key, $value := pick $pod "affinity" "nodeSelector" "priorityClassName" "tolerations" }}
      {{- if $value }}{{ toYaml (dict $key $value) | nindent 6 }}{{ end }}
      {{- end }}
      containers:
      - name: operator
        image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default (splitList "+" .Chart.AppVersion | first) }}"
        imagePullPolicy: {{ .Values.image.pullPolicy }}
        command: [python, -m, eventonight_operator]
        args: [run]
        env:
        {{- $overridden := list }}
        {{- range $pod.env }}{{ $overridden = append $overridden .name }}{{ end }}
        {{- range include "operator.env" . | fromYamlArray }}
        {{- if not (has .name $overridden) }}{{ toYaml (list .) | nindent 8 }}{{ end }}
        {{- end }}
        {{- with $pod.env }}{{ toYaml . | nindent 8 }}{{ end }}
        ports:
        - {name: http, containerPort: 8080}
        {{- if .Values.externalMetrics.enabled }}
        - {name: metrics-api, containerPort: 8443}
        {{- end }}
        startupProbe:
          httpGet: {path: /healthz, port: http}
          periodSeconds: 2
          timeoutSeconds: 5
          failureThreshold: 150
        livenessProbe:
          httpGet: {path: /healthz, port: http}
          periodSeconds: 15
          timeoutSeconds: 5
          failureThreshold: 3
        readinessProbe:
          httpGet: {path: /readyz, port: http}
          periodSeconds: 10
          timeoutSeconds: 5
        resources: {{- toYaml .Values.resources | nindent 10 }}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
        volumeMounts:
        - {name: tmp, mountPath: /tmp}
      volumes:
      - name: tmp
        emptyDir: {sizeLimit: 32Mi}

{{- define "operator.env" -}}
- name: POD_NAME
  valueFrom: {fieldRef: {fieldPath: metadata.name}}
- {name: LEASE_NAME, value: {{ include "operator.name" . }}}
- {name: BIND, value: 0.0.0.0}
- {name: PORT, value: "8080"}
- {name: LOG_LEVEL, value: {{ .Values.logLevel }}}
{{- if .Values.externalMetrics.enabled }}
- {name: METRICS_API_PORT, value: "8443"}
{{- end }}
{{- end }}
