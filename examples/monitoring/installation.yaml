# Made by `npm run generate` from capabilities/monitoring/.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: porpoise
  namespace: pepr-system
spec:
  selector:
    matchExpressions:
      - key: app
        operator: In
        values:
          - pepr-porpoise-watcher
          - pepr-porpoise
  podMetricsEndpoints:
    - port: metrics
      honorLabels: true
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: porpoise
  namespace: pepr-system
spec:
  groups:
    - name: porpoise-installation
      rules:
        - alert: PorpoiseControllerSilent
          expr: time() - max(porpoise_last_sweep_timestamp_seconds) > 300 or absent(porpoise_last_sweep_timestamp_seconds)
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: The controller completes no sweep over the clusters.
            description: 'Clusters fail over without it; changes wait. Read its log: kubectl -n pepr-system logs deployment/pepr-porpoise-watcher.'
            page: docs/monitoring.md#controller-and-admission-health-probes
        - alert: PorpoiseChangesWait
          expr: max(porpoise_queue_oldest_seconds) > 60
          for: 30s
          labels:
            severity: warning
          annotations:
            summary: A change of a cluster has waited for {{ $value | humanizeDuration }}.
            description: 'Somebody answers the controller slowly: the API server, an admission webhook, an agent. Its dashboard shows which parts take longest.'
            page: docs/monitoring.md#dashboards
        - alert: PorpoiseControllerDeaf
          expr: count(label_replace(porpoise_watch_silent_seconds > 120, "namespace", "$1", "watch", ".* in (.*)") unless on (namespace) porpoise_namespace_refused == 1) and on () time() - max(porpoise_last_sweep_timestamp_seconds) < 90
          for: 30s
          labels:
            severity: warning
          annotations:
            summary: 'The controller hears of changes late, by its sweeps alone: {{ $value }} watches are silent.'
            description: 'The API server answers it, but no watch gets through: a right is missing, or something between the two holds back long answers. Its log says which: kubectl -n pepr-system logs deployment/pepr-porpoise-watcher.'
            page: docs/monitoring.md#controller-and-admission-health-probes
        - alert: PorpoiseNamespaceRefused
          expr: porpoise_namespace_refused == 1
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: The controller has no rights in {{ $labels.namespace }}, which it should look after.
            description: Give them back, or take the namespace off the list.
            page: docs/security.md#deleting-or-adding-a-watched-namespace
        - alert: PorpoiseControllerFails
          expr: sum by (reconciler) (increase(porpoise_concern_errors_total[5m])) > 3
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: 'A part of the controller keeps failing: {{ $labels.reconciler }}.'
            description: 'Its log has the error: kubectl -n pepr-system logs deployment/pepr-porpoise-watcher. What a person has to mend is in the cluster''s condition Stalled, too.'
            page: docs/monitoring.md#logs
        - alert: PorpoiseAdmissionFails
          expr: sum(increase(porpoise_admission_requests_total{result="failed"}[5m])) > 0 or absent(porpoise_webhook_served_certificate_expiration_timestamp_seconds) and on () last_over_time(porpoise_webhook_served_certificate_expiration_timestamp_seconds[1d])
          for: 2m
          labels:
            severity: warning
          annotations:
            summary: 'Admission fails: changes of clusters are refused.'
            description: 'Running clusters are not affected. See whether its pods run, and read their log: kubectl -n pepr-system logs deployment/pepr-porpoise.'
            page: docs/troubleshooting.md#kubectl-errors-and-warnings
        - alert: PorpoiseWebhookCertificateEnds
          expr: min(porpoise_webhook_served_certificate_expiration_timestamp_seconds) - time() < 20 * 86400
          for: 1h
          labels:
            severity: warning
          annotations:
            summary: The webhooks' certificate ends in {{ $value | humanizeDuration }} and was not renewed.
            description: The controller renews it; a certificate of your own you renew yourself.
            page: docs/monitoring.md#webhook-certificate
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: porpoise-dashboards
  namespace: pepr-system
  labels:
    grafana_dashboard: '1'
