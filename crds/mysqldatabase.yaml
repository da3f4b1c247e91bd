# Source of truth for MySQLDatabase: schema, defaults and the CEL rules that depend only on the object itself.
# `npm run generate` derives api/generated/mysqldatabase.ts and docs/api.md from it.
# See mysqlcluster.yaml for the message conventions.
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
        - { name: Cluster, type: string, jsonPath: .spec.cluster, description: "Cluster that hosts the database" }
        - { name: Database, type: string, jsonPath: .status.name, description: Name of the database in MySQL }
        - { name: Phase, type: string, jsonPath: .status.phase, description: "Current phase" }
        - { name: Age, type: date, jsonPath: .metadata.creationTimestamp }
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          description: >-
            MySQLDatabase declares a database (schema) in a MySQL cluster. The database outlives this object unless
            deletionPolicy is delete.
          x-kubernetes-validations:
            - rule: has(self.spec.name) || self.metadata.name.size() <= 64
              fieldPath: .spec.name
              messageExpression: >-
                'spec.name: must have at most 64 characters; got %d from metadata.name. Set spec.name.'.format([self.metadata.name.size()])
            - rule: >-
                (has(self.spec.name) ? self.spec.name : self.metadata.name) == (has(oldSelf.spec.name) ? oldSelf.spec.name : oldSelf.metadata.name)
              fieldPath: .spec.name
              message: "spec.name: cannot be changed after creation. Create a new MySQLDatabase; delete this one with deletionPolicy: retain to keep its tables."
            - rule: >-
                !(has(self.spec.name) ? self.spec.name : self.metadata.name).lowerAscii().matches('^(mysql$|sys$|information_schema$|performance_schema$|porpoise)')
              fieldPath: .spec.name
              messageExpression: >-
                'spec.name: the name is reserved; got %s. Avoid mysql, sys, information_schema, performance_schema and porpoise*.'.format([has(self.spec.name) ? self.spec.name : self.metadata.name])
          properties:
            apiVersion: { type: string, description: Always porpoise.dev/v1. }
            kind: { type: string, description: Always MySQLDatabase. }
            metadata: { type: object }
            spec:
              type: object
              required: [cluster]
              description: Desired state of the database.
              x-kubernetes-validations:
                - rule: self.cluster == oldSelf.cluster
                  fieldPath: .cluster
                  message: "spec.cluster: cannot be changed after creation. Create a new MySQLDatabase."
                - rule: has(self.clusterNamespace) == has(oldSelf.clusterNamespace) && (!has(self.clusterNamespace) || self.clusterNamespace == oldSelf.clusterNamespace)
                  fieldPath: .clusterNamespace
                  message: "spec.clusterNamespace: cannot be changed after creation. Create a new MySQLDatabase."
                - rule: "!has(self.charset) || !has(self.collation) || self.collation == self.charset || self.collation.startsWith(self.charset + '_')"
                  fieldPath: .collation
                  messageExpression: >-
                    'spec.collation: must belong to charset ' + self.charset + '; got ' + self.collation + '. Remove
                    one of them, or make them match.'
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
                name:
                  type: string
                  minLength: 1
                  maxLength: 64
                  description: >-
                    Name of the database in MySQL: up to 64 letters, digits, _, - and $. The names mysql, sys,
                    information_schema, performance_schema and porpoise* are reserved. Defaults to metadata.name.
                    Immutable.
                  x-kubernetes-validations:
                    - rule: self.matches('^[A-Za-z0-9_$-]+$')
                      messageExpression: >-
                        'spec.name: must be letters, digits and _ - $; got ' + self + '. Choose another name.'
                charset:
                  type: string
                  minLength: 1
                  maxLength: 32
                  description: >-
                    Default character set for new tables, such as utf8mb4. Defaults to the server's setting. Existing
                    tables are not converted.
                  x-kubernetes-validations:
                    - rule: self.matches('^[a-z0-9]+$')
                      messageExpression: >-
                        'spec.charset: must be the name of a character set; got ' + self + '. Use a value such as utf8mb4.'
                collation:
                  type: string
                  minLength: 1
                  maxLength: 64
                  description: >-
                    Default collation for new tables, such as utf8mb4_0900_ai_ci. Defaults to the character set's
                    default collation. Existing tables are not converted.
                  x-kubernetes-validations:
                    - rule: self.matches('^[a-z0-9_]+$')
                      messageExpression: >-
                        'spec.collation: must be the name of a collation; got ' + self + '. Use a value such as utf8mb4_0900_ai_ci.'
                encrypted:
                  type: boolean
                  default: false
                  description: >-
                    If true, new tables are encrypted regardless of the SQL statement. Requires the cluster's
                    spec.encryption, which already encrypts all databases.
                readOnly:
                  type: boolean
                  default: false
                  description: If true, all changes to the database are rejected, for example during a migration.
                ensure:
                  type: string
                  enum: [present, absent]
                  default: present
                  description: >-
                    present creates the database and keeps it in sync with this spec. absent drops the database and
                    all its tables, regardless of deletionPolicy.
                adopt:
                  type: boolean
                  default: false
                  description: >-
                    If true, Porpoise takes over an existing database of the same name. Otherwise that database is
                    left unchanged and Ready is False.
                deletionPolicy:
                  type: string
                  enum: [retain, delete]
                  default: retain
                  description: Whether deleting this object drops the database and all its tables.
            status:
              type: object
              description: Observed state of the database. Read-only.
              # Flux and Helm (kstatus) treat an object without a status as healthy.
              default: { observedGeneration: -1 }
              properties:
                phase: { type: string, enum: [Pending, Ready, Failed, Deleting], description: "Current phase. The conditions give details." }
                observedGeneration: { type: integer, format: int64, description: "The metadata.generation that this status describes." }
                conditions:
                  type: array
                  maxItems: 16
                  description: Conditions of the database.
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
                name: { type: string, maxLength: 64, description: Name of the database in MySQL. }
                replicatedFrom: { type: string, maxLength: 253, description: "On a replica cluster: the source cluster, which manages the database until a promotion." }
                counterpart: { type: string, maxLength: 317, description: "On a replica cluster: the source's MySQLDatabase, as namespace/name, from which this one takes over in a promotion." }
