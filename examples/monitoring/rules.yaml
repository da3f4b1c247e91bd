# Made by `npm run generate` from capabilities/monitoring/.
groups:
  - name: porpoise-goals
    rules:
      - record: porpoise:writable
        expr: clamp_max(sum by (namespace, cluster) (max_over_time(porpoise_primary[1m])), 1)
      - record: porpoise:writable:ratio_5m
        expr: (avg_over_time(porpoise:writable[5m]) < (1 - sum by (namespace, cluster) (increase(porpoise_outage_seconds_total[5m])) / 300)) or (1 - sum by (namespace, cluster) (increase(porpoise_outage_seconds_total[5m])) / 300)
      - record: porpoise:writable:ratio_1h
        expr: (avg_over_time(porpoise:writable[1h]) < (1 - sum by (namespace, cluster) (increase(porpoise_outage_seconds_total[1h])) / 3600)) or (1 - sum by (namespace, cluster) (increase(porpoise_outage_seconds_total[1h])) / 3600)
      - record: porpoise:writable:ratio_30d
        expr: (avg_over_time(porpoise:writable[30d]) < (1 - sum by (namespace, cluster) (increase(porpoise_outage_seconds_total[30d])) / 2592000)) or (1 - sum by (namespace, cluster) (increase(porpoise_outage_seconds_total[30d])) / 2592000)
  - name: porpoise-clusters
    rules:
      - alert: PorpoiseNobodyWrites
        expr: sum by (namespace, cluster) (porpoise_primary) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Nobody takes writes in {{ $labels.namespace }}/{{ $labels.cluster }}.
          description: See who is missing, and bring back a majority.
          page: docs/failover.md#failure-scenarios
      - alert: PorpoiseCommitsWait
        expr: max by (namespace, cluster) (porpoise_commits_waiting) > 0 and sum by (namespace, cluster) (rate(porpoise_acknowledgement_waits_total[2m])) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: All commits of {{ $labels.namespace }}/{{ $labels.cluster }} wait behind one that the replicas have not got yet.
          description: Condition Available names the session. Let it end, and make the next commit smaller; or see what keeps the replicas busy.
          page: docs/troubleshooting.md#a-session-that-blocks-all-writes
      - alert: PorpoiseNoSpareVoter
        expr: max by (namespace, cluster) (porpoise_voters_alive) <= max by (namespace, cluster) (porpoise_voters_needed) and max by (namespace, cluster) (porpoise_voters_alive) < max by (namespace, cluster) (porpoise_voters)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'The next loss of a member stops writes in {{ $labels.namespace }}/{{ $labels.cluster }}: {{ $value }} voters are left.'
          description: Bring back the one that is missing, or rebuild it.
          page: docs/troubleshooting.md#symptoms
      - alert: PorpoiseMemberDown
        expr: max by (namespace, cluster, instance) (mysql_up) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: MySQL does not answer on {{ $labels.instance }} of {{ $labels.namespace }}/{{ $labels.cluster }}.
          description: 'Read what the member says of itself: kubectl porpoise status.'
          page: docs/troubleshooting.md#symptoms
      - alert: PorpoiseReplicaBehind
        expr: porpoise_replication_lag_seconds > 30 and on (namespace, cluster, instance) porpoise_role{role="replica"}
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} of {{ $labels.namespace }}/{{ $labels.cluster }} is {{ $value | humanizeDuration }} behind.'
          description: A failover would have to apply that first. Look for long transactions and tables without a primary key.
          page: docs/troubleshooting.md#symptoms
      - alert: PorpoiseReplicationStopped
        expr: min by (namespace, cluster, instance) (mysql_slave_status_replica_sql_running{role=~"replica|learner"}) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} of {{ $labels.namespace }}/{{ $labels.cluster }} does not apply what it receives.'
          description: 'Its status says why: kubectl porpoise status.'
          page: docs/troubleshooting.md#symptoms
      - alert: PorpoiseDiverged
        expr: max by (namespace, cluster, instance) (porpoise_diverged) == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} of {{ $labels.namespace }}/{{ $labels.cluster }} holds transactions that no primary has.'
          description: Somebody wrote on a replica. Look at what it was, then rebuild the member.
          page: docs/troubleshooting.md#symptoms
      - alert: PorpoiseExternalAcknowledger
        expr: max by (namespace, cluster, account, address) (porpoise_external_acknowledger) == 1
        for: 0m
        labels:
          severity: critical
        annotations:
          summary: Account {{ $labels.account }} connected to {{ $labels.namespace }}/{{ $labels.cluster }} from {{ $labels.address }} as a semi-synchronous replica and was disconnected.
          description: Set rpl_semi_sync_replica_enabled=OFF on that replica, then run START REPLICA there.
          page: docs/failover.md#external-replicas-and-cdc-clients
      - alert: PorpoiseAgentLacksSafetyFix
        expr: porpoise_cluster_trouble{condition="AgentsPatched",reason="DataSafetyFixMissing"} == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Agents of {{ $labels.namespace }}/{{ $labels.cluster }} lack a data-safety fix of the installed Porpoise release.
          description: 'Set spec.update.agent: now. The agents are replaced one at a time, and MySQL is not restarted.'
          page: docs/failover.md#agents-that-lack-a-data-safety-fix
      - alert: PorpoiseBackupOverdue
        expr: time() - (porpoise_last_good_backup_timestamp_seconds > 0) > 2 * 86400
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The last good backup of {{ $labels.namespace }}/{{ $labels.cluster }} is {{ $value | humanizeDuration }} old.
          description: The newest MySQLBackup says why it failed.
          page: docs/backup.md#monitoring-backup-age
      - alert: PorpoiseNeverBackedUp
        expr: porpoise_last_good_backup_timestamp_seconds == 0
        for: 26h
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.cluster }} has a schedule for backups, and no good backup.'
          description: The newest MySQLBackup says why it failed.
          page: docs/backup.md#monitoring-backup-age
      - alert: PorpoiseArchiveBehind
        expr: porpoise_archive_lag_seconds > 900
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The last {{ $value | humanizeDuration }} of {{ $labels.namespace }}/{{ $labels.cluster }} cannot be restored.
          description: 'Condition Recoverable says what keeps the archive: the store, or its pod.'
          page: docs/archive.md#archive-lag
      - alert: PorpoiseArchiveGap
        expr: porpoise_cluster_trouble{condition="Recoverable",reason="ArchiveGap"} == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'The archive of {{ $labels.namespace }}/{{ $labels.cluster }} has a gap: not every moment can be restored.'
          description: Make a backup now; from it on every moment counts again.
          page: docs/archive.md#gaps-in-the-archive
      - alert: PorpoiseVolumeFullSoon
        expr: predict_linear(porpoise_volume_free_bytes[6h], 86400) < 0 and porpoise_volume_free_bytes / porpoise_volume_size_bytes < 0.4
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: The volume of {{ $labels.instance }} of {{ $labels.namespace }}/{{ $labels.cluster }} will be full within a day.
          description: Ask for more in spec.storage.size, or let it grow by itself.
          page: docs/storage.md#when-a-volume-fills-up
      - alert: PorpoiseVolumeNearlyFull
        expr: porpoise_volume_free_bytes / porpoise_volume_size_bytes < 0.1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: The volume of {{ $labels.instance }} of {{ $labels.namespace }}/{{ $labels.cluster }} has {{ $value | humanizePercentage }} left.
          description: 'Ask for more in spec.storage.size now: MySQL stops when it is full.'
          page: docs/storage.md#when-a-volume-fills-up
      - alert: PorpoiseCertificateEnds
        expr: min by (namespace, cluster, instance) (porpoise_certificate_expiration_timestamp_seconds or mysql_global_status_ssl_server_not_after) - time() < 7 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: The certificate of {{ $labels.instance }} of {{ $labels.namespace }}/{{ $labels.cluster }} ends in {{ $value | humanizeDuration }}.
          description: It was to be renewed by now. Condition TLSValid says what is in the way.
          page: docs/certificates.md
      - alert: PorpoiseConnectionsNearlyUsedUp
        expr: mysql_global_status_threads_connected / mysql_global_variables_max_connections > 0.8 or porpoise_connections_used_up == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Clients have nearly all connections of {{ $labels.instance }} of {{ $labels.namespace }}/{{ $labels.cluster }}.
          description: See which account has them, and raise max_connections or lower the pools.
          page: docs/configure.md#too-many-connections
      - alert: PorpoiseLocksHoldUp
        expr: mysql_global_status_innodb_row_lock_current_waits > 0 or sum by (namespace, cluster, instance, role) (mysql_info_schema_processlist_threads{state=~"waiting_for_table_.*lock"}) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: Statements on {{ $labels.instance }} of {{ $labels.namespace }}/{{ $labels.cluster }} wait for a lock that somebody keeps.
          description: SELECT * FROM sys.innodb_lock_waits, and sys.schema_table_lock_waits, name who it is.
          page: docs/troubleshooting.md#symptoms
      - alert: PorpoiseManyFailovers
        expr: sum by (namespace, cluster) (increase(porpoise_elections_total{result="won"}[1h])) > 4
        for: 0m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.cluster }} has changed its primary {{ $value | humanize }} times within an hour.'
          description: Look at the members' nodes, network and memory; events say why each happened.
          page: docs/failover.md
      - alert: PorpoiseWritesMissTheirGoal
        expr: porpoise:writable:ratio_1h < 0.9925 and porpoise:writable:ratio_5m < 0.9925
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: Writes to {{ $labels.namespace }}/{{ $labels.cluster }} fail so often that a month's allowance (0.05 %) is gone within two days.
          description: The other alerts say why.
          page: docs/monitoring.md#availability-objective-slo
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
