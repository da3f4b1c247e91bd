# The one truth about kind MySQLBackupSchedule: schema, defaults and every rule that one object can decide by itself (CEL).
# `npm run generate` makes api/generated/mysqlbackupschedule.ts and docs/api.md from it. How messages are written: mysqlcluster.yaml.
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
        - { name: Cluster, type: string, jsonPath: .spec.cluster, description: The cluster that is backed up }
        - { name: Schedule, type: string, jsonPath: .spec.schedule, description: When }
        - { name: Last, type: date, jsonPath: .status.lastRun, description: Since the last run }
        - { name: Next, type: string, jsonPath: .status.nextRun, description: The next run }
        - { name: Phase, type: string, jsonPath: .status.phase, description: What it is doing }
        - { name: Age, type: date, jsonPath: .metadata.creationTimestamp }
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          description: Makes MySQLBackups of a cluster at set times, named <name>-<yyyymmddhhmm>, and removes those that are no longer kept.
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
              description: When backups are made, how, and which are kept.
              x-kubernetes-validations:
                - rule: self.cluster == oldSelf.cluster
                  fieldPath: .cluster
                  message: "spec.cluster: fixed at creation. Make a new MySQLBackupSchedule."
                - rule: has(self.clusterNamespace) == has(oldSelf.clusterNamespace) && (!has(self.clusterNamespace) || self.clusterNamespace == oldSelf.clusterNamespace)
                  fieldPath: .clusterNamespace
                  message: "spec.clusterNamespace: fixed at creation. Make a new MySQLBackupSchedule."
              properties:
                cluster:
                  type: string
                  minLength: 1
                  maxLength: 32
                  pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                  description: Name of the MySQLCluster. Fixed at creation.
                clusterNamespace:
                  type: string
                  minLength: 1
                  maxLength: 63
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                  description: Namespace of the MySQLCluster; this one when absent. The cluster must admit this namespace in its allowedNamespaces. Fixed at creation.
                schedule:
                  type: string
                  minLength: 1
                  maxLength: 100
                  description: >-
                    When, in cron's format: minute, hour, day of the month, month, weekday; 30 2 * * * is every night at half
                    past two.
                  x-kubernetes-validations:
                    # minute hour day month weekday; each a list of *, n, n-m, all with /step.
                    - rule: >-
                        self.matches('^(([*]|[0-5]?[0-9](-[0-5]?[0-9])?)(/[1-9][0-9]?)?(,([*]|[0-5]?[0-9](-[0-5]?[0-9])?)(/[1-9][0-9]?)?)*) +(([*]|([01]?[0-9]|2[0-3])(-([01]?[0-9]|2[0-3]))?)(/[1-9][0-9]?)?(,([*]|([01]?[0-9]|2[0-3])(-([01]?[0-9]|2[0-3]))?)(/[1-9][0-9]?)?)*) +(([*]|(0?[1-9]|[12][0-9]|3[01])(-(0?[1-9]|[12][0-9]|3[01]))?)(/[1-9][0-9]?)?(,([*]|(0?[1-9]|[12][0-9]|3[01])(-(0?[1-9]|[12][0-9]|3[01]))?)(/[1-9][0-9]?)?)*) +(([*]|(0?[1-9]|1[0-2])(-(0?[1-9]|1[0-2]))?)(/[1-9][0-9]?)?(,([*]|(0?[1-9]|1[0-2])(-(0?[1-9]|1[0-2]))?)(/[1-9][0-9]?)?)*) +(([*]|[0-7](-[0-7])?)(/[1-7])?(,([*]|[0-7](-[0-7])?)(/[1-7])?)*)$')
                      messageExpression: >-
                        'spec.schedule: must be minute, hour, day, month and weekday in numbers; got ' + self + '. ' +
                        (self.startsWith('@') ? '@daily is 0 0 * * *. ' :
                        self.matches('[A-Za-z]') ? 'MON is 1, SUN is 0, JAN is 1. ' :
                        self.matches('^ *[^ ]+( +[^ ]+){5} *$') ? 'Leave out the seconds. ' : '') + 'Write it as 30 2 * * *.'
                timeZone:
                  type: string
                  minLength: 1
                  maxLength: 64
                  description: Time zone of the schedule, such as Europe/Berlin; UTC when absent.
                  x-kubernetes-validations:
                    - rule: self.matches('^[A-Za-z0-9_+-]+(/[A-Za-z0-9_+-]+)*$')
                      messageExpression: >-
                        'spec.timeZone: must be the name of a time zone; got ' + self + '. Write it as Europe/Berlin.'
                suspend:
                  type: boolean
                  default: false
                  description: true stops making backups; existing ones stay.
                immediate:
                  type: boolean
                  default: false
                  description: true makes the first backup immediately.
                startDeadline:
                  type: string
                  maxLength: 20
                  description: How late a missed run (because nobody was there to start it) is still made up for, such as 2h; 2m when absent. Of several that were missed only the newest is.
                  x-kubernetes-validations:
                    - rule: self.matches('^[1-9][0-9]{0,5}(s|m|h|d)$')
                      messageExpression: >-
                        'spec.startDeadline: must be a whole number of s, m, h or d; got ' + self + '. Write it as 2h.'
                concurrency:
                  type: string
                  enum: [forbid, queue]
                  default: forbid
                  description: What happens while the previous backup is still running. forbid skips the run, queue starts it afterwards; never more than one waits.
                keep:
                  type: object
                  description: "Which backups of this schedule are kept: those that any field names. The others are removed with their data. All when absent. The last good one is always kept, and so is one with expires: never."
                  x-kubernetes-validations:
                    # So it is called there: "for" is a word of the language, which Kubernetes 1.30 does not take for a field.
                    - rule: has(self.last) || has(self.__for__) || has(self.daily) || has(self.weekly) || has(self.monthly)
                      message: "spec.keep: needs last, for, daily, weekly or monthly; got none. Write one, or remove keep."
                  properties:
                    last: { type: integer, format: int32, minimum: 1, maximum: 10000, description: "This many of the last ones that succeeded, however old." }
                    for:
                      type: string
                      maxLength: 20
                      description: Those that are younger than this, such as 30d.
                      x-kubernetes-validations:
                        - rule: self.matches('^[1-9][0-9]{0,5}(s|m|h|d)$')
                          messageExpression: >-
                            'spec.keep.for: must be a whole number of s, m, h or d; got ' + self + '. Write it as 30d.'
                    daily: { type: integer, format: int32, minimum: 1, maximum: 10000, description: "The last one of each day, for this many of the last days that have any, in UTC." }
                    weekly: { type: integer, format: int32, minimum: 1, maximum: 1000, description: "The last one of each week, for this many weeks, which begin on Monday." }
                    monthly: { type: integer, format: int32, minimum: 1, maximum: 1000, description: "The last one of each month, for this many months." }
                template:
                  type: object
                  default: {}
                  description: What the MySQLBackups of this schedule have; each field is as in MySQLBackup.
                  x-kubernetes-validations:
                    - rule: "!has(self.databases) || has(self.method) && self.method == 'dump'"
                      fieldPath: .databases
                      messageExpression: >-
                        'spec.template.databases: needs method dump; got ' + (has(self.method) ? self.method : 'clone') + '. Remove it, or set method: dump.'
                  properties:
                    store:
                      type: string
                      minLength: 1
                      maxLength: 63
                      description: Name of a store of the cluster's spec.backup.stores; the first when absent.
                    method:
                      type: string
                      enum: [clone, dump, snapshot]
                      default: clone
                      description: "clone: a physical copy; dump: statements, by database; snapshot: a VolumeSnapshot."
                    from:
                      x-kubernetes-int-or-string: true
                      anyOf: [{ type: integer }, { type: string }]
                      maxLength: 20
                      description: "What is read: replica, primary, or the ordinal of an instance, such as 2; the cluster's backup.from when absent."
                      x-kubernetes-validations:
                        - rule: "type(self) == int ? self >= 0 && self <= 999 : self in ['replica', 'primary']"
                          message: "spec.template.from: must be replica, primary or an ordinal. Write it as replica or 2."
                    databases:
                      type: array
                      minItems: 1
                      maxItems: 128
                      x-kubernetes-list-type: set
                      description: Databases to dump; all when absent.
                      items: { type: string, minLength: 1, maxLength: 64 }
                    deadline:
                      type: string
                      maxLength: 20
                      description: Time after which a backup has failed, such as 6h; the cluster's backup.job.deadline when absent.
                      x-kubernetes-validations:
                        - rule: self.matches('^[1-9][0-9]{0,5}(s|m|h|d)$')
                          messageExpression: >-
                            'spec.template.deadline: must be a whole number of s, m, h or d; got ' + self + '. Write it as 6h.'
                    expires:
                      type: string
                      maxLength: 20
                      description: How long after its end a backup and its data are removed, such as 30d; only by keep when absent.
                      x-kubernetes-validations:
                        - rule: self.matches('^[1-9][0-9]{0,5}(s|m|h|d)$')
                          messageExpression: >-
                            'spec.template.expires: must be a whole number of s, m, h or d; got ' + self + '. Write it as 30d.'
                    deletionPolicy:
                      type: string
                      enum: [retain, delete]
                      default: retain
                      description: Whether the data in the store is deleted with a MySQLBackup that somebody deletes by hand.
            status:
              type: object
              description: The schedule as it is. Written by Porpoise alone.
              properties:
                phase: { type: string, enum: [Pending, Active, Suspended, Failed], description: "What it is doing, in one word; the conditions say why." }
                observedGeneration: { type: integer, format: int64, description: metadata.generation this status is about. }
                conditions:
                  type: array
                  maxItems: 16
                  description: The current state of the schedule, and since when.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status, reason, message, lastTransitionTime]
                    properties:
                      type: { type: string, maxLength: 64, description: "Ready, Stalled." }
                      status: { type: string, enum: ["True", "False", Unknown], description: Whether it holds. }
                      reason: { type: string, maxLength: 64, description: "Why, in one word." }
                      message: { type: string, maxLength: 4096, description: "Why, in a sentence." }
                      lastTransitionTime: { type: string, format: date-time, description: When status last changed. }
                      observedGeneration: { type: integer, format: int64, description: metadata.generation it is about. }
                lastRun: { type: string, format: date-time, description: When a backup was last started. }
                nextRun: { type: string, format: date-time, description: When the next one starts. }
                lastSuccess: { type: string, format: date-time, description: When a backup last succeeded. }
