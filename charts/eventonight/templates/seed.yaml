{{- define "etn.seedPod" -}}
{{- $part := list . "seed" -}}
metadata:
  {{- include "etn.podmeta" $part | nindent 2 }}
spec:
  {{- include "etn.pod" (append $part 10001) | nindent 2 }}
  restartPolicy: OnFailure
  containers:
  - name: seed
    {{- include "etn.container" (list . "product") | nindent 4 }}
    command:
    - python
    - -m
    - services
    - seed
    - --gateway=http://gateway:{{ .Values.gateway.service.port }}
    - --host={{ .Values.host }}
    - --wait=900
    resources:
      requests: {cpu: 50m, memory: 96Mi}
      limits: {memory: 384Mi}
    volumeMounts:
    - {name: tmp, mountPath: /tmp}
  volumes:
  - name: tmp
    emptyDir: {sizeLimit: 256Mi}
{{- end }}
{{- if .Values.seed.enabled }}
{{- /* A Job cannot be changed, so another pod is another Job. What is there is left alone. */}}
{{- $pod := include "etn.seedPod" . }}
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "etn.meta" (list . (printf "seed-%s" (sha256sum $pod | trunc 8))) | nindent 2 }}
spec:
  backoffLimit: 6
  activeDeadlineSeconds: 1800
  template:
    {{- $pod | nindent 4 }}
{{- end }}
