# Source of truth for MySQLBackupSchedule: schema, defaults and the CEL rules that depend only on the object itself.
# `npm run generate` derives api/generated/mysqlbackupschedule.ts and docs/api.md from it.
# See mysqlcluster.yaml for the message conventions.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: mysqlbackupschedules.porpoise.dev
  labels:
    app.kubernetes.io/name: porpoise
    app.kubernetes.io/managed-by: porpoise
spec:
  group: porpoise.dev
  scope: Namespaced
  names:
    kind: MySQLBackupSchedule
    listKind: MySQLBackupScheduleList
    plural: mysqlbackupschedules
    singular: mysqlbackupschedule
    shortNames: [mysched]
    categories: [porpoise]
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - { name: Cluster, type: string, jsonPath: .spec.cluster, description: "Cluster to back up" }
        - { name: Schedule, type: string, jsonPath: .spec.schedule, description: "Cron schedule" }
        - { name: Last, type: date, jsonPath: .status.lastRun, description: "Time since the last run" }
        - { name: Next, type: string, jsonPath: .status.nextRun, description: "Time of the next run" }
        - { name: Phase, type: string, jsonPath: .status.phase, description: "Current phase" }
        - { name: Age, type: date, jsonPath: .metadata.creationTimestamp }
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          description: >-
            MySQLBackupSchedule creates MySQLBackups named <name>-<yyyymmddhhmm> on a cron schedule and deletes them
            according to a retention policy.
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 50
              messageExpression: >-
                'metadata.name: must have at most 50 characters; got %d. Shorten it.'.format([self.metadata.name.size()])
          properties:
            apiVersion: { type: string, description: Always porpoise.dev/v1. }
            kind: { type: string, description: Always MySQLBackupSchedule. }
            metadata: { type: object }
            spec:
              type: object
              required: [cluster, schedule]
              description: Schedule, backup settings and retention policy.
              x-kubernetes-validations:
                - rule: self.cluster == oldSelf.cluster
                  fieldPath: .cluster
                  message: "spec.cluster: cannot be changed after creation. Create a new MySQLBackupSchedule."
                - rule: has(self.clusterNamespace) == has(oldSelf.clusterNamespace) && (!has(self.clusterNamespace) || self.clusterNamespace == oldSelf.clusterNamespace)
                  fieldPath: .clusterNamespace
                  message: "spec.clusterNamespace: cannot be changed after creation. Create a new MySQLBackupSchedule."
              properties:
                cluster:
                  type: string
                  minLength: 1
                  maxLength: 32
                  pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                  description: Name of the MySQLCluster. Immutable.
                clusterNamespace:
                  type: string
                  minLength: 1
                  maxLength: 63
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                  description: >-
                    Namespace of the MySQLCluster. Defaults to this object's namespace. A cluster in another namespace
                    must list this namespace in allowedNamespaces. Immutable.
                schedule:
                  type: string
                  minLength: 1
                  maxLength: 100
                  description: >-
                    Schedule in numeric cron format: minute, hour, day of month, month, day of week. For example, 30 2
                    * * * runs every day at 02:30.
                  x-kubernetes-validations:
                    # minute hour day month weekday; each a list of *, n, n-m, all with /step.
                    - rule: >-
                        self.matches('^(([*]|[0-5]?[0-9](-[0-5]?[0-9])?)(/[1-9][0-9]?)?(,([*]|[0-5]?[0-9](-[0-5]?[0-9])?)(/[1-9][0-9]?)?)*) +(([*]|([01]?[0-9]|2[0-3])(-([01]?[0-9]|2[0-3]))?)(/[1-9][0-9]?)?(,([*]|([01]?[0-9]|2[0-3])(-([01]?[0-9]|2[0-3]))?)(/[1-9][0-9]?)?)*) +(([*]|(0?[1-9]|[12][0-9]|3[01])(-(0?[1-9]|[12][0-9]|3[01]))?)(/[1-9][0-9]?)?(,([*]|(0?[1-9]|[12][0-9]|3[01])(-(0?[1-9]|[12][0-9]|3[01]))?)(/[1-9][0-9]?)?)*) +(([*]|(0?[1-9]|1[0-2])(-(0?[1-9]|1[0-2]))?)(/[1-9][0-9]?)?(,([*]|(0?[1-9]|1[0-2])(-(0?[1-9]|1[0-2]))?)(/[1-9][0-9]?)?)*) +(([*]|[0-7](-[0-7])?)(/[1-7])?(,([*]|[0-7](-[0-7])?)(/[1-7])?)*)$')
                      messageExpression: >-
                        'spec.schedule: must be minute, hour, day, month and weekday in numbers; got ' + self + '. ' +
                        (self.startsWith('@') ? '@daily is 0 0 * * *. ' :
                        self.matches('[A-Za-z]') ? 'MON is 1, SUN is 0, JAN is 1. ' :
                        self.matches('^ *[^ ]+( +[^ ]+){5} *$') ? 'Leave out the seconds. ' : '') + 'Use a value such as 30 2 * * *.'
                timeZone:
                  type: string
                  minLength: 1
                  maxLength: 64
                  description: Time zone of the schedule, such as Europe/Berlin. Defaults to UTC.
                  x-kubernetes-validations:
                    - rule: self.matches('^[A-Za-z0-9_+-]+(/[A-Za-z0-9_+-]+)*$')
                      messageExpression: >-
                        'spec.timeZone: must be the name of a time zone; got ' + self + '. Use a value such as Europe/Berlin.'
                suspend:
                  type: boolean
                  default: false
                  description: If true, no new backups are started. Existing backups are kept.
                immediate:
                  type: boolean
                  default: false
                  description: If true, the first backup starts immediately.
                startDeadline:
                  type: string
                  maxLength: 20
                  description: >-
                    How late a missed run may still start, for example after a controller outage, such as 2h. Defaults
                    to 2m. If several runs were missed, only the latest one starts.
                  x-kubernetes-validations:
                    - rule: self.matches('^[1-9][0-9]{0,5}(s|m|h|d)$')
                      messageExpression: >-
                        'spec.startDeadline: must be a whole number of s, m, h or d; got ' + self + '. Use a value such as 2h.'
                concurrency:
                  type: string
                  enum: [forbid, queue]
                  default: forbid
                  description: >-
                    What to do if the previous backup is still running. forbid skips the new run. queue starts it
                    afterwards; at most one run is queued.
                keep:
                  type: object
                  description: >-
                    Retention policy, with at least one field. If unset, all backups are kept. Otherwise a backup is
                    deleted with its data unless one of the fields selects it, or the cluster's point-in-time recovery
                    window (backup.archive.keep), a differential backup or a restore needs it. The last successful
                    backup, the last complete backup of each of the cluster's histories, and backups with expires:
                    never are always kept.
                  x-kubernetes-validations:
                    # "for" is a CEL keyword, so Kubernetes 1.30 requires this escaped field name.
                    - rule: has(self.last) || has(self.__for__) || has(self.daily) || has(self.weekly) || has(self.monthly)
                      message: >-
                        spec.keep: requires last, for, daily, weekly or monthly; got none. Set one, or remove keep.
                  properties:
                    last: { type: integer, format: int32, minimum: 1, maximum: 10000, description: "Number of most recent successful backups to keep, regardless of age." }
                    for:
                      type: string
                      maxLength: 20
                      description: Keeps backups that are younger than this duration, such as 30d.
                      x-kubernetes-validations:
                        - rule: self.matches('^[1-9][0-9]{0,5}(s|m|h|d)$')
                          messageExpression: >-
                            'spec.keep.for: must be a whole number of s, m, h or d; got ' + self + '. Use a value such as 30d.'
                    daily: { type: integer, format: int32, minimum: 1, maximum: 10000, description: "Number of days (UTC) for which the last backup of the day is kept. Days without a backup do not count." }
                    weekly: { type: integer, format: int32, minimum: 1, maximum: 1000, description: "Number of weeks for which the last backup of the week is kept. Weeks start on Monday." }
                    monthly: { type: integer, format: int32, minimum: 1, maximum: 1000, description: "Number of months for which the last backup of the month is kept." }
                template:
                  type: object
                  default: {}
                  description: >-
                    Template for the MySQLBackups that this schedule creates. The fields have the same meaning as in
                    MySQLBackup.
                  x-kubernetes-validations:
                    - rule: "!has(self.type) || self.type == 'full' || !has(self.method) || self.method == 'clone'"
                      fieldPath: .type
                      message: "spec.template.type: differential and auto require method clone. Remove it, or set method: clone."
                    - rule: "!has(self.fullEvery) || has(self.type) && self.type == 'auto'"
                      fieldPath: .fullEvery
                      message: "spec.template.fullEvery: requires type auto. Remove it, or set type: auto."
                    - rule: "!has(self.databases) || has(self.method) && self.method == 'dump'"
                      fieldPath: .databases
                      messageExpression: >-
                        'spec.template.databases: requires method dump; got ' + (has(self.method) ? self.method : 'clone') + '. Remove it, or set method: dump.'
                  properties:
                    store:
                      type: string
                      minLength: 1
                      maxLength: 63
                      description: Name of a store in the cluster's spec.backup.stores. Defaults to the first store.
                    method:
                      type: string
                      enum: [clone, dump, snapshot]
                      default: clone
                      description: >-
                        Backup method: clone (physical backup), dump (logical backup) or snapshot (VolumeSnapshot).
                    type:
                      type: string
                      enum: [full, differential, auto]
                      description: >-
                        Type of a backup with method clone. full, the default, stores all data. differential stores
                        only the pages that differ from the last full backup, and takes a full backup if there is no
                        usable one. auto also takes a full backup when the last one is older than fullEvery, or when
                        the latest differential backup exceeded half its size.
                    fullEvery:
                      type: string
                      maxLength: 20
                      description: With type auto, the age of the last full backup at which a new one is taken. Defaults to 7d.
                      x-kubernetes-validations:
                        - rule: self.matches('^[1-9][0-9]{0,5}(s|m|h|d)$')
                          messageExpression: >-
                            'spec.template.fullEvery: must be a whole number of s, m, h or d; got ' + self + '. Use a value such as 7d.'
                    from:
                      x-kubernetes-int-or-string: true
                      anyOf: [{ type: integer }, { type: string }]
                      maxLength: 20
                      description: >-
                        Instance to back up: replica, primary, or an instance ordinal such as 2. Defaults to the
                        cluster's backup.from.
                      x-kubernetes-validations:
                        - rule: "type(self) == int ? self >= 0 && self <= 999 : self in ['replica', 'primary']"
                          message: "spec.template.from: must be replica, primary or an ordinal. Use a value such as replica or 2."
                    databases:
                      type: array
                      minItems: 1
                      maxItems: 128
                      x-kubernetes-list-type: set
                      description: Databases to back up with method dump. Defaults to all databases.
                      items: { type: string, minLength: 1, maxLength: 64 }
                    deadline:
                      type: string
                      maxLength: 20
                      description: >-
                        Time limit after which a backup fails, such as 6h. Defaults to the cluster's
                        backup.job.deadline.
                      x-kubernetes-validations:
                        - rule: self.matches('^[1-9][0-9]{0,5}(s|m|h|d)$')
                          messageExpression: >-
                            'spec.template.deadline: must be a whole number of s, m, h or d; got ' + self + '. Use a value such as 6h.'
                    expires:
                      type: string
                      maxLength: 20
                      description: >-
                        How long after completion each backup and its data are deleted, such as 30d. If unset, only
                        keep applies.
                      x-kubernetes-validations:
                        - rule: self.matches('^[1-9][0-9]{0,5}(s|m|h|d)$')
                          messageExpression: >-
                            'spec.template.expires: must be a whole number of s, m, h or d; got ' + self + '. Use a value such as 30d.'
                    deletionPolicy:
                      type: string
                      enum: [retain, delete]
                      default: retain
                      description: Whether manually deleting a MySQLBackup also deletes its data in the store.
                restoreTest:
                  type: object
                  required: [schedule]
                  description: >-
                    Regularly restores the latest backup and the archived binary logs onto a temporary volume, checks
                    the data and deletes the volume. The cluster is not affected.
                  properties:
                    enabled: { type: boolean, default: true, description: "If false, no restore tests run, and a running one is cancelled." }
                    schedule:
                      type: string
                      minLength: 1
                      maxLength: 100
                      description: Schedule of the tests in cron format, in spec.timeZone. For example, 0 6 * * 0 runs every Sunday at 06:00.
                      x-kubernetes-validations:
                        - rule: self.matches('^[-*,/0-9]+( +[-*,/0-9]+){4}$')
                          messageExpression: >-
                            'spec.restoreTest.schedule: must be minute, hour, day, month and weekday in numbers; got ' + self + '. Use a value such as 0 6 * * 0.'
                    acceptDifferences:
                      type: array
                      maxItems: 10
                      x-kubernetes-list-type: set
                      items: { type: string, enum: [missingCommits, options, rows, generatedValues, constraints, uncheckedSkips, definers, collations, definitions, plainFiles, all] }
                      description: >-
                        Ways in which the restored data may differ from its source. Any other known difference fails the
                        test, as it would a restore.
                    assertion:
                      type: object
                      required: [sql]
                      description: A query that the restored data must satisfy. It can read only the application databases.
                      properties:
                        sql:
                          type: string
                          minLength: 1
                          maxLength: 8192
                          description: One query that returns one row with one column. The test passes if the value is 1 (TRUE).
                        database: { type: string, minLength: 1, maxLength: 64, description: "Default database of the query. If unset, table names must include their database." }
                        timeout:
                          type: string
                          maxLength: 20
                          default: 5m
                          description: Time limit of the query, at most 24h.
                          x-kubernetes-validations:
                            - rule: self.matches('^[1-9][0-9]{0,4}(s|m|h)$') && duration(self) <= duration('24h')
                              messageExpression: >-
                                'spec.restoreTest.assertion.timeout: must be a whole number of s, m or h, at most 24h; got ' + self + '. Use a value such as 5m.'
            status:
              type: object
              description: Observed state of the schedule. Read-only.
              # Flux and Helm (kstatus) treat an object without a status as healthy.
              default: { observedGeneration: -1 }
              properties:
                phase: { type: string, enum: [Pending, Active, Suspended, Failed], description: "Current phase. The conditions give details." }
                observedGeneration: { type: integer, format: int64, description: "The metadata.generation that this status describes." }
                conditions:
                  type: array
                  maxItems: 16
                  description: Conditions of the schedule.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status, reason, message, lastTransitionTime]
                    properties:
                      type: { type: string, maxLength: 64, description: "Condition type: Ready or Stalled." }
                      status: { type: string, enum: ["True", "False", Unknown], description: "Status of the condition: True, False or Unknown." }
                      reason: { type: string, maxLength: 64, description: "Machine-readable reason for the condition's status." }
                      message: { type: string, maxLength: 4096, description: "Human-readable explanation of the condition's status." }
                      lastTransitionTime: { type: string, format: date-time, description: "Time at which the condition's status last changed." }
                      observedGeneration: { type: integer, format: int64, description: "The metadata.generation that this condition describes." }
                lastRun: { type: string, format: date-time, description: "Time at which the last backup started." }
                nextRun: { type: string, format: date-time, description: "Time at which the next backup will start." }
                lastSuccess: { type: string, format: date-time, description: "Time of the last successful backup." }
                failedBackup: { type: string, maxLength: 253, description: "Name of the latest finished backup, if it failed." }
                newHistory:
                  type: object
                  required: [history, backupTime]
                  description: The latest backup that was created ahead of the schedule because the cluster started a new history.
                  properties:
                    history: { type: string, maxLength: 256, description: "Folder of the history in the store, followed by the start of its timeline unless that is the first." }
                    backupTime: { type: string, format: date-time, description: "Time at which the backup was created." }
                restoreTest:
                  type: object
                  description: State and results of the restore tests. Absent unless spec.restoreTest is enabled.
                  properties:
                    phase: { type: string, enum: [Scheduled, Pending, Running, CleaningUp, Suspended, Invalid], description: "Current phase. The message gives details." }
                    message: { type: string, maxLength: 4096, description: "Progress of the current test, or the reason why it cannot start." }
                    observedGeneration: { type: integer, format: int64, description: "The metadata.generation that this status describes." }
                    observedRequest: { type: string, maxLength: 256, description: "Value of the annotation porpoise.dev/test-restore that last requested a test." }
                    activeSince: { type: string, format: date-time, description: "Time at which the tests were enabled or resumed." }
                    nextRun: { type: string, format: date-time, description: "Time at which the next test will start." }
                    current:
                      type: object
                      required: [backup, startTime]
                      description: The test in progress.
                      properties:
                        backup: { type: string, maxLength: 253, description: "Name of the MySQLBackup under test. Retention and expiry do not delete it." }
                        startTime: { type: string, format: date-time, description: "Start time." }
                    lastResult:
                      type: object
                      required: [reason, message, endTime]
                      description: Result of the most recent test.
                      properties:
                        reason: { type: string, enum: [Succeeded, NotStarted, RestoreFailed, CorruptData, AssertionFailed, AssertionInvalid, AssertionTimedOut], description: "Succeeded, or the kind of failure." }
                        message: { type: string, maxLength: 4096, description: "Human-readable result." }
                        endTime: { type: string, format: date-time, description: "Completion time." }
                    lastSuccess:
                      type: object
                      required: [backup, endTime, recoverySeconds]
                      description: The most recent successful test.
                      properties:
                        backup: { type: string, maxLength: 253, description: "Name of the MySQLBackup that was restored." }
                        endTime: { type: string, format: date-time, description: "Completion time." }
                        recoverySeconds: { type: integer, format: int64, description: "Time taken to download the backup, replay the binary logs and open the data." }
                        restoredTo: { type: string, maxLength: 64, description: "Commit time of the last archived transaction in the restored data. Absent if only the backup was restored." }
