{{- range $value, $kind := dict "databases" "MySQLDatabase" "users" "MySQLUser" }}
{{- $keysByName := dict }}
{{- range $key, $spec := index $.Values $value }}
{{- $name := include "porpoise-cluster.objectName" (list $ $key) }}
{{- with get $keysByName $name }}
{{- fail (printf "%s: %s and %s would both be the %s %s. Give the new entry another key, and set its name field." $value . $key $kind $name) }}
{{- end }}
{{- $_ := set $keysByName $name $key }}
{{- /* Databases, accounts and their Secrets outlive the release, as the cluster's volumes do. */}}
{{- $defaults := dict "cluster" (include "porpoise-cluster.name" $) "name" $key "deletionPolicy" (ternary "lock" "retain" (eq $value "users")) }}
{{- include "porpoise-cluster.object" (dict "root" $ "kind" $kind "name" $name "spec" $spec "defaults" $defaults) }}
{{- end }}
{{- end }}
{{- /* Helm deletes nothing of a protected cluster, so a removed user stays in the release and is locked. */}}
{{- range (include "porpoise-cluster.removedUsers" . | fromJson).users }}
{{- if and (ne .spec.deletionPolicy "retain") (hasKey .metadata.annotations "porpoise.dev/chart") (eq (get .metadata.annotations "helm.sh/resource-policy") "keep") }}
{{- include "porpoise-cluster.object" (dict "root" $ "kind" "MySQLUser" "name" .metadata.name "spec" (set .spec "locked" true)) }}
{{- end }}
{{- end }}
