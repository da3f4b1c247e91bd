# The one truth about kind MySQLUser: schema, defaults and every rule that one object can decide by itself (CEL).
# `npm run generate` makes api/generated/mysqluser.ts and docs/api.md from it. How messages are written: mysqlcluster.yaml.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: mysqlusers.porpoise.dev
  labels:
    app.kubernetes.io/name: porpoise
    app.kubernetes.io/managed-by: porpoise
spec:
  group: porpoise.dev
  scope: Namespaced
  names:
    kind: MySQLUser
    listKind: MySQLUserList
    plural: mysqlusers
    singular: mysqluser
    shortNames: [myuser]
    categories: [porpoise]
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - { name: Cluster, type: string, jsonPath: .spec.cluster, description: The cluster it is an account of }
        - { name: User, type: string, jsonPath: .status.name, description: Name of the account in MySQL }
        - { name: Phase, type: string, jsonPath: .status.phase, description: What is being done }
        - { name: Age, type: date, jsonPath: .metadata.creationTimestamp }
        - { name: Secret, type: string, jsonPath: .status.secret, priority: 1, description: Secret to connect with }
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          description: >-
            An account of a MySQL cluster with everything it may do, and the Secret <name>-mysql an application connects
            with. What is granted in MySQL but not written here is revoked.
          x-kubernetes-validations:
            - rule: has(self.spec.name) || self.metadata.name.size() <= 32
              fieldPath: .spec.name
              messageExpression: >-
                'spec.name: must have at most 32 characters; got %d of metadata.name. Set spec.name.'.format([self.metadata.name.size()])
            - rule: >-
                (has(self.spec.name) ? self.spec.name : self.metadata.name) == (has(oldSelf.spec.name) ? oldSelf.spec.name : oldSelf.metadata.name)
              fieldPath: .spec.name
              message: "spec.name: fixed at creation. Make a new MySQLUser."
            # MySQL's own accounts, and those the agents replicate and are reached with: with one of them changed the fence is open.
            - rule: >-
                !(has(self.spec.name) ? self.spec.name : self.metadata.name).lowerAscii().matches('^(root$|mysql[.]|porpoise)')
              fieldPath: .spec.name
              messageExpression: >-
                'spec.name: reserved; got %s. Avoid root, mysql.* and porpoise*.'.format([has(self.spec.name) ? self.spec.name : self.metadata.name])
          properties:
            apiVersion: { type: string, description: Always porpoise.dev/v1. }
            kind: { type: string, description: Always MySQLUser. }
            metadata: { type: object }
            spec:
              type: object
              required: [cluster]
              description: The account as it should be.
              x-kubernetes-validations:
                - rule: self.cluster == oldSelf.cluster
                  fieldPath: .cluster
                  message: "spec.cluster: fixed at creation. Make a new MySQLUser."
                - rule: has(self.clusterNamespace) == has(oldSelf.clusterNamespace) && (!has(self.clusterNamespace) || self.clusterNamespace == oldSelf.clusterNamespace)
                  fieldPath: .clusterNamespace
                  message: "spec.clusterNamespace: fixed at creation. Make a new MySQLUser."
                - rule: "!has(self.rotate) || !has(self.password)"
                  fieldPath: .rotate
                  messageExpression: >-
                    'spec.rotate: needs a generated password; got %s with password.secretName. Remove one of them.'.format([self.rotate])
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
                  maxLength: 32
                  description: Name of the account in MySQL; metadata.name when absent. Fixed at creation.
                  x-kubernetes-validations:
                    - rule: self.matches('^[A-Za-z0-9_][A-Za-z0-9_.$-]*$')
                      messageExpression: >-
                        'spec.name: must be letters, digits and _ . - $; got ' + self + '. Choose another.'
                hosts:
                  type: array
                  minItems: 1
                  maxItems: 16
                  default: ["%"]
                  x-kubernetes-list-type: set
                  description: >-
                    Where it may connect from, in MySQL's format: %, 10.1.%, 10.1.0.0/255.255.0.0, app.example.com. Each is a
                    separate account with the same password and grants.
                  items:
                    type: string
                    minLength: 1
                    maxLength: 255
                    x-kubernetes-validations:
                      - rule: self.matches('^[A-Za-z0-9%_.:-]+(/[0-9.]+)?$')
                        messageExpression: >-
                          'spec.hosts: must be a host name, an address, a network or %; got ' + self + '. Write it as 10.1.% or 10.1.0.0/255.255.0.0.'
                password:
                  type: object
                  required: [secretName]
                  description: >-
                    Where its password is, if it is yours. When absent, Porpoise creates one and keeps it in the Secret
                    <name>-mysql.
                  properties:
                    secretName: { type: string, minLength: 1, maxLength: 253, x-kubernetes-validations: &objectName [{ rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')", messageExpression: "'must be a name in Kubernetes; got ' + self + '. Use small letters, digits, dashes and dots.'" }], description: Name of a Secret of this namespace. }
                    key: { type: string, minLength: 1, maxLength: 253, default: password, description: Key of the Secret with the password. }
                rotate:
                  type: string
                  maxLength: 20
                  description: >-
                    How often a generated password is replaced, such as 90d. The old one continues to work for the cluster's
                    passwords.overlap. Never when absent.
                  x-kubernetes-validations:
                    - rule: self.matches('^[1-9][0-9]{0,4}(h|d)$')
                      messageExpression: >-
                        'spec.rotate: must be whole hours or days; got ' + self + '. Write it as 12h or 90d.'
                require:
                  type: string
                  enum: [none, ssl, x509]
                  default: none
                  description: What a connection needs in addition to the password. ssl is an encrypted connection, x509 a client certificate of the cluster's CA.
                clientCertificate:
                  type: boolean
                  default: false
                  description: true issues a client certificate and keeps it renewed in the Secret <name>-client.
                grants:
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                  description: What it may do. Everything else is revoked.
                  items:
                    type: object
                    required: [scope]
                    x-kubernetes-validations:
                      - rule: has(self.privileges) != has(self.preset)
                        messageExpression: >-
                          'spec.grants: takes one of privileges, preset; got ' + (has(self.preset) ? 'both' : 'neither') + ' on ' + self.scope + '. Keep one.'
                      - rule: "!has(self.preset) || !(self.preset in ['monitor', 'cdc', 'admin']) || self.scope == '*.*'"
                        fieldPath: .scope
                        messageExpression: >-
                          'spec.grants.scope: preset ' + self.preset + ' is for the whole server; got ' + self.scope + '. Set scope: "*.*".'
                    properties:
                      scope:
                        type: string
                        minLength: 3
                        maxLength: 130
                        description: "Where: shop.* is a database, shop.orders a table, *.* the whole server."
                        x-kubernetes-validations:
                          - rule: self.matches('^([*][.][*]|[^.*`[:cntrl:]]{1,64}[.]([*]|[^.*`[:cntrl:]]{1,64}))$')
                            messageExpression: >-
                              'spec.grants.scope: must be a database, a table or everything; got ' + self + '. Write shop.*, shop.orders or "*.*".'
                      privileges:
                        type: array
                        minItems: 1
                        maxItems: 64
                        x-kubernetes-list-type: set
                        description: MySQL's privileges, such as SELECT or REPLICATION CLIENT. Those that can defeat fencing (SUPER and its parts) are refused.
                        items:
                          type: string
                          minLength: 1
                          maxLength: 64
                          x-kubernetes-validations:
                            - rule: self.matches('^[A-Za-z][A-Za-z_ ]*$')
                              messageExpression: >-
                                'spec.grants.privileges: must be the name of a privilege; got ' + self + '. Write it as SELECT or CREATE VIEW, one an entry.'
                      preset:
                        type: string
                        enum: [readOnly, readWrite, owner, monitor, cdc, admin]
                        description: >-
                          A named set instead of privileges. readOnly and readWrite: data; owner: data and definitions of a
                          database; monitor: what exporters read; cdc: what replicas of changes read; admin: what root has, to
                          grant it with grantOption alone. The last three are for the whole server.
                      grantOption:
                        type: boolean
                        description: Whether it may grant this to others; false when absent.
                roles:
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: set
                  description: MySQL roles it has, active from its login on.
                  items:
                    type: string
                    minLength: 1
                    maxLength: 32
                    x-kubernetes-validations:
                      - rule: self.matches('^[A-Za-z0-9_][A-Za-z0-9_.$-]*$')
                        messageExpression: >-
                          'spec.roles: must be letters, digits and _ . - $; got ' + self + '. Choose another.'
                      - rule: "!self.lowerAscii().matches('^(root$|mysql[.]|porpoise)')"
                        messageExpression: >-
                          'spec.roles: reserved; got ' + self + '. Avoid root, mysql.* and porpoise*.'
                limits:
                  type: object
                  description: MySQL's limits of an account; 0 or absent is none.
                  properties:
                    connections: { type: integer, format: int32, minimum: 0, description: Connections at a time. }
                    queriesPerHour: { type: integer, format: int32, minimum: 0, description: Statements in an hour. }
                    updatesPerHour: { type: integer, format: int32, minimum: 0, description: Statements that change data in an hour. }
                    connectionsPerHour: { type: integer, format: int32, minimum: 0, description: Logins in an hour. }
                locked:
                  type: boolean
                  default: false
                  description: true refuses its logins; open connections stay.
                ensure:
                  type: string
                  enum: [present, absent]
                  default: present
                  description: present creates the account and keeps it as written here; absent drops it from MySQL, whatever deletionPolicy says.
                adopt:
                  type: boolean
                  default: false
                  description: true takes over an account of this name that exists in MySQL already, with its password and grants replaced; otherwise it is left alone and Ready is False.
                deletionPolicy:
                  type: string
                  enum: [delete, retain]
                  default: delete
                  description: Whether the account in MySQL is dropped with this object.
            status:
              type: object
              description: The account as it is. Written by Porpoise alone.
              properties:
                phase: { type: string, enum: [Pending, Ready, Failed, Deleting], description: "What is being done, in one word; the conditions say why." }
                observedGeneration: { type: integer, format: int64, description: metadata.generation this status is about. }
                conditions:
                  type: array
                  maxItems: 16
                  description: The current state of the account, and since when.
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
                name: { type: string, maxLength: 32, description: Name of the account in MySQL. }
                hosts:
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: atomic
                  description: Hosts the account exists for.
                  items: { type: string, maxLength: 255 }
                secret: { type: string, maxLength: 253, description: Secret of this namespace to connect with. }
                passwordChangedAt: { type: string, format: date-time, description: When its password was last replaced. }
                binding:
                  type: object
                  description: The same Secret where the Service Binding specification looks for it.
                  properties:
                    name: { type: string, maxLength: 253, description: Name of the Secret. }
