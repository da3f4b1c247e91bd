# Source of truth for MySQLUser: schema, defaults and the CEL rules that depend only on the object itself.
# `npm run generate` derives api/generated/mysqluser.ts and docs/api.md from it.
# See mysqlcluster.yaml for the message conventions.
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
        - { name: Cluster, type: string, jsonPath: .spec.cluster, description: "Cluster that hosts the account" }
        - { name: User, type: string, jsonPath: .status.name, description: Name of the account in MySQL }
        - { name: Phase, type: string, jsonPath: .status.phase, description: "Current phase" }
        - { name: Age, type: date, jsonPath: .metadata.creationTimestamp }
        - { name: Secret, type: string, jsonPath: .status.secret, priority: 1, description: "Secret with the connection details" }
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          description: >-
            MySQLUser declares a MySQL account and its privileges, and provides the Secret <name>-mysql with
            connection details. Privileges that are granted in MySQL but not declared here are revoked.
          x-kubernetes-validations:
            - rule: has(self.spec.name) || self.metadata.name.size() <= 32
              fieldPath: .spec.name
              messageExpression: >-
                'spec.name: must have at most 32 characters; got %d from metadata.name. Set spec.name.'.format([self.metadata.name.size()])
            - rule: >-
                (has(self.spec.name) ? self.spec.name : self.metadata.name) == (has(oldSelf.spec.name) ? oldSelf.spec.name : oldSelf.metadata.name)
              fieldPath: .spec.name
              message: "spec.name: cannot be changed after creation. Create a new MySQLUser."
            # MySQL's and the agents' system accounts are reserved, because changing one could bypass fencing.
            - rule: >-
                !(has(self.spec.name) ? self.spec.name : self.metadata.name).lowerAscii().matches('^(root$|mysql[.]|porpoise)')
              fieldPath: .spec.name
              messageExpression: >-
                'spec.name: the name is reserved; got %s. Avoid root, mysql.* and porpoise*.'.format([has(self.spec.name) ? self.spec.name : self.metadata.name])
          properties:
            apiVersion: { type: string, description: Always porpoise.dev/v1. }
            kind: { type: string, description: Always MySQLUser. }
            metadata: { type: object }
            spec:
              type: object
              required: [cluster]
              description: Desired state of the account.
              x-kubernetes-validations:
                - rule: self.cluster == oldSelf.cluster
                  fieldPath: .cluster
                  message: "spec.cluster: cannot be changed after creation. Create a new MySQLUser."
                - rule: has(self.clusterNamespace) == has(oldSelf.clusterNamespace) && (!has(self.clusterNamespace) || self.clusterNamespace == oldSelf.clusterNamespace)
                  fieldPath: .clusterNamespace
                  message: "spec.clusterNamespace: cannot be changed after creation. Create a new MySQLUser."
                - rule: "!has(self.rotate) || !has(self.password)"
                  fieldPath: .rotate
                  messageExpression: >-
                    'spec.rotate: requires a generated password; got %s with password.secretName. Remove one of them.'.format([self.rotate])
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
                  maxLength: 32
                  description: >-
                    Name of the account in MySQL: up to 32 letters, digits, dots, _, - and $. The names root, mysql.*
                    and porpoise* are reserved. Defaults to metadata.name. Immutable.
                  x-kubernetes-validations:
                    - rule: self.matches('^[A-Za-z0-9_][A-Za-z0-9_.$-]*$')
                      messageExpression: >-
                        'spec.name: must be letters, digits and _ . - $; got ' + self + '. Choose another name.'
                hosts:
                  type: array
                  minItems: 1
                  maxItems: 16
                  default: ["%"]
                  x-kubernetes-list-type: set
                  description: >-
                    Hosts from which the user may connect, in MySQL's format: %, 10.1.%, 10.1.0.0/255.255.0.0,
                    app.example.com. Each is a separate account with the same password and grants.
                  items:
                    type: string
                    minLength: 1
                    maxLength: 255
                    x-kubernetes-validations:
                      - rule: self.matches('^[A-Za-z0-9%_.:-]+(/[0-9.]+)?$')
                        messageExpression: >-
                          'spec.hosts: must be a host name, an address, a network or %; got ' + self + '. Use a value such as 10.1.% or 10.1.0.0/255.255.0.0.'
                password:
                  type: object
                  required: [secretName]
                  description: >-
                    Secret with a password that you supply. If unset, Porpoise generates a password and stores it in
                    the Secret <name>-mysql.
                  properties:
                    secretName: { type: string, minLength: 1, maxLength: 253, x-kubernetes-validations: &objectName [{ rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')", messageExpression: "'must be a valid Kubernetes name; got ' + self + '. Use lowercase letters, digits, dashes and dots.'" }], description: "Name of a Secret in the same namespace." }
                    key: { type: string, minLength: 1, maxLength: 253, default: password, description: "Key in the Secret that holds the password." }
                rotate:
                  type: string
                  maxLength: 20
                  description: >-
                    Rotation interval for a generated password, such as 90d. The previous password remains valid for
                    the cluster's passwords.overlap. If unset, the cluster's passwords.rotate applies.
                  x-kubernetes-validations:
                    - rule: self.matches('^[1-9][0-9]{0,4}(h|d)$')
                      messageExpression: >-
                        'spec.rotate: must be whole hours or days; got ' + self + '. Use a value such as 12h or 90d.'
                require:
                  type: string
                  enum: [none, ssl, x509]
                  default: none
                  description: >-
                    TLS requirement of the account. ssl requires an encrypted connection. x509 requires a client
                    certificate from the cluster's CA.
                clientCertificate:
                  type: boolean
                  default: false
                  description: If true, Porpoise issues and renews a client certificate in the Secret <name>-client.
                grants:
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                  description: >-
                    Privileges of the account. All other privileges are revoked. Each entry sets either privileges or
                    preset.
                  items:
                    type: object
                    required: [scope]
                    x-kubernetes-validations:
                      - rule: has(self.privileges) != has(self.preset)
                        messageExpression: >-
                          'spec.grants: requires exactly one of privileges, preset; got ' + (has(self.preset) ? 'both' : 'neither') + ' on ' + self.scope + '. Set exactly one.'
                      - rule: "!has(self.preset) || !(self.preset in ['monitor', 'cdc', 'admin']) || self.scope == '*.*'"
                        fieldPath: .scope
                        messageExpression: >-
                          'spec.grants.scope: preset ' + self.preset + ' requires global scope; got ' + self.scope +
                          '. Set scope: "*.*".'
                    properties:
                      scope:
                        type: string
                        minLength: 3
                        maxLength: 133
                        description: >-
                          Privilege level: shop.* for a database, shop.orders for a table, or *.* for global
                          privileges.
                        x-kubernetes-validations:
                          - rule: self.matches('^([*][.][*]|([^.*`[:cntrl:]]{1,64}|`[^.*`[:cntrl:]]{1,64}`)[.]([*]|[^.*`[:cntrl:]]{1,64}|`[^.*`[:cntrl:]]{1,64}`))$')
                            messageExpression: >-
                              'spec.grants.scope: must be a database, a table or everything; got ' + self + '. Write shop.*, shop.orders or "*.*".'
                      privileges:
                        type: array
                        minItems: 1
                        maxItems: 64
                        x-kubernetes-list-type: set
                        description: >-
                          MySQL privileges, such as SELECT or REPLICATION CLIENT. Privileges that can bypass fencing
                          (SUPER and the dynamic privileges that replace it) are rejected.
                        items:
                          type: string
                          minLength: 1
                          maxLength: 256
                          x-kubernetes-validations:
                            - rule: self.matches('^[A-Za-z]([A-Za-z_ ]|, *[A-Za-z])*$')
                              messageExpression: >-
                                'spec.grants.privileges: must be the name of a privilege; got ' + self + '. Use a value such as SELECT or CREATE VIEW, one per entry.'
                      preset:
                        type: string
                        enum: [readOnly, readWrite, owner, monitor, cdc, admin]
                        description: >-
                          Predefined set of privileges. readOnly and readWrite give access to data. owner adds DDL on
                          a database. monitor is for exporters, and cdc for change data capture clients. admin has
                          root's privileges, but can grant them only with grantOption. monitor, cdc and admin require
                          global scope.
                      grantOption:
                        type: boolean
                        description: Whether the account may grant these privileges to others. Defaults to false.
                binlogAccess:
                  type: string
                  enum: [gateway, direct]
                  description: >-
                    How the account reads the binary log. gateway allows only the binlog Service. direct allows every
                    instance and file positions, but delivers transactions that a failover can discard. Defaults to
                    gateway, except that an existing account keeps its direct access while it uses it. See docs/cdc.md.
                roles:
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: set
                  description: >-
                    MySQL roles granted to the account and activated at login. The reserved account names cannot be
                    used.
                  items:
                    type: string
                    minLength: 1
                    maxLength: 32
                    x-kubernetes-validations:
                      - rule: self.matches('^[A-Za-z0-9_][A-Za-z0-9_.$-]*$')
                        messageExpression: >-
                          'spec.roles: must be letters, digits and _ . - $; got ' + self + '. Choose another name.'
                      - rule: "!self.lowerAscii().matches('^(root$|mysql[.]|porpoise)')"
                        messageExpression: >-
                          'spec.roles: the name is reserved; got ' + self + '. Avoid root, mysql.* and porpoise*.'
                limits:
                  type: object
                  description: >-
                    Resource limits and session limits of the account. A count that is 0 or unset is unlimited. See
                    docs/session-limits.md for the times.
                  x-kubernetes-validations:
                    - rule: "!has(self.exempt) || !self.exempt || !(has(self.statementTime) || has(self.idleTransaction))"
                      fieldPath: .exempt
                      message: "spec.limits.exempt: cannot be combined with statementTime or idleTransaction. Remove one of them."
                  properties:
                    connections: { type: integer, format: int32, minimum: 0, description: "Maximum number of concurrent connections." }
                    queriesPerHour: { type: integer, format: int32, minimum: 0, description: "Maximum number of statements per hour." }
                    updatesPerHour: { type: integer, format: int32, minimum: 0, description: "Maximum number of data-modifying statements per hour." }
                    connectionsPerHour: { type: integer, format: int32, minimum: 0, description: "Maximum number of logins per hour." }
                    statementTime:
                      x-kubernetes-int-or-string: true
                      anyOf: [{ type: integer }, { type: string }]
                      maxLength: 20
                      description: >-
                        Running time after which a statement is cancelled, or none. Defaults to the cluster's
                        limits.statementTime.
                      x-kubernetes-validations:
                        - rule: "type(self) == string && self.matches('^(none|([1-9][0-9]{0,4}[smhd])+)$')"
                          message: "spec.limits.statementTime: must be none, or 1 to 99999 whole s, m, h or d. Use a value such as 30s."
                    idleTransaction:
                      x-kubernetes-int-or-string: true
                      anyOf: [{ type: integer }, { type: string }]
                      maxLength: 20
                      description: >-
                        Idle time after which a connection with an open transaction is closed, or none. Defaults to the
                        cluster's limits.idleTransaction.
                      x-kubernetes-validations:
                        - rule: "type(self) == string && self.matches('^(none|([1-9][0-9]{0,4}[smhd])+)$')"
                          message: "spec.limits.idleTransaction: must be none, or 1 to 99999 whole s, m, h or d. Use a value such as 1m."
                    reportOnly:
                      type: array
                      maxItems: 2
                      x-kubernetes-list-type: set
                      description: >-
                        The times above that only produce events and metrics. The cluster's value then still applies.
                      items: { type: string, enum: [statementTime, idleTransaction] }
                    exempt:
                      type: boolean
                      description: If true, no session limit ends the account's sessions. Defaults to false.
                locked:
                  type: boolean
                  default: false
                  description: If true, the account is locked and its sessions are ended. It keeps its password.
                ensure:
                  type: string
                  enum: [present, absent]
                  default: present
                  description: >-
                    present creates the account and keeps it in sync with this spec. absent drops the account,
                    regardless of deletionPolicy, and discards its generated password and client certificate.
                adopt:
                  type: boolean
                  default: false
                  description: >-
                    If true, Porpoise takes over an existing account of the same name and replaces its password and
                    grants. Otherwise that account is left unchanged and Ready is False.
                deletionPolicy:
                  type: string
                  enum: [delete, lock, retain]
                  default: delete
                  description: >-
                    What deleting this object does to the account. delete drops it. lock locks it until the object is
                    created again, and retain leaves it unchanged. Both keep its password and its Secrets.
            status:
              type: object
              description: Observed state of the account. Read-only.
              # Flux and Helm (kstatus) treat an object without a status as healthy.
              default: { observedGeneration: -1 }
              properties:
                phase: { type: string, enum: [Pending, Ready, Failed, Deleting], description: "Current phase. The conditions give details." }
                observedGeneration: { type: integer, format: int64, description: "The metadata.generation that this status describes." }
                conditions:
                  type: array
                  maxItems: 16
                  description: Conditions of the account.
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
                name: { type: string, maxLength: 32, description: Name of the account in MySQL. }
                replicatedFrom: { type: string, maxLength: 253, description: "On a replica cluster: the source cluster, which manages the account until a promotion." }
                outdatedGeneration: { type: integer, description: "The generation of a spec that allows more than the account has at the source cluster. After a promotion, the account is locked until the spec changes." }
                notAtSource: { type: boolean, description: "On a replica cluster: the source has not had the account since this resource was created, or since its removal there was noticed." }
                counterpart: { type: string, maxLength: 317, description: "On a replica cluster: the source's MySQLUser, as namespace/name, from which this one takes over in a promotion." }
                hosts:
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: atomic
                  description: Hosts for which the account exists.
                  items: { type: string, maxLength: 255 }
                waitingGrants:
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: atomic
                  description: Grants that give no access yet, because their table does not exist.
                  items: { type: string, maxLength: 1024 }
                keptDefiners:
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: atomic
                  description: Views, routines, triggers and events for which a removed account is kept as their definer.
                  items: { type: string, maxLength: 1024 }
                brokenObjects:
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: atomic
                  description: Views, routines, triggers and events that the account defines and lacks the privileges to run.
                  items: { type: string, maxLength: 1024 }
                secret: { type: string, maxLength: 253, description: "Name of the Secret with the connection details." }
                passwordChangedAt: { type: string, format: date-time, description: "Time of the last password change." }
                compromisedAt: { type: string, maxLength: 64, description: "The last value of the annotation porpoise.dev/compromised for which MySQL has discarded the passwords." }
                binding:
                  type: object
                  description: Reference to the same Secret for the Service Binding specification.
                  properties:
                    name: { type: string, maxLength: 253, description: Name of the Secret. }
