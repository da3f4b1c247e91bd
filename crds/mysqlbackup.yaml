# The one truth about kind MySQLBackup: schema, defaults and every rule that one object can decide by itself (CEL).
# `npm run generate` makes api/generated/mysqlbackup.ts and docs/api.md from it. How messages are written: mysqlcluster.yaml.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: mysqlbackups.porpoise.dev
  labels:
    app.kubernetes.io/name: porpoise
    app.kubernetes.io/managed-by: porpoise
spec:
  group: porpoise.dev
  scope: Namespaced
  names:
    kind: MySQLBackup
    listKind: MySQLBackupList
    plural: mysqlbackups
    singular: mysqlbackup
    shortNames: [mybackup]
    categories: [porpoise]
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - { name: Cluster, type: string, jsonPath: .spec.cluster, description: The cluster that is backed up }
        - { name: Method, type: string, jsonPath: .spec.method, description: How it is made, priority: 1 }
        - { name: Progress, type: string, jsonPath: .status.progress.percent, description: How much of the present step is done }
        - { name: Size, type: string, jsonPath: .status.size, description: Size in the store }
        - { name: Phase, type: string, jsonPath: .status.phase, description: How far it is }
        - { name: Age, type: date, jsonPath: .metadata.creationTimestamp }
        - { name: Expires, type: string, jsonPath: .spec.expires, priority: 1, description: When it is removed after its end }
        - { name: Location, type: string, jsonPath: .status.location, priority: 1, description: Where its data is }
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          description: >-
            One backup of a MySQL cluster: made once, when this object is created. Its data outlives this object unless
            deletionPolicy is delete or it expires.
          x-kubernetes-validations:
            # Its Job's name begins with it.
            - rule: self.metadata.name.size() <= 63
              messageExpression: >-
                'metadata.name: must have at most 63 characters; got %d. Shorten it.'.format([self.metadata.name.size()])
          properties:
            apiVersion: { type: string, description: Always porpoise.dev/v1. }
            kind: { type: string, description: Always MySQLBackup. }
            metadata: { type: object }
            spec:
              type: object
              required: [cluster]
              description: What is backed up, how and where to. Only expires and deletionPolicy can be changed afterwards.
              x-kubernetes-validations:
                - rule: self.cluster == oldSelf.cluster
                  fieldPath: .cluster
                  message: "spec.cluster: fixed at creation. Make a new MySQLBackup."
                - rule: has(self.clusterNamespace) == has(oldSelf.clusterNamespace) && (!has(self.clusterNamespace) || self.clusterNamespace == oldSelf.clusterNamespace)
                  fieldPath: .clusterNamespace
                  message: "spec.clusterNamespace: fixed at creation. Make a new MySQLBackup."
                - rule: has(self.store) == has(oldSelf.store) && (!has(self.store) || self.store == oldSelf.store)
                  fieldPath: .store
                  message: "spec.store: fixed at creation. Make a new MySQLBackup."
                - rule: has(self.path) == has(oldSelf.path) && (!has(self.path) || self.path == oldSelf.path)
                  fieldPath: .path
                  message: "spec.path: fixed at creation. Make a new MySQLBackup."
                - rule: self.method == oldSelf.method
                  fieldPath: .method
                  message: "spec.method: fixed at creation. Make a new MySQLBackup."
                - rule: has(self.from) == has(oldSelf.from) && (!has(self.from) || self.from == oldSelf.from)
                  fieldPath: .from
                  message: "spec.from: fixed at creation. Make a new MySQLBackup."
                - rule: has(self.databases) == has(oldSelf.databases) && (!has(self.databases) || self.databases == oldSelf.databases)
                  fieldPath: .databases
                  message: "spec.databases: fixed at creation. Make a new MySQLBackup."
                - rule: has(self.deadline) == has(oldSelf.deadline) && (!has(self.deadline) || self.deadline == oldSelf.deadline)
                  fieldPath: .deadline
                  message: "spec.deadline: fixed at creation. Make a new MySQLBackup."
                - rule: "!has(self.databases) || self.method == 'dump'"
                  fieldPath: .databases
                  messageExpression: >-
                    'spec.databases: needs method dump; got ' + self.method + '. Remove it, or set method: dump.'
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
                store:
                  type: string
                  minLength: 1
                  maxLength: 63
                  description: Name of a store of the cluster's spec.backup.stores; the first when absent. Fixed at creation.
                path:
                  type: string
                  minLength: 1
                  maxLength: 512
                  description: Where in the store, below its prefix; by the ids of cluster and backup when absent. Fixed at creation. Not supported yet.
                  x-kubernetes-validations:
                    - rule: self.matches('^[A-Za-z0-9_=.-]+(/[A-Za-z0-9_=.-]+)*$') && !self.matches('(^|/)[.][.]?(/|$)')
                      messageExpression: >-
                        'spec.path: must be names with slashes between them; got ' + self + '. Write it as shop/2026/monday.'
                method:
                  type: string
                  enum: [clone, dump, snapshot]
                  default: clone
                  description: >-
                    clone: a physical copy of the whole server, opened once to prove that it is one. dump: statements, by
                    database, for any MySQL. snapshot: a VolumeSnapshot of a replica's volume, opened once; a copy where the
                    storage takes none of a volume in use. Fixed at creation.
                from:
                  x-kubernetes-int-or-string: true
                  anyOf: [{ type: integer }, { type: string }]
                  maxLength: 20
                  description: "What is read: replica, primary, or the ordinal of an instance, such as 2; the cluster's backup.from when absent. Fixed at creation."
                  x-kubernetes-validations:
                    - rule: "type(self) == int ? self >= 0 && self <= 999 : self in ['replica', 'primary']"
                      message: "spec.from: must be replica, primary or an ordinal. Write it as replica or 2."
                databases:
                  type: array
                  minItems: 1
                  maxItems: 128
                  x-kubernetes-list-type: set
                  description: Databases to dump; all when absent. Fixed at creation.
                  items: { type: string, minLength: 1, maxLength: 64 }
                deadline:
                  type: string
                  maxLength: 20
                  description: Time after which it has failed, such as 6h; the cluster's backup.job.deadline when absent. Fixed at creation.
                  x-kubernetes-validations:
                    - rule: self.matches('^[1-9][0-9]{0,5}(s|m|h|d)$')
                      messageExpression: >-
                        'spec.deadline: must be a whole number of s, m, h or d; got ' + self + '. Write it as 6h.'
                expires:
                  type: string
                  maxLength: 20
                  description: "How long after its end this object and its data are removed, such as 30d; the last good backup of a cluster always stays. never keeps it, whatever its schedule says. When absent, only its schedule removes it."
                  x-kubernetes-validations:
                    - rule: self == 'never' || self.matches('^[1-9][0-9]{0,5}(s|m|h|d)$')
                      messageExpression: >-
                        'spec.expires: must be never or a whole number of s, m, h or d; got ' + self + '. Write it as 30d.'
                deletionPolicy:
                  type: string
                  enum: [retain, delete]
                  default: retain
                  description: Whether the data in the store is deleted with this object. What is retained can be restored with store and path.
            status:
              type: object
              description: The backup as it is. Written by Porpoise alone.
              properties:
                phase: { type: string, enum: [Pending, Running, Verifying, Succeeded, Failed], description: "How far it has got, in one word; the conditions say why." }
                observedGeneration: { type: integer, format: int64, description: metadata.generation this status is about. }
                conditions:
                  type: array
                  maxItems: 16
                  description: The current state of the backup, and since when.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status, reason, message, lastTransitionTime]
                    properties:
                      type: { type: string, maxLength: 64, description: "Complete or Failed." }
                      status: { type: string, enum: ["True", "False", Unknown], description: Whether it holds. }
                      reason: { type: string, maxLength: 64, description: "Why, in one word." }
                      message: { type: string, maxLength: 4096, description: "Why, in a sentence." }
                      lastTransitionTime: { type: string, format: date-time, description: When status last changed. }
                      observedGeneration: { type: integer, format: int64, description: metadata.generation it is about. }
                location: { type: string, maxLength: 2048, description: "Where its data is, such as s3://shop-mysql/5e0c…/base/20261121T023000Z-4b0c1a5e." }
                path: { type: string, maxLength: 1024, description: "The same below the store's prefix: what bootstrap.restore takes with a store." }
                store:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  description: "The store as the cluster's spec.backup.stores named it: restoring and deleting need no cluster."
                progress:
                  type: object
                  description: Where it is, while it runs.
                  properties:
                    step: { type: string, maxLength: 32, description: "What is done now: starting, copying, checking, storing." }
                    percent: { type: string, maxLength: 8, description: "How much of the step is done, such as 42%." }
                    done: { type: string, maxLength: 20, description: "Bytes of the step that are done, such as 8.2Gi." }
                    total: { type: string, maxLength: 20, description: "Bytes of the step, such as 19.5Gi." }
                    rate: { type: string, maxLength: 24, description: "Bytes a second, such as 80Mi/s." }
                    left: { type: string, maxLength: 16, description: "How long the step still takes at this rate, such as 3m." }
                gtid: { type: string, maxLength: 65536, description: Transactions it holds. }
                version: { type: string, maxLength: 64, description: Version of MySQL that the data belongs to. }
                size: { type: string, maxLength: 20, description: "Size in the store, such as 8.2Gi." }
                dataSize: { type: string, maxLength: 20, description: "Size of its data, unpacked." }
                snapshot: { type: string, maxLength: 253, description: "VolumeSnapshot that has its data, in the cluster's namespace." }
                noSnapshot: { type: string, maxLength: 1024, description: "Why it is a copy, although method is snapshot." }
                source: { type: string, maxLength: 64, description: "Instance it was read from, such as shop-2." }
                failures: { type: integer, format: int32, description: How many attempts have failed. }
                retryAt: { type: string, format: date-time, description: When it is tried again. }
                startTime: { type: string, format: date-time, description: When it began. }
                endTime: { type: string, format: date-time, description: When it ended. }
                verified: { type: boolean, description: Whether it was opened by a mysqld after it was made. }
