# Source of truth for MySQLRestore: schema, defaults and the CEL rules that depend only on the object itself.
# `npm run generate` derives api/generated/mysqlrestore.ts and docs/api.md from it.
# See mysqlcluster.yaml for the message conventions.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: mysqlrestores.porpoise.dev
  labels:
    app.kubernetes.io/name: porpoise
    app.kubernetes.io/managed-by: porpoise
spec:
  group: porpoise.dev
  scope: Namespaced
  names:
    kind: MySQLRestore
    listKind: MySQLRestoreList
    plural: mysqlrestores
    singular: mysqlrestore
    shortNames: [myrestore]
    categories: [porpoise]
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - { name: Cluster, type: string, jsonPath: .spec.cluster, description: The cluster whose data is replaced }
        - { name: To, type: string, jsonPath: .status.restoredTo, description: "Point in time or transaction that was restored" }
        - { name: Phase, type: string, jsonPath: .status.phase, description: "Current phase" }
        - { name: Age, type: date, jsonPath: .metadata.creationTimestamp }
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          description: >-
            MySQLRestore performs an in-place restore: it replaces a cluster's data with a backup and, optionally,
            replays archived binary logs. The previous data is kept until you set conclude. To restore into a new
            cluster, use bootstrap.restore of MySQLCluster.
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 50
              messageExpression: >-
                'metadata.name: must have at most 50 characters; got %d. Shorten it.'.format([self.metadata.name.size()])
          properties:
            apiVersion: { type: string, description: Always porpoise.dev/v1. }
            kind: { type: string, description: Always MySQLRestore. }
            metadata: { type: object }
            spec:
              type: object
              required: [cluster]
              description: >-
                Source and target of the restore. The source is backup, store with path, or followed. Only conclude
                and holdEvents can be changed after creation.
              x-kubernetes-validations:
                - rule: self.cluster == oldSelf.cluster
                  fieldPath: .cluster
                  message: "spec.cluster: cannot be changed after creation. Create a new MySQLRestore."
                - rule: has(self.clusterNamespace) == has(oldSelf.clusterNamespace) && (!has(self.clusterNamespace) || self.clusterNamespace == oldSelf.clusterNamespace)
                  fieldPath: .clusterNamespace
                  message: "spec.clusterNamespace: cannot be changed after creation. Create a new MySQLRestore."
                - rule: has(self.backup) == has(oldSelf.backup) && (!has(self.backup) || self.backup == oldSelf.backup)
                  fieldPath: .backup
                  message: "spec.backup: cannot be changed after creation. Create a new MySQLRestore."
                - rule: has(self.store) == has(oldSelf.store) && (!has(self.store) || self.store == oldSelf.store)
                  fieldPath: .store
                  message: "spec.store: cannot be changed after creation. Create a new MySQLRestore."
                - rule: has(self.path) == has(oldSelf.path) && (!has(self.path) || self.path == oldSelf.path)
                  fieldPath: .path
                  message: "spec.path: cannot be changed after creation. Create a new MySQLRestore."
                - rule: has(self.to) == has(oldSelf.to) && (!has(self.to) || self.to == oldSelf.to)
                  fieldPath: .to
                  message: "spec.to: cannot be changed after creation. Create a new MySQLRestore."
                - rule: has(self.databases) == has(oldSelf.databases) && (!has(self.databases) || self.databases == oldSelf.databases)
                  fieldPath: .databases
                  message: "spec.databases: cannot be changed after creation. Create a new MySQLRestore."
                - rule: has(self.tables) == has(oldSelf.tables) && (!has(self.tables) || self.tables == oldSelf.tables)
                  fieldPath: .tables
                  message: "spec.tables: cannot be changed after creation. Create a new MySQLRestore."
                - rule: has(self.into) == has(oldSelf.into) && (!has(self.into) || self.into == oldSelf.into)
                  fieldPath: .into
                  message: "spec.into: cannot be changed after creation. Create a new MySQLRestore."
                - rule: "!has(self.tables) || !has(self.databases) && !has(self.followed)"
                  fieldPath: .tables
                  messageExpression: >-
                    'spec.tables: cannot be combined with databases or followed; got ' + (has(self.databases) ?
                    'databases' : 'followed') + '. Remove one of the fields.'
                - rule: "!has(self.into) || has(self.tables)"
                  fieldPath: .into
                  messageExpression: >-
                    'spec.into: requires tables; got ' + self.into + '. List the tables to copy, or remove into.'
                - rule: has(self.skipGtids) == has(oldSelf.skipGtids) && (!has(self.skipGtids) || self.skipGtids == oldSelf.skipGtids)
                  fieldPath: .skipGtids
                  message: "spec.skipGtids: cannot be changed after creation. Create a new MySQLRestore."
                - rule: has(self.acceptSkipConflicts) == has(oldSelf.acceptSkipConflicts) && (!has(self.acceptSkipConflicts) || self.acceptSkipConflicts == oldSelf.acceptSkipConflicts)
                  fieldPath: .acceptSkipConflicts
                  message: "spec.acceptSkipConflicts: cannot be changed after creation. Create a new MySQLRestore."
                - rule: has(self.acceptDifferences) == has(oldSelf.acceptDifferences) && (!has(self.acceptDifferences) || self.acceptDifferences == oldSelf.acceptDifferences)
                  fieldPath: .acceptDifferences
                  message: "spec.acceptDifferences: cannot be changed after creation. Create a new MySQLRestore."
                - rule: has(self.autoAccept) == has(oldSelf.autoAccept) && (!has(self.autoAccept) || self.autoAccept == oldSelf.autoAccept)
                  fieldPath: .autoAccept
                  message: "spec.autoAccept: cannot be changed after creation. Create a new MySQLRestore."
                - rule: has(self.confirm) == has(oldSelf.confirm) && (!has(self.confirm) || self.confirm == oldSelf.confirm)
                  fieldPath: .confirm
                  message: "spec.confirm: cannot be changed after creation. Create a new MySQLRestore."
                - rule: "!has(oldSelf.conclude) || has(self.conclude) && self.conclude == oldSelf.conclude"
                  fieldPath: .conclude
                  messageExpression: >-
                    'spec.conclude: cannot be changed once it is set; got ' + oldSelf.conclude + ' -> ' +
                    (has(self.conclude) ? self.conclude : 'nothing') + '. Keep the original value.'
                - rule: has(self.followed) == has(oldSelf.followed) && (!has(self.followed) || self.followed == oldSelf.followed)
                  fieldPath: .followed
                  message: "spec.followed: cannot be changed after creation. Create a new MySQLRestore."
                - rule: "!has(self.followed) || self.followed && !has(self.backup) && !has(self.store) && !has(self.to) && !has(self.databases) && !has(self.skipGtids)"
                  fieldPath: .followed
                  message: >-
                    spec.followed: must be true, and copies all current data of the source. Remove backup, store, to,
                    databases and skipGtids.
                - rule: has(self.followed) || has(self.backup) != has(self.store)
                  fieldPath: .backup
                  messageExpression: >-
                    'spec.backup: requires either backup, or store and path; got ' + (has(self.backup) ? 'both' :
                    'neither') + '. Set only one source.'
                - rule: has(self.store) == has(self.path)
                  fieldPath: .path
                  messageExpression: >-
                    'spec.path: store and path must be set together; got only ' + (has(self.path) ? 'path' : 'store')
                    + '. Set both, or set backup.'
              properties:
                cluster:
                  type: string
                  minLength: 1
                  maxLength: 32
                  pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                  description: Name of the MySQLCluster whose data is replaced. Immutable.
                clusterNamespace:
                  type: string
                  minLength: 1
                  maxLength: 63
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                  description: >-
                    Namespace of the MySQLCluster. Defaults to this object's namespace. A cluster in another namespace
                    must list this namespace in trustedNamespaces. Immutable.
                backup:
                  type: string
                  minLength: 1
                  maxLength: 253
                  x-kubernetes-validations: [{ rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')", messageExpression: "'must be a valid Kubernetes name; got ' + self + '. Use lowercase letters, digits, dashes and dots.'" }]
                  description: Name of a MySQLBackup in this namespace. Immutable.
                followed:
                  type: boolean
                  description: >-
                    Set to true to replace a replica cluster's data with a new clone of the cluster that it replicates
                    from, instead of restoring a backup. It cannot be combined with to, databases, tables or
                    skipGtids, and the restore cannot be reverted. Immutable.
                store:
                  type: string
                  minLength: 1
                  maxLength: 63
                  description: >-
                    Name of a store in the cluster's spec.backup.stores, for a backup that has no MySQLBackup object.
                    Immutable.
                path:
                  type: string
                  minLength: 1
                  maxLength: 512
                  description: Path of the backup in the store, relative to the store's prefix. Immutable.
                  x-kubernetes-validations:
                    - rule: self.matches('^[A-Za-z0-9_=.-]+(/[A-Za-z0-9_=.-]+)*$') && !self.matches('(^|/)[.][.]?(/|$)')
                      messageExpression: >-
                        'spec.path: must be a relative path; got ' + self + '. Use a value such as shop/2026/monday.'
                to:
                  type: object
                  description: >-
                    Point-in-time recovery target, up to which archived binary logs are replayed. Set exactly one of
                    its fields. If unset, only the backup is restored. Immutable.
                  x-kubernetes-validations:
                    - rule: "(has(self.time) ? 1 : 0) + (has(self.gtid) ? 1 : 0) + (has(self.beforeGtid) ? 1 : 0) + (has(self.latest) ? 1 : 0) == 1"
                      messageExpression: >-
                        'spec.to: requires exactly one of time, gtid, beforeGtid, latest; got %d of them. Set exactly one.'.format([(has(self.time) ? 1 : 0) + (has(self.gtid) ? 1 : 0) + (has(self.beforeGtid) ? 1 : 0) + (has(self.latest) ? 1 : 0)])
                  properties:
                    time:
                      type: string
                      maxLength: 40
                      description: >-
                        Recovers all transactions committed up to this time, which must include its zone, such as
                        2026-11-13T02:30Z.
                      x-kubernetes-validations:
                        - rule: self.matches('^[0-9]{4}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9](:[0-5][0-9]([.][0-9]{1,6})?)?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$')
                          messageExpression: >-
                            'spec.to.time: must be a time with its zone; got ' + self + '. Use a value such as 2026-11-13T02:30Z.'
                    gtid:
                      type: string
                      maxLength: 1024
                      description: >-
                        Recovers all transactions up to and including this GTID, such as
                        3e11fa47-71ca-11e1-9e33-c80aa9429562:23.
                      x-kubernetes-validations:
                        - rule: self.matches('^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}(:[a-z_][a-z0-9_]{0,31})?:[1-9][0-9]*$')
                          messageExpression: >-
                            'spec.to.gtid: must be a single GTID; got ' + self + '. Use a value such as uuid:23.'
                    beforeGtid:
                      type: string
                      maxLength: 1024
                      description: >-
                        Recovers all transactions before this GTID, for example that of an accidental DROP TABLE.
                      x-kubernetes-validations:
                        - rule: self.matches('^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}(:[a-z_][a-z0-9_]{0,31})?:[1-9][0-9]*$')
                          messageExpression: >-
                            'spec.to.beforeGtid: must be a single GTID; got ' + self + '. Use a value such as uuid:23.'
                    latest:
                      type: boolean
                      description: Recovers everything that the primary has committed when the restore starts. Fails if the archive still lacks known commits after two minutes, unless acceptDifferences lists missingCommits.
                      x-kubernetes-validations:
                        - rule: self
                          message: "spec.to.latest: must be true; got false. Remove it, or set true."
                databases:
                  type: array
                  minItems: 1
                  maxItems: 128
                  x-kubernetes-list-type: set
                  description: >-
                    Databases to restore. Other databases remain online. Defaults to everything in the backup.
                    Immutable.
                  items: { type: string, minLength: 1, maxLength: 64 }
                tables:
                  type: array
                  minItems: 1
                  maxItems: 100
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [database, name]
                  description: >-
                    Tables to restore. They replace the current tables unless into is set. Other tables remain online
                    and unchanged. It cannot be combined with databases. Immutable.
                  items:
                    type: object
                    required: [database, name]
                    properties:
                      database: { type: string, minLength: 1, maxLength: 64, description: "Database that contained the table, without quotes." }
                      name: { type: string, minLength: 1, maxLength: 64, description: "Name of the table, without quotes." }
                into:
                  type: string
                  minLength: 1
                  maxLength: 64
                  description: >-
                    Database that receives copies of the tables, without their triggers and foreign keys. It is created
                    if necessary, and no existing table is replaced. Immutable.
                skipGtids:
                  type: string
                  minLength: 1
                  maxLength: 4096
                  description: Transactions to skip during replay, such as uuid:23 or uuid:23-25,uuid:40. The restore fails if a later transaction writes the same rows, or relies on a skipped change of columns. Dependencies through reads cannot be detected. Immutable.
                  x-kubernetes-validations:
                    - rule: self.matches('^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}(:([a-z_][a-z0-9_]{0,31}|[1-9][0-9]*(-[1-9][0-9]*)?))+(,[ ]?[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}(:([a-z_][a-z0-9_]{0,31}|[1-9][0-9]*(-[1-9][0-9]*)?))+)*$')
                      message: "spec.skipGtids: must be a GTID set. Use a value such as uuid:23 or uuid:23-25,uuid:40."
                acceptSkipConflicts:
                  type: boolean
                  description: Replays transactions that conflict with skipGtids, and warns instead of failing. The restored rows may be wrong. Immutable.
                acceptDifferences:
                  type: array
                  maxItems: 10
                  x-kubernetes-list-type: set
                  items: { type: string, enum: [missingCommits, options, rows, generatedValues, constraints, uncheckedSkips, definers, collations, definitions, plainFiles, all] }
                  description: >-
                    Ways in which the restored data may differ from its source. Any other known difference fails the
                    restore before the swap, and the message gives the value to set. Immutable.
                holdEvents:
                  type: boolean
                  description: >-
                    By default, restored scheduled events stay disabled until you accept the restore. false lets them
                    run, whether you set it in advance or before you conclude the restore. true holds them even after
                    you accept it. It has no effect with tables or followed.
                autoAccept:
                  type: boolean
                  description: >-
                    Sets conclude to accept as soon as the restored data is in use, so the restore cannot be reverted.
                    A restore that fails still leaves the current data unchanged. Immutable.
                confirm:
                  type: string
                  maxLength: 32
                  description: >-
                    Must equal the cluster's name, to confirm that the data of a running cluster will be replaced.
                    Not required with into. Immutable.
                conclude:
                  type: string
                  enum: [accept, revert]
                  description: >-
                    Your decision on a finished restore. Set it in phase AwaitingConclusion, after you have checked
                    the restored data. accept keeps the restored data and deletes the previous data. revert switches
                    back to the previous data, and discards the writes to the restored data. With into, accept keeps
                    the copies and revert drops them. It cannot be changed once it is set.
            status:
              type: object
              description: Observed state of the restore. Read-only.
              # Flux and Helm (kstatus) treat an object without a status as healthy.
              default: { observedGeneration: -1 }
              properties:
                phase: { type: string, enum: [Pending, Preparing, Replaying, Swapping, AwaitingConclusion, Accepted, Reverted, Failed], description: "Current phase. The conditions give details." }
                observedGeneration: { type: integer, format: int64, description: "The metadata.generation that this status describes." }
                conditions:
                  type: array
                  maxItems: 16
                  description: Conditions of the restore.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status, reason, message, lastTransitionTime]
                    properties:
                      type: { type: string, maxLength: 64, description: "Condition type: Complete or Failed." }
                      status: { type: string, enum: ["True", "False", Unknown], description: "Status of the condition: True, False or Unknown." }
                      reason: { type: string, maxLength: 64, description: "Machine-readable reason for the condition's status." }
                      message: { type: string, maxLength: 4096, description: "Human-readable explanation of the condition's status." }
                      lastTransitionTime: { type: string, format: date-time, description: "Time at which the condition's status last changed." }
                      observedGeneration: { type: integer, format: int64, description: "The metadata.generation that this condition describes." }
                restoredTo: { type: string, maxLength: 1024, description: "Time or transaction that the data was restored to." }
                warnings: { type: array, maxItems: 16, items: { type: string, maxLength: 4096 }, description: "How the restored data differs from the original, and what else needs attention." }
                fullBecause: { type: string, maxLength: 1024, description: "Why a restore of tables or databases needs the whole backup. Absent if it needs only their own files and changes." }
                scratchSize: { type: string, maxLength: 20, description: "Size of the temporary volume that the selected tables or databases need, if it exceeds the initial size." }
                interruptions: { type: integer, format: int32, description: "Number of Jobs that were replaced, because their pods were deleted, evicted or killed. After five, the next interruption fails the restore." }
                instance: { type: string, maxLength: 63, description: "Instance on whose volume the data directory is swapped. It keeps the previous data until you set conclude." }
                swap:
                  type: object
                  description: Identity and progress of the most recent data directory swap.
                  properties:
                    clusterId: { type: string, maxLength: 36, description: "Cluster ID after the swap." }
                    switchoverTime: { type: string, format: date-time, description: "Time at which a revert first requested the switchover to the restoring instance." }
                    closedTime: { type: string, format: date-time, description: "Time at which the cluster stopped accepting clients for the swap, or at which the cleanup of restored databases began." }
                    orderedTime: { type: string, format: date-time, description: "Time at which the instance was instructed to start the swap." }
                    committedTime: { type: string, format: date-time, description: "Time by which the cluster had adopted the new ID. Deleting the MySQLRestore no longer cancels the swap." }
                    failure: { type: string, maxLength: 4096, description: "Reason why the restored data is being discarded." }
                startTime: { type: string, format: date-time, description: "Start time." }
                endTime: { type: string, format: date-time, description: "Completion time." }
