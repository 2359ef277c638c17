{{- define "operator.name" -}}
eventonight-operator
{{- end }}

{{/* Name for cluster-scoped objects. Unique per release, because names cannot contain colons. */}}
{{- define "operator.clusterName" -}}
{{ include "operator.name" . }}:{{ .Release.Namespace }}:{{ .Release.Name }}
{{- end }}

{{- define "operator.selector" -}}
app.kubernetes.io/name: {{ include "operator.name" . }}
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "operator.labels" -}}
{{ include "operator.selector" . }}
app.kubernetes.io/part-of: eventonight
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version }}
{{- end }}

{{/*
Name and namespace of the release that owns the CRD. Both are empty if the CRD was created without
Helm. Renders nothing if the CRD does not exist.
*/}}
{{- define "operator.crdOwner" -}}
{{- with lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" "eventonights.eventonight.io" -}}
{{- $annotations := .metadata.annotations | default dict -}}
name: {{ get $annotations "meta.helm.sh/release-name" | quote }}
namespace: {{ get $annotations "meta.helm.sh/release-namespace" | quote }}
{{- end -}}
{{- end }}

{{/*
Whether this release installs and upgrades the CRD. Helm rejects objects owned by another release.
*/}}
{{- define "operator.managesCrd" -}}
{{- if .Values.crd.install -}}
{{- $owner := include "operator.crdOwner" . | fromYaml -}}
{{- if or (not $owner) (and (eq $owner.name .Release.Name) (eq $owner.namespace .Release.Namespace)) -}}
true
{{- end -}}
{{- end -}}
{{- end }}
