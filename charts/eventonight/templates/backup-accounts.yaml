{{- /* The operator runs the agent and the restore Job under these fixed names. They have no Role. */}}
{{- range $section, $repository := include "etn.repositories" . | fromJson }}
{{- if ($repository.s3).workloadIdentity }}
{{- $settings := (get $.Values $section).serviceAccount | default $.Values.backup.serviceAccount }}
{{- $metadata := include "etn.metadata" (list $ (printf "eventonight-%s" $section)) | fromYaml }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- merge $metadata (deepCopy $settings) | toYaml | nindent 2 }}
automountServiceAccountToken: false
{{- end }}
{{- end }}
