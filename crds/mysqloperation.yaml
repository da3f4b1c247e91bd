# The one truth about kind MySQLOperation: schema, defaults and every rule that one object can decide by itself (CEL).
# `npm run generate` makes api/generated/mysqloperation.ts and docs/api.md from it. How messages are written: mysqlcluster.yaml.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: mysqloperations.porpoise.dev
  labels:
    app.kubernetes.io/name: porpoise
    app.kubernetes.io/managed-by: porpoise
spec:
  group: porpoise.dev
  scope: Namespaced
  names:
    kind: MySQLOperation
    listKind: MySQLOperationList
    plural: mysqloperations
    singular: mysqloperation
    shortNames: [myop]
    categories: [porpoise]
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - { name: Cluster, type: string, jsonPath: .spec.cluster, description: The cluster it acts on }
        - { name: Type, type: string, jsonPath: .spec.type, description: What is done }
        - { name: Phase, type: string, jsonPath: .status.phase, description: How far it is }
        - { name: Progress, type: string, jsonPath: .status.progress, description: Steps done / steps }
        - {
            name: By,
            type: string,
            jsonPath: '.metadata.annotations.porpoise\.dev/requested-by',
            description: Who asked for it,
          }
        - { name: Age, type: date, jsonPath: .metadata.creationTimestamp }
        - { name: Result, type: string, jsonPath: .status.result, priority: 1, description: How it ended }
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          description: >-
            An act on a MySQL cluster as a record: carried out once, one at a time on a cluster, with its progress and result.
            What lasts is a field of MySQLCluster; an act that changes a field writes it.
          properties:
            apiVersion: { type: string, description: Always porpoise.dev/v1. }
            kind: { type: string, description: Always MySQLOperation. }
            metadata: { type: object }
            spec:
              type: object
              required: [cluster, type]
              description: What is done. Only cancel and ttl can be changed afterwards.
              x-kubernetes-validations:
                - rule: self.cluster == oldSelf.cluster
                  fieldPath: .cluster
                  message: "spec.cluster: fixed at creation. Make a new MySQLOperation."
                - rule: has(self.clusterNamespace) == has(oldSelf.clusterNamespace) && (!has(self.clusterNamespace) || self.clusterNamespace == oldSelf.clusterNamespace)
                  fieldPath: .clusterNamespace
                  message: "spec.clusterNamespace: fixed at creation. Make a new MySQLOperation."
                - rule: self.type == oldSelf.type
                  fieldPath: .type
                  message: "spec.type: fixed at creation. Make a new MySQLOperation."
                - rule: self.at == oldSelf.at
                  fieldPath: .at
                  message: "spec.at: fixed at creation. Make a new MySQLOperation."
                - rule: self.timeout == oldSelf.timeout
                  fieldPath: .timeout
                  message: "spec.timeout: fixed at creation. Make a new MySQLOperation."
                - rule: self.force == oldSelf.force
                  fieldPath: .force
                  message: "spec.force: fixed at creation. Make a new MySQLOperation."
                - rule: has(self.switchover) == has(oldSelf.switchover) && (!has(self.switchover) || self.switchover == oldSelf.switchover)
                  fieldPath: .switchover
                  message: "spec.switchover: fixed at creation. Make a new MySQLOperation."
                - rule: has(self.failover) == has(oldSelf.failover) && (!has(self.failover) || self.failover == oldSelf.failover)
                  fieldPath: .failover
                  message: "spec.failover: fixed at creation. Make a new MySQLOperation."
                - rule: has(self.restart) == has(oldSelf.restart) && (!has(self.restart) || self.restart == oldSelf.restart)
                  fieldPath: .restart
                  message: "spec.restart: fixed at creation. Make a new MySQLOperation."
                - rule: has(self.rebuild) == has(oldSelf.rebuild) && (!has(self.rebuild) || self.rebuild == oldSelf.rebuild)
                  fieldPath: .rebuild
                  message: "spec.rebuild: fixed at creation. Make a new MySQLOperation."
                - rule: has(self.upgrade) == has(oldSelf.upgrade) && (!has(self.upgrade) || self.upgrade == oldSelf.upgrade)
                  fieldPath: .upgrade
                  message: "spec.upgrade: fixed at creation. Make a new MySQLOperation."
                - rule: has(self.reconfigure) == has(oldSelf.reconfigure) && (!has(self.reconfigure) || self.reconfigure == oldSelf.reconfigure)
                  fieldPath: .reconfigure
                  message: "spec.reconfigure: fixed at creation. Make a new MySQLOperation."
                - rule: has(self.promote) == has(oldSelf.promote) && (!has(self.promote) || self.promote == oldSelf.promote)
                  fieldPath: .promote
                  message: "spec.promote: fixed at creation. Make a new MySQLOperation."
                - rule: has(self.rotate) == has(oldSelf.rotate) && (!has(self.rotate) || self.rotate == oldSelf.rotate)
                  fieldPath: .rotate
                  message: "spec.rotate: fixed at creation. Make a new MySQLOperation."
                - rule: has(self.fence) == has(oldSelf.fence) && (!has(self.fence) || self.fence == oldSelf.fence)
                  fieldPath: .fence
                  message: "spec.fence: fixed at creation. Make a new MySQLOperation."
                - rule: has(self.unfence) == has(oldSelf.unfence) && (!has(self.unfence) || self.unfence == oldSelf.unfence)
                  fieldPath: .unfence
                  message: "spec.unfence: fixed at creation. Make a new MySQLOperation."
                - rule: has(self.verify) == has(oldSelf.verify) && (!has(self.verify) || self.verify == oldSelf.verify)
                  fieldPath: .verify
                  message: "spec.verify: fixed at creation. Make a new MySQLOperation."
                - rule: "!has(self.switchover) || self.type == 'switchover'"
                  fieldPath: .switchover
                  messageExpression: >-
                    'spec.switchover: belongs to type switchover; got ' + self.type + '. Remove it.'
                - rule: "!has(self.failover) || self.type == 'failover'"
                  fieldPath: .failover
                  messageExpression: >-
                    'spec.failover: belongs to type failover; got ' + self.type + '. Remove it.'
                - rule: "!has(self.restart) || self.type == 'restart'"
                  fieldPath: .restart
                  messageExpression: >-
                    'spec.restart: belongs to type restart; got ' + self.type + '. Remove it.'
                - rule: "!has(self.rebuild) || self.type == 'rebuild'"
                  fieldPath: .rebuild
                  messageExpression: >-
                    'spec.rebuild: belongs to type rebuild; got ' + self.type + '. Remove it.'
                - rule: "!has(self.upgrade) || self.type == 'upgrade'"
                  fieldPath: .upgrade
                  messageExpression: >-
                    'spec.upgrade: belongs to type upgrade; got ' + self.type + '. Remove it.'
                - rule: "!has(self.reconfigure) || self.type == 'reconfigure'"
                  fieldPath: .reconfigure
                  messageExpression: >-
                    'spec.reconfigure: belongs to type reconfigure; got ' + self.type + '. Remove it.'
                - rule: "!has(self.promote) || self.type == 'promote'"
                  fieldPath: .promote
                  messageExpression: >-
                    'spec.promote: belongs to type promote; got ' + self.type + '. Remove it.'
                - rule: "!has(self.rotate) || self.type == 'rotate'"
                  fieldPath: .rotate
                  messageExpression: >-
                    'spec.rotate: belongs to type rotate; got ' + self.type + '. Remove it.'
                - rule: "!has(self.fence) || self.type == 'fence'"
                  fieldPath: .fence
                  messageExpression: >-
                    'spec.fence: belongs to type fence; got ' + self.type + '. Remove it.'
                - rule: "!has(self.unfence) || self.type == 'unfence'"
                  fieldPath: .unfence
                  messageExpression: >-
                    'spec.unfence: belongs to type unfence; got ' + self.type + '. Remove it.'
                - rule: "!has(self.verify) || self.type == 'verify'"
                  fieldPath: .verify
                  messageExpression: >-
                    'spec.verify: belongs to type verify; got ' + self.type + '. Remove it.'
                - rule: "has(self.failover) || self.type != 'failover'"
                  fieldPath: .failover
                  message: "spec.failover: type failover needs it. Write the block failover."
                - rule: "has(self.rebuild) || self.type != 'rebuild'"
                  fieldPath: .rebuild
                  message: "spec.rebuild: type rebuild needs it. Write the block rebuild."
                - rule: "has(self.upgrade) || self.type != 'upgrade'"
                  fieldPath: .upgrade
                  message: "spec.upgrade: type upgrade needs it. Write the block upgrade."
                - rule: "has(self.reconfigure) || self.type != 'reconfigure'"
                  fieldPath: .reconfigure
                  message: "spec.reconfigure: type reconfigure needs it. Write the block reconfigure."
                - rule: "has(self.rotate) || self.type != 'rotate'"
                  fieldPath: .rotate
                  message: "spec.rotate: type rotate needs it. Write the block rotate."
                - rule: "has(self.fence) || self.type != 'fence'"
                  fieldPath: .fence
                  message: "spec.fence: type fence needs it. Write the block fence."
                - rule: "has(self.unfence) || self.type != 'unfence'"
                  fieldPath: .unfence
                  message: "spec.unfence: type unfence needs it. Write the block unfence."
                - rule: "!has(oldSelf.cancel) || !oldSelf.cancel || has(self.cancel) && self.cancel"
                  fieldPath: .cancel
                  message: "spec.cancel: cannot be taken back. Make a new MySQLOperation."
              properties:
                cluster:
                  type: string
                  minLength: 1
                  maxLength: 32
                  description: Name of the MySQLCluster. Fixed at creation, as everything here but cancel and ttl.
                  x-kubernetes-validations:
                    - rule: self.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
                      messageExpression: >-
                        'spec.cluster: must be the name of a MySQLCluster; got ' + self + '. Use small letters, digits and dashes.'
                clusterNamespace:
                  type: string
                  minLength: 1
                  maxLength: 63
                  description: Namespace of the MySQLCluster; this one when absent. The cluster must admit this namespace in its allowedNamespaces.
                  x-kubernetes-validations:
                    - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                      messageExpression: >-
                        'spec.clusterNamespace: must be the name of a namespace; got ' + self + '. Use small letters, digits and dashes.'
                type:
                  type: string
                  enum:
                    [
                      switchover,
                      failover,
                      restart,
                      rebuild,
                      stop,
                      start,
                      upgrade,
                      reconfigure,
                      promote,
                      rotate,
                      fence,
                      unfence,
                      verify,
                    ]
                  description: >-
                    switchover hands the primary over; restart restarts instances one by one; rebuild creates an instance's data
                    again from the others; stop and start take all pods away and bring them back. Its details are in the block
                    of the same name.
                switchover:
                  type: object
                  description: Of type switchover.
                  properties:
                    to:
                      {
                        type: string,
                        minLength: 1,
                        maxLength: 64,
                        description: "Instance that becomes primary, such as shop-2; the one furthest ahead when absent.",
                      }
                failover:
                  type: object
                  description: Of type failover, when too few voters are left for an election.
                  required: [to]
                  properties:
                    to:
                      {
                        type: string,
                        minLength: 1,
                        maxLength: 64,
                        description: "Instance that becomes primary, such as shop-2.",
                      }
                    acceptDataLoss:
                      {
                        type: boolean,
                        default: false,
                        description: true accepts that commits this instance does not have are lost.,
                      }
                restart:
                  type: object
                  description: Of type restart.
                  properties:
                    instances:
                      type: array
                      minItems: 1
                      maxItems: 32
                      x-kubernetes-list-type: set
                      description: Instances to restart, such as shop-1; all when absent, the primary last after a switchover.
                      items: { type: string, minLength: 1, maxLength: 64 }
                rebuild:
                  type: object
                  required: [instances]
                  description: Of type rebuild.
                  properties:
                    instances:
                      type: array
                      minItems: 1
                      maxItems: 32
                      x-kubernetes-list-type: set
                      description: Instances whose data is created again, one after the other, such as shop-1.
                      items: { type: string, minLength: 1, maxLength: 64 }
                    from:
                      {
                        type: string,
                        enum: [clone, backup],
                        default: clone,
                        description: "Where the data comes from: another instance, or the last backup.",
                      }
                    acceptLoss:
                      {
                        type: boolean,
                        default: false,
                        description: true gives up the instance's data although nobody else has all of it.,
                      }
                upgrade:
                  type: object
                  description: Of type upgrade.
                  required: [version]
                  properties:
                    version:
                      {
                        type: string,
                        minLength: 1,
                        maxLength: 16,
                        description: "Version to upgrade to, such as 9.7.4.",
                      }
                    image:
                      {
                        type: string,
                        minLength: 1,
                        maxLength: 512,
                        description: "Engine image of that version, for a cluster that names its own; written with it.",
                      }
                    checkOnly:
                      {
                        type: boolean,
                        default: false,
                        description: "true changes nothing, and lists the options, accounts and programs that stand in the way.",
                      }
                reconfigure:
                  type: object
                  description: Of type reconfigure.
                  required: [config]
                  properties:
                    config:
                      type: object
                      minProperties: 1
                      maxProperties: 64
                      description: Options written to the cluster's spec.config, and put back when an instance does not come up with them.
                      additionalProperties:
                        x-kubernetes-preserve-unknown-fields: true
                        description: A string, a number, true or false.
                promote:
                  type: object
                  description: Of type promote, of a cluster with replicaOf.
                  properties:
                    mode:
                      {
                        type: string,
                        enum: [planned, forced],
                        default: planned,
                        description: "planned waits until everything has arrived; forced is for when the other cluster is lost.",
                      }
                    acceptDataLoss:
                      {
                        type: boolean,
                        description: "Of mode forced. true accepts that commits which have not arrived are lost; without it the operation only says which.",
                      }
                    checkOnly:
                      {
                        type: boolean,
                        description: "Of a cluster with replicaOf.endpoints. true says whether it could take the writes, and does nothing.",
                      }
                rotate:
                  type: object
                  description: Of type rotate.
                  required: [what]
                  properties:
                    what:
                      {
                        type: string,
                        enum: [passwords, certificates, ca, keyring],
                        description: "What is replaced: generated passwords; the certificates that the cluster's own CA signed; that CA, and them with it; or the master keys of an encrypted cluster, whose instances restart one by one.",
                      }
                    accounts:
                      type: array
                      minItems: 1
                      maxItems: 64
                      x-kubernetes-list-type: set
                      description: Accounts of MySQLUsers whose generated passwords are replaced; all of them when absent.
                      items: { type: string, minLength: 1, maxLength: 32 }
                    discard:
                      {
                        type: string,
                        enum: [auto, manual],
                        default: auto,
                        description: "When the previous passwords stop working: auto, after the cluster's passwords.overlap; manual, when the next ones come.",
                      }
                fence:
                  type: object
                  required: [instances]
                  description: "Of type fence: mysqld is stopped and stays stopped, while its pod keeps running."
                  properties:
                    instances:
                      type: array
                      minItems: 1
                      maxItems: 32
                      x-kubernetes-list-type: set
                      description: Instances to fence, such as shop-1.
                      items: { type: string, minLength: 1, maxLength: 64 }
                unfence:
                  type: object
                  required: [instances]
                  description: Of type unfence.
                  properties:
                    instances:
                      type: array
                      minItems: 1
                      maxItems: 32
                      x-kubernetes-list-type: set
                      description: Instances that run again, such as shop-1.
                      items: { type: string, minLength: 1, maxLength: 64 }
                verify:
                  type: object
                  description: Of type verify.
                  properties:
                    databases:
                      type: array
                      minItems: 1
                      maxItems: 128
                      x-kubernetes-list-type: set
                      description: Databases whose checksums are compared on all instances; all when absent.
                      items: { type: string, minLength: 1, maxLength: 64 }
                at:
                  type: string
                  enum: [now, window]
                  default: now
                  description: When it begins. With window it waits until one of the cluster's maintenance.windows is open, and holds up no other operation meanwhile.
                timeout:
                  x-kubernetes-int-or-string: true
                  anyOf: [{ type: integer }, { type: string }]
                  maxLength: 20
                  default: 1h
                  description: Time after which it has failed, counted from its creation, with at window from its beginning; 7d at most, whatever it says. An operation that is still in the queue by then is not begun.
                  x-kubernetes-validations:
                    - rule: "type(self) == string && self.matches('^([0-9]{1,6} ?(s|m|h|d) ?)+$') && !self.startsWith('0')"
                      messageExpression: >-
                        'spec.timeout: must be a whole number of s, m, h or d; got %s. Write it as 1h.'.format([self])
                ttl:
                  x-kubernetes-int-or-string: true
                  anyOf: [{ type: integer }, { type: string }]
                  maxLength: 20
                  default: 7d
                  description: How long after its end this record is deleted. Can be changed at any time.
                  x-kubernetes-validations:
                    - rule: "type(self) == string && self.matches('^([0-9]{1,6} ?(s|m|h|d) ?)+$') && !self.startsWith('0')"
                      messageExpression: >-
                        'spec.ttl: must be a whole number of s, m, h or d; got %s. Write it as 7d.'.format([self])
                force:
                  type: boolean
                  default: false
                  description: true restarts or rebuilds an instance although others do not serve, as long as a majority serves without it; fences one also where none does. For types restart, rebuild and fence.
                cancel:
                  type: boolean
                  description: true removes it from the queue, or ends it where nothing is left half done.
            status:
              type: object
              description: The act as it is. Written by Porpoise alone.
              properties:
                phase:
                  {
                    type: string,
                    enum: [Queued, Running, Succeeded, Failed, Cancelled],
                    description: "How far it has got, in one word; the conditions say why.",
                  }
                observedGeneration:
                  { type: integer, format: int64, description: metadata.generation this status is about. }
                conditions:
                  type: array
                  maxItems: 16
                  description: The current state of the act, and since when.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status, reason, message, lastTransitionTime]
                    properties:
                      type: { type: string, maxLength: 64, description: "Complete or Failed." }
                      status:
                        { type: string, enum: ["True", "False", Unknown], description: Whether it holds. }
                      reason: { type: string, maxLength: 64, description: "Why, in one word." }
                      message: { type: string, maxLength: 4096, description: "Why, in a sentence." }
                      lastTransitionTime:
                        { type: string, format: date-time, description: When status last changed. }
                      observedGeneration:
                        { type: integer, format: int64, description: metadata.generation it is about. }
                progress: { type: string, maxLength: 16, description: "Steps done / steps, such as 1/3." }
                steps:
                  type: array
                  maxItems: 64
                  description: What it consists of, in order.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name, phase]
                    properties:
                      name: { type: string, maxLength: 128, description: "What, such as restart shop-1." }
                      phase:
                        {
                          type: string,
                          enum: [Pending, Running, Succeeded, Failed, Skipped],
                          description: How far it has got.,
                        }
                      message:
                        { type: string, maxLength: 1024, description: What it waits for or how it ended. }
                      startTime: { type: string, format: date-time, description: When it began. }
                      endTime: { type: string, format: date-time, description: When it ended. }
                before:
                  type: object
                  maxProperties: 64
                  description: "What it changes, as it was before: the primary, the fields that it wrote."
                  additionalProperties: { type: string, maxLength: 4096 }
                result: { type: string, maxLength: 4096, description: "How it ended, in a sentence." }
                startTime: { type: string, format: date-time, description: When it began. }
                completionTime: { type: string, format: date-time, description: When it ended. }
                duration: { type: string, maxLength: 16, description: "How long it took, such as 4s." }
