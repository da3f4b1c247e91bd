# The one truth about kind MySQLCluster: schema, defaults and every rule that one object can decide by itself (CEL).
# `npm run generate` makes api/generated/mysqlcluster.ts and docs/api.md from it.
#
# Messages are whole sentences of the form "path: what; got X. Remedy." Bounds are CEL rather than
# minimum/maximum where the API server's own text would not say what to do. Numbers enter a message by format():
# string(number) has no known size, and the API server then refuses the expression as too costly.
# A field that is read has no `pattern`: the API server would quote the regular expression, and nothing else. For the
# cost of a rule a number-or-string is as long as a whole request: a long expression, in a list, is refused.
# A number-or-string is a whole number. What people write as 0.25 or 9.7 has no type at all, only a maxLength: admission reads it
# (webhooks/mysqlcluster/written.ts), no rule here can.
#
# No default below a list: a client that merges replaces a list as a whole, and would find a difference for ever.
# api/kinds/mysqlcluster.ts fills those in.
#
# Fields without behaviour yet are in webhooks/mysqlcluster/unsupported.ts: admission denies them, none is ignored.
#
# Category mysql is this kind's alone, which has the short name too: kubectl reads a category before a short name, so
# with a second kind in it `kubectl get mysql shop` would ask for shop in both.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: mysqlclusters.porpoise.dev
  labels:
    app.kubernetes.io/name: porpoise
    app.kubernetes.io/managed-by: porpoise
