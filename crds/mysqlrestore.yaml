# The one truth about kind MySQLRestore: schema, defaults and every rule that one object can decide by itself (CEL).
# `npm run generate` makes api/generated/mysqlrestore.ts and docs/api.md from it. How messages are written: mysqlcluster.yaml.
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
        - { name: To, type: string, jsonPath: .status.restoredTo, description: Where in its history it was brought }
        - { name: Phase, type: string, jsonPath: .status.phase, description: How far it is }
        - { name: Age, type: date, jsonPath: .metadata.creationTimestamp }
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          description: >-
            A restore in place: the data of a MySQL cluster is replaced by a backup and the changes archived since. The data
            before is kept until you conclude. A new cluster is restored by MySQLCluster's bootstrap.restore.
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
              description: What is restored, and to where. Only conclude can be changed afterwards.
              x-kubernetes-validations:
                - rule: self.cluster == oldSelf.cluster
                  fieldPath: .cluster
                  message: "spec.cluster: fixed at creation. Make a new MySQLRestore."
                - rule: has(self.clusterNamespace) == has(oldSelf.clusterNamespace) && (!has(self.clusterNamespace) || self.clusterNamespace == oldSelf.clusterNamespace)
                  fieldPath: .clusterNamespace
                  message: "spec.clusterNamespace: fixed at creation. Make a new MySQLRestore."
                - rule: has(self.backup) == has(oldSelf.backup) && (!has(self.backup) || self.backup == oldSelf.backup)
                  fieldPath: .backup
                  message: "spec.backup: fixed at creation. Make a new MySQLRestore."
                - rule: has(self.store) == has(oldSelf.store) && (!has(self.store) || self.store == oldSelf.store)
                  fieldPath: .store
                  message: "spec.store: fixed at creation. Make a new MySQLRestore."
                - rule: has(self.path) == has(oldSelf.path) && (!has(self.path) || self.path == oldSelf.path)
                  fieldPath: .path
                  message: "spec.path: fixed at creation. Make a new MySQLRestore."
                - rule: has(self.to) == has(oldSelf.to) && (!has(self.to) || self.to == oldSelf.to)
                  fieldPath: .to
                  message: "spec.to: fixed at creation. Make a new MySQLRestore."
                - rule: has(self.databases) == has(oldSelf.databases) && (!has(self.databases) || self.databases == oldSelf.databases)
                  fieldPath: .databases
                  message: "spec.databases: fixed at creation. Make a new MySQLRestore."
                - rule: has(self.skipGtids) == has(oldSelf.skipGtids) && (!has(self.skipGtids) || self.skipGtids == oldSelf.skipGtids)
                  fieldPath: .skipGtids
                  message: "spec.skipGtids: fixed at creation. Make a new MySQLRestore."
                - rule: has(self.confirm) == has(oldSelf.confirm) && (!has(self.confirm) || self.confirm == oldSelf.confirm)
                  fieldPath: .confirm
                  message: "spec.confirm: fixed at creation. Make a new MySQLRestore."
                - rule: "!has(oldSelf.conclude) || has(self.conclude) && self.conclude == oldSelf.conclude"
                  fieldPath: .conclude
                  messageExpression: >-
                    'spec.conclude: is done and cannot be undone; got ' + oldSelf.conclude + ' -> ' + (has(self.conclude) ? self.conclude : 'nothing') + '. Put it back.'
                - rule: has(self.followed) == has(oldSelf.followed) && (!has(self.followed) || self.followed == oldSelf.followed)
                  fieldPath: .followed
                  message: "spec.followed: fixed at creation. Make a new MySQLRestore."
                - rule: "!has(self.followed) || self.followed && !has(self.backup) && !has(self.store) && !has(self.to) && !has(self.databases) && !has(self.skipGtids)"
                  fieldPath: .followed
                  message: "spec.followed: is true, and takes all data as they are now. Remove backup, store, to, databases and skipGtids."
                - rule: has(self.followed) || has(self.backup) != has(self.store)
                  fieldPath: .backup
                  messageExpression: >-
                    'spec.backup: takes one of backup, store with path; got ' + (has(self.backup) ? 'both' : 'neither') + '. Keep one.'
                - rule: has(self.store) == has(self.path)
                  fieldPath: .path
                  messageExpression: >-
                    'spec.path: belongs to store; got ' + (has(self.path) ? 'path' : 'store') + ' alone. Write both, or name a backup.'
              properties:
                cluster:
                  type: string
                  minLength: 1
                  maxLength: 32
                  pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                  description: Name of the MySQLCluster whose data is replaced. Fixed at creation.
                clusterNamespace:
                  type: string
                  minLength: 1
                  maxLength: 63
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                  description: Namespace of the MySQLCluster; this one when absent. The cluster must admit this namespace in its allowedNamespaces. Fixed at creation.
                backup:
                  type: string
                  minLength: 1
                  maxLength: 253
                  x-kubernetes-validations: [{ rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')", messageExpression: "'must be a name in Kubernetes; got ' + self + '. Use small letters, digits, dashes and dots.'" }]
                  description: Name of a MySQLBackup of this namespace. Fixed at creation.
                followed:
                  type: boolean
                  description: In place of a backup, a copy of the cluster that this one follows (its replicaOf). Fixed at creation.
                store:
                  type: string
                  minLength: 1
                  maxLength: 63
                  description: "For a backup whose MySQLBackup is gone: a store of the cluster's spec.backup.stores. Fixed at creation."
                path:
                  type: string
                  minLength: 1
                  maxLength: 512
                  description: Where in that store, below its prefix. Fixed at creation.
                  x-kubernetes-validations:
                    - rule: self.matches('^[A-Za-z0-9_=.-]+(/[A-Za-z0-9_=.-]+)*$') && !self.matches('(^|/)[.][.]?(/|$)')
                      messageExpression: >-
                        'spec.path: must be names with slashes between them; got ' + self + '. Write it as shop/2026/monday.'
                to:
                  type: object
                  description: How far the changes after the backup are replayed from the archive; the backup alone when absent. Fixed at creation.
                  x-kubernetes-validations:
                    - rule: "(has(self.time) ? 1 : 0) + (has(self.gtid) ? 1 : 0) + (has(self.beforeGtid) ? 1 : 0) + (has(self.latest) ? 1 : 0) == 1"
                      messageExpression: >-
                        'spec.to: takes one of time, gtid, beforeGtid, latest; got %d of them. Keep one.'.format([(has(self.time) ? 1 : 0) + (has(self.gtid) ? 1 : 0) + (has(self.beforeGtid) ? 1 : 0) + (has(self.latest) ? 1 : 0)])
                  properties:
                    time:
                      type: string
                      maxLength: 40
                      description: "Everything that was committed up to this moment, such as 2026-11-13T02:30Z."
                      x-kubernetes-validations:
                        - rule: self.matches('^[0-9]{4}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9](:[0-5][0-9]([.][0-9]{1,6})?)?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$')
                          messageExpression: >-
                            'spec.to.time: must be a time with its zone; got ' + self + '. Write it as 2026-11-13T02:30Z.'
                    gtid:
                      type: string
                      maxLength: 1024
                      description: Everything up to and including this transaction, such as 3e11fa47-71ca-11e1-9e33-c80aa9429562:23.
                      x-kubernetes-validations:
                        - rule: self.matches('^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}(:[a-z_][a-z0-9_]{0,31})?:[1-9][0-9]*$')
                          messageExpression: >-
                            'spec.to.gtid: must be one transaction; got ' + self + '. Write it as uuid:23.'
                    beforeGtid:
                      type: string
                      maxLength: 1024
                      description: Everything before this transaction, for example a DROP TABLE that was a mistake.
                      x-kubernetes-validations:
                        - rule: self.matches('^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}(:[a-z_][a-z0-9_]{0,31})?:[1-9][0-9]*$')
                          messageExpression: >-
                            'spec.to.beforeGtid: must be one transaction; got ' + self + '. Write it as uuid:23.'
                    latest:
                      type: boolean
                      description: Everything that was archived.
                      x-kubernetes-validations:
                        - rule: self
                          message: "spec.to.latest: must be true; got false. Remove it, or set true."
                databases:
                  type: array
                  minItems: 1
                  maxItems: 128
                  x-kubernetes-list-type: set
                  description: Only these databases, while the others stay in use; all of the backup when absent. Fixed at creation.
                  items: { type: string, minLength: 1, maxLength: 64 }
                skipGtids:
                  type: string
                  minLength: 1
                  maxLength: 4096
                  description: Transactions left out of the replay, such as uuid:23 or uuid:23-25,uuid:40. Fixed at creation.
                  x-kubernetes-validations:
                    - rule: self.matches('^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}(:([a-z_][a-z0-9_]{0,31}|[1-9][0-9]*(-[1-9][0-9]*)?))+(,[ ]?[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}(:([a-z_][a-z0-9_]{0,31}|[1-9][0-9]*(-[1-9][0-9]*)?))+)*$')
                      message: "spec.skipGtids: must be a set of transactions. Write it as uuid:23 or uuid:23-25,uuid:40."
                confirm:
                  type: string
                  maxLength: 32
                  description: The cluster's name once more, because the data of a running cluster is replaced. Fixed at creation.
                conclude:
                  type: string
                  enum: [accept, revert]
                  description: >-
                    To be written in phase AwaitingConclusion, when you have looked at the restored data. accept removes the
                    previous data; revert brings it back.
            status:
              type: object
              description: The restore as it is. Written by Porpoise alone.
              properties:
                phase: { type: string, enum: [Pending, Preparing, Replaying, Swapping, AwaitingConclusion, Accepted, Reverted, Failed], description: "How far it has got, in one word; the conditions say why." }
                observedGeneration: { type: integer, format: int64, description: metadata.generation this status is about. }
                conditions:
                  type: array
                  maxItems: 16
                  description: The current state of the restore, and since when.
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
                restoredTo: { type: string, maxLength: 1024, description: "Time or transaction that the data was restored to." }
                instance: { type: string, maxLength: 63, description: "Instance on whose volume the data is exchanged. It keeps the previous data until you conclude." }
                swap:
                  type: object
                  description: "The last exchange of the data: how it is recognised, and how far it is."
                  properties:
                    clusterId: { type: string, maxLength: 36, description: The id that the cluster has after it. }
                    closedTime: { type: string, format: date-time, description: When the cluster was closed for it. }
                    orderedTime: { type: string, format: date-time, description: When the instance was told to begin. }
                    failure: { type: string, maxLength: 4096, description: Why the restored data is given up. }
                startTime: { type: string, format: date-time, description: When it began. }
                endTime: { type: string, format: date-time, description: When it ended. }
