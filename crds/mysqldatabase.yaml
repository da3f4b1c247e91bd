# The one truth about kind MySQLDatabase: schema, defaults and every rule that one object can decide by itself (CEL).
# `npm run generate` makes api/generated/mysqldatabase.ts and docs/api.md from it. How messages are written: mysqlcluster.yaml.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: mysqldatabases.porpoise.dev
  labels:
    app.kubernetes.io/name: porpoise
    app.kubernetes.io/managed-by: porpoise
spec:
  group: porpoise.dev
  scope: Namespaced
  names:
    kind: MySQLDatabase
    listKind: MySQLDatabaseList
    plural: mysqldatabases
    singular: mysqldatabase
    shortNames: [mydb]
    categories: [porpoise]
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - { name: Cluster, type: string, jsonPath: .spec.cluster, description: The cluster it is in }
        - { name: Database, type: string, jsonPath: .status.name, description: Name of the database in MySQL }
        - { name: Phase, type: string, jsonPath: .status.phase, description: What is being done }
        - { name: Age, type: date, jsonPath: .metadata.creationTimestamp }
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          description: A database (schema) of a MySQL cluster. It outlives this object unless deletionPolicy is delete.
          x-kubernetes-validations:
            - rule: has(self.spec.name) || self.metadata.name.size() <= 64
              fieldPath: .spec.name
              messageExpression: >-
                'spec.name: must have at most 64 characters; got %d of metadata.name. Set spec.name.'.format([self.metadata.name.size()])
            - rule: >-
                (has(self.spec.name) ? self.spec.name : self.metadata.name) == (has(oldSelf.spec.name) ? oldSelf.spec.name : oldSelf.metadata.name)
              fieldPath: .spec.name
              message: "spec.name: fixed at creation. Make a new MySQLDatabase; delete this one with deletionPolicy: retain to keep its tables."
            - rule: >-
                !(has(self.spec.name) ? self.spec.name : self.metadata.name).lowerAscii().matches('^(mysql$|sys$|information_schema$|performance_schema$|porpoise)')
              fieldPath: .spec.name
              messageExpression: >-
                'spec.name: reserved; got %s. Avoid mysql, sys, information_schema, performance_schema and porpoise*.'.format([has(self.spec.name) ? self.spec.name : self.metadata.name])
          properties:
            apiVersion: { type: string, description: Always porpoise.dev/v1. }
            kind: { type: string, description: Always MySQLDatabase. }
            metadata: { type: object }
            spec:
              type: object
              required: [cluster]
              description: The database as it should be.
              x-kubernetes-validations:
                - rule: self.cluster == oldSelf.cluster
                  fieldPath: .cluster
                  message: "spec.cluster: fixed at creation. Make a new MySQLDatabase."
                - rule: has(self.clusterNamespace) == has(oldSelf.clusterNamespace) && (!has(self.clusterNamespace) || self.clusterNamespace == oldSelf.clusterNamespace)
                  fieldPath: .clusterNamespace
                  message: "spec.clusterNamespace: fixed at creation. Make a new MySQLDatabase."
                - rule: "!has(self.charset) || !has(self.collation) || self.collation == self.charset || self.collation.startsWith(self.charset + '_')"
                  fieldPath: .collation
                  messageExpression: >-
                    'spec.collation: not of charset ' + self.charset + '; got ' + self.collation + '. Remove one of them, or make them agree.'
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
                name:
                  type: string
                  minLength: 1
                  maxLength: 64
                  description: Name of the database in MySQL; metadata.name when absent. Fixed at creation.
                  x-kubernetes-validations:
                    - rule: self.matches('^[A-Za-z0-9_$-]+$')
                      messageExpression: >-
                        'spec.name: must be letters, digits and _ - $; got ' + self + '. Choose another.'
                charset:
                  type: string
                  minLength: 1
                  maxLength: 32
                  description: Character set of new tables, such as utf8mb4; the server's default when absent. Tables that exist keep theirs.
                  x-kubernetes-validations:
                    - rule: self.matches('^[a-z0-9]+$')
                      messageExpression: >-
                        'spec.charset: must be the name of a character set; got ' + self + '. Write it as utf8mb4.'
                collation:
                  type: string
                  minLength: 1
                  maxLength: 64
                  description: Collation of new tables, such as utf8mb4_0900_ai_ci; the character set's default when absent. Tables that exist keep theirs.
                  x-kubernetes-validations:
                    - rule: self.matches('^[a-z0-9_]+$')
                      messageExpression: >-
                        'spec.collation: must be the name of a collation; got ' + self + '. Write it as utf8mb4_0900_ai_ci.'
                encrypted:
                  type: boolean
                  default: false
                  description: true encrypts new tables, whatever the SQL statement says; needs the cluster's encryption, which encrypts all databases anyway.
                readOnly:
                  type: boolean
                  default: false
                  description: true refuses every change in this database, as during a migration.
                ensure:
                  type: string
                  enum: [present, absent]
                  default: present
                  description: present creates the database and keeps it as written here; absent drops it with all its tables, whatever deletionPolicy says.
                adopt:
                  type: boolean
                  default: false
                  description: true takes over a database of this name that exists in MySQL already; otherwise it is left alone and Ready is False.
                deletionPolicy:
                  type: string
                  enum: [retain, delete]
                  default: retain
                  description: Whether the database with all its tables is dropped with this object.
            status:
              type: object
              description: The database as it is. Written by Porpoise alone.
              properties:
                phase: { type: string, enum: [Pending, Ready, Failed, Deleting], description: "What is being done, in one word; the conditions say why." }
                observedGeneration: { type: integer, format: int64, description: metadata.generation this status is about. }
                conditions:
                  type: array
                  maxItems: 16
                  description: The current state of the database, and since when.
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
                name: { type: string, maxLength: 64, description: Name of the database in MySQL. }
