# Health rules to merge into a Flux Kustomization (docs/gitops.md). Flux compares observedGeneration itself.
spec:
  wait: true
  healthCheckExprs:
    # A requested stop or suspension counts as healthy.
    - apiVersion: porpoise.dev/v1
      kind: MySQLCluster
      failed: &failed >-
        has(status.conditions) &&
        status.conditions.exists(c, c.type in ['Stalled', 'Failed'] && c.status == 'True')
      current: &ready >-
        has(status.conditions) &&
        !status.conditions.exists(c, c.type == 'Reconciling' && c.status == 'True') &&
        status.conditions.exists(c, c.type == 'Ready' && (c.status == 'True' || c.reason in ['Stopped', 'Suspended']))
    - { apiVersion: porpoise.dev/v1, kind: MySQLBackupSchedule, failed: *failed, current: *ready }
    # A request is in progress until it has finished.
    - apiVersion: porpoise.dev/v1
      kind: MySQLBackup
      failed: *failed
      current: &complete >-
        has(status.conditions) &&
        status.conditions.exists(c, c.type == 'Complete' && c.status == 'True')
    - { apiVersion: porpoise.dev/v1, kind: MySQLOperation, failed: *failed, current: *complete }
    - { apiVersion: porpoise.dev/v1, kind: MySQLRestore, failed: *failed, current: *complete }