data:
  porpoise-fleet.json: '{"uid":"porpoise-fleet","title":"Porpoise: all clusters","tags":["porpoise","mysql"],"schemaVersion":39,"version":1,"editable":true,"refresh":"30s","time":{"from":"now-3h","to":"now"},"templating":{"list":[{"name":"source","label":"Prometheus","type":"datasource","query":"prometheus"},{"name":"namespace","type":"query","datasource":{"type":"prometheus","uid":"${source}"},"refresh":2,"sort":1,"definition":"label_values(porpoise_agent_up, namespace)","query":{"query":"label_values(porpoise_agent_up, namespace)","refId":"namespace"},"multi":true,"includeAll":true,"allValue":".*","current":{"text":"All","value":"$__all"}}]},"panels":[{"id":1,"type":"row","title":"Now","collapsed":false,"gridPos":{"x":0,"y":0,"w":24,"h":1},"panels":[]},{"id":2,"title":"Clusters","type":"stat","datasource":{"type":"prometheus","uid":"${source}"},"gridPos":{"x":0,"y":1,"w":4,"h":4},"fieldConfig":{"defaults":{"unit":"short"},"overrides":[]},"options":{"reduceOptions":{"calcs":["lastNotNull"]},"textMode":"auto"},"targets":[{"refId":"A","datasource":{"type":"prometheus","uid":"${source}"},"expr":"count(count by (namespace, cluster) (porpoise_agent_up{namespace=~\"$namespace\"}))","legendFormat":"clusters","instant":true}]},{"id":3,"title":"Take writes","type":"stat","datasource":{"type":"prometheus","uid":"${source}"},"gridPos":{"x":4,"y":1,"w":4,"h":4},"fieldConfig":{"defaults":{"unit":"short"},"overrides":[]},"options":{"reduceOptions":{"calcs":["lastNotNull"]},"textMode":"auto"},"targets":[{"refId":"A","datasource":{"type":"prometheus","uid":"${source}"},"expr":"count(sum by (namespace, cluster) (porpoise_primary{namespace=~\"$namespace\"}) > 0)","legendFormat":"clusters","instant":true}]},{"id":4,"title":"Without a spare voter","type":"stat","datasource":{"type":"prometheus","uid":"${source}"},"gridPos":{"x":8,"y":1,"w":4,"h":4},"description":"The next loss of a member stops writes there.","fieldConfig":{"defaults":{"unit":"short"},"overrides":[]},"options":{"reduceOptions":{"calcs":["lastNotNull"]},"textMode":"auto"},"targets":[{"refId":"A","datasource":{"type":"prometheus","uid":"${source}"},"expr":"count(max by (namespace, cluster) (porpoise_voters_alive{namespace=~\"$namespace\"}) <= max by (namespace, cluster) (porpoise_voters_needed{namespace=~\"$namespace\"})) or vector(0)","legendFormat":"clusters","instant":true}]},{"id":5,"title":"Commits a second","type":"stat","datasource":{"type":"prometheus","uid":"${source}"},"gridPos":{"x":12,"y":1,"w":4,"h":4},"fieldConfig":{"defaults":{"unit":"ops"},"overrides":[]},"options":{"reduceOptions":{"calcs":["lastNotNull"]},"textMode":"auto"},"targets":[{"refId":"A","datasource":{"type":"prometheus","uid":"${source}"},"expr":"sum(rate(mysql_global_status_commands_total{namespace=~\"$namespace\",command=\"commit\",role=\"primary\"}[5m]))","legendFormat":"commits","instant":true}]},{"id":6,"title":"Oldest last backup","type":"stat","datasource":{"type":"prometheus","uid":"${source}"},"gridPos":{"x":16,"y":1,"w":4,"h":4},"fieldConfig":{"defaults":{"unit":"s"},"overrides":[]},"options":{"reduceOptions":{"calcs":["lastNotNull"]},"textMode":"auto"},"targets":[{"refId":"A","datasource":{"type":"prometheus","uid":"${source}"},"expr":"max(time() - (porpoise_last_good_backup_timestamp_seconds{namespace=~\"$namespace\"} > 0))","legendFormat":"age","instant":true}]},{"id":7,"title":"Least free space","type":"stat","datasource":{"type":"prometheus","uid":"${source}"},"gridPos":{"x":20,"y":1,"w":4,"h":4},"fieldConfig":{"defaults":{"unit":"percentunit"},"overrides":[]},"options":{"reduceOptions":{"calcs":["lastNotNull"]},"textMode":"auto"},"targets":[{"refId":"A","datasource":{"type":"prometheus","uid":"${source}"},"expr":"min(porpoise_volume_free_bytes{namespace=~\"$namespace\"} / porpoise_volume_size_bytes{namespace=~\"$namespace\"})","legendFormat":"free","instant":true}]},{"id":8,"type":"row","title":"Each cluster","collapsed":false,"gridPos":{"x":0,"y":5,"w":24,"h":1},"panels":[]},{"id":9,"title":"Share of time in which writes succeeded","type":"timeseries","datasource":{"type":"prometheus","uid":"${source}"},"gridPos":{"x":0,"y":6,"w":8,"h":7},"fieldConfig":{"defaults":{"unit":"percentunit","min":0},"overrides":[]},"targets":[{"refId":"A","datasource":{"type":"prometheus","uid":"${source}"},"expr":"porpoise:writable:ratio_1h{namespace=~\"$namespace\"}","legendFormat":"{{namespace}}/{{cluster}}"}]},{"id":10,"title":"Queries a second","type":"timeseries","datasource":{"type":"prometheus","uid":"${source}"},"gridPos":{"x":8,"y":6,"w":8,"h":7},"fieldConfig":{"defaults":{"unit":"ops","min":0},"overrides":[]},"targets":[{"refId":"A","datasource":{"type":"prometheus","uid":"${source}"},"expr":"sum by (namespace, cluster) (rate(mysql_global_status_queries{namespace=~\"$namespace\"}[5m]))","legendFormat":"{{namespace}}/{{cluster}}"}]},{"id":11,"title":"Connections in use","type":"timeseries","datasource":{"type":"prometheus","uid":"${source}"},"gridPos":{"x":16,"y":6,"w":8,"h":7},"fieldConfig":{"defaults":{"unit":"percentunit","min":0},"overrides":[]},"targets":[{"refId":"A","datasource":{"type":"prometheus","uid":"${source}"},"expr":"max by (namespace, cluster) (mysql_global_status_threads_connected{namespace=~\"$namespace\"} / mysql_global_variables_max_connections{namespace=~\"$namespace\"})","legendFormat":"{{namespace}}/{{cluster}}"}]},{"id":12,"title":"Replicas are behind","type":"timeseries","datasource":{"type":"prometheus","uid":"${source}"},"gridPos":{"x":0,"y":13,"w":8,"h":7},"fieldConfig":{"defaults":{"unit":"s","min":0},"overrides":[]},"targets":[{"refId":"A","datasource":{"type":"prometheus","uid":"${source}"},"expr":"max by (namespace, cluster) (porpoise_replication_lag_seconds{namespace=~\"$namespace\"})","legendFormat":"{{namespace}}/{{cluster}}"}]},{"id":13,"title":"Changes of the primary within a day","type":"timeseries","datasource":{"type":"prometheus","uid":"${source}"},"gridPos":{"x":8,"y":13,"w":8,"h":7},"fieldConfig":{"defaults":{"unit":"short","min":0},"overrides":[]},"targets":[{"refId":"A","datasource":{"type":"prometheus","uid":"${source}"},"expr":"sum by (namespace, cluster) (increase(porpoise_elections_total{namespace=~\"$namespace\",result=\"won\"}[1d]))","legendFormat":"{{namespace}}/{{cluster}}"}]},{"id":14,"title":"Size of the data volumes","type":"timeseries","datasource":{"type":"prometheus","uid":"${source}"},"gridPos":{"x":16,"y":13,"w":8,"h":7},"fieldConfig":{"defaults":{"unit":"bytes","min":0},"overrides":[]},"targets":[{"refId":"A","datasource":{"type":"prometheus","uid":"${source}"},"expr":"sum by (namespace, cluster) (porpoise_volume_size_bytes{namespace=~\"$namespace\"})","legendFormat":"{{namespace}}/{{cluster}}"}]}]}'
  porpoise-controller.json: '{"uid":"porpoise-controller","title":"Porpoise: the controller","tags":["porpoise","mysql"],"schemaVersion":39,"version":1,"editable":true,"refresh":"30s","time":{"from":"now-3h","to":"now"},"templating":{"list":[{"name":"source","label":"Prometheus","type":"datasource","query":"prometheus"}]},"panels":[{"id":1,"type":"row","title":"Now","collapsed":false,"gridPos":{"x":0,"y":0,"w":24,"h":1},"panels":[]},{"id":2,"title":"Last sweep, ago","type":"stat","datasource":{"type":"prometheus","uid":"${source}"},"gridPos":{"x":0,"y":1,"w":4,"h":4},"fieldConfig":{"defaults":{"unit":"s"},"overrides":[]},"options":{"reduceOptions":{"calcs":["lastNotNull"]},"textMode":"auto"},"targets":[{"refId":"A","datasource":{"type":"prometheus","uid":"${source}"},"expr":"time() - max(porpoise_last_sweep_timestamp_seconds)","legendFormat":"ago","instant":true}]},{"id":3,"title":"A change waits","type":"stat","datasource":{"type":"prometheus","uid":"${source}"},"gridPos":{"x":4,"y":1,"w":4,"h":4},"fieldConfig":{"defaults":{"unit":"s"},"overrides":[]},"options":{"reduceOptions":{"calcs":["lastNotNull"]},"textMode":"auto"},"targets":[{"refId":"A","datasource":{"type":"prometheus","uid":"${source}"},"expr":"max(porpoise_queue_oldest_seconds)","legendFormat":"longest","instant":true}]},{"id":4,"title":"Agents without an answer","type":"stat","datasource":{"type":"prometheus","uid":"${source}"},"gridPos":{"x":8,"y":1,"w":4,"h":4},"fieldConfig":{"defaults":{"unit":"short"},"overrides":[]},"options":{"reduceOptions":{"calcs":["lastNotNull"]},"textMode":"auto"},"targets":[{"refId":"A","datasource":{"type":"prometheus","uid":"${source}"},"expr":"max(porpoise_agents_unreachable)","legendFormat":"agents","instant":true}]},{"id":5,"title":"Webhooks'' certificate, left","type":"stat","datasource":{"type":"prometheus","uid":"${source}"},"gridPos":{"x":12,"y":1,"w":4,"h":4},"fieldConfig":{"defaults":{"unit":"s"},"overrides":[]},"options":{"reduceOptions":{"calcs":["lastNotNull"]},"textMode":"auto"},"targets":[{"refId":"A","datasource":{"type":"prometheus","uid":"${source}"},"expr":"min(porpoise_webhook_served_certificate_expiration_timestamp_seconds) - time()","legendFormat":"left","instant":true}]},{"id":6,"title":"Clusters by phase","type":"stat","datasource":{"type":"prometheus","uid":"${source}"},"gridPos":{"x":16,"y":1,"w":4,"h":4},"fieldConfig":{"defaults":{"unit":"short"},"overrides":[]},"options":{"reduceOptions":{"calcs":["lastNotNull"]},"textMode":"auto"},"targets":[{"refId":"A","datasource":{"type":"prometheus","uid":"${source}"},"expr":"sum by (phase) (porpoise_clusters)","legendFormat":"{{phase}}","instant":true}]},{"id":7,"type":"row","title":"Work","collapsed":false,"gridPos":{"x":0,"y":5,"w":24,"h":1},"panels":[]},{"id":8,"title":"Reconciles","type":"timeseries","datasource":{"type":"prometheus","uid":"${source}"},"gridPos":{"x":0,"y":6,"w":8,"h":7},"fieldConfig":{"defaults":{"unit":"ops","min":0},"overrides":[]},"targets":[{"refId":"A","datasource":{"type":"prometheus","uid":"${source}"},"expr":"sum by (result) (rate(porpoise_reconciles_total[5m]))","legendFormat":"{{result}}"}]},{"id":9,"title":"A reconcile takes, 19 of 20","type":"timeseries","datasource":{"type":"prometheus","uid":"${source}"},"gridPos":{"x":8,"y":6,"w":8,"h":7},"fieldConfig":{"defaults":{"unit":"s","min":0},"overrides":[]},"targets":[{"refId":"A","datasource":{"type":"prometheus","uid":"${source}"},"expr":"histogram_quantile(0.95, sum by (le) (rate(porpoise_reconcile_seconds_bucket[5m])))","legendFormat":"seconds"}]},{"id":10,"title":"Parts that take longest","type":"timeseries","datasource":{"type":"prometheus","uid":"${source}"},"gridPos":{"x":16,"y":6,"w":8,"h":7},"fieldConfig":{"defaults":{"unit":"s","min":0},"overrides":[]},"targets":[{"refId":"A","datasource":{"type":"prometheus","uid":"${source}"},"expr":"topk(5, sum by (reconciler) (rate(porpoise_concern_seconds_sum[5m])))","legendFormat":"{{reconciler}}"}]},{"id":11,"title":"Requests to the API server","type":"timeseries","datasource":{"type":"prometheus","uid":"${source}"},"gridPos":{"x":0,"y":13,"w":8,"h":7},"fieldConfig":{"defaults":{"unit":"ops","min":0},"overrides":[]},"targets":[{"refId":"A","datasource":{"type":"prometheus","uid":"${source}"},"expr":"sum by (verb, code) (rate(porpoise_api_requests_total[5m]))","legendFormat":"{{verb}} {{code}}"}]},{"id":12,"title":"Admission","type":"timeseries","datasource":{"type":"prometheus","uid":"${source}"},"gridPos":{"x":8,"y":13,"w":8,"h":7},"fieldConfig":{"defaults":{"unit":"ops","min":0},"overrides":[]},"targets":[{"refId":"A","datasource":{"type":"prometheus","uid":"${source}"},"expr":"sum by (result) (rate(porpoise_admission_requests_total[5m]))","legendFormat":"{{result}}"}]},{"id":13,"title":"Memory","type":"timeseries","datasource":{"type":"prometheus","uid":"${source}"},"gridPos":{"x":16,"y":13,"w":8,"h":7},"fieldConfig":{"defaults":{"unit":"bytes","min":0},"overrides":[]},"targets":[{"refId":"A","datasource":{"type":"prometheus","uid":"${source}"},"expr":"process_resident_memory_bytes and on (instance, job) porpoise_queue_depth","legendFormat":"{{pod}}"}]}]}'