spec:
  group: porpoise.dev
  scope: Namespaced
  names:
    kind: MySQLCluster
    listKind: MySQLClusterList
    plural: mysqlclusters
    singular: mysqlcluster
    shortNames: [mysql]
    categories: [porpoise, mysql, all]
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
        scale:
          specReplicasPath: .spec.instances
          statusReplicasPath: .status.instances
          labelSelectorPath: .status.selector
      additionalPrinterColumns:
        - { name: Topology, type: string, jsonPath: .spec.topology, description: How the instances replicate }
        - {
            name: Primary,
            type: string,
            jsonPath: .status.primary,
            description: The instance that takes writes,
          }
        - {
            name: Ready,
            type: string,
            jsonPath: .status.ready,
            description: Instances that serve / instances wanted,
          }
        - { name: Version, type: string, jsonPath: .status.version, description: MySQL version that runs }
        - { name: Phase, type: string, jsonPath: .status.phase, description: What the cluster is doing }
        - { name: Age, type: date, jsonPath: .metadata.creationTimestamp }
        - {
            name: Lag,
            type: string,
            jsonPath: .status.lag,
            priority: 1,
            description: Delay of the slowest replica,
          }
        - {
            name: RestorableTo,
            type: string,
            jsonPath: .status.backup.restorableTo,
            priority: 1,
            description: Latest moment that a restore can reach,
          }
      schema:
        openAPIV3Schema:
          type: object
          description: >-
            A MySQL cluster: one primary that takes writes and replicas that hold every acknowledged commit. An empty
            spec is a highly available cluster of three.
          x-kubernetes-validations:
            - rule: size(self.metadata.name) <= 32
              messageExpression: >-
                'metadata.name: must be a DNS label of at most 32 characters; got %d. Shorten it.'.format([size(self.metadata.name)])
            - rule: self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
              messageExpression: >-
                'metadata.name: must be a DNS label of at most 32 characters; got ' + self.metadata.name + '. Use small letters, digits and dashes, a letter first.'
          properties:
            apiVersion: { type: string, description: Always porpoise.dev/v1. }
            kind: { type: string, description: Always MySQLCluster. }
            metadata: { type: object }
            spec:
              type: object
              default: {}
              description: What the cluster should be. Everything has a default.
              x-kubernetes-validations:
                - rule: "!has(self.witness) || self.instances % 2 == 0"
                  fieldPath: .witness
                  messageExpression: >-
                    'spec.witness: needs an even number of instances; got %d. Remove it, or set 2 or 4.'.format([self.instances])
                - rule: "!has(self.witness) || self.topology != 'group'"
                  fieldPath: .witness
                  message: "spec.witness: needs topology raft or async; got group. Remove it."
                - rule: "self.topology != 'group' || !has(self.readReplicas) || size(self.readReplicas) == 0"
                  fieldPath: .readReplicas
                  message: "spec.readReplicas: needs topology raft or async; got group. Remove it."
                - rule: "self.topology != 'group' || !has(self.encryption)"
                  fieldPath: .encryption
                  message: "spec.encryption: needs topology raft or async; got group. Remove it."
                - rule: "self.topology != 'group' || !has(self.failover) || self.failover.auto"
                  fieldPath: .failover
                  message: "spec.failover.auto: a group elects by itself; got false. Remove it."
                - rule: "!has(self.group) || self.topology == 'group'"
                  fieldPath: .group
                  messageExpression: >-
                    'spec.group: needs topology group; got ' + self.topology + '. Remove it.'
                - rule: "!has(self.failover) || self.failover.wait == '0s' || self.topology == 'async'"
                  fieldPath: .failover
                  messageExpression: >-
                    'spec.failover.wait: needs topology async; got ' + self.topology + '. Remove it.'
                - rule: "!has(self.failover) || !has(self.failover.zones) || self.topology == 'raft'"
                  fieldPath: .failover
                  messageExpression: >-
                    'spec.failover.zones: needs topology raft; got ' + self.topology + '. Remove it.'
                - rule: "self.topology != 'group' || !has(self.failover) || !has(self.failover.catchUpDelay)"
                  fieldPath: .failover
                  message: "spec.failover.catchUpDelay: needs topology raft or async; got group. Remove it."
                - rule: "self.topology != 'group' || !has(self.failover) || !has(self.failover.drainDelay)"
                  fieldPath: .failover
                  message: "spec.failover.drainDelay: needs topology raft or async; got group. Remove it."
                - rule: >-
                    has(self.bootstrap) == has(oldSelf.bootstrap) ||
                    !(has(self.bootstrap) ? has(self.bootstrap.init) : has(oldSelf.bootstrap.init))
                  fieldPath: .bootstrap
                  message: "spec.bootstrap.init: can be neither added nor taken out. Undo that."
                - rule: has(self.encryption) == has(oldSelf.encryption) && (!has(self.encryption) || self.encryption == oldSelf.encryption)
                  fieldPath: .encryption
                  message: "spec.encryption: fixed at creation. Make a new cluster with replicaOf, promote it."
                - rule: has(self.serverIdBase) == has(oldSelf.serverIdBase) && (!has(self.serverIdBase) || self.serverIdBase == oldSelf.serverIdBase)
                  fieldPath: .serverIdBase
                  message: "spec.serverIdBase: fixed at creation. Make a new cluster with replicaOf, promote it."
                - rule: >-
                    !has(self.maintenance) || has(self.maintenance.windows) ||
                    (self.maintenance.restarts == 'now' && self.maintenance.upgrade == 'none')
                  fieldPath: .maintenance
                  message: "spec.maintenance.windows: needed by restarts: window and upgrade: patch; got none. Add one."
                - rule: "!has(self.update) || self.update.agent != 'window' || (has(self.maintenance) && has(self.maintenance.windows))"
                  fieldPath: .update
                  message: "spec.update.agent: needs maintenance.windows; got window. Add one, or set lazy or now."
              properties:
                topology:
                  type: string
                  enum: [raft, group, async]
                  default: raft
                  description: >-
                    How the instances replicate, and who elects the primary. raft: semi-synchronous replication, and the agents
                    in the pods elect; no acknowledged commit is lost. async: the same, but commits wait for no replica, and a
                    failover may lose the last of them. group is Group Replication.
                  x-kubernetes-validations:
                    - rule: self == oldSelf || (self != 'group' && oldSelf != 'group')
                      messageExpression: >-
                        'spec.topology: cannot change to or from group; got ' + oldSelf + ' -> ' + self + '. Make a new cluster with replicaOf, promote it.'
                instances:
                  type: integer
                  format: int32
                  default: 3
                  description: >-
                    Number of MySQL instances, each a full copy of the data and a vote. 3 survive the loss of one, 5 of
                    two; 1 is a standalone server. Can be changed at any time, also with kubectl scale: voters join and leave
                    one at a time, and an instance is removed only when the others no longer count on it.
                  x-kubernetes-validations:
                    - rule: self >= 1 && self <= 9
                      messageExpression: >-
                        'spec.instances: must be 1 to 9; got %d. Set stopped: true to keep data without pods.'.format([self])
                version:
                  x-kubernetes-preserve-unknown-fields: true
                  maxLength: 16
                  default: "9.7"
                  description: >-
                    MySQL version: the series (8.0, 8.4 or 9.7), or the patch of 9.7 that this release of Porpoise ships (9.7.4),
                    which is the same image; any other patch needs image. What runs is in status.version. Another series
                    restarts the instances one by one, the primary last.
                image:
                  type: string
                  minLength: 1
                  maxLength: 512
                  description: Engine image to run instead of the one that belongs to the version. A change restarts the instances one by one, the primary last.
                imageCatalogScope:
                  type: string
                  enum: [installation, namespace]
                  description: >-
                    Where imageCatalog is read: in Porpoise's namespace or in this one. When absent, a cluster keeps the catalog
                    that it uses, and a new cluster prefers the installation's. Whoever can write that ConfigMap chooses the image.
                imageCatalog:
                  type: string
                  minLength: 1
                  maxLength: 253
                  description: >-
                    ConfigMap that says which image belongs to which version, in this namespace or, for the whole installation,
                    in Porpoise's. When an entry changes, its clusters follow one after the other.
                  x-kubernetes-validations:
                    [
                      {
                        rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')",
                        messageExpression: "'spec.imageCatalog: must be the name of a ConfigMap; got ' + self + '. Use small letters, digits, dashes and dots.'",
                      },
                    ]
                imagePullPolicy:
                  type: string
                  enum: [Always, IfNotPresent, Never]
                  description: When the nodes pull the image; Kubernetes' default when absent.
                imagePullSecrets:
                  type: array
                  maxItems: 16
                  description: Secrets of the namespace with the registry's credentials.
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    required: [name]
                    properties:
                      name:
                        {
                          type: string,
                          minLength: 1,
                          maxLength: 253,
                          x-kubernetes-validations:
                            &objectName [
                              {
                                rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')",
                                messageExpression: "'must be a name in Kubernetes; got ' + self + '. Use small letters, digits, dashes and dots.'",
                              },
                            ],
                          description: Name of the Secret.,
                        }
                resources:
                  type: object
                  default: {}
                  description: >-
                    CPU and memory of each MySQL container. The memory limit (else the request) sizes the buffer pool. A change needs no restart where Kubernetes, 1.33 or later, makes it in place; else the instances restart one by one, the primary last.
                  properties:
                    requests:
                      type: object
                      default: {}
                      description: What the scheduler sets aside for each instance.
                      properties:
                        cpu:
                          x-kubernetes-preserve-unknown-fields: true
                          maxLength: 20
                          default: 500m
                          description: Cores, such as 4 or 500m.
                        memory:
                          x-kubernetes-int-or-string: true
                          anyOf: [{ type: integer }, { type: string }]
                          maxLength: 20
                          default: 1Gi
                          description: Memory, such as 16Gi.
                          x-kubernetes-validations:
                            - rule: &bytes "type(self) == int ? self >= 0 : isQuantity(self) && !self.startsWith('-') && !self.endsWith('m')"
                              messageExpression: >-
                                'spec.resources.requests.memory: must be a size; got %s. Write it as 16Gi.'.format([self])
                        ephemeral-storage:
                          x-kubernetes-int-or-string: true
                          anyOf: [{ type: integer }, { type: string }]
                          maxLength: 20
                          description: "Space on the node's own disk, such as 2Gi. MySQL's temporary files are on the data volume."
                          x-kubernetes-validations:
                            - rule: *bytes
                              messageExpression: >-
                                'spec.resources.requests.ephemeral-storage: must be a size; got %s. Write it as 2Gi.'.format([self])
                    limits:
                      type: object
                      description: What an instance can never exceed. Set memory equal to the request for steady behaviour.
                      properties:
                        cpu:
                          x-kubernetes-preserve-unknown-fields: true
                          maxLength: 20
                          description: Cores, such as 4 or 500m. Better left out; a throttled primary is a slow primary.
                        memory:
                          x-kubernetes-int-or-string: true
                          anyOf: [{ type: integer }, { type: string }]
                          maxLength: 20
                          description: Memory, such as 16Gi.
                          x-kubernetes-validations:
                            - rule: *bytes
                              messageExpression: >-
                                'spec.resources.limits.memory: must be a size; got %s. Write it as 16Gi.'.format([self])
                        ephemeral-storage:
                          x-kubernetes-int-or-string: true
                          anyOf: [{ type: integer }, { type: string }]
                          maxLength: 20
                          description: "Space on the node's own disk, such as 2Gi. MySQL's temporary files are on the data volume."
                          x-kubernetes-validations:
                            - rule: *bytes
                              messageExpression: >-
                                'spec.resources.limits.ephemeral-storage: must be a size; got %s. Write it as 2Gi.'.format([self])
                storage:
                  type: object
                  default: {}
                  description: The data volume of each instance.
                  properties:
                    size:
                      x-kubernetes-int-or-string: true
                      anyOf: [{ type: integer }, { type: string }]
                      maxLength: 20
                      default: 10Gi
                      description: Size of each volume. They grow online, where their StorageClass can expand; none becomes smaller.
                      x-kubernetes-validations:
                        - rule: &volumeSizeRule "type(self) == int ? self > 0 : isQuantity(self) && self.matches('^[1-9]') && !self.endsWith('m')"
                          messageExpression: >-
                            'spec.storage.size: must be a size; got %s. Write it as 200Gi.'.format([self])
                    storageClass:
                      type: string
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations: *objectName
                      description: StorageClass of the volumes; Kubernetes' default class when absent. When it changes, the instances get new volumes, one after the other.
                    accessModes:
                      type: array
                      minItems: 1
                      maxItems: 1
                      default: [ReadWriteOnce]
                      description: How a volume is mounted. Fixed at creation.
                      x-kubernetes-list-type: atomic
                      items: { type: string, enum: [ReadWriteOnce, ReadWriteOncePod] }
                      x-kubernetes-validations:
                        - rule: self == oldSelf
                          message: "spec.storage.accessModes: fixed at creation. Make a new cluster with replicaOf, promote it."
                    scaleIn:
                      type: string
                      enum: [retain, delete]
                      default: retain
                      description: What happens to the volume of an instance that is removed. A retained one is used again when the instance comes back.
                    autoGrow:
                      type: object
                      required: [max]
                      description: Grows each volume automatically before it is full, also while the cluster is paused. The spec stays as it is.
                      properties:
                        enabled: { type: boolean, default: true, description: false turns it off. }
                        at:
                          type: string
                          maxLength: 20
                          default: 80%
                          description: Share of a volume in use at which it grows, such as 80%.
                          x-kubernetes-validations:
                            - rule: self.matches('^[1-9][0-9]%$')
                              messageExpression: >-
                                'spec.storage.autoGrow.at: must be 10% to 99%; got ' + self + '. Write it as 80%.'
                        by:
                          type: string
                          maxLength: 20
                          default: 20%
                          description: By how much at least, such as 20% of its size or 50Gi.
                          x-kubernetes-validations:
                            - rule: self.matches('^([1-9][0-9]{0,2}%|[1-9][0-9]*(Mi|Gi|Ti))$')
                              messageExpression: >-
                                'spec.storage.autoGrow.by: must be a share or a size; got ' + self + '. Write it as 20% or 50Gi.'
                        max:
                          type: string
                          maxLength: 20
                          description: Size at which it stops, such as 2Ti.
                          x-kubernetes-validations:
                            - rule: isQuantity(self) && self.matches('^[1-9]') && !self.endsWith('m')
                              messageExpression: >-
                                'spec.storage.autoGrow.max: must be a size; got ' + self + '. Write it as 2Ti.'
                    emptyDir:
                      type: object
                      description: >-
                        Data in the pods instead of on volumes: on the node's disk or in memory, and gone with the pod. A new pod
                        copies them from the other instances. Fixed at creation.
                      properties:
                        medium:
                          {
                            type: string,
                            enum: ["", Memory],
                            description: "Memory keeps them in memory, within the container's limit.",
                          }
                        sizeLimit:
                          {
                            type: string,
                            maxLength: 20,
                            description: "Most they may take in memory, such as 2Gi. Only with medium Memory, which needs it.",
                            x-kubernetes-validations:
                              [
                                {
                                  rule: "isQuantity(self) && self.matches('^[1-9]') && !self.endsWith('m')",
                                  messageExpression: "'spec.storage.emptyDir.sizeLimit: must be a size; got ' + self + '. Write it as 2Gi.'",
                                },
                              ],
                          }
                    dataSource:
                      type: object
                      required: [name]
                      description: VolumeSnapshot of a MySQL data volume that the first instance's volume is made from; the others copy it. Fixed at creation.
                      properties:
                        kind:
                          {
                            type: string,
                            enum: [VolumeSnapshot],
                            default: VolumeSnapshot,
                            description: Kind of the source.,
                          }
                        name:
                          {
                            type: string,
                            minLength: 1,
                            maxLength: 253,
                            x-kubernetes-validations: *objectName,
                            description: Name of the VolumeSnapshot.,
                          }
                    extra:
                      type: array
                      maxItems: 8
                      description: Further volumes of each instance, for logs or temporary files. A change of them restarts the pods, one by one.
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [name]
                      items:
                        type: object
                        required: [name, size, mountPath]
                        properties:
                          name:
                            type: string
                            minLength: 1
                            maxLength: 30
                            description: Its name; the claim of shop-0 is <name>-shop-0-0.
                            x-kubernetes-validations:
                              - rule: self.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
                                messageExpression: >-
                                  'spec.storage.extra.name: must be small letters, digits and dashes; got ' + self + '. Write it as logs.'
                          size:
                            x-kubernetes-int-or-string: true
                            anyOf: [{ type: integer }, { type: string }]
                            maxLength: 20
                            description: Its size, such as 20Gi; it only grows.
                            x-kubernetes-validations:
                              - rule: *volumeSizeRule
                                messageExpression: >-
                                  'spec.storage.extra.size: must be a size; got %s. Write it as 20Gi.'.format([self])
                          storageClass:
                            {
                              type: string,
                              minLength: 1,
                              maxLength: 253,
                              x-kubernetes-validations: *objectName,
                              description: "Its StorageClass; Kubernetes' default class when absent. Fixed.",
                            }
                          mountPath:
                            type: string
                            minLength: 2
                            maxLength: 255
                            description: Where it is mounted, such as /logs.
                            x-kubernetes-validations:
                              - rule: self.matches('^/[^:]+$')
                                messageExpression: >-
                                  'spec.storage.extra.mountPath: must be a directory; got ' + self + '. Write it as /logs.'
                  x-kubernetes-validations:
                    - rule: has(self.emptyDir) == has(oldSelf.emptyDir) && (!has(self.emptyDir) || self.emptyDir == oldSelf.emptyDir)
                      fieldPath: .emptyDir
                      message: "spec.storage.emptyDir: fixed at creation. Make a new cluster with replicaOf, promote it."
                    - rule: has(self.dataSource) == has(oldSelf.dataSource) && (!has(self.dataSource) || self.dataSource == oldSelf.dataSource)
                      fieldPath: .dataSource
                      message: "spec.storage.dataSource: fixed at creation. Make a new cluster."
                    - rule: "!has(self.emptyDir) || !has(self.dataSource)"
                      fieldPath: .emptyDir
                      message: "spec.storage: takes one of emptyDir, dataSource; got both. Keep one."
                config:
                  type: object
                  maxProperties: 256
                  description: >-
                    Options of [mysqld], such as max_connections: 800. true is ON, false is OFF, 70% is that share of the memory.
                    Options that MySQL can change online cause no restart; those that replication and failover depend on belong to
                    Porpoise.
                  # No type: a schema cannot say "string, number or boolean". Admission refuses lists and maps.
                  additionalProperties:
                    x-kubernetes-preserve-unknown-fields: true
                    description: A string, a number, true or false.
                configFrom:
                  type: array
                  maxItems: 8
                  description: >-
                    ConfigMaps and Secrets with texts in the format of my.cnf, whose [mysqld] options apply unless config has
                    others; a later text comes before an earlier one. Changes of them are followed. All options that are in
                    force can be read in status.effective, also those from Secrets.
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    properties: &fileFrom
                      configMap:
                        &fileConfigMap {
                          type: string,
                          minLength: 1,
                          maxLength: 253,
                          x-kubernetes-validations: *objectName,
                          description: Name of a ConfigMap of the namespace.,
                        }
                      secret:
                        &fileSecret {
                          type: string,
                          minLength: 1,
                          maxLength: 253,
                          x-kubernetes-validations: *objectName,
                          description: Name of a Secret of the namespace.,
                        }
                      key:
                        &fileKey {
                          type: string,
                          minLength: 1,
                          maxLength: 253,
                          description: "Its key with the text; all keys, in order of their names, when absent.",
                        }
                    x-kubernetes-validations: &oneFile
                      - rule: has(self.configMap) != has(self.secret)
                        messageExpression: >-
                          'takes one of configMap, secret; got ' + (has(self.configMap) ? 'both' : 'none') + '. Name one.'
                failover:
                  type: object
                  # Spelled out: the API server checks a default against the rules before it fills in nested defaults.
                  default: { heartbeat: 150ms, electionTimeout: 1s, wait: 0s }
                  description: When another instance takes over.
                  x-kubernetes-validations:
                    # What is none is refused at the field itself; duration() of it would end this rule with an error.
                    - rule: >-
                        !self.heartbeat.matches('^[1-9][0-9]{0,4}(ms|s)$') || !self.electionTimeout.matches('^[1-9][0-9]{0,4}(ms|s)$') ||
                        duration(self.electionTimeout) >= duration(self.heartbeat) + duration(self.heartbeat) + duration(self.heartbeat) + duration(self.heartbeat)
                      fieldPath: .electionTimeout
                      messageExpression: >-
                        'spec.failover.electionTimeout: must be 4 x heartbeat or more; got %s. Set %d%s.'.format([self.electionTimeout,
                        4 * int(self.heartbeat.replace('m', '').replace('s', '')), self.heartbeat.endsWith('ms') ? 'ms' : 's'])
                  properties:
                    heartbeat:
                      type: string
                      maxLength: 20
                      default: 150ms
                      description: How often the primary says that it is alive. Set more for networks across regions.
                      x-kubernetes-validations:
                        - rule: &shortTime self.matches('^[1-9][0-9]{0,4}(ms|s)$')
                          messageExpression: >-
                            'spec.failover.heartbeat: must be whole ms or s, up to 99999; got ' + self + '. Write it as 150ms.'
                    electionTimeout:
                      type: string
                      maxLength: 20
                      default: 1s
                      description: Silence after which the replicas elect another primary; at least 4 heartbeats.
                      x-kubernetes-validations:
                        - rule: *shortTime
                          messageExpression: >-
                            'spec.failover.electionTimeout: must be whole ms or s, up to 99999; got ' + self + '. Write it as 1s.'
                    auto:
                      type: boolean
                      default: true
                      description: false leaves the primary as it is until someone switches over.
                    catchUpDelay:
                      type: string
                      maxLength: 20
                      description: >-
                        While a voting replica is more than half a second behind, each commit takes this much longer, so that it
                        catches up; 0ms never slows them. Without it they yield up to half of their commits a second, for up to 30 s after
                        a voter has come back.
                      x-kubernetes-validations:
                        - rule: self.matches('^([1-9]?[0-9]|100)ms$')
                          messageExpression: >-
                            'spec.failover.catchUpDelay: must be 0ms to 100ms; got ' + self + '. Write it as 20ms.'
                    drainDelay:
                      type: string
                      maxLength: 20
                      description: >-
                        For how long a primary whose node is drained serves on, so that it hands over when the other pods have
                        moved; 15s without it. Set 0s where a drained node may be gone in less than a minute.
                      x-kubernetes-validations:
                        - rule: self.matches('^([1-5]?[0-9]|60)s$')
                          messageExpression: >-
                            'spec.failover.drainDelay: must be 0s to 60s; got ' + self + '. Write it as 15s.'
                    durability:
                      type: string
                      enum: [process, disk]
                      default: process
                      description: >-
                        What a replica's acknowledgement of a commit means. process: it has received it, which survives the
                        death of any process or node; disk: it is on its disk too, which survives a power cut everywhere at
                        once, and costs a disk write a commit.
                    onDivergence:
                      type: string
                      enum: [quarantine, rebuild]
                      default: quarantine
                      description: >-
                        What happens to a replica with writes that no primary made. quarantine keeps it out until someone
                        decides; rebuild copies its data again from another instance, if a copy of those writes can be kept
                        in /data/discarded and two other instances hold the data.
                    zones:
                      type: string
                      enum: [preferred, required]
                      description: >-
                        Commits wait until an instance in another zone than the primary's has them, so the loss of a zone
                        loses none. While no other zone is there, preferred lets writes go on, and required lets them wait.
                    wait:
                      type: string
                      maxLength: 6
                      default: 0s
                      description: "With topology async: how long to wait for a dead primary to come back with its last commits before another takes over."
                      x-kubernetes-validations:
                        - rule: self.matches('^(0|[1-9][0-9]{0,3})(s|m|h)$')
                          messageExpression: >-
                            'spec.failover.wait: must be a whole number of s, m or h; got ' + self + '. Write it as 30s.'
                group:
                  type: object
                  description: Group Replication's own settings; only with topology group.
                  properties:
                    multiPrimary:
                      {
                        type: boolean,
                        default: false,
                        description: true lets every member take writes; conflicting ones fail at commit.,
                      }
                    writers:
                      {
                        type: string,
                        enum: [all, one],
                        default: one,
                        description: "With multiPrimary: whether <cluster>-primary leads to all of them or to one, which avoids conflicts.",
                      }
                    consistency:
                      type: string
                      enum: [eventual, beforeOnPrimaryFailover, before, after, beforeAndAfter]
                      description: "group_replication_consistency: what a read may miss. MySQL's own default when absent."
                services:
                  type: object
                  default: {}
                  description: The Services clients connect to.
                  properties:
                    primary:
                      type: object
                      default: {}
                      description: The Service <cluster>-primary, for writes.
                      properties: &serviceFields
                        type:
                          {
                            type: string,
                            enum: [ClusterIP, NodePort, LoadBalancer],
                            default: ClusterIP,
                            description: "How it is reached: from inside the Kubernetes cluster, by a port of every node, or by a load balancer.",
                          }
                        annotations: &serviceAnnotations
                          type: object
                          maxProperties: 64
                          description: Annotations added to the Service, as load balancers read them.
                          additionalProperties: { type: string, maxLength: 65536 }
                        labels: &serviceLabels
                          type: object
                          maxProperties: 64
                          description: Labels added to the Service.
                          additionalProperties: { type: string, maxLength: 63 }
                        port:
                          &servicePort {
                            type: integer,
                            format: int32,
                            minimum: 1,
                            maximum: 65535,
                            description: "Port for MySQL's own protocol; 3306 when absent.",
                          }
                        nodePort:
                          &serviceNodePort {
                            type: integer,
                            format: int32,
                            minimum: 1,
                            maximum: 65535,
                            description: "With NodePort and LoadBalancer: the port of the nodes; Kubernetes chooses when absent.",
                          }
                        loadBalancerClass:
                          &serviceClass {
                            type: string,
                            minLength: 1,
                            maxLength: 317,
                            description: Which load balancer provides it.,
                          }
                        sourceRanges: &serviceSources
                          type: array
                          maxItems: 64
                          description: "With LoadBalancer: networks that may connect, such as 10.0.0.0/8; all when absent."
                          x-kubernetes-list-type: set
                          items: { type: string, minLength: 1, maxLength: 49 }
                        externalTrafficPolicy:
                          &serviceExternal {
                            type: string,
                            enum: [Cluster, Local],
                            description: "Local keeps the client's address and uses only pods of the node that was asked.",
                          }
                        internalTrafficPolicy:
                          &serviceInternal {
                            type: string,
                            enum: [Cluster, Local],
                            description: Local uses only pods of the client's own node.,
                          }
                        ipFamilyPolicy:
                          &serviceFamilies {
                            type: string,
                            enum: [SingleStack, PreferDualStack, RequireDualStack],
                            description: "Whether it has an IPv4 and an IPv6 address, where Kubernetes has both.",
                          }
                        ipFamilies: &serviceFamilyList
                          type: array
                          minItems: 1
                          maxItems: 2
                          description: "IPv4, IPv6 or both, the first of which is fixed; Kubernetes' choice when absent."
                          x-kubernetes-list-type: atomic
                          items: { type: string, enum: [IPv4, IPv6] }
                      x-kubernetes-validations: &serviceRules
                        - rule: "!has(self.nodePort) || self.type != 'ClusterIP'"
                          fieldPath: .nodePort
                          messageExpression: >-
                            'nodePort: needs type NodePort or LoadBalancer; got %d. Remove it, or set type.'.format([self.nodePort])
                        - rule: "self.type == 'LoadBalancer' || (!has(self.loadBalancerClass) && !has(self.sourceRanges))"
                          fieldPath: .type
                          messageExpression: >-
                            'loadBalancerClass and sourceRanges: need type LoadBalancer; got ' + self.type + '. Remove them, or set type.'
                    instances:
                      type: object
                      description: A Service of its own for each instance, <cluster>-<n>, for clients that need a particular one. None when absent.
                      properties:
                        enabled: { type: boolean, default: true, description: false creates none. }
                        type:
                          {
                            type: string,
                            enum: [ClusterIP, NodePort, LoadBalancer],
                            default: ClusterIP,
                            description: "How it is reached: from inside the Kubernetes cluster, by a port of every node, or by a load balancer.",
                          }
                        annotations: *serviceAnnotations
                        labels: *serviceLabels
                        port: *servicePort
                        loadBalancerClass: *serviceClass
                        sourceRanges: *serviceSources
                        externalTrafficPolicy: *serviceExternal
                        internalTrafficPolicy: *serviceInternal
                        ipFamilyPolicy: *serviceFamilies
                        ipFamilies: *serviceFamilyList
                    replicas:
                      type: object
                      default: {}
                      description: The Service <cluster>-replicas, for reads.
                      x-kubernetes-validations: *serviceRules
                      properties:
                        type:
                          {
                            type: string,
                            enum: [ClusterIP, NodePort, LoadBalancer],
                            default: ClusterIP,
                            description: "How it is reached: from inside the Kubernetes cluster, by a port of every node, or by a load balancer.",
                          }
                        annotations: *serviceAnnotations
                        labels: *serviceLabels
                        port: *servicePort
                        nodePort: *serviceNodePort
                        loadBalancerClass: *serviceClass
                        sourceRanges: *serviceSources
                        externalTrafficPolicy: *serviceExternal
                        internalTrafficPolicy: *serviceInternal
                        ipFamilyPolicy: *serviceFamilies
                        ipFamilies: *serviceFamilyList
                        maxLag:
                          x-kubernetes-int-or-string: true
                          anyOf: [{ type: integer }, { type: string }]
                          maxLength: 20
                          default: 10s
                          description: A replica further behind than this serves no reads until it has caught up.
                          x-kubernetes-validations:
                            - rule: "type(self) == string && self.matches('^([0-9]{1,6} ?(ms|s|m|h|d) ?)+$') && !self.startsWith('0')"
                              messageExpression: >-
                                'spec.services.replicas.maxLag: must be a whole number of ms, s, m, h or d; got %s. Write it as 10s.'.format([self])
                        usePrimary:
                          type: string
                          enum: [never, fallback, always]
                          default: fallback
                          description: Whether the primary serves reads too; fallback means only when no replica can.
                pod:
                  type: object
                  default: {}
                  description: Kubernetes' settings of the pods. A change restarts the instances one by one, the primary last.
                  properties:
                    labels: &podLabels
                      type: object
                      maxProperties: 64
                      description: Labels added to the pods.
                      additionalProperties: { type: string, maxLength: 63 }
                    annotations: &podAnnotations
                      type: object
                      maxProperties: 64
                      description: Annotations added to the pods.
                      additionalProperties: { type: string, maxLength: 65536 }
                    antiAffinity:
                      type: string
                      enum: [none, preferred, required]
                      default: preferred
                      description: >-
                        Whether two instances may share a node (or a zone, see topologyKey). required leaves a pod pending
                        rather than put it next to another one.
                    topologyKey:
                      type: string
                      minLength: 1
                      maxLength: 317
                      default: kubernetes.io/hostname
                      description: Node label that distinguishes the places, such as topology.kubernetes.io/zone.
                    affinity: &podAffinity
                      type: object
                      description: Kubernetes' affinity, added to that of antiAffinity.
                      properties:
                        nodeAffinity:
                          {
                            type: object,
                            x-kubernetes-preserve-unknown-fields: true,
                            description: As in a pod.,
                          }
                        podAffinity:
                          {
                            type: object,
                            x-kubernetes-preserve-unknown-fields: true,
                            description: As in a pod.,
                          }
                        podAntiAffinity:
                          {
                            type: object,
                            x-kubernetes-preserve-unknown-fields: true,
                            description: As in a pod.,
                          }
                    nodeSelector: &podNodeSelector
                      type: object
                      maxProperties: 64
                      description: Labels a node must have.
                      additionalProperties: { type: string, maxLength: 63 }
                    tolerations: &podTolerations
                      type: array
                      maxItems: 64
                      description: Taints of nodes that the pods tolerate.
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        properties:
                          key:
                            { type: string, maxLength: 317, description: Key of the taint; absent means all. }
                          operator:
                            { type: string, enum: [Exists, Equal], description: Exists needs no value. }
                          value: { type: string, maxLength: 63, description: Value of the taint. }
                          effect:
                            {
                              type: string,
                              enum: [NoSchedule, PreferNoSchedule, NoExecute],
                              description: Absent means all.,
                            }
                          tolerationSeconds:
                            { type: integer, format: int64, description: How long NoExecute is tolerated. }
                    topologySpreadConstraints: &podTopologySpreadConstraints
                      type: array
                      maxItems: 16
                      description: Kubernetes' constraints on how the pods spread.
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        required: [maxSkew, topologyKey, whenUnsatisfiable]
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          maxSkew:
                            {
                              type: integer,
                              format: int32,
                              minimum: 1,
                              description: Largest difference between two places.,
                            }
                          topologyKey:
                            {
                              type: string,
                              maxLength: 317,
                              description: "Node label that distinguishes the places, such as nodes or zones.",
                            }
                          whenUnsatisfiable:
                            {
                              type: string,
                              enum: [DoNotSchedule, ScheduleAnyway],
                              description: What to do when the constraint cannot be met.,
                            }
                    priorityClassName:
                      &podPriorityClassName {
                        type: string,
                        maxLength: 253,
                        description: PriorityClass of the pods.,
                      }
                    schedulerName:
                      &podSchedulerName { type: string, maxLength: 253, description: Scheduler of the pods. }
                    runtimeClassName:
                      &podRuntimeClassName {
                        type: string,
                        minLength: 1,
                        maxLength: 253,
                        description: RuntimeClass of the pods.,
                      }
                    serviceAccountName:
                      &podServiceAccountName {
                        type: string,
                        minLength: 1,
                        maxLength: 253,
                        x-kubernetes-validations: *objectName,
                        description: "ServiceAccount of the pods instead of the cluster's own, as for a cloud's identity; it gets the rights of Role <cluster>.",
                      }
                    securityContext:
                      &podSecurityContext {
                        type: object,
                        x-kubernetes-preserve-unknown-fields: true,
                        description: "Security settings of the pods, over Porpoise's own, field by field. The user is fixed at creation.",
                      }
                    containerSecurityContext:
                      &podContainerSecurityContext {
                        type: object,
                        x-kubernetes-preserve-unknown-fields: true,
                        description: "Security settings of the MySQL container, over Porpoise's own, field by field.",
                      }
                    terminationGracePeriodSeconds:
                      type: integer
                      format: int64
                      minimum: 10
                      maximum: 86400
                      default: 120
                      description: Time a pod has to hand over and shut MySQL down cleanly before it is killed.
                    env: &podEnv
                      type: array
                      maxItems: 64
                      description: Environment variables of the MySQL container.
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [name]
                      items:
                        type: object
                        required: [name]
                        properties:
                          name:
                            { type: string, minLength: 1, maxLength: 253, description: Name of the variable. }
                          value: { type: string, maxLength: 32768, description: Its value. }
                          valueFrom:
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                            description: Where its value comes from, as in a pod.
                    envFrom: &podEnvFrom
                      type: array
                      maxItems: 16
                      description: ConfigMaps and Secrets whose keys are variables of the MySQL container.
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        description: As in a pod.
                    initContainers: &podInitContainers
                      type: array
                      maxItems: 16
                      description: Containers that run, one after the other, before MySQL starts.
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [name]
                      items: &podContainer
                        type: object
                        required: [name]
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          name: { type: string, minLength: 1, maxLength: 63, description: Its name. }
                    sidecars: &podSidecars
                      type: array
                      maxItems: 16
                      description: Containers that run next to MySQL. None of them decides whether the pod is ready.
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [name]
                      items: *podContainer
                    volumes: &podVolumes
                      type: array
                      maxItems: 32
                      description: Further volumes of the pods.
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [name]
                      items:
                        type: object
                        required: [name]
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          name: { type: string, minLength: 1, maxLength: 63, description: Its name. }
                    volumeMounts: &podVolumeMounts
                      type: array
                      maxItems: 32
                      description: Where the MySQL container mounts them.
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [mountPath]
                      items:
                        type: object
                        required: [name, mountPath]
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          name:
                            { type: string, minLength: 1, maxLength: 63, description: Name of the volume. }
                          mountPath:
                            {
                              type: string,
                              minLength: 1,
                              maxLength: 1024,
                              description: Directory in the container.,
                            }
                    dnsConfig:
                      &podDnsConfig {
                        type: object,
                        x-kubernetes-preserve-unknown-fields: true,
                        description: "How the pods resolve names, as in a pod.",
                      }
                    lifecycle: &podLifecycle
                      type: object
                      description: What the MySQL container runs after its start and before its end.
                      properties:
                        postStart:
                          {
                            type: object,
                            x-kubernetes-preserve-unknown-fields: true,
                            description: As in a pod.,
                          }
                        preStop:
                          {
                            type: object,
                            x-kubernetes-preserve-unknown-fields: true,
                            description: As in a pod.,
                          }
                witness:
                  type: object
                  description: >-
                    One more voter that holds no data: with 2 or 4 instances it makes the number of votes odd. It needs a
                    place of its own, a few megabytes and no MySQL.
                  properties:
                    pod:
                      type: object
                      description: Kubernetes' settings of its pod; what is absent is as in spec.pod.
                      properties: &podPart
                        labels: *podLabels
                        annotations: *podAnnotations
                        affinity: *podAffinity
                        nodeSelector: *podNodeSelector
                        tolerations: *podTolerations
                        topologySpreadConstraints: *podTopologySpreadConstraints
                        priorityClassName: *podPriorityClassName
                        schedulerName: *podSchedulerName
                        env: *podEnv
                        runtimeClassName: *podRuntimeClassName
                        serviceAccountName: *podServiceAccountName
                        securityContext: *podSecurityContext
                        containerSecurityContext: *podContainerSecurityContext
                        envFrom: *podEnvFrom
                        initContainers: *podInitContainers
                        sidecars: *podSidecars
                        volumes: *podVolumes
                        volumeMounts: *podVolumeMounts
                        dnsConfig: *podDnsConfig
                        lifecycle: *podLifecycle
                        antiAffinity:
                          {
                            type: string,
                            enum: [none, preferred, required],
                            description: "Whether two of them may share a node.",
                          }
                        topologyKey:
                          {
                            type: string,
                            minLength: 1,
                            maxLength: 317,
                            description: "Node label that distinguishes the places, such as nodes or zones.",
                          }
                        terminationGracePeriodSeconds:
                          {
                            type: integer,
                            format: int64,
                            minimum: 10,
                            maximum: 86400,
                            description: "How long a pod may take to shut down cleanly before it is killed.",
                          }
                readReplicas:
                  type: array
                  maxItems: 6
                  description: >-
                    Pools of further copies for reads: they have no vote, acknowledge nothing, and never become primary.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name]
                    properties:
                      name:
                        type: string
                        minLength: 1
                        maxLength: 15
                        description: "Name of the pool: its instances are <cluster>-<name>-<n>, its Service is <cluster>-<name>."
                        x-kubernetes-validations:
                          - rule: self.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
                            messageExpression: >-
                              'spec.readReplicas.name: must be small letters, digits and dashes, a letter first; got ' + self + '. Choose another.'
                          - rule: "!(self in ['primary', 'replicas', 'instances', 'proxy', 'witness'])"
                            messageExpression: >-
                              'spec.readReplicas.name: reserved; got ' + self + '. Choose another.'
                      instances:
                        type: integer
                        format: int32
                        description: Number of instances in the pool; 1 when absent.
                        x-kubernetes-validations:
                          - rule: self >= 1 && self <= 5
                            messageExpression: >-
                              'spec.readReplicas.instances: must be 1 to 5; got %d. Remove the pool, or make another.'.format([self])
                      delay:
                        x-kubernetes-preserve-unknown-fields: true
                        maxLength: 20
                        description: >-
                          How long after the primary they apply a change, such as 1h: time to save what was deleted by mistake. A
                          delayed pool is not in <cluster>-replicas. 0s when absent.
                      resources:
                        type: object
                        description: CPU and memory of each; as spec.resources when absent.
                        properties: &partResources
                          requests:
                            type: object
                            description: What the scheduler sets aside for each.
                            properties: &resourceAmounts
                              cpu:
                                x-kubernetes-preserve-unknown-fields: true
                                maxLength: 20
                                description: Cores, such as 4 or 500m.
                              memory:
                                x-kubernetes-int-or-string: true
                                anyOf: [{ type: integer }, { type: string }]
                                maxLength: 20
                                description: Memory, such as 16Gi.
                                x-kubernetes-validations:
                                  - rule: *bytes
                                    messageExpression: >-
                                      'memory: must be a size; got %s. Write it as 16Gi.'.format([self])
                              ephemeral-storage:
                                x-kubernetes-int-or-string: true
                                anyOf: [{ type: integer }, { type: string }]
                                maxLength: 20
                                description: "Space on the node's own disk, such as 2Gi. MySQL's temporary files are on the data volume."
                                x-kubernetes-validations:
                                  - rule: *bytes
                                    messageExpression: >-
                                      'ephemeral-storage: must be a size; got %s. Write it as 2Gi.'.format([self])
                          limits:
                            type: object
                            description: What can never be exceeded.
                            properties: *resourceAmounts
                      storage:
                        type: object
                        description: The data volume of each; what is absent is as in spec.storage.
                        properties:
                          size:
                            x-kubernetes-int-or-string: true
                            anyOf: [{ type: integer }, { type: string }]
                            maxLength: 20
                            description: Size of each volume. Fixed in this version.
                            x-kubernetes-validations:
                              - rule: *volumeSizeRule
                                messageExpression: >-
                                  'spec.readReplicas.storage.size: must be a size; got %s. Write it as 200Gi.'.format([self])
                          storageClass:
                            type: string
                            minLength: 1
                            maxLength: 253
                            x-kubernetes-validations: *objectName
                            description: StorageClass of the volumes. Fixed in this version.
                      pod:
                        type: object
                        description: Kubernetes' settings of the pods; what is absent is as in spec.pod.
                        properties: *podPart
                      service:
                        type: object
                        description: Its Service, <cluster>-<name>.
                        properties:
                          type:
                            {
                              type: string,
                              enum: [ClusterIP, NodePort, LoadBalancer],
                              description: "How it is reached: from inside the Kubernetes cluster, by a port of every node, or by a load balancer. ClusterIP when absent.",
                            }
                          annotations: *serviceAnnotations
                          labels: *serviceLabels
                          port: *servicePort
                          nodePort: *serviceNodePort
                          loadBalancerClass: *serviceClass
                          sourceRanges: *serviceSources
                          externalTrafficPolicy: *serviceExternal
                          internalTrafficPolicy: *serviceInternal
                          ipFamilyPolicy: *serviceFamilies
                          ipFamilies: *serviceFamilyList
                        x-kubernetes-validations: *serviceRules
                overrides:
                  type: array
                  maxItems: 9
                  description: What is different for some of the instances.
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    required: [ordinals]
                    properties:
                      ordinals:
                        type: array
                        minItems: 1
                        maxItems: 9
                        description: "Which instances: 0 is <cluster>-0."
                        x-kubernetes-list-type: set
                        items: { type: integer, format: int32, minimum: 0, maximum: 63 }
                      weight:
                        {
                          type: integer,
                          format: int32,
                          minimum: 0,
                          maximum: 100,
                          description: "50 when absent. When all have been well for ten minutes, the primary hands over to the heaviest. One with 0 leads only while no other can.",
                        }
                      resources:
                        { type: object, description: CPU and memory of these., properties: *partResources }
                      storage:
                        type: object
                        description: The data volumes of these.
                        properties:
                          size:
                            x-kubernetes-int-or-string: true
                            anyOf: [{ type: integer }, { type: string }]
                            maxLength: 20
                            description: Size of each volume, such as 200Gi.
                            x-kubernetes-validations:
                              - rule: *volumeSizeRule
                                messageExpression: >-
                                  'spec.overrides.storage.size: must be a size; got %s. Write it as 200Gi.'.format([self])
                          storageClass:
                            {
                              type: string,
                              minLength: 1,
                              maxLength: 253,
                              x-kubernetes-validations: *objectName,
                              description: StorageClass of the volumes.,
                            }
                      pod:
                        {
                          type: object,
                          description: Kubernetes' settings of these pods.,
                          properties: *podPart,
                        }
                skipOrdinals:
                  type: array
                  maxItems: 32
                  description: >-
                    Ordinals that no instance may have: [1] with 3 instances is <cluster>-0, -2 and -3. Removes just this
                    one, for example on a node that is about to go: another takes its place first.
                  x-kubernetes-list-type: set
                  items: { type: integer, format: int32, minimum: 0, maximum: 63 }
                update:
                  type: object
                  default: {}
                  description: How changes that need a restart are made.
                  properties:
                    strategy:
                      type: string
                      enum: [rolling, onDelete]
                      default: rolling
                      description: >-
                        rolling restarts one instance after the other, replicas first, and hands the primary over before its
                        own turn. onDelete waits until you delete the pod.
                    canary:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 9
                      default: 0
                      description: "Number of instances that a change restarts first. The others wait until you set this to 0, or take the change back."
                    primary:
                      type: string
                      enum: [switchover, manual]
                      default: switchover
                      description: "How the primary gets its turn: by a switchover, or when you switch over yourself."
                    settle:
                      type: string
                      maxLength: 6
                      default: 0s
                      description: How long every instance must have served before the next one is restarted, such as 5m.
                      x-kubernetes-validations:
                        - rule: self.matches('^(0|[1-9][0-9]{0,3})(s|m|h)$')
                          messageExpression: >-
                            'spec.update.settle: must be a whole number of s, m or h; got ' + self + '. Write it as 5m.'
                    agent:
                      type: string
                      enum: [lazy, window, now]
                      default: lazy
                      description: >-
                        When a new release of Porpoise replaces the agents in running pods: lazy, when a pod is restarted for
                        another reason; now, one after the other, while MySQL keeps running and the primary hands over once; window, the
                        same while one of maintenance.windows is open.
                proxy:
                  type: object
                  description: >-
                    A proxy in front of the cluster; Service <cluster> then leads to it. Ports: 3306 writes, 3307 reads, 3308 both,
                    split by statement (router, proxysql), 3309 writes with the PROXY protocol (haproxy, router).
                    docs/proxies.md.
                  properties:
                    type:
                      {
                        type: string,
                        enum: [none, haproxy, router, proxysql],
                        default: none,
                        description: "haproxy: by connection, cheapest; router: MySQL Router beside it, which splits reads from writes at a port of its own; proxysql: few connections to MySQL for many clients.",
                      }
                    instances:
                      {
                        type: integer,
                        format: int32,
                        minimum: 1,
                        maximum: 9,
                        default: 2,
                        description: Number of proxy pods.,
                      }
                    config:
                      {
                        type: string,
                        maxLength: 65536,
                        description: "Lines added to its own configuration file.",
                      }
                    check:
                      type: object
                      description: How HAProxy finds out by itself whether an instance that is read can be reached. Who leads the agents tell it.
                      properties:
                        interval:
                          {
                            type: string,
                            maxLength: 20,
                            description: Time between two checks; 1s when absent.,
                            x-kubernetes-validations:
                              [
                                {
                                  rule: "self.matches('^[1-9][0-9]{0,4}(ms|s)$')",
                                  messageExpression: "'spec.proxy.check.interval: must be whole ms or s, up to 99999; got ' + self + '. Write it as 1s.'",
                                },
                              ],
                          }
                        fall:
                          {
                            type: integer,
                            format: int32,
                            minimum: 1,
                            maximum: 100,
                            description: Failures in a row after which an instance is out; 3 when absent.,
                          }
                        rise:
                          {
                            type: integer,
                            format: int32,
                            minimum: 1,
                            maximum: 100,
                            description: Successes in a row after which it is back; 2 when absent.,
                          }
                    maxConnections:
                      {
                        type: integer,
                        format: int32,
                        minimum: 1,
                        maximum: 1000000,
                        description: Connections that each of its pods accepts at each port; 4000 when absent.,
                      }
                    service:
                      type: object
                      description: Its Service, <cluster>-proxy.
                      properties: *serviceFields
                      x-kubernetes-validations: *serviceRules
                    resources:
                      {
                        type: object,
                        description: CPU and memory of each of its pods.,
                        properties: *partResources,
                      }
                    pod:
                      type: object
                      description: Kubernetes' settings of its pods.
                      properties: *podPart
                tls:
                  type: object
                  default: {}
                  description: >-
                    Certificates of MySQL. By default they are from the cluster's own CA, in Secret <cluster>-ca; renewed and put
                    into use without a restart.
                  x-kubernetes-validations:
                    - rule: "!has(self.issuer) || !has(self.secretName)"
                      fieldPath: .secretName
                      message: "spec.tls: takes one of issuer, secretName; got both. Keep one."
                  properties:
                    required:
                      {
                        type: boolean,
                        default: false,
                        description: true refuses clients that do not encrypt.,
                      }
                    issuer:
                      type: object
                      required: [name]
                      description: "cert-manager's issuer that signs the certificate: for sans alone, without them for all names of the cluster's Services. Setting it for the first time restarts the instances, one after the other."
                      properties:
                        name:
                          {
                            type: string,
                            minLength: 1,
                            maxLength: 253,
                            x-kubernetes-validations: *objectName,
                            description: Its name.,
                          }
                        kind:
                          {
                            type: string,
                            minLength: 1,
                            maxLength: 63,
                            default: Issuer,
                            description: "Its kind: Issuer of the namespace, ClusterIssuer, or one of another group.",
                          }
                        group:
                          {
                            type: string,
                            minLength: 1,
                            maxLength: 253,
                            default: cert-manager.io,
                            description: Its API group.,
                          }
                    secretName:
                      {
                        type: string,
                        minLength: 1,
                        maxLength: 253,
                        x-kubernetes-validations:
                          [
                            {
                              rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')",
                              messageExpression: "'spec.tls.secretName: must be a name in Kubernetes; got ' + self + '. Use small letters, digits, dashes and dots.'",
                            },
                          ],
                        description: "Secret of yours with tls.crt and its chain, tls.key, and ca.crt unless a public authority signed it. Setting it for the first time restarts the instances, one after the other.",
                      }
                    sans:
                      type: array
                      maxItems: 64
                      description: "Further host names and addresses that the certificate is valid for, such as db.example.com. A certificate of yours must be valid for these, or without them for the primary's Service."
                      x-kubernetes-list-type: set
                      items: { type: string, minLength: 1, maxLength: 253 }
                    duration:
                      type: string
                      maxLength: 20
                      default: 90d
                      description: How long a certificate is valid.
                      x-kubernetes-validations:
                        - rule: self.matches('^[1-9][0-9]{0,4}(h|d)$')
                          messageExpression: >-
                            'spec.tls.duration: must be a whole number of h or d; got ' + self + '. Write it as 90d.'
                    renewBefore:
                      type: string
                      maxLength: 20
                      default: 30d
                      description: How long before it expires it is renewed.
                      x-kubernetes-validations:
                        - rule: self.matches('^[1-9][0-9]{0,4}(h|d)$')
                          messageExpression: >-
                            'spec.tls.renewBefore: must be a whole number of h or d; got ' + self + '. Write it as 30d.'
                    minVersion:
                      {
                        type: string,
                        enum: ["1.2", "1.3"],
                        description: Oldest TLS that MySQL speaks; 1.2 when absent.,
                      }
                rootAccess:
                  type: string
                  enum: [local, remote]
                  default: local
                  description: "Where root may log in from: local, inside the pods only; remote, from the network too, over TLS and with the password of Secret <cluster>-root."
                passwords:
                  type: object
                  description: Length, characters and rotation of the passwords that Porpoise creates, and rules for all others.
                  properties:
                    length:
                      {
                        type: integer,
                        format: int32,
                        minimum: 16,
                        maximum: 64,
                        default: 24,
                        description: "Characters of a password that Porpoise makes; the agents' own have 24.",
                      }
                    symbols:
                      type: string
                      maxLength: 32
                      description: Characters that it may have in addition to letters and digits; - and _ when absent.
                      x-kubernetes-validations:
                        - rule: self.matches('^[!#%&*+,./:;<=>?@^_~-]*$')
                          messageExpression: >-
                            'spec.passwords.symbols: must be of !#%&*+,./:;<=>?@^_~-; got ' + self + '. Leave the others out.'
                    rotate:
                      type: string
                      maxLength: 20
                      description: How often the passwords are replaced, such as 90d; never when absent. A MySQLUser's own rotate takes precedence; the agents' own passwords stay.
                      x-kubernetes-validations:
                        - rule: self.matches('^[1-9][0-9]{0,4}(h|d)$')
                          messageExpression: >-
                            'spec.passwords.rotate: must be a whole number of h or d; got ' + self + '. Write it as 90d.'
                    overlap:
                      type: string
                      maxLength: 20
                      default: 24h
                      description: How long the old one continues to work when there is a new one.
                      x-kubernetes-validations:
                        - rule: self.matches('^[1-9][0-9]{0,4}(h|d)$')
                          messageExpression: >-
                            'spec.passwords.overlap: must be a whole number of h or d; got ' + self + '. Write it as 24h.'
                    policy:
                      type: object
                      description: "Rules for people's passwords: those of MySQLUsers and of accounts created in MySQL. The accounts in the cluster's own Secrets are exempt."
                      properties:
                        minLength:
                          {
                            type: integer,
                            format: int32,
                            minimum: 4,
                            maximum: 128,
                            description: Minimum number of characters.,
                          }
                        history:
                          {
                            type: integer,
                            format: int32,
                            minimum: 0,
                            maximum: 65535,
                            description: How many earlier passwords may not be used again in MySQL.,
                          }
                        reuse:
                          type: string
                          maxLength: 20
                          description: For how long an earlier one may not be used again in MySQL, such as 365d.
                          x-kubernetes-validations:
                            - rule: self.matches('^[1-9][0-9]{0,3}d$')
                              messageExpression: >-
                                'spec.passwords.policy.reuse: must be a whole number of days below 10000; got ' + self + '. Write it as 365d.'
                        lifetime:
                          type: string
                          maxLength: 20
                          description: After how long one expires, such as 180d. One that Porpoise makes is replaced instead.
                          x-kubernetes-validations:
                            - rule: self.matches('^[1-9][0-9]{0,3}d$')
                              messageExpression: >-
                                'spec.passwords.policy.lifetime: must be a whole number of days below 10000; got ' + self + '. Write it as 180d.'
                        failedLogins:
                          {
                            type: integer,
                            format: int32,
                            minimum: 1,
                            maximum: 32767,
                            description: Wrong passwords in a row that lock an account.,
                          }
                        lockTime:
                          type: string
                          maxLength: 20
                          description: How long it stays locked; 1d when absent.
                          x-kubernetes-validations:
                            - rule: self.matches('^[1-9][0-9]{0,3}d$')
                              messageExpression: >-
                                'spec.passwords.policy.lockTime: must be a whole number of days below 10000; got ' + self + '. Write it as 1d.'
                encryption:
                  type: object
                  required: [keyring]
                  description: Encrypts the data on the volumes. Fixed at creation.
                  properties:
                    keyring:
                      type: object
                      required: [secretName]
                      description: Secret with the key that all other keys are encrypted with. Whoever loses it loses the data.
                      properties:
                        secretName:
                          {
                            type: string,
                            minLength: 1,
                            maxLength: 253,
                            x-kubernetes-validations: *objectName,
                            description: Name of the Secret.,
                          }
                        key:
                          {
                            type: string,
                            minLength: 1,
                            maxLength: 253,
                            default: key,
                            description: "Its key, of 16 bytes at least. While it is being replaced, the previous one is in <key>.former.",
                          }
                    binlog:
                      { type: boolean, default: true, description: Encrypts the binary and relay logs too. }
                bootstrap:
                  type: object
                  description: What the data of a new cluster is created from; an empty database app with its account app when absent. init is fixed at creation.
                  x-kubernetes-validations:
                    - rule: has(self.init) == has(oldSelf.init) && (!has(self.init) || self.init == oldSelf.init)
                      fieldPath: .init
                      message: "spec.bootstrap.init: fixed at creation. Make a new cluster."
                    - rule: "(has(self.init) ? 1 : 0) + (has(self.restore) ? 1 : 0) + (has(self.clone) ? 1 : 0) <= 1"
                      messageExpression: >-
                        'spec.bootstrap: takes one of init, restore, clone; got %s%s%s. Keep one.'.format([
                        has(self.init) ? 'init' : '',
                        !has(self.restore) ? '' : has(self.init) ? ', restore' : 'restore',
                        !has(self.clone) ? '' : has(self.init) || has(self.restore) ? ', clone' : 'clone'])
                    - rule: has(self.init) || has(self.restore) || has(self.clone)
                      message: "spec.bootstrap: takes one of init, restore, clone; got none. Name one."
                  properties:
                    init:
                      type: object
                      description: An empty server, or one that SQL fills.
                      properties:
                        database:
                          {
                            type: string,
                            minLength: 1,
                            maxLength: 64,
                            default: app,
                            description: Name of its first database.,
                          }
                        owner:
                          {
                            type: string,
                            minLength: 1,
                            maxLength: 32,
                            default: app,
                            description: "Account that has all privileges in it; its password is in Secret <cluster>-app.",
                          }
                        charset:
                          type: string
                          maxLength: 32
                          description: Character set of the database; that of the server, utf8mb4, when absent.
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]+$')
                              messageExpression: >-
                                'spec.bootstrap.init.charset: must be a name of lower-case letters and digits; got ' + self + '. Write it as utf8mb4.'
                        collation:
                          type: string
                          maxLength: 64
                          description: Collation of the database.
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9_]+$')
                              messageExpression: >-
                                'spec.bootstrap.init.collation: must be a name of lower-case letters, digits and _; got ' + self + '. Write it as utf8mb4_bin.'
                        timeZones:
                          {
                            type: boolean,
                            default: false,
                            description: "Names of time zones, such as Europe/Berlin: every cluster has them.",
                          }
                        sqlFrom:
                          type: array
                          maxItems: 8
                          description: SQL that creates the first instance's data, in this order. Plain, or packed with gzip or zstd.
                          x-kubernetes-list-type: atomic
                          x-kubernetes-validations:
                            - rule: self.all(one, !has(one.store) || self.all(other, !has(other.store) || other.store == one.store))
                              message: "spec.bootstrap.init.sqlFrom: can name one store; got several. Put the SQL into one."
                          items:
                            type: object
                            properties:
                              configMap: *fileConfigMap
                              secret: *fileSecret
                              key: *fileKey
                              store:
                                {
                                  type: string,
                                  minLength: 1,
                                  maxLength: 63,
                                  description: "Name of one of backup.stores, for SQL that is larger than a ConfigMap.",
                                }
                              path:
                                {
                                  type: string,
                                  minLength: 1,
                                  maxLength: 1024,
                                  description: "Where the file is in the store, such as dumps/shop.sql.gz.",
                                }
                            x-kubernetes-validations:
                              - rule: "(has(self.configMap) ? 1 : 0) + (has(self.secret) ? 1 : 0) + (has(self.store) ? 1 : 0) == 1"
                                message: "takes one of configMap, secret, store; got none or more. Name one."
                              - rule: "has(self.store) == has(self.path) && !(has(self.store) && has(self.key))"
                                message: "store and path belong together, and key to a ConfigMap or Secret; got half. Name both."
                    restore:
                      type: object
                      description: A backup. The first instance begins with it, the others copy from that one. Once the cluster has its data, this may be removed or changed; that takes effect if the cluster is created again.
                      x-kubernetes-validations:
                        - rule: "has(self.backup) != (has(self.store) || has(self.path)) && has(self.store) == has(self.path)"
                          message: "spec.bootstrap.restore: takes one of backup, store with path; got both or half. Keep one."
                      properties:
                        backup:
                          {
                            type: string,
                            minLength: 1,
                            maxLength: 253,
                            x-kubernetes-validations: *objectName,
                            description: "Name of a MySQLBackup of the namespace, about a cluster of the same one.",
                          }
                        store:
                          {
                            type: string,
                            minLength: 1,
                            maxLength: 63,
                            description: "Name of one of backup.stores, for a backup without an object.",
                          }
                        path:
                          {
                            type: string,
                            minLength: 1,
                            maxLength: 1024,
                            description: "Where the backup is in the store, as in status.path of its MySQLBackup; or the id of a cluster, for the best of its backups.",
                          }
                        to:
                          type: object
                          description: How far the changes after the backup are replayed from the archive; the backup alone when absent.
                          x-kubernetes-validations:
                            - rule: "(has(self.time) ? 1 : 0) + (has(self.gtid) ? 1 : 0) + (has(self.beforeGtid) ? 1 : 0) + (has(self.latest) ? 1 : 0) == 1"
                              message: "spec.bootstrap.restore.to: takes one of time, gtid, beforeGtid, latest; got none or more. Keep one."
                          properties:
                            time:
                              {
                                type: string,
                                format: date-time,
                                maxLength: 40,
                                description: "Everything that was committed up to this moment, such as 2026-11-13T02:30:00Z.",
                              }
                            gtid:
                              {
                                type: string,
                                minLength: 1,
                                maxLength: 65536,
                                description: These GTIDs and everything before them.,
                              }
                            beforeGtid:
                              {
                                type: string,
                                minLength: 1,
                                maxLength: 128,
                                description: "Everything before this GTID, for example that of a wrong DELETE.",
                              }
                            latest:
                              type: boolean
                              description: Everything there is.
                              x-kubernetes-validations:
                                [
                                  {
                                    rule: self,
                                    message: "spec.bootstrap.restore.to.latest: must be true; got false. Remove it.",
                                  },
                                ]
                        skipGtids:
                          {
                            type: string,
                            minLength: 1,
                            maxLength: 4096,
                            description: "Transactions left out of the replay, such as uuid:23 or uuid:23-25,uuid:40.",
                          }
                    clone:
                      type: object
                      description: "A copy, made once, of a MySQLCluster or of a server outside."
                      x-kubernetes-validations:
                        - rule: has(self.cluster) != has(self.endpoints)
                          messageExpression: >-
                            'takes one of cluster, endpoints; got ' + (has(self.cluster) ? 'both' : 'none') + '. Name one.'
                        - &namespaceOfCluster
                          rule: "!has(self.__namespace__) || has(self.cluster)"
                          fieldPath: .namespace
                          message: "namespace: needs cluster; got no cluster. Remove it."
                        - &accountOfEndpoints
                          rule: "!has(self.endpoints) || has(self.secretName)"
                          fieldPath: .endpoints
                          message: "endpoints: need secretName; got none. Name the Secret with username and password."
                      properties:
                        cluster:
                          &sourceCluster {
                            type: string,
                            minLength: 1,
                            maxLength: 32,
                            x-kubernetes-validations: *objectName,
                            description: A MySQLCluster.,
                          }
                        namespace:
                          &sourceNamespace {
                            type: string,
                            minLength: 1,
                            maxLength: 63,
                            x-kubernetes-validations: *objectName,
                            description: "Namespace of that cluster, if different. Its trustedNamespaces must list this one; allowedNamespaces is enough if you may edit that cluster.",
                          }
                        endpoints: &sourceEndpoints
                          type: array
                          minItems: 1
                          maxItems: 16
                          description: "Servers elsewhere, instead of cluster."
                          x-kubernetes-list-type: atomic
                          items:
                            type: object
                            required: [host]
                            properties:
                              host:
                                {
                                  type: string,
                                  minLength: 1,
                                  maxLength: 253,
                                  description: Host name or address.,
                                }
                              port:
                                {
                                  type: integer,
                                  format: int32,
                                  minimum: 1,
                                  maximum: 65535,
                                  description: Port; 3306 when absent.,
                                }
                              weight:
                                {
                                  type: integer,
                                  format: int32,
                                  minimum: 1,
                                  maximum: 100,
                                  description: The one with the highest weight that answers is used; 50 when absent.,
                                }
                        secretName:
                          &sourceSecret {
                            type: string,
                            minLength: 1,
                            maxLength: 253,
                            x-kubernetes-validations: *objectName,
                            description: Secret with username and password of an account there that may replicate.,
                          }
                        tls: &sourceTls
                          type: object
                          description: How far the servers are trusted.
                          properties:
                            verify:
                              {
                                type: string,
                                enum: [identity, ca, none],
                                default: identity,
                                description: "identity: certificate and host name; ca: certificate; none: encrypted only.",
                              }
                            caSecretName:
                              {
                                type: string,
                                minLength: 1,
                                maxLength: 253,
                                x-kubernetes-validations: *objectName,
                                description: Secret with ca.crt; the public authorities when absent.,
                              }
                        method:
                          {
                            type: string,
                            enum: [auto, clone, dump],
                            default: auto,
                            description: "clone: the data files, of a cluster; dump: SQL, of a server outside. auto takes the one that fits.",
                          }
                        databases:
                          &sourceDatabases {
                            type: array,
                            maxItems: 256,
                            x-kubernetes-list-type: set,
                            description: "Of a server outside: only these databases.",
                            items: { type: string, minLength: 1, maxLength: 64 },
                          }
                        users:
                          &sourceUsers {
                            type: array,
                            maxItems: 256,
                            x-kubernetes-list-type: set,
                            description: "Of a server outside: the accounts that are copied too, such as api@%.",
                            items: { type: string, minLength: 1, maxLength: 288 },
                          }
                replicaOf:
                  type: object
                  description: >-
                    Follows another cluster and takes no writes of its own. When replicaOf moves from one of the two to the other, so do the
                    writes; MySQLOperation promote does that in one act. With endpoints and no clusterId it begins as a copy of a server
                    that Porpoise does not run, and follows that until promote.
                  x-kubernetes-validations:
                    - rule: has(self.cluster) != (has(self.endpoints) || has(self.clusterId))
                      messageExpression: >-
                        'takes one of cluster, endpoints; got ' + (has(self.cluster) ? 'both' : 'none') + '. Name one.'
                    - *namespaceOfCluster
                    - *accountOfEndpoints
                  properties:
                    cluster: *sourceCluster
                    namespace: *sourceNamespace
                    endpoints: *sourceEndpoints
                    secretName: *sourceSecret
                    tls: *sourceTls
                    databases: *sourceDatabases
                    users: *sourceUsers
                    clusterId:
                      {
                        type: string,
                        maxLength: 36,
                        x-kubernetes-validations: [{ rule: "self.matches('^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$')", messageExpression: "'spec.replicaOf.clusterId: must be a UUID; got ' + self + '. Copy status.clusterId of the other cluster.'" }],
                        description: "status.clusterId of a MySQLCluster in another Kubernetes. endpoints lead to its primary; without them it is followed by store alone.",
                      }
                    store:
                      {
                        type: string,
                        minLength: 1,
                        maxLength: 63,
                        description: "One of spec.backup.stores that has the other cluster's backups and archive: the first copy comes from there, and whatever its primary cannot give.",
                      }
                    delay:
                      {
                        type: string,
                        maxLength: 20,
                        default: 0s,
                        description: "How long after the other it applies a change, such as 1h.",
                      }
                backup:
                  type: object
                  description: Where backups go, and how they are made.
                  properties:
                    stores:
                      type: array
                      maxItems: 8
                      description: Places for backups; the first is the default.
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [name]
                      items:
                        type: object
                        required: [name]
                        x-kubernetes-validations:
                          - rule: "(has(self.s3) ? 1 : 0) + (has(self.gcs) ? 1 : 0) + (has(self.azure) ? 1 : 0) + (has(self.pvc) ? 1 : 0) + (has(self.nfs) ? 1 : 0) + (has(self.ref) ? 1 : 0) <= 1"
                            messageExpression: >-
                              'spec.backup.stores[%s]: takes one of s3, gcs, azure, pvc, nfs, ref; got %s%s%s%s%s%s. Keep one.'.format([self.name,
                              has(self.s3) ? 's3' : '',
                              !has(self.gcs) ? '' : has(self.s3) ? ', gcs' : 'gcs',
                              !has(self.azure) ? '' : has(self.s3) || has(self.gcs) ? ', azure' : 'azure',
                              !has(self.pvc) ? '' : has(self.s3) || has(self.gcs) || has(self.azure) ? ', pvc' : 'pvc',
                              !has(self.nfs) ? '' : has(self.s3) || has(self.gcs) || has(self.azure) || has(self.pvc) ? ', nfs' : 'nfs',
                              !has(self.ref) ? '' : has(self.s3) || has(self.gcs) || has(self.azure) || has(self.pvc) || has(self.nfs) ? ', ref' : 'ref'])
                          - rule: has(self.s3) || has(self.gcs) || has(self.azure) || has(self.pvc) || has(self.nfs) || has(self.ref)
                            messageExpression: >-
                              'spec.backup.stores[' + self.name + ']: takes one of s3, gcs, azure, pvc, nfs, ref; got none. Name one.'
                          - rule: "!has(self.ref) || !has(self.secretName)"
                            fieldPath: .secretName
                            messageExpression: >-
                              'spec.backup.stores[' + self.name + '].secretName: the MySQLBackupStore has its own; got ' + self.secretName + '. Remove it.'
                        properties:
                          name:
                            {
                              type: string,
                              minLength: 1,
                              maxLength: 63,
                              x-kubernetes-validations:
                                [
                                  {
                                    rule: "self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')",
                                    messageExpression: "'spec.backup.stores.name: must be small letters, digits and dashes; got ' + self + '. Choose another.'",
                                  },
                                ],
                              description: Name by which backups and schedules choose it.,
                            }
                          secretName:
                            {
                              type: string,
                              minLength: 1,
                              maxLength: 253,
                              x-kubernetes-validations: *objectName,
                              description: "Secret with the credentials; the cloud's own identity of serviceAccountName when absent.",
                            }
                          serviceAccountName:
                            {
                              type: string,
                              minLength: 1,
                              maxLength: 253,
                              x-kubernetes-validations: *objectName,
                              description: "ServiceAccount of the pods that read and write there, for a cloud that knows it (workload identity); one without any rights when absent.",
                            }
                          ref:
                            type: object
                            required: [name]
                            description: A MySQLBackupStore, which many clusters use.
                            properties:
                              name:
                                {
                                  type: string,
                                  minLength: 1,
                                  maxLength: 63,
                                  x-kubernetes-validations: *objectName,
                                  description: Its name.,
                                }
                              namespace:
                                {
                                  type: string,
                                  minLength: 1,
                                  maxLength: 63,
                                  x-kubernetes-validations: *objectName,
                                  description: "Its namespace, where it is another; its allowedNamespaces must name this one.",
                                }
                          s3:
                            type: object
                            required: [bucket]
                            description: Amazon S3, or anything that speaks its protocol.
                            properties:
                              bucket:
                                {
                                  type: string,
                                  minLength: 3,
                                  maxLength: 63,
                                  description: Name of the bucket.,
                                }
                              prefix:
                                { type: string, maxLength: 512, description: Prefix of all names in it. }
                              region: { type: string, maxLength: 63, description: Its region. }
                              endpoint:
                                {
                                  type: string,
                                  maxLength: 512,
                                  x-kubernetes-validations:
                                    [
                                      {
                                        rule: "self.matches('^https?://[^ ]+$')",
                                        messageExpression: "'spec.backup.stores.s3.endpoint: must be an address; got ' + self + '. Write it as https://s3.example.com.'",
                                      },
                                    ],
                                  description: "Address, if it is not Amazon's.",
                                }
                              pathStyle:
                                {
                                  type: boolean,
                                  description: "true puts the bucket into the path, as most services other than Amazon need.",
                                }
                              caSecretName:
                                {
                                  type: string,
                                  minLength: 1,
                                  maxLength: 253,
                                  x-kubernetes-validations: *objectName,
                                  description: Secret with the ca.crt to check the address with.,
                                }
                          gcs:
                            type: object
                            required: [bucket]
                            description: Google Cloud Storage.
                            properties:
                              bucket:
                                {
                                  type: string,
                                  minLength: 3,
                                  maxLength: 222,
                                  description: Name of the bucket.,
                                }
                              prefix:
                                { type: string, maxLength: 512, description: Prefix of all names in it. }
                          azure:
                            type: object
                            required: [container]
                            description: Azure Blob Storage.
                            properties:
                              container:
                                {
                                  type: string,
                                  minLength: 3,
                                  maxLength: 63,
                                  description: Name of the container.,
                                }
                              prefix:
                                { type: string, maxLength: 512, description: Prefix of all names in it. }
                              endpoint:
                                {
                                  type: string,
                                  maxLength: 512,
                                  x-kubernetes-validations:
                                    [
                                      {
                                        rule: "self.matches('^https?://[^ ]+$')",
                                        messageExpression: "'spec.backup.stores.azure.endpoint: must be an address; got ' + self + '. Write it as https://shop.blob.core.windows.net.'",
                                      },
                                    ],
                                  description: "Address of the storage account, such as https://shop.blob.core.windows.net.",
                                }
                          pvc:
                            type: object
                            required: [claimName]
                            description: A volume of the namespace that several pods may mount at once.
                            properties:
                              claimName:
                                {
                                  type: string,
                                  minLength: 1,
                                  maxLength: 253,
                                  x-kubernetes-validations: *objectName,
                                  description: Name of the PersistentVolumeClaim.,
                                }
                              path:
                                {
                                  type: string,
                                  maxLength: 1024,
                                  x-kubernetes-validations:
                                    [
                                      {
                                        rule: "!self.startsWith('/') && !self.contains('..')",
                                        messageExpression: "'spec.backup.stores.pvc.path: must be names with slashes between them; got ' + self + '. Write it as backups/shop.'",
                                      },
                                    ],
                                  description: Directory in it.,
                                }
                          nfs:
                            type: object
                            required: [server, path]
                            description: An NFS server.
                            properties:
                              server:
                                {
                                  type: string,
                                  minLength: 1,
                                  maxLength: 253,
                                  description: Host name or address.,
                                }
                              path:
                                {
                                  type: string,
                                  minLength: 1,
                                  maxLength: 1024,
                                  x-kubernetes-validations:
                                    [
                                      {
                                        rule: "self.startsWith('/')",
                                        messageExpression: "'spec.backup.stores.nfs.path: must begin with a slash; got ' + self + '. Write it as /exports/mysql.'",
                                      },
                                    ],
                                  description: Directory it exports.,
                                }
                    archive:
                      type: object
                      description: Keeps the binary logs in a store, so that any moment can be restored. On as soon as stores has one.
                      properties:
                        enabled:
                          {
                            type: boolean,
                            default: true,
                            description: false keeps none; only backups themselves can be restored.,
                          }
                        store:
                          {
                            type: string,
                            minLength: 1,
                            maxLength: 63,
                            description: "Name of one of stores; the first when absent.",
                          }
                        interval:
                          {
                            type: string,
                            maxLength: 6,
                            x-kubernetes-validations:
                              [
                                {
                                  rule: "self.matches('^[1-9][0-9]{0,3}(s|m|h)$') && duration(self) >= duration('5s') && duration(self) <= duration('1h')",
                                  messageExpression: "'spec.backup.archive.interval: must be 5s to 1h; got ' + self + '. Write it as 30s.'",
                                },
                              ],
                            default: 30s,
                            description: The most that is lost if the whole cluster is lost.,
                          }
                        keep:
                          {
                            type: string,
                            maxLength: 6,
                            x-kubernetes-validations:
                              [
                                {
                                  rule: "self.matches('^[1-9][0-9]{0,4}(h|d)$')",
                                  messageExpression: "'spec.backup.archive.keep: must be a whole number of h or d; got ' + self + '. Write it as 7d.'",
                                },
                              ],
                            default: 7d,
                            description: How far back any moment can be restored.,
                          }
                    from:
                      {
                        type: string,
                        maxLength: 7,
                        default: replica,
                        x-kubernetes-validations:
                          [
                            {
                              rule: "self.matches('^(replica|primary|[0-9]{1,2})$')",
                              messageExpression: "'spec.backup.from: must be replica, primary or an ordinal; got ' + self + '. Write it as replica or 2.'",
                            },
                          ],
                        description: "What is copied: a replica (the primary where there is none), the primary, or the instance of this ordinal.",
                      }
                    compression:
                      {
                        type: string,
                        enum: [zstd, none],
                        default: zstd,
                        description: "How backups are compressed. none saves CPU: encrypted data do not get smaller.",
                      }
                    encryption:
                      type: object
                      required: [secretName]
                      description: Encrypts what goes into the stores. Whoever loses the key loses the backups.
                      properties:
                        secretName:
                          {
                            type: string,
                            minLength: 1,
                            maxLength: 253,
                            x-kubernetes-validations: *objectName,
                            description: "Secret with the key: 64 hexadecimal digits.",
                          }
                        key:
                          { type: string, minLength: 1, maxLength: 253, default: key, description: Its key. }
                    rateLimit:
                      {
                        type: string,
                        maxLength: 20,
                        x-kubernetes-validations:
                          [
                            {
                              rule: "isQuantity(self) && self.matches('^[1-9]') && !self.endsWith('m')",
                              messageExpression: "'spec.backup.rateLimit: must be a size; got ' + self + '. Write it as 100Mi.'",
                            },
                          ],
                        description: "Bytes a second that a backup may read and send, such as 100Mi. When absent, only copying is limited: to 64Mi from a replica, 32Mi from the primary.",
                      }
                    parallel:
                      {
                        type: integer,
                        format: int32,
                        minimum: 1,
                        maximum: 64,
                        default: 1,
                        description: "Parts of 8 MiB that a backup sends to S3 or Azure at once, each on a connection of its own.",
                      }
                    scratch:
                      type: object
                      description: Volume that exists for as long as a backup runs.
                      properties:
                        size:
                          {
                            type: string,
                            maxLength: 20,
                            x-kubernetes-validations:
                              [
                                {
                                  rule: "isQuantity(self) && self.matches('^[1-9]') && !self.endsWith('m')",
                                  messageExpression: "'spec.backup.scratch.size: must be a size; got ' + self + '. Write it as 100Gi.'",
                                },
                              ],
                            description: "Its size, such as 100Gi; 1.2 times the data when absent.",
                          }
                        storageClass:
                          {
                            type: string,
                            minLength: 1,
                            maxLength: 253,
                            x-kubernetes-validations: *objectName,
                            description: "Its StorageClass; that of the data volumes when absent.",
                          }
                    job:
                      type: object
                      description: The Jobs that do it.
                      properties:
                        pod:
                          {
                            type: object,
                            description: Kubernetes' settings of their pods; what is absent is as in spec.pod.,
                            properties: *podPart,
                          }
                        deadline:
                          type: string
                          maxLength: 20
                          description: "After how long a backup has failed, such as 6h; 24h when absent."
                          x-kubernetes-validations:
                            - rule: self.matches('^[1-9][0-9]{0,5}(s|m|h|d)$')
                              messageExpression: >-
                                'spec.backup.job.deadline: must be a whole number of s, m, h or d; got ' + self + '. Write it as 6h.'
                        retries:
                          {
                            type: integer,
                            format: int32,
                            minimum: 0,
                            maximum: 20,
                            description: "How often a failed backup is tried again, each time after a longer pause.",
                          }
                monitoring:
                  type: object
                  description: >-
                    MySQL's metrics for Prometheus, from a pod of their own, with alerts and dashboards; {} is all. The agents' own
                    metrics are always there.
                  properties:
                    enabled: { type: boolean, default: true, description: false turns all of it off. }
                    exporter:
                      type: object
                      description: mysqld_exporter, in a pod of its own.
                      properties:
                        enabled: { type: boolean, default: true, description: false runs none. }
                        collectors:
                          type: array
                          maxItems: 64
                          description: "What it collects in addition to its own choice, such as info_schema.tables."
                          x-kubernetes-list-type: set
                          items: { type: string, minLength: 1, maxLength: 64 }
                        args:
                          type: array
                          maxItems: 64
                          description: Further arguments.
                          x-kubernetes-list-type: atomic
                          items: { type: string, maxLength: 1024 }
                        image: { type: string, minLength: 1, maxLength: 512, description: Another image. }
                        resources:
                          { type: object, description: Its CPU and memory., properties: *partResources }
                    podMonitor:
                      type: object
                      description: Object that tells the Prometheus operator where to look.
                      properties:
                        enabled: { type: boolean, default: true, description: false creates none. }
                        interval:
                          {
                            type: string,
                            maxLength: 8,
                            x-kubernetes-validations:
                              [
                                {
                                  rule: "self.matches('^[1-9][0-9]{0,4}(s|m|h)$')",
                                  messageExpression: "'spec.monitoring.podMonitor.interval: must be a whole number of s, m or h; got ' + self + '. Write it as 30s.'",
                                },
                              ],
                            description: "How often to look, such as 30s; Prometheus' own when absent.",
                          }
                        labels: &objectLabels
                          type: object
                          maxProperties: 64
                          description: Labels of the object, by which Prometheus or Grafana finds it.
                          additionalProperties: { type: string, maxLength: 63 }
                    dashboard:
                      type: object
                      description: ConfigMap <cluster>-dashboard for Grafana.
                      properties:
                        enabled: { type: boolean, default: true, description: false creates none. }
                        labels: *objectLabels
                    alerts:
                      type: object
                      description: PrometheusRule <cluster>.
                      properties:
                        enabled: { type: boolean, default: true, description: false creates none. }
                        labels: *objectLabels
                    queriesFrom:
                      type: array
                      maxItems: 8
                      description: >-
                        Files with queries of yours whose results are metrics too. A replica is asked; who may write these
                        files reads the cluster's data.
                      x-kubernetes-list-type: atomic
                      items: { type: object, properties: *fileFrom, x-kubernetes-validations: *oneFile }
                logs:
                  type: object
                  description: What the pods print to their standard output, besides the log of Porpoise itself.
                  properties:
                    error: { type: boolean, default: true, description: MySQL's error log. }
                    slow:
                      type: object
                      description: Statements that took a long time.
                      properties:
                        enabled: { type: boolean, default: true, description: false turns it off. }
                        over:
                          {
                            type: string,
                            maxLength: 8,
                            default: 1s,
                            description: How long a statement has to take.,
                            x-kubernetes-validations:
                              [
                                {
                                  rule: "self.matches('^(0|[1-9][0-9]{0,4})(ms|s)$')",
                                  messageExpression: "'spec.logs.slow.over: must be a whole number of ms or s; got ' + self + '. Write it as 500ms.'",
                                },
                              ],
                          }
                    general:
                      {
                        type: boolean,
                        default: false,
                        description: "Every statement, at most 100 a second; expensive.",
                      }
                    audit:
                      {
                        type: boolean,
                        default: false,
                        description: "Who logged in or was refused, and statements that change more than rows; as expensive as general.",
                      }
                    values:
                      {
                        type: boolean,
                        default: false,
                        description: "Statements are printed with their values, which may be secrets.",
                      }
                    format:
                      {
                        type: string,
                        enum: [json, text],
                        description: "json: each line is an object. text: it begins with the name of the log. When absent: json if slow, general or audit is on.",
                      }
                    resources:
                      {
                        type: object,
                        description: "Not needed: no container of its own follows the logs.",
                        properties: *partResources,
                      }
                networkPolicy:
                  type: object
                  description: A NetworkPolicy for the pods; the agents' port is open to peers and the controller only. None when absent.
                  properties:
                    enabled: { type: boolean, default: true, description: false creates none. }
                    clients:
                      type: array
                      maxItems: 64
                      description: "Who may connect to MySQL, as in a NetworkPolicy's from; anyone when absent."
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        properties: &networkPeer
                          podSelector:
                            {
                              type: object,
                              x-kubernetes-preserve-unknown-fields: true,
                              description: Pods of this namespace.,
                            }
                          namespaceSelector:
                            {
                              type: object,
                              x-kubernetes-preserve-unknown-fields: true,
                              description: Namespaces.,
                            }
                          ipBlock:
                            {
                              type: object,
                              x-kubernetes-preserve-unknown-fields: true,
                              description: Networks.,
                            }
                    monitoring:
                      type: array
                      maxItems: 64
                      description: Who may read metrics and health (port 8080); anyone when absent.
                      x-kubernetes-list-type: atomic
                      items: { type: object, properties: *networkPeer }
                pdb:
                  type: object
                  default: {}
                  description: The PodDisruptionBudget that drains of nodes respect.
                  properties:
                    maxUnavailable:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 9
                      default: 1
                      description: >-
                        How many of the instances with a vote may be drained at a time. With one or two instances it does not
                        apply, because their nodes could never be drained. 0 blocks every drain, however many there are.
                maintenance:
                  type: object
                  description: Times for what Porpoise does automatically.
                  properties:
                    windows:
                      type: array
                      minItems: 1
                      maxItems: 8
                      description: Times at which interruptions are acceptable.
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        required: [schedule, duration]
                        properties:
                          schedule:
                            {
                              type: string,
                              minLength: 9,
                              maxLength: 64,
                              description: "When they begin, in cron's format: 0 3 * * 0 is Sundays at three.",
                            }
                          duration:
                            {
                              type: string,
                              maxLength: 6,
                              description: "How long each is, such as 2h.",
                              x-kubernetes-validations:
                                [
                                  {
                                    rule: "self.matches('^[1-9][0-9]{0,3}(m|h)$')",
                                    messageExpression: "'spec.maintenance.windows.duration: must be a whole number of m or h; got ' + self + '. Write it as 2h.'",
                                  },
                                ],
                            }
                          timeZone:
                            {
                              type: string,
                              minLength: 1,
                              maxLength: 64,
                              description: "Time zone of the schedule, such as Europe/Berlin; UTC when absent.",
                            }
                    hours:
                      type: array
                      minItems: 1
                      maxItems: 8
                      description: >-
                        Times at which the cluster runs; at their end it is stopped, and started when the next one begins. What
                        you set in stopped holds until then. Absent, it runs always.
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        required: [schedule, duration]
                        properties:
                          schedule:
                            {
                              type: string,
                              minLength: 9,
                              maxLength: 64,
                              description: "When they begin, in cron's format: 0 7 * * 1-5 is at seven on workdays.",
                            }
                          duration:
                            {
                              type: string,
                              maxLength: 6,
                              description: "How long each is, such as 12h.",
                              x-kubernetes-validations:
                                [
                                  {
                                    rule: "self.matches('^[1-9][0-9]{0,3}(m|h)$')",
                                    messageExpression: "'spec.maintenance.hours.duration: must be a whole number of m or h; got ' + self + '. Write it as 12h.'",
                                  },
                                ],
                            }
                          timeZone:
                            {
                              type: string,
                              minLength: 1,
                              maxLength: 64,
                              description: "Time zone of the schedule, such as Europe/Berlin; UTC when absent.",
                            }
                    restarts:
                      {
                        type: string,
                        enum: [now, window],
                        default: now,
                        description: "When changes that need a restart are made: at once, or while a window is open.",
                      }
                    upgrade:
                      {
                        type: string,
                        enum: [none, patch],
                        default: none,
                        description: "patch takes new patches of the version's series by itself, while a window is open: from the catalog, or those that a release of Porpoise ships.",
                      }
                stopped:
                  type: boolean
                  default: false
                  description: true removes all pods, after a clean shutdown, and keeps the volumes; false brings them back.
                readOnly:
                  type: boolean
                  default: false
                  description: true lets clients read and not write. The primary hands over to put it into force.
                deletion:
                  type: object
                  default: {}
                  description: What happens when the MySQLCluster is deleted.
                  properties:
                    protect:
                      {
                        type: boolean,
                        default: false,
                        description: "true refuses to delete the cluster; one that was deleted while no webhook answered keeps running.",
                      }
                    volumes:
                      type: string
                      enum: [retain, delete]
                      default: retain
                      description: "Whether the data volumes, and the Secrets with their passwords, stay when the cluster is deleted; applying the same object again brings it back."
                    finalBackup:
                      {
                        type: boolean,
                        default: false,
                        description: "true backs the cluster up when it is deleted; it serves until that has succeeded, and goes then.",
                      }
                paused:
                  type: boolean
                  default: false
                  description: true makes the controller leave the cluster alone; the agents continue, failover included.
                allowedNamespaces:
                  type: array
                  maxItems: 256
                  description: >-
                    Other namespaces whose objects may name this cluster; "*" is all. They can operate it, back it up, make
                    databases, and have accounts on databases that they name, but no more (docs/security.md, Cross-namespace access).
                  x-kubernetes-list-type: set
                  items: { type: string, minLength: 1, maxLength: 63 }
                trustedNamespaces:
                  type: array
                  maxItems: 256
                  description: >-
                    Other namespaces whose objects may do all that those of this one may; "*" is all. Besides what allowedNamespaces
                    gives: accounts on the whole server and with roles, adopt, restores, replica clusters and clones, and operations that
                    choose an image, reconfigure, promote or accept data loss.
                  x-kubernetes-list-type: set
                  items: { type: string, minLength: 1, maxLength: 63 }
                inheritedMetadata:
                  type: object
                  description: "Labels and annotations on all objects that Porpoise creates for this cluster, including its pods, which a change restarts. Secrets and volumes get them only when they are created."
                  properties:
                    labels:
                      {
                        type: object,
                        maxProperties: 64,
                        description: Labels.,
                        additionalProperties: { type: string, maxLength: 63 },
                      }
                    annotations:
                      {
                        type: object,
                        maxProperties: 64,
                        description: Annotations.,
                        additionalProperties: { type: string, maxLength: 65536 },
                      }
                serverIdBase:
                  type: integer
                  format: int64
                  minimum: 1
                  maximum: 4294967000
                  description: MySQL's server_id of instance 0; the others count up from it. Computed from the cluster's UID when absent. Fixed at creation.
            status:
              type: object
              description: What the cluster is. Written by Porpoise alone.
              properties:
                phase:
                  type: string
                  enum:
                    [
                      Creating,
                      Ready,
                      Degraded,
                      Updating,
                      FailingOver,
                      Restoring,
                      ReadOnly,
                      Stopped,
                      Paused,
                      NoQuorum,
                      Failed,
                      Deleting,
                    ]
                  description: What the cluster is doing, in one word; the conditions say why.
                observedGeneration:
                  { type: integer, format: int64, description: metadata.generation this status is about. }
                conditions:
                  type: array
                  maxItems: 32
                  description: The current state of the cluster, and since when.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status, reason, message, lastTransitionTime]
                    properties:
                      type:
                        {
                          type: string,
                          maxLength: 64,
                          description: "Ready, Available, FaultTolerant and so on; Supported is not reported yet.",
                        }
                      status:
                        { type: string, enum: ["True", "False", Unknown], description: Whether it holds. }
                      reason: { type: string, maxLength: 64, description: "Why, in one word." }
                      message: { type: string, maxLength: 4096, description: "Why, in a sentence." }
                      lastTransitionTime:
                        { type: string, format: date-time, description: When status last changed. }
                      observedGeneration:
                        { type: integer, format: int64, description: metadata.generation it is about. }
                instances:
                  {
                    type: integer,
                    format: int32,
                    description: "Instances that exist, as spec.instances counts them.",
                  }
                ready:
                  {
                    type: string,
                    maxLength: 16,
                    description: "Instances that serve / instances wanted, such as 3/3.",
                  }
                selector:
                  { type: string, maxLength: 1024, description: Label selector of the instances' pods. }
                primary:
                  {
                    type: string,
                    maxLength: 64,
                    description: "The instance that takes writes, such as shop-0.",
                  }
                term:
                  {
                    type: integer,
                    format: int64,
                    description: Number of the primary's election; it only grows.,
                  }
                lag:
                  { type: string, maxLength: 16, description: "Delay of the slowest replica, such as 12ms." }
                commits:
                  {
                    type: string,
                    maxLength: 64,
                    description: "What the primary says of its commits where they do not wait for replicas: lossy, or certified by a group with so many writers.",
                  }
                version: { type: string, maxLength: 64, description: MySQL version that runs. }
                image: { type: string, maxLength: 512, description: Image that runs. }
                clusterId:
                  { type: string, maxLength: 36, description: UUID given to this cluster's data at creation. }
                formerClusterIds:
                  type: array
                  maxItems: 64
                  description: UUIDs it had before; a recovery after the loss of the majority gives a new one.
                  items: { type: string, maxLength: 36 }
                quorum:
                  type: object
                  description: Votes.
                  properties:
                    voters: { type: integer, format: int32, description: Instances with a vote. }
                    needed: { type: integer, format: int32, description: Votes that elect a primary. }
                    alive: { type: integer, format: int32, description: Voters that answer. }
                members:
                  type: array
                  maxItems: 64
                  description: Each member as its own agent sees it.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name, role, ready]
                    properties:
                      name:
                        { type: string, maxLength: 64, description: "Name of the instance, such as shop-0." }
                      role:
                        {
                          type: string,
                          enum: [primary, replica, learner, witness, unknown],
                          description: Its role at the moment.,
                        }
                      ready: { type: boolean, description: Whether it serves. }
                      phase: { type: string, maxLength: 256, description: What it is doing or waiting for. }
                      silentSince:
                        {
                          type: string,
                          format: date-time,
                          description: Since when it has not answered; absent while it answers.,
                        }
                      lag: { type: string, maxLength: 16, description: "How far it is behind, such as 12ms." }
                      executed: { type: string, maxLength: 65536, description: GTIDs it has executed. }
                      errant:
                        {
                          type: string,
                          maxLength: 65536,
                          description: GTIDs that nobody else has; normally empty.,
                        }
                      zone:
                        {
                          type: string,
                          maxLength: 63,
                          description: "Zone of its node, where Kubernetes tells it to pods.",
                        }
                      node: { type: string, maxLength: 253, description: Its node. }
                      disk:
                        type: object
                        description: Its data volume.
                        properties:
                          free: { type: string, maxLength: 20, description: "Free space, such as 8Gi." }
                          total: { type: string, maxLength: 20, description: "Size, such as 10Gi." }
                      lastEnd:
                        type: object
                        description: The last end of its mysqld that nobody had asked for.
                        properties:
                          at: { type: string, maxLength: 40, description: "When, or when it was found out." }
                          how:
                            {
                              type: string,
                              maxLength: 256,
                              description: "By a signal, with a code, or together with its container.",
                            }
                          errors:
                            {
                              type: array,
                              maxItems: 5,
                              description: "What MySQL logged last as errors, before it ended.",
                              x-kubernetes-list-type: atomic,
                              items: { type: string, maxLength: 512 },
                            }
                      volumeDeleted:
                        {
                          type: boolean,
                          description: "True while its volume is being deleted: it goes with its pod.",
                        }
                      revision:
                        { type: string, maxLength: 64, description: Revision of the pod template it runs. }
                volumes:
                  type: array
                  maxItems: 576
                  description: Each volume of the instances, with the size that is wanted and the one it has.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name, instance, wanted, has]
                    properties:
                      name:
                        {
                          type: string,
                          maxLength: 253,
                          description: "Name of its PersistentVolumeClaim, such as data-shop-0-0.",
                        }
                      instance: { type: string, maxLength: 64, description: Whose it is. }
                      wanted:
                        {
                          type: string,
                          maxLength: 32,
                          description: "Size it is to have, by the spec, by autoGrow, or because a person enlarged it.",
                        }
                      has: { type: string, maxLength: 32, description: Size it has. }
                      storageClass: { type: string, maxLength: 253, description: Its StorageClass. }
                      waitsFor:
                        {
                          type: string,
                          maxLength: 512,
                          description: What its growth or exchange waits for; absent when it is as it is wanted.,
                        }
                      since: { type: string, format: date-time, description: Since when it waits. }
                rollout:
                  type: object
                  description: Restarts that a change of the spec needs.
                  properties:
                    revision:
                      {
                        type: string,
                        maxLength: 64,
                        description: Revision of the pod template that is wanted.,
                      }
                    updated: { type: integer, format: int32, description: Instances that run it. }
                    total: { type: integer, format: int32, description: Instances there are. }
                    since:
                      {
                        type: string,
                        format: date-time,
                        description: "When the change was seen that restarts are made for; absent when there are none.",
                      }
                    waitingFor:
                      {
                        type: string,
                        maxLength: 512,
                        description: What the next restart waits for; absent when nothing is to be done.,
                      }
                pending:
                  type: array
                  maxItems: 64
                  description: Changes to the spec that have not been made yet, and what they wait for; absent when there are none.
                  x-kubernetes-list-type: atomic
                  items: { type: string, maxLength: 512 }
                endpoints:
                  type: object
                  description: Where to connect, as host:port.
                  properties:
                    service:
                      {
                        type: string,
                        maxLength: 300,
                        description: "The cluster's own name: reads and writes.",
                      }
                    primary: { type: string, maxLength: 300, description: Reads and writes. }
                    replicas: { type: string, maxLength: 300, description: Reads. }
                proxy:
                  type: object
                  description: Pods of the proxy; absent when there is none.
                  properties:
                    instances: { type: integer, format: int32, description: Those that are wanted. }
                    ready: { type: integer, format: int32, description: Those that take connections. }
                secrets:
                  type: object
                  description: Secrets of the namespace with accounts and certificates.
                  properties:
                    app: { type: string, maxLength: 253, description: Account of the application. }
                    root: { type: string, maxLength: 253, description: Account of the administrator. }
                    ca:
                      { type: string, maxLength: 253, description: Certificate authority that clients trust. }
                lastFailover:
                  type: object
                  description: The last time the primary changed.
                  properties:
                    at: { type: string, format: date-time, description: When. }
                    from: { type: string, maxLength: 64, description: The previous primary. }
                    to: { type: string, maxLength: 64, description: The new primary. }
                    reason: { type: string, maxLength: 64, description: "Why, such as mysqld-died." }
                    outage:
                      {
                        type: string,
                        maxLength: 16,
                        description: "From the start of the election until it was open for writes, such as 640ms.",
                      }
                    discarded:
                      {
                        type: string,
                        maxLength: 65536,
                        description: GTIDs of the old primary that were never acknowledged and were removed.,
                      }
                backup:
                  type: object
                  description: What can be restored.
                  properties:
                    last: { type: string, format: date-time, description: End of the last good backup. }
                    restorableFrom:
                      {
                        type: string,
                        format: date-time,
                        description: Earliest moment that a restore can reach.,
                      }
                    restorableTo:
                      {
                        type: string,
                        format: date-time,
                        description: Latest moment that a restore can reach.,
                      }
                    archiveLag:
                      {
                        type: string,
                        maxLength: 16,
                        description: "How far the archive of binary logs is behind, such as 12s.",
                      }
                    keepingLogs:
                      type: array
                      maxItems: 64
                      description: Instances that delete no binary logs, because the archive is behind and still has to read them.
                      x-kubernetes-list-type: set
                      items: { type: string, maxLength: 64 }
                    noSnapshots:
                      type: object
                      description: "A storage that has refused a snapshot of a volume in use: backups with method snapshot are copies."
                      properties:
                        storageClass:
                          {
                            type: string,
                            maxLength: 253,
                            description: Of which class it is; empty for volumes without one.,
                          }
                        since:
                          {
                            type: string,
                            format: date-time,
                            description: When that was found out. It is tried again 30 days later.,
                          }
                bootstrapError:
                  type: string
                  maxLength: 3000
                  description: Error of the last failed attempt to restore, clone or initialise the data of a new cluster. Removed when an attempt succeeds.
                restored:
                  type: object
                  description: What the cluster began with, where that was a backup.
                  properties:
                    backup: { type: string, maxLength: 253, description: Name of the MySQLBackup. }
                    path: { type: string, maxLength: 1024, description: Where the backup is in its store. }
                    time:
                      {
                        type: string,
                        format: date-time,
                        description: "The moment that the data are from: when the last transaction was committed, or else when the backup was made.",
                      }
                    to:
                      {
                        type: string,
                        format: date-time,
                        description: "When the last transaction was committed, if the archive knows it.",
                      }
                    gtid: { type: string, maxLength: 65536, description: All transactions that it contained. }
                    accounts:
                      type: array
                      maxItems: 128
                      x-kubernetes-list-type: atomic
                      description: Accounts of the backup that can log in with their previous passwords, and that no MySQLUser declares, such as api@%.
                      items: { type: string, maxLength: 320 }
                tls:
                  type: object
                  description: The certificate that MySQL presents.
                  properties:
                    issuer: { type: string, maxLength: 512, description: Who signed it. }
                    notAfter: { type: string, format: date-time, description: When it expires. }
                linkAccount:
                  type: string
                  maxLength: 32
                  description: >-
                    MySQL account with which replica clusters and clones read this cluster. Absent until an agent of release 0.4.0
                    or later has been the primary; until then they use the members' replication account.
                access:
                  type: object
                  description: Access to clusters in other namespaces.
                  properties:
                    approvals:
                      type: array
                      maxItems: 32
                      description: Clusters that this one may follow or clone while their allowedNamespaces lists this namespace.
                      items:
                        type: object
                        required: [action, cluster]
                        properties:
                          action:
                            type: string
                            enum: [replicate, clone]
                            description: What was approved. Replication is approved in both directions.
                          cluster:
                            type: string
                            maxLength: 128
                            description: Namespace and name of the other cluster, such as east/shop.
                          approvedBy:
                            type: string
                            maxLength: 256
                            description: The user who could edit both clusters. Absent if the relationship predates release 0.4.0.
                replicaOf:
                  type: object
                  description: The cluster that this one follows, or is about to.
                  properties:
                    state:
                      type: string
                      maxLength: 64
                      description: >-
                        Waiting, CatchingUp, Following, Stalled; HandingOver, while the writer changes; Writing, until this one
                        has given the writes away; Returning, after the other has taken them by force.
                    source:
                      {
                        type: string,
                        maxLength: 128,
                        description: "Its namespace and name, such as dc1/shop; of a server outside, its host and port; in another Kubernetes, its id @ where it is read.",
                      }
                    lag: { type: string, maxLength: 16, description: "How far it is behind, such as 12ms." }
                    message:
                      {
                        type: string,
                        maxLength: 1024,
                        description: "What it waits for, and who can end that.",
                      }
                    secrets:
                      {
                        type: string,
                        maxLength: 1024,
                        description: "Which of its Secrets differ from the other's, and what that means for a promote.",
                      }
                    givenUp:
                      {
                        type: string,
                        maxLength: 1024,
                        description: "After a forced promotion of the other, the transactions that only this one had, and where they are kept.",
                      }
                effective:
                  type: object
                  maxProperties: 512
                  description: Options of [mysqld] as computed, those of config included.
                  additionalProperties: { type: string, maxLength: 65536 }
