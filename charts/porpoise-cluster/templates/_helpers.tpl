{{/* The cluster's name. A dependency gets a suffix, because the application's Service often has the release's name. */}}
{{- define "porpoise-cluster.name" -}}
{{- $suffix := .Chart.Name | replace "porpoise-cluster" "mysql" | replace "_" "-" | lower }}
{{- .Values.name | default (ternary .Release.Name (printf "%s-%s" .Release.Name $suffix) .Chart.IsRoot) }}
{{- end }}

{{/* The name of a user's or database's object. Takes the root context and the name in MySQL. */}}
{{- define "porpoise-cluster.objectName" -}}
{{ include "porpoise-cluster.name" (first .) }}-{{ regexReplaceAll "[^a-z0-9]+" (lower (last .)) "-" | trimAll "-" }}
{{- end }}

{{/* The release's stored MySQLUsers that the values no longer have, as JSON with the key users. */}}
{{- define "porpoise-cluster.removedUsers" -}}
{{- $cluster := include "porpoise-cluster.name" . }}
{{- $names := list }}
{{- range $key, $_ := .Values.users }}{{ $names = append $names (include "porpoise-cluster.objectName" (list $ $key)) }}{{ end }}
{{- $users := list }}
{{- if .Capabilities.APIVersions.Has "porpoise.dev/v1" }}
{{- range (lookup "porpoise.dev/v1" "MySQLUser" .Release.Namespace "").items }}
{{- $isOwn := eq (get (.metadata.annotations | default dict) "meta.helm.sh/release-name") $.Release.Name }}
{{- $isFromChart := and (eq .spec.cluster $cluster) (hasPrefix (printf "%s-" $cluster) .metadata.name) }}
{{- if and $isOwn $isFromChart (not .metadata.deletionTimestamp) (not (has .metadata.name $names)) }}{{ $users = append $users . }}{{ end }}
{{- end }}
{{- end }}
{{- toJson (dict "users" $users) }}
{{- end }}

{{/* Renders one object from root, kind, name, spec, and defaults for the fields that spec does not have. */}}
{{- define "porpoise-cluster.object" -}}
{{- $spec := .defaults | default dict }}
{{- range $field, $value := .spec }}{{ $_ := set $spec $field $value }}{{ end }}
{{- $annotations := deepCopy (.root.Values.annotations | default dict) }}
{{- /* Tells this chart's users from those of an application's chart, and from those of chart 0.6.0. */}}
{{- if eq .kind "MySQLUser" }}{{ $_ := set $annotations "porpoise.dev/chart" "porpoise-cluster" }}{{ end }}
{{- /* Admission refuses to delete a protected cluster, which would leave the release half uninstalled. */}}
{{- if ((.root.Values.spec).deletion).protect }}{{ $_ := set $annotations "helm.sh/resource-policy" "keep" }}{{ end }}
---
apiVersion: porpoise.dev/v1
kind: {{ .kind }}
metadata:
  name: {{ .name | quote }}
  namespace: {{ .root.Release.Namespace | quote }}
  {{- with .root.Values.labels }}
  labels: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with $annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
{{- /* Helm trims each document, which would change a multi-line YAML string at its end. */}}
spec: {{- toPrettyJson $spec | nindent 2 }}
{{- end }}
