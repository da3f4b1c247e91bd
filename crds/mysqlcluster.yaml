# Source of truth for MySQLCluster: schema, defaults and the CEL rules that depend only on the object itself.
# `npm run generate` derives api/generated/mysqlcluster.ts and docs/api.md from it.
#
# Messages have the form "path: problem; got X. Remedy." Bounds use CEL instead of minimum/maximum where the API
# server's own message would give no remedy. Insert numbers with format(): the length of string(number) is unknown,
# so the API server would reject the expression as too expensive.
# Avoid `pattern`, because its error message only quotes the regular expression. The cost estimator assumes that an
# int-or-string is as long as a whole request, so it rejects long expressions on such fields inside lists.
# An int-or-string cannot hold a decimal. Fields that accept values such as 0.25 or 9.7 therefore have only a
# maxLength and no type. CEL cannot read them, so webhooks/mysqlcluster/scalarFields.ts validates them.
#
# Fields inside lists have no schema defaults, because a client that replaces a whole list would report a permanent
# diff. api/kinds/mysqlcluster.ts applies those defaults.
#
# Only this kind may be in the category "mysql", which is also its short name. kubectl resolves categories first, so
# with a second kind in the category, `kubectl get mysql shop` would look for shop in both kinds.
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
        - { name: Topology, type: string, jsonPath: .spec.topology, description: "Replication topology" }
        - {
            name: Primary,
            type: string,
            jsonPath: .status.primary,
            description: "Current primary instance",
          }
        - {
            name: Ready,
            type: string,
            jsonPath: .status.ready,
            description: "Ready instances / desired instances",
          }
        - { name: Version, type: string, jsonPath: .status.version, description: "Running MySQL version" }
        - { name: Phase, type: string, jsonPath: .status.phase, description: "Current phase" }
        - { name: Age, type: date, jsonPath: .metadata.creationTimestamp }
        - {
            name: Lag,
            type: string,
            jsonPath: .status.lag,
            priority: 1,
            description: "Replication lag of the slowest replica",
          }
        - {
            name: RestorableTo,
            type: string,
            jsonPath: .status.backup.restorableTo,
            priority: 1,
            description: "Latest restorable point in time",
          }
      schema:
        openAPIV3Schema:
          type: object
          description: >-
            MySQLCluster is a MySQL primary with replicas that hold every acknowledged commit. An empty spec creates a
            highly available cluster of three instances.
          x-kubernetes-validations:
            - rule: size(self.metadata.name) <= 32
              messageExpression: >-
                'metadata.name: must be a DNS label of at most 32 characters; got %d. Shorten it.'.format([size(self.metadata.name)])
            - rule: self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
              messageExpression: >-
                'metadata.name: must be a DNS label of at most 32 characters; got ' + self.metadata.name + '. Use lowercase letters, digits and dashes, starting with a letter.'
          properties:
            apiVersion: { type: string, description: Always porpoise.dev/v1. }
            kind: { type: string, description: Always MySQLCluster. }
            metadata: { type: object }
            spec:
              type: object
              default: {}
              description: Desired state of the cluster. Every field is optional.
              x-kubernetes-validations:
                - rule: "!has(self.witness) || self.instances % 2 == 0"
                  fieldPath: .witness
                  messageExpression: >-
                    'spec.witness: requires an even number of instances; got %d. Remove it, or set 2 or 4.'.format([self.instances])
                - rule: "!has(self.witness) || self.topology != 'group'"
                  fieldPath: .witness
                  message: "spec.witness: requires topology raft or async; got group. Remove it."
                - rule: "self.topology != 'group' || !has(self.readReplicas) || size(self.readReplicas) == 0"
                  fieldPath: .readReplicas
                  message: "spec.readReplicas: requires topology raft or async; got group. Remove it."
                - rule: "self.topology != 'group' || !has(self.failover) || self.failover.auto"
                  fieldPath: .failover
                  message: >-
                    spec.failover.auto: Group Replication always fails over automatically; got false. Remove it.
                - rule: "!has(self.group) || self.topology == 'group'"
                  fieldPath: .group
                  messageExpression: >-
                    'spec.group: requires topology group; got ' + self.topology + '. Remove it.'
                - rule: "!has(self.failover) || self.failover.wait == '0s' || self.topology == 'async'"
                  fieldPath: .failover
                  messageExpression: >-
                    'spec.failover.wait: requires topology async; got ' + self.topology + '. Remove it.'
                - rule: "!has(self.failover) || !has(self.failover.zones) || self.topology == 'raft'"
                  fieldPath: .failover
                  messageExpression: >-
                    'spec.failover.zones: requires topology raft; got ' + self.topology + '. Remove it.'
                - rule: "self.topology != 'group' || !has(self.failover) || !has(self.failover.catchUpDelay)"
                  fieldPath: .failover
                  message: "spec.failover.catchUpDelay: requires topology raft or async; got group. Remove it."
                - rule: "self.topology != 'group' || !has(self.failover) || !has(self.failover.drainDelay)"
                  fieldPath: .failover
                  message: "spec.failover.drainDelay: requires topology raft or async; got group. Remove it."
                - rule: >-
                    has(self.bootstrap) == has(oldSelf.bootstrap) ||
                    !(has(self.bootstrap) ? has(self.bootstrap.init) : has(oldSelf.bootstrap.init))
                  fieldPath: .bootstrap
                  message: "spec.bootstrap.init: cannot be added or removed after creation. Revert the change."
                - rule: has(self.encryption) == has(oldSelf.encryption) && (!has(self.encryption) || self.encryption.binlog == oldSelf.encryption.binlog && (has(self.encryption.keyring.file) || has(oldSelf.encryption.keyring.file) || self.encryption.keyring == oldSelf.encryption.keyring))
                  fieldPath: .encryption
                  message: "spec.encryption: cannot be changed after creation. Create a replica cluster (replicaOf) and promote it."
                - rule: has(self.serverIdBase) == has(oldSelf.serverIdBase) && (!has(self.serverIdBase) || self.serverIdBase == oldSelf.serverIdBase)
                  fieldPath: .serverIdBase
                  message: "spec.serverIdBase: cannot be changed after creation. Create a replica cluster (replicaOf) and promote it."
                - rule: >-
                    !has(self.maintenance) || has(self.maintenance.windows) ||
                    (self.maintenance.restarts == 'now' && self.maintenance.upgrade == 'none')
                  fieldPath: .maintenance
                  message: >-
                    spec.maintenance.windows: required by restarts: window and upgrade: patch; got none. Add a window.
                - rule: "!has(self.update) || self.update.agent != 'window' || (has(self.maintenance) && has(self.maintenance.windows))"
                  fieldPath: .update
                  message: "spec.update.agent: requires maintenance.windows; got window. Add one, or set lazy or now."
              properties:
                topology:
                  type: string
                  enum: [raft, group, async]
                  default: raft
                  description: >-
                    Replication topology. raft uses semi-synchronous replication, and the agents in the pods elect the
                    primary; no acknowledged commit is lost. async elects in the same way, but commits do not wait for
                    a replica, so a failover can lose the latest commits. group uses Group Replication, whose last
                    remaining member commits with a single copy. A cluster can
                    change between raft and async, but not to or from group.
                  x-kubernetes-validations:
                    - rule: self == oldSelf || (self != 'group' && oldSelf != 'group')
                      messageExpression: >-
                        'spec.topology: cannot change to or from group; got ' + oldSelf + ' -> ' + self + '. Create a replica cluster (replicaOf) and promote it.'
                instances:
                  type: integer
                  format: int32
                  default: 3
                  description: >-
                    Number of MySQL instances. Each holds all data and votes in elections. 3 instances tolerate one
                    failure, 5 tolerate two, and 1 is a standalone server. It can be changed at any time, also with
                    kubectl scale. Voters join and leave one at a time, and an instance is removed only after it has
                    left the quorum.
                  x-kubernetes-validations:
                    - rule: self >= 1 && self <= 9
                      messageExpression: >-
                        'spec.instances: must be 1 to 9; got %d. Set stopped: true to keep data without pods.'.format([self])
                version:
                  x-kubernetes-preserve-unknown-fields: true
                  maxLength: 16
                  default: "9.7"
                  description: >-
                    MySQL version: a release series (8.0, 8.4 or 9.7), or the 9.7 patch version that this Porpoise
                    release ships (9.7.4), which selects the same image and pins nothing. Set image to pin a patch.
                    Any other patch version requires image.
                    status.version shows the running version. Changing the series causes a rolling restart, with the
                    primary last.
                image:
                  type: string
                  minLength: 1
                  maxLength: 512
                  description: >-
                    MySQL image. Overrides the default image of the version. A change causes a rolling restart, with
                    the primary last.
                imageCatalogScope:
                  type: string
                  enum: [installation, namespace]
                  description: >-
                    Namespace in which imageCatalog is looked up: Porpoise's namespace or the cluster's. If unset, an
                    existing cluster keeps its current catalog, and a new cluster prefers the one in Porpoise's
                    namespace. Anyone who can edit that ConfigMap controls the image.
                imageCatalog:
                  type: string
                  minLength: 1
                  maxLength: 253
                  description: >-
                    Name of a ConfigMap that maps versions to images, in the cluster's namespace or, for all clusters,
                    in Porpoise's namespace. When an entry changes, the clusters that use it are updated one at a
                    time.
                  x-kubernetes-validations:
                    [
                      {
                        rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')",
                        messageExpression: "'spec.imageCatalog: must be the name of a ConfigMap; got ' + self + '. Use lowercase letters, digits, dashes and dots.'",
                      },
                    ]
                imagePullPolicy:
                  type: string
                  enum: [Always, IfNotPresent, Never]
                  description: Image pull policy. Defaults to the Kubernetes default.
                imagePullSecrets:
                  type: array
                  maxItems: 16
                  description: Secrets in the same namespace that hold registry credentials.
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
                                messageExpression: "'must be a valid Kubernetes name; got ' + self + '. Use lowercase letters, digits, dashes and dots.'",
                              },
                            ],
                          description: Name of the Secret.,
                        }
                resources:
                  type: object
                  default: {}
                  description: >-
                    CPU and memory of each MySQL container. The buffer pool is sized from the memory limit, or from
                    the request if there is no limit. On Kubernetes 1.33 or later, pods are resized in place where
                    possible. Otherwise a change causes a rolling restart, with the primary last.
                  properties:
                    requests:
                      type: object
                      default: {}
                      description: Resource requests of each instance.
                      properties:
                        cpu:
                          x-kubernetes-preserve-unknown-fields: true
                          maxLength: 20
                          default: 500m
                          description: CPU cores, such as 4 or 500m.
                        memory:
                          x-kubernetes-int-or-string: true
                          anyOf: [{ type: integer }, { type: string }]
                          maxLength: 20
                          default: 1Gi
                          description: Memory, such as 16Gi.
                          x-kubernetes-validations:
                            # 512m is a mistake for 512Mi, but Kubernetes itself prints 1.2Gi as 1288490188800m.
                            - rule: &bytes "type(self) == int ? self >= 0 : isQuantity(self) && !self.startsWith('-') && (!self.endsWith('m') || size(self) > 10)"
                              messageExpression: >-
                                'spec.resources.requests.memory: must be a size; got %s. Use a value such as 16Gi.'.format([self])
                        ephemeral-storage:
                          x-kubernetes-int-or-string: true
                          anyOf: [{ type: integer }, { type: string }]
                          maxLength: 20
                          description: >-
                            Ephemeral storage on the node, such as 2Gi. MySQL's temporary files are on the data
                            volume.
                          x-kubernetes-validations:
                            - rule: *bytes
                              messageExpression: >-
                                'spec.resources.requests.ephemeral-storage: must be a size; got %s. Use a value such as 2Gi.'.format([self])
                    limits:
                      type: object
                      description: >-
                        Resource limits of each instance. Set the memory limit equal to the request for predictable
                        behaviour.
                      properties:
                        cpu:
                          x-kubernetes-preserve-unknown-fields: true
                          maxLength: 20
                          description: >-
                            CPU cores, such as 4 or 500m. A CPU limit is not recommended, because throttling slows
                            down the primary.
                        memory:
                          x-kubernetes-int-or-string: true
                          anyOf: [{ type: integer }, { type: string }]
                          maxLength: 20
                          description: Memory, such as 16Gi.
                          x-kubernetes-validations:
                            - rule: *bytes
                              messageExpression: >-
                                'spec.resources.limits.memory: must be a size; got %s. Use a value such as 16Gi.'.format([self])
                        ephemeral-storage:
                          x-kubernetes-int-or-string: true
                          anyOf: [{ type: integer }, { type: string }]
                          maxLength: 20
                          description: >-
                            Ephemeral storage on the node, such as 2Gi. MySQL's temporary files are on the data
                            volume.
                          x-kubernetes-validations:
                            - rule: *bytes
                              messageExpression: >-
                                'spec.resources.limits.ephemeral-storage: must be a size; got %s. Use a value such as 2Gi.'.format([self])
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
                      description: >-
                        Size of each volume. Volumes are expanded online if their StorageClass allows it. A smaller
                        size requires the annotation porpoise.dev/allow: shrink, and rebuilds the instances.
                      x-kubernetes-validations:
                        # The comparisons test for a first digit of 1 to 9. A pattern exceeds Kubernetes 1.30's cost limit.
                        - rule: &volumeSizeRule "type(self) == int ? self > 0 : isQuantity(self) && (self >= '1' && self < ':' || self.startsWith('0.') || self.startsWith('.')) && (!self.endsWith('m') || size(self) > 10)"
                          messageExpression: >-
                            'spec.storage.size: must be a size; got %s. Use a value such as 200Gi.'.format([self])
                    storageClass:
                      type: string
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations: *objectName
                      description: >-
                        StorageClass of the volumes. Defaults to the default StorageClass. A change replaces the
                        instances' volumes one at a time.
                    accessModes:
                      type: array
                      minItems: 1
                      maxItems: 1
                      default: [ReadWriteOnce]
                      description: Access modes of the volumes. Immutable.
                      x-kubernetes-list-type: atomic
                      items: { type: string, enum: [ReadWriteOnce, ReadWriteOncePod] }
                      x-kubernetes-validations:
                        - rule: self == oldSelf
                          message: "spec.storage.accessModes: cannot be changed after creation. Create a replica cluster (replicaOf) and promote it."
                    scaleIn:
                      type: string
                      enum: [retain, delete]
                      default: retain
                      description: >-
                        Whether an instance's volume is retained or deleted on scale-in. A retained volume is reused
                        on a later scale-out.
                    autoGrow:
                      type: object
                      required: [max]
                      description: >-
                        Expands each volume automatically before it fills up, even while the cluster is paused.
                        storage.size is not modified.
                      properties:
                        enabled: { type: boolean, default: true, description: "Set to false to disable automatic expansion." }
                        at:
                          type: string
                          maxLength: 20
                          default: 80%
                          description: Volume usage that triggers an expansion, such as 80%.
                          x-kubernetes-validations:
                            - rule: self.matches('^[1-9][0-9]%$')
                              messageExpression: >-
                                'spec.storage.autoGrow.at: must be 10% to 99%; got ' + self + '. Use a value such as 80%.'
                        by:
                          type: string
                          maxLength: 20
                          default: 20%
                          description: >-
                            Minimum increase per expansion, as a percentage or a size, such as 20% or 50Gi.
                          x-kubernetes-validations:
                            - rule: self.matches('^[1-9][0-9]{0,2}%$') || isQuantity(self) && !quantity(self).isLessThan(quantity('1M')) && !self.matches('[eE][+-]?[0-9]{3}')
                              messageExpression: >-
                                'spec.storage.autoGrow.by: must be a percentage or a size; got ' + self + '. Use a value such as 20% or 50Gi.'
                        max:
                          type: string
                          maxLength: 20
                          description: Maximum volume size, such as 2Ti.
                          x-kubernetes-validations:
                            - rule: isQuantity(self) && (self.matches('^[1-9]') && !self.endsWith('m') || quantity(self).isGreaterThan(quantity('100k')))
                              messageExpression: >-
                                'spec.storage.autoGrow.max: must be a size; got ' + self + '. Use a value such as 2Ti.'
                    emptyDir:
                      type: object
                      description: >-
                        Stores the data in an emptyDir volume, on the node's disk or in memory, instead of a
                        PersistentVolumeClaim. The data is deleted with the pod, and a new pod clones it from another
                        instance. Immutable.
                      properties:
                        medium:
                          {
                            type: string,
                            enum: ["", Memory],
                            description: "Set to Memory to store the data in memory. The data counts towards the container's memory limit.",
                          }
                        sizeLimit:
                          {
                            type: string,
                            maxLength: 20,
                            description: "Maximum size of the data in memory, such as 2Gi. Required with medium Memory and not allowed otherwise.",
                            x-kubernetes-validations:
                              [
                                {
                                  rule: "isQuantity(self) && (self.matches('^[1-9]') && !self.endsWith('m') || quantity(self).isGreaterThan(quantity('100k')))",
                                  messageExpression: "'spec.storage.emptyDir.sizeLimit: must be a size; got ' + self + '. Use a value such as 2Gi.'",
                                },
                              ],
                          }
                    dataSource:
                      type: object
                      required: [name]
                      description: >-
                        VolumeSnapshot of a MySQL data volume from which the first instance's volume is created. The
                        other instances clone the first. It cannot be combined with emptyDir. Immutable.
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
                      description: >-
                        Additional volumes for each instance, for example for logs or temporary files. A change causes
                        a rolling restart.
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
                            description: Name of the volume. The claim of instance shop-0 is named <name>-shop-0-0.
                            x-kubernetes-validations:
                              - rule: self.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
                                messageExpression: >-
                                  'spec.storage.extra.name: must be lowercase letters, digits and dashes; got ' + self + '. Use a value such as logs.'
                          size:
                            x-kubernetes-int-or-string: true
                            anyOf: [{ type: integer }, { type: string }]
                            maxLength: 20
                            description: Size of the volume, such as 20Gi. It can only be increased.
                            x-kubernetes-validations:
                              - rule: *volumeSizeRule
                                messageExpression: >-
                                  'spec.storage.extra.size: must be a size; got %s. Use a value such as 20Gi.'.format([self])
                          storageClass:
                            {
                              type: string,
                              minLength: 1,
                              maxLength: 253,
                              x-kubernetes-validations: *objectName,
                              description: "StorageClass of the volume. Defaults to the default StorageClass. Immutable.",
                            }
                          mountPath:
                            type: string
                            minLength: 2
                            maxLength: 255
                            description: Mount path in the MySQL container, such as /logs.
                            x-kubernetes-validations:
                              - rule: self.matches('^/[^:]+$')
                                messageExpression: >-
                                  'spec.storage.extra.mountPath: must be a directory; got ' + self + '. Use a value such as /logs.'
                  x-kubernetes-validations:
                    - rule: has(self.emptyDir) == has(oldSelf.emptyDir) && (!has(self.emptyDir) || self.emptyDir == oldSelf.emptyDir)
                      fieldPath: .emptyDir
                      message: "spec.storage.emptyDir: cannot be changed after creation. Create a replica cluster (replicaOf) and promote it."
                    - rule: has(self.dataSource) == has(oldSelf.dataSource) && (!has(self.dataSource) || self.dataSource == oldSelf.dataSource)
                      fieldPath: .dataSource
                      message: "spec.storage.dataSource: cannot be changed after creation. Create a new cluster."
                    - rule: "!has(self.emptyDir) || !has(self.dataSource)"
                      fieldPath: .emptyDir
                      message: "spec.storage: requires exactly one of emptyDir, dataSource; got both. Set exactly one."
                config:
                  type: object
                  maxProperties: 256
                  description: >-
                    MySQL server options (the [mysqld] section), such as max_connections: 800. true means ON, false
                    means OFF, and a percentage such as 70% is relative to the container's memory. Dynamic options are
                    applied without a restart. Options that replication and failover depend on are managed by Porpoise
                    and cannot be set.
                  # No type: a schema cannot say "string, number or boolean". Admission refuses lists and maps.
                  additionalProperties:
                    x-kubernetes-preserve-unknown-fields: true
                    description: A string, a number, true or false.
                configFrom:
                  type: array
                  maxItems: 8
                  description: >-
                    ConfigMaps and Secrets that contain option files in my.cnf format. Their [mysqld] options apply
                    unless config overrides them, and later files override earlier ones. Changes are applied
                    automatically. status.effective shows all options in effect, and hides values from Secrets.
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
                          description: "Name of a ConfigMap in the same namespace.",
                        }
                      secret:
                        &fileSecret {
                          type: string,
                          minLength: 1,
                          maxLength: 253,
                          x-kubernetes-validations: *objectName,
                          description: "Name of a Secret in the same namespace, instead of configMap.",
                        }
                      key:
                        &fileKey {
                          type: string,
                          minLength: 1,
                          maxLength: 253,
                          description: "Key to read. Defaults to all keys, in alphabetical order.",
                        }
                    x-kubernetes-validations: &oneFile
                      - rule: has(self.configMap) != has(self.secret)
                        messageExpression: >-
                          'requires exactly one of configMap, secret; got ' + (has(self.configMap) ? 'both' : 'none') + '. Set exactly one.'
                failover:
                  type: object
                  # Spelled out: the API server checks a default against the rules before it fills in nested defaults.
                  default: { heartbeat: 150ms, electionTimeout: 1s, wait: 0s }
                  description: Failure detection and failover settings.
                  x-kubernetes-validations:
                    # The field's own rule rejects an invalid duration. Calling duration() on it here would raise an error.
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
                      description: >-
                        Interval between the primary's heartbeats. Increase it for networks that span regions.
                      x-kubernetes-validations:
                        - rule: &shortTime self.matches('^[1-9][0-9]{0,4}(ms|s)$')
                          messageExpression: >-
                            'spec.failover.heartbeat: must be a whole number of ms or s, up to 99999; got ' + self + '. Use a value such as 150ms.'
                    electionTimeout:
                      type: string
                      maxLength: 20
                      default: 1s
                      description: >-
                        Time without a heartbeat after which the replicas elect a new primary. It must be at least 4
                        heartbeat intervals.
                      x-kubernetes-validations:
                        - rule: *shortTime
                          messageExpression: >-
                            'spec.failover.electionTimeout: must be a whole number of ms or s, up to 99999; got ' + self + '. Use a value such as 1s.'
                    auto:
                      type: boolean
                      default: true
                      description: >-
                        Set to false to disable automatic failover. The primary then changes only by a switchover,
                        which also follows the deletion of its pod or a crash of its mysqld. Group
                        Replication always fails over automatically.
                    catchUpDelay:
                      type: string
                      maxLength: 20
                      description: >-
                        Delay added to each commit while a voting replica lags by more than 500 ms, so that it can
                        catch up. 0ms disables write throttling. If unset, write throughput is reduced by up to half,
                        for at most 30 s after a voter rejoins. Not available with topology group.
                      x-kubernetes-validations:
                        - rule: self.matches('^([1-9]?[0-9]|100)ms$')
                          messageExpression: >-
                            'spec.failover.catchUpDelay: must be 0ms to 100ms; got ' + self + '. Use a value such as 20ms.'
                    drainDelay:
                      type: string
                      maxLength: 20
                      description: >-
                        How long the primary keeps serving while its node is being drained, so that the switchover
                        happens after other pods have moved. Defaults to 15s. Set 0s if a drained node can disappear
                        within a minute. Not available with topology group.
                      x-kubernetes-validations:
                        - rule: self.matches('^([1-5]?[0-9]|60)s$')
                          messageExpression: >-
                            'spec.failover.drainDelay: must be 0s to 60s; got ' + self + '. Use a value such as 15s.'
                    durability:
                      type: string
                      enum: [process, disk]
                      default: disk
                      description: >-
                        When a replica acknowledges a commit. With disk, it first flushes the transaction to its disk.
                        With process, it does not, which is faster; but if all pods are killed or lose power and the
                        primary's volume is then lost, the latest commits are lost and the cluster needs a recovery. A
                        change restarts nothing. It has no effect with topology group.
                    onDivergence:
                      type: string
                      enum: [quarantine, rebuild]
                      default: quarantine
                      description: >-
                        What to do with a replica that has errant transactions. quarantine keeps it out of service
                        until an administrator acts. rebuild clones it from another instance, provided that the errant
                        transactions can be saved in /data/discarded and two other instances hold the data.
                    replaceAfter:
                      type: string
                      maxLength: 20
                      description: >-
                        Enables automatic replacement. A member gets a new volume and pod once its node has been lost
                        for this time, or once its data is corrupt and a backup has verified a donor. Its old volume is deleted. By default,
                        members are replaced only on request. With topology group, corrupt members are not replaced.
                      x-kubernetes-validations:
                        - rule: self.matches('^[1-9][0-9]{0,3}(m|h)$')
                          messageExpression: >-
                            'spec.failover.replaceAfter: must be a whole number of m or h, from 1 to 9999; got ' + self + '. Use a value such as 30m.'
                    zones:
                      type: string
                      enum: [preferred, required]
                      description: >-
                        Makes each commit wait for an acknowledgement from outside the primary's zone, so that losing
                        a zone loses no commit. While no other zone is available, preferred allows writes and required
                        blocks them. Requires topology raft.
                    wait:
                      type: string
                      maxLength: 6
                      default: 0s
                      description: >-
                        With topology async: how long to wait for a failed primary to return with its latest commits
                        before failing over.
                      x-kubernetes-validations:
                        - rule: self.matches('^(0|[1-9][0-9]{0,3})(s|m|h)$')
                          messageExpression: >-
                            'spec.failover.wait: must be a whole number of s, m or h; got ' + self + '. Use a value such as 30s.'
                group:
                  type: object
                  description: Group Replication settings. Requires topology group.
                  properties:
                    multiPrimary:
                      {
                        type: boolean,
                        default: false,
                        description: "If true, every member accepts writes. Conflicting transactions fail at commit.",
                      }
                    writers:
                      {
                        type: string,
                        enum: [all, one],
                        default: one,
                        description: "With multiPrimary: whether the Service <cluster>-primary routes to all members, or to one member, which avoids conflicts.",
                      }
                    consistency:
                      type: string
                      enum: [eventual, beforeOnPrimaryFailover, before, after, beforeAndAfter]
                      description: >-
                        Value of group_replication_consistency, which determines whether reads can be stale. Defaults
                        to the MySQL default.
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
                            description: "Type of the Service.",
                          }
                        annotations: &serviceAnnotations
                          type: object
                          maxProperties: 64
                          description: Annotations added to the Service, for example to configure a load balancer.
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
                            description: "Service port for the MySQL protocol. Defaults to 3306.",
                          }
                        nodePort:
                          &serviceNodePort {
                            type: integer,
                            format: int32,
                            minimum: 1,
                            maximum: 65535,
                            description: "Node port, for types NodePort and LoadBalancer. If unset, Kubernetes allocates one.",
                          }
                        loadBalancerClass:
                          &serviceClass {
                            type: string,
                            minLength: 1,
                            maxLength: 317,
                            description: "Load balancer implementation that handles the Service, for type LoadBalancer.",
                          }
                        sourceRanges: &serviceSources
                          type: array
                          maxItems: 64
                          description: >-
                            Client networks that may connect, such as 10.0.0.0/8, for type LoadBalancer. Defaults to
                            all networks.
                          x-kubernetes-list-type: set
                          items: { type: string, minLength: 1, maxLength: 49 }
                        externalTrafficPolicy:
                          &serviceExternal {
                            type: string,
                            enum: [Cluster, Local],
                            description: "Local preserves the client's IP address and routes only to pods on the node that received the connection.",
                          }
                        internalTrafficPolicy:
                          &serviceInternal {
                            type: string,
                            enum: [Cluster, Local],
                            description: "Local routes only to pods on the client's node.",
                          }
                        ipFamilyPolicy:
                          &serviceFamilies {
                            type: string,
                            enum: [SingleStack, PreferDualStack, RequireDualStack],
                            description: "Whether the Service is single-stack or dual-stack.",
                          }
                        ipFamilies: &serviceFamilyList
                          type: array
                          minItems: 1
                          maxItems: 2
                          description: >-
                            IP families of the Service: IPv4, IPv6 or both. The first entry is immutable. If unset,
                            Kubernetes chooses.
                          x-kubernetes-list-type: atomic
                          items: { type: string, enum: [IPv4, IPv6] }
                      x-kubernetes-validations: &serviceRules
                        - rule: "!has(self.nodePort) || self.type != 'ClusterIP'"
                          fieldPath: .nodePort
                          messageExpression: >-
                            'nodePort: requires type NodePort or LoadBalancer; got %d. Remove it, or set type.'.format([self.nodePort])
                        - rule: "self.type == 'LoadBalancer' || (!has(self.loadBalancerClass) && !has(self.sourceRanges))"
                          fieldPath: .type
                          messageExpression: >-
                            'loadBalancerClass and sourceRanges: require type LoadBalancer; got ' + self.type + '. Remove them, or set type.'
                    instances:
                      type: object
                      description: >-
                        Creates one Service per instance, named <cluster>-<n>, for clients that need a specific
                        instance. Disabled if unset.
                      properties:
                        enabled: { type: boolean, default: true, description: "If false, Porpoise does not create this resource." }
                        type:
                          {
                            type: string,
                            enum: [ClusterIP, NodePort, LoadBalancer],
                            default: ClusterIP,
                            description: "Type of the Service.",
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
                    binlog:
                      type: object
                      description: >-
                        Creates the Service <cluster>-binlog for CDC clients and external replicas. It delivers only
                        transactions that a quorum has committed. If unset, it exists while a MySQLUser needs it. See
                        docs/cdc.md.
                      x-kubernetes-validations: *serviceRules
                      properties:
                        enabled: { type: boolean, default: true, description: "If false, there is no gateway, and MySQLUsers read the binary log directly." }
                        instances:
                          { type: integer, format: int32, minimum: 1, maximum: 9, default: 2, description: Number of gateway pods. }
                        type:
                          {
                            type: string,
                            enum: [ClusterIP, NodePort, LoadBalancer],
                            default: ClusterIP,
                            description: "Type of the Service.",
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
                            description: "Type of the Service.",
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
                          description: >-
                            Maximum age of the data that the read Services return. The clients of a replica that
                            exceeds it are moved to a fresh member, or refused if there is none. Set a large value to
                            accept stale reads.
                          x-kubernetes-validations:
                            - rule: "type(self) == string && self.matches('^([0-9]{1,6} ?(ms|s|m|h|d) ?)+$') && !self.startsWith('0')"
                              messageExpression: >-
                                'spec.services.replicas.maxLag: must be a whole number of ms, s, m, h or d; got %s. Use a value such as 10s.'.format([self])
                        usePrimary:
                          type: string
                          enum: [never, fallback, always]
                          default: fallback
                          description: >-
                            Whether the primary also serves reads. With fallback it does so only when no replica is
                            available.
                pod:
                  type: object
                  default: {}
                  description: Settings of the MySQL pods. A change causes a rolling restart, with the primary last.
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
                        Whether two instances may share a node, or another topology domain (see topologyKey). With
                        required, a pod stays Pending rather than share one.
                    topologyKey:
                      type: string
                      minLength: 1
                      maxLength: 317
                      default: kubernetes.io/hostname
                      description: >-
                        Node label that defines the topology domain for antiAffinity, such as
                        topology.kubernetes.io/zone.
                    affinity: &podAffinity
                      type: object
                      description: Affinity rules, added to those that antiAffinity generates.
                      properties:
                        nodeAffinity:
                          {
                            type: object,
                            x-kubernetes-preserve-unknown-fields: true,
                            description: "Same as the field of this name in a pod spec.",
                          }
                        podAffinity:
                          {
                            type: object,
                            x-kubernetes-preserve-unknown-fields: true,
                            description: "Same as the field of this name in a pod spec.",
                          }
                        podAntiAffinity:
                          {
                            type: object,
                            x-kubernetes-preserve-unknown-fields: true,
                            description: "Same as the field of this name in a pod spec.",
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
                            { type: string, maxLength: 317, description: "Key of the taint. If unset, all keys match." }
                          operator:
                            { type: string, enum: [Exists, Equal, ""], description: "Equal or Exists. Exists matches any value." }
                          value: { type: string, maxLength: 63, description: Value of the taint. }
                          effect:
                            {
                              type: string,
                              enum: [NoSchedule, PreferNoSchedule, NoExecute, ""],
                              description: "Effect of the taint. If unset, all effects match.",
                            }
                          tolerationSeconds:
                            { type: integer, format: int64, description: How long NoExecute is tolerated. }
                    topologySpreadConstraints: &podTopologySpreadConstraints
                      type: array
                      maxItems: 16
                      description: Topology spread constraints of the pods.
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
                              description: "Maximum difference in the number of pods between two topology domains.",
                            }
                          topologyKey:
                            {
                              type: string,
                              maxLength: 317,
                              description: "Node label that defines the topology domains, such as nodes or zones.",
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
                        description: "ServiceAccount for the pods instead of the generated one, for example for workload identity. It is bound to the Role <cluster>.",
                      }
                    securityContext:
                      &podSecurityContext {
                        type: object,
                        x-kubernetes-preserve-unknown-fields: true,
                        description: "Pod security context. Each field overrides Porpoise's default. The user ID is immutable.",
                      }
                    containerSecurityContext:
                      &podContainerSecurityContext {
                        type: object,
                        x-kubernetes-preserve-unknown-fields: true,
                        description: "Security context of the pod's main container. Each field overrides Porpoise's default.",
                      }
                    terminationGracePeriodSeconds:
                      type: integer
                      format: int64
                      minimum: 10
                      maximum: 86400
                      default: 120
                      description: >-
                        Seconds that a pod has to switch over and shut MySQL down cleanly before it is killed.
                    env: &podEnv
                      type: array
                      maxItems: 64
                      description: Environment variables of the pod's main container.
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [name]
                      items:
                        type: object
                        required: [name]
                        properties:
                          name:
                            { type: string, minLength: 1, maxLength: 253, description: Name of the variable. }
                          value: { type: string, maxLength: 32768, description: "Value of the variable." }
                          valueFrom:
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                            description: Source of the variable's value, as in a pod spec.
                    envFrom: &podEnvFrom
                      type: array
                      maxItems: 16
                      description: >-
                        ConfigMaps and Secrets whose keys become environment variables of the pod's main container.
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        description: Same as the field of this name in a pod spec.
                    initContainers: &podInitContainers
                      type: array
                      maxItems: 16
                      description: Init containers, which run in order before MySQL starts.
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [name]
                      items: &podContainer
                        type: object
                        required: [name]
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          name: { type: string, minLength: 1, maxLength: 63, description: "Name of the container." }
                    sidecars: &podSidecars
                      type: array
                      maxItems: 16
                      description: Sidecar containers. They do not affect whether the instance counts as ready.
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [name]
                      items: *podContainer
                    volumes: &podVolumes
                      type: array
                      maxItems: 32
                      description: Additional pod volumes.
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [name]
                      items:
                        type: object
                        required: [name]
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          name: { type: string, minLength: 1, maxLength: 63, description: "Name of the volume." }
                    volumeMounts: &podVolumeMounts
                      type: array
                      maxItems: 32
                      description: Additional volume mounts of the pod's main container.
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
                        description: "DNS configuration, as in a pod spec.",
                      }
                    lifecycle: &podLifecycle
                      type: object
                      description: Lifecycle hooks (postStart and preStop) of the pod's main container.
                      properties:
                        postStart:
                          {
                            type: object,
                            x-kubernetes-preserve-unknown-fields: true,
                            description: "Same as the field of this name in a pod spec.",
                          }
                        preStop:
                          {
                            type: object,
                            x-kubernetes-preserve-unknown-fields: true,
                            description: "Same as the field of this name in a pod spec.",
                          }
                witness:
                  type: object
                  description: >-
                    Adds a witness: a voter without data that makes the number of votes odd with 2 or 4 instances. It
                    runs no MySQL and needs its own failure domain and a few megabytes of storage. Not available with
                    topology group.
                  properties:
                    resources:
                      type: object
                      description: >-
                        CPU and memory of the witness. It requests 50m and 192Mi by default. The limits default to
                        500m and 384Mi, or to the requests if those are higher. A change restarts the witness.
                      properties: &partResources
                        requests:
                          type: object
                          description: Resource requests of each pod.
                          properties: &resourceAmounts
                            cpu:
                              x-kubernetes-preserve-unknown-fields: true
                              maxLength: 20
                              description: CPU cores, such as 4 or 500m.
                            memory:
                              x-kubernetes-int-or-string: true
                              anyOf: [{ type: integer }, { type: string }]
                              maxLength: 20
                              description: Memory, such as 16Gi.
                              x-kubernetes-validations:
                                - rule: *bytes
                                  messageExpression: >-
                                    'memory: must be a size; got %s. Use a value such as 16Gi.'.format([self])
                            ephemeral-storage:
                              x-kubernetes-int-or-string: true
                              anyOf: [{ type: integer }, { type: string }]
                              maxLength: 20
                              description: Ephemeral storage on the node, such as 2Gi.
                              x-kubernetes-validations:
                                - rule: *bytes
                                  messageExpression: >-
                                    'ephemeral-storage: must be a size; got %s. Use a value such as 2Gi.'.format([self])
                        limits:
                          type: object
                          description: Resource limits of each pod.
                          properties: *resourceAmounts
                    storage:
                      type: object
                      description: Volume of the witness. Its StorageClass is that of spec.storage.
                      properties:
                        size:
                          x-kubernetes-int-or-string: true
                          anyOf: [{ type: integer }, { type: string }]
                          maxLength: 20
                          description: >-
                            Size of a new volume. An existing volume is not resized. Defaults to spec.storage.size,
                            but at least 1Gi and at most 10Gi.
                          x-kubernetes-validations:
                            - rule: *volumeSizeRule
                              messageExpression: >-
                                'spec.witness.storage.size: must be a size; got %s. Use a value such as 10Gi.'.format([self])
                    pod:
                      type: object
                      description: Settings of the witness pod. Unset fields are inherited from spec.pod.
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
                            description: "Whether two of these pods may share a node.",
                          }
                        topologyKey:
                          {
                            type: string,
                            minLength: 1,
                            maxLength: 317,
                            description: "Node label that defines the topology domains, such as nodes or zones.",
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
                    Pools of read replicas. They do not vote, do not acknowledge commits and never become primary. Not
                    available with topology group.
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
                        description: >-
                          Name of the pool: its instances are <cluster>-<name>-<n>, its Service is <cluster>-<name>.
                          The names primary, replicas, instances, proxy and witness are reserved.
                        x-kubernetes-validations:
                          - rule: self.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
                            messageExpression: >-
                              'spec.readReplicas.name: must be lowercase letters, digits and dashes, starting with a letter; got ' + self + '. Choose another name.'
                          - rule: "!(self in ['primary', 'replicas', 'instances', 'proxy', 'witness'])"
                            messageExpression: >-
                              'spec.readReplicas.name: the name is reserved; got ' + self + '. Choose another name.'
                      instances:
                        type: integer
                        format: int32
                        description: Number of instances in the pool. Defaults to 1.
                        x-kubernetes-validations:
                          - rule: self >= 1 && self <= 5
                            messageExpression: >-
                              'spec.readReplicas.instances: must be 1 to 5; got %d. Remove the pool, or add another pool.'.format([self])
                      maxUnavailable:
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 4
                        description: >-
                          Number of the pool's replicas that a rolling restart or node drains may take out of service at
                          the same time. Defaults to 1. In a pool of two or more, at least one replica keeps serving.
                      delay:
                        x-kubernetes-preserve-unknown-fields: true
                        maxLength: 20
                        description: >-
                          Replication delay, such as 1h, which gives time to recover accidentally deleted data. A
                          delayed pool is excluded from the Service <cluster>-replicas. Defaults to 0s.
                      resources:
                        type: object
                        description: CPU and memory of each read replica. Defaults to spec.resources.
                        properties: *partResources
                      storage:
                        type: object
                        description: Data volume of each read replica. Unset fields are inherited from spec.storage.
                        properties:
                          size:
                            x-kubernetes-int-or-string: true
                            anyOf: [{ type: integer }, { type: string }]
                            maxLength: 20
                            description: Size of each volume. It can be changed in the same way as spec.storage.size.
                            x-kubernetes-validations:
                              - rule: *volumeSizeRule
                                messageExpression: >-
                                  'spec.readReplicas.storage.size: must be a size; got %s. Use a value such as 200Gi.'.format([self])
                          storageClass:
                            type: string
                            minLength: 1
                            maxLength: 253
                            x-kubernetes-validations: *objectName
                            description: >-
                              StorageClass of the volumes. A change replaces the pool's volumes one at a time.
                      pod:
                        type: object
                        description: Settings of the pool's pods. Unset fields are inherited from spec.pod.
                        properties: *podPart
                      service:
                        type: object
                        description: The pool's Service, <cluster>-<name>.
                        properties:
                          type:
                            {
                              type: string,
                              enum: [ClusterIP, NodePort, LoadBalancer],
                              description: "Type of the Service. Defaults to ClusterIP.",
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
                  description: Settings that override the cluster's for specific instances.
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    required: [ordinals]
                    properties:
                      ordinals:
                        type: array
                        minItems: 1
                        maxItems: 9
                        description: Ordinals of the instances to which the override applies. 0 is <cluster>-0.
                        x-kubernetes-list-type: set
                        items: { type: integer, format: int32, minimum: 0, maximum: 63 }
                      weight:
                        {
                          type: integer,
                          format: int32,
                          minimum: 0,
                          maximum: 100,
                          description: "Preference for becoming primary. Defaults to 50. After all instances have been healthy for ten minutes, Porpoise switches over to the instance with the highest weight. An instance with weight 0 is primary only while no other instance can be.",
                        }
                      resources:
                        { type: object, description: "CPU and memory of the selected instances.", properties: *partResources }
                      storage:
                        type: object
                        description: Data volumes of the selected instances.
                        properties:
                          size:
                            x-kubernetes-int-or-string: true
                            anyOf: [{ type: integer }, { type: string }]
                            maxLength: 20
                            description: Size of each volume, such as 200Gi.
                            x-kubernetes-validations:
                              - rule: *volumeSizeRule
                                messageExpression: >-
                                  'spec.overrides.storage.size: must be a size; got %s. Use a value such as 200Gi.'.format([self])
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
                          description: "Pod settings of the selected instances.",
                          properties: *podPart,
                        }
                skipOrdinals:
                  type: array
                  maxItems: 32
                  description: >-
                    Ordinals to leave unused. For example, [1] with 3 instances gives <cluster>-0, -2 and -3. Use it
                    to remove a specific instance, such as one on a node that is being retired. The replacement joins
                    first.
                  x-kubernetes-list-type: set
                  items: { type: integer, format: int32, minimum: 0, maximum: 63 }
                update:
                  type: object
                  default: {}
                  description: How changes that require a restart are rolled out.
                  properties:
                    strategy:
                      type: string
                      enum: [rolling, onDelete]
                      default: rolling
                      description: >-
                        rolling restarts one instance at a time, replicas first, and switches over before restarting
                        the primary. onDelete updates a pod only when you delete it.
                    preflight:
                      type: string
                      enum: [full, autoscaler, none]
                      description: >-
                        What is checked before a healthy pod is replaced. full, the default, checks references,
                        admission, nodes and images. autoscaler omits the nodes, for use when they are created on
                        demand. none disables the checks.
                    canary:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 9
                      default: 0
                      description: >-
                        Number of instances to update first. The others wait until you set this field to 0 or revert
                        the change.
                    primary:
                      type: string
                      enum: [switchover, manual]
                      default: switchover
                      description: >-
                        Whether Porpoise switches over automatically before updating the primary, or waits for a
                        manual switchover.
                    settle:
                      type: string
                      maxLength: 6
                      default: 0s
                      description: >-
                        Pause between the restarts of a rolling update: all instances must have been ready for this
                        long, such as 5m, before the next one is restarted.
                      x-kubernetes-validations:
                        - rule: self.matches('^(0|[1-9][0-9]{0,3})(s|m|h)$')
                          messageExpression: >-
                            'spec.update.settle: must be a whole number of s, m or h; got ' + self + '. Use a value such as 5m.'
                    agent:
                      type: string
                      enum: [lazy, window, now]
                      default: lazy
                      description: >-
                        When the agents in running pods are replaced after a Porpoise upgrade, which takes one
                        switchover and no MySQL restart. now replaces them immediately, and window during one of
                        maintenance.windows, which must be set. lazy replaces only agents that lack a data-safety
                        fix, during a maintenance window if the cluster has any.
                proxy:
                  type: object
                  description: >-
                    Deploys a proxy in front of the cluster and routes the Service <cluster> to it. Ports: 3306 for
                    writes, 3307 for reads, 3308 for read/write splitting (router, proxysql) and 3309 for writes with
                    the PROXY protocol (haproxy, router). See docs/proxies.md.
                  properties:
                    type:
                      {
                        type: string,
                        enum: [none, haproxy, router, proxysql],
                        default: none,
                        description: "Proxy to deploy. haproxy routes connections and uses the fewest resources. router adds MySQL Router to HAProxy, for read/write splitting on a separate port. proxysql pools many client connections onto a few MySQL connections.",
                      }
                    instances:
                      {
                        type: integer,
                        format: int32,
                        minimum: 1,
                        maximum: 9,
                        default: 2,
                        description: "Number of proxy pods. Not used with placement perNode.",
                      }
                    placement:
                      {
                        type: string,
                        enum: [shared, perNode],
                        description: "Where the proxies run. shared runs a Deployment whose pods serve all clients. perNode (haproxy only) runs a DaemonSet and routes each client to the proxy on its own node, so that clients without timeouts do not hang when another node is lost. Defaults to shared.",
                      }
                    config:
                      {
                        type: string,
                        maxLength: 65536,
                        description: "Lines appended to the proxy's configuration file.",
                      }
                    check:
                      type: object
                      description: >-
                        HAProxy's health check of the instances that serve reads. The primary is reported by the
                        agents and does not depend on this check.
                      properties:
                        interval:
                          {
                            type: string,
                            maxLength: 20,
                            description: "Interval between health checks. Defaults to 1s.",
                            x-kubernetes-validations:
                              [
                                {
                                  rule: "self.matches('^[1-9][0-9]{0,4}(ms|s)$')",
                                  messageExpression: "'spec.proxy.check.interval: must be a whole number of ms or s, up to 99999; got ' + self + '. Use a value such as 1s.'",
                                },
                              ],
                          }
                        fall:
                          {
                            type: integer,
                            format: int32,
                            minimum: 1,
                            maximum: 100,
                            description: "Consecutive failed checks after which an instance is marked down. Defaults to 3.",
                          }
                        rise:
                          {
                            type: integer,
                            format: int32,
                            minimum: 1,
                            maximum: 100,
                            description: "Consecutive successful checks after which an instance is marked up. Defaults to 2.",
                          }
                    maxConnections:
                      {
                        type: integer,
                        format: int32,
                        minimum: 1,
                        maximum: 1000000,
                        description: "Maximum number of connections per proxy pod and port. Defaults to 4000.",
                      }
                    service:
                      type: object
                      description: The proxy's Service, <cluster>-proxy.
                      properties: *serviceFields
                      x-kubernetes-validations: *serviceRules
                    resources:
                      {
                        type: object,
                        description: "CPU and memory of each proxy pod.",
                        properties: *partResources,
                      }
                    pod:
                      type: object
                      description: Settings of the proxy pods.
                      properties: *podPart
                tls:
                  type: object
                  default: {}
                  description: >-
                    TLS settings of MySQL. By default, certificates are issued by the cluster's own CA (Secret
                    <cluster>-ca) and are renewed and reloaded without a restart.
                  x-kubernetes-validations:
                    - rule: "!has(self.issuer) || !has(self.secretName)"
                      fieldPath: .secretName
                      message: "spec.tls: requires exactly one of issuer, secretName; got both. Set exactly one."
                  properties:
                    required:
                      {
                        type: boolean,
                        default: false,
                        description: "If true, unencrypted client connections are rejected.",
                      }
                    issuer:
                      type: object
                      required: [name]
                      description: >-
                        The cert-manager issuer that signs the server certificate. The certificate covers only sans if
                        that is set, and otherwise all names of the cluster's Services. Setting this field for the
                        first time causes a rolling restart.
                      properties:
                        name:
                          {
                            type: string,
                            minLength: 1,
                            maxLength: 253,
                            x-kubernetes-validations: *objectName,
                            description: "Name of the issuer.",
                          }
                        kind:
                          {
                            type: string,
                            minLength: 1,
                            maxLength: 63,
                            default: Issuer,
                            description: "Kind of the issuer: Issuer, ClusterIssuer, or a kind from another API group.",
                          }
                        group:
                          {
                            type: string,
                            minLength: 1,
                            maxLength: 253,
                            default: cert-manager.io,
                            description: "API group of the issuer.",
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
                              messageExpression: "'spec.tls.secretName: must be a valid Kubernetes name; got ' + self + '. Use lowercase letters, digits, dashes and dots.'",
                            },
                          ],
                        description: "Name of a Secret with your own certificate: tls.crt (with its chain), tls.key and, unless a public CA signed it, ca.crt. It cannot be combined with issuer. Setting this field for the first time causes a rolling restart.",
                      }
                    sans:
                      type: array
                      maxItems: 64
                      description: >-
                        Additional host names and IP addresses for the certificate, such as db.example.com. A
                        certificate that you supply must be valid for these names or, if none are set, for the
                        primary's Service.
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
                            'spec.tls.duration: must be a whole number of h or d; got ' + self + '. Use a value such as 90d.'
                    renewBefore:
                      type: string
                      maxLength: 20
                      default: 30d
                      description: How long before its expiry a certificate is renewed.
                      x-kubernetes-validations:
                        - rule: self.matches('^[1-9][0-9]{0,4}(h|d)$')
                          messageExpression: >-
                            'spec.tls.renewBefore: must be a whole number of h or d; got ' + self + '. Use a value such as 30d.'
                    minVersion:
                      {
                        type: string,
                        enum: ["1.2", "1.3"],
                        description: "Minimum TLS version that MySQL accepts. Defaults to 1.2.",
                      }
                rootAccess:
                  type: string
                  enum: [local, remote]
                  default: local
                  description: >-
                    Where root may log in from. local: only from inside the pods. remote: also over the network, with
                    TLS and the password in the Secret <cluster>-root.
                limits:
                  type: object
                  description: >-
                    Session limits, which the agents enforce on every instance. A change restarts nothing. See
                    docs/session-limits.md.
                  properties:
                    statementTime:
                      x-kubernetes-int-or-string: true
                      anyOf: [{ type: integer }, { type: string }]
                      maxLength: 20
                      description: >-
                        Running time after which a statement is cancelled, for accounts without their own value. Defaults
                        to none.
                      x-kubernetes-validations:
                        - rule: "type(self) == string && self.matches('^(none|([1-9][0-9]{0,4}[smhd])+)$')"
                          message: "spec.limits.statementTime: must be none, or 1 to 99999 whole s, m, h or d. Use a value such as 10m."
                    idleTransaction:
                      x-kubernetes-int-or-string: true
                      anyOf: [{ type: integer }, { type: string }]
                      maxLength: 20
                      description: >-
                        Idle time after which a connection with an open transaction is closed, for accounts without their
                        own value. Defaults to none.
                      x-kubernetes-validations:
                        - rule: "type(self) == string && self.matches('^(none|([1-9][0-9]{0,4}[smhd])+)$')"
                          message: "spec.limits.idleTransaction: must be none, or 1 to 99999 whole s, m, h or d. Use a value such as 10m."
                    ddlQueue:
                      x-kubernetes-int-or-string: true
                      anyOf: [{ type: integer }, { type: string }]
                      maxLength: 20
                      description: >-
                        How long clients may queue behind a DDL statement that waits for a lock. If all of its blockers are
                        idle, their connections are then closed. Otherwise the DDL statement is cancelled. Defaults to none.
                      x-kubernetes-validations:
                        - rule: "type(self) == string && self.matches('^(none|([1-9][0-9]{0,4}[smhd])+)$')"
                          message: "spec.limits.ddlQueue: must be none, or 1 to 99999 whole s, m, h or d. Use a value such as 5s."
                    replicationBlock:
                      x-kubernetes-int-or-string: true
                      anyOf: [{ type: integer }, { type: string }]
                      maxLength: 20
                      description: >-
                        How long a client may block replication on a voting member before its connection is closed.
                        Defaults to 30s, because a blocked replica delays a failover. Set none to allow any time.
                      x-kubernetes-validations:
                        - rule: "type(self) == string && self.matches('^(none|([1-9][0-9]{0,4}[smhd])+)$')"
                          message: "spec.limits.replicationBlock: must be none, or 1 to 99999 whole s, m, h or d. Use a value such as 30s."
                    reportOnly:
                      type: array
                      maxItems: 4
                      x-kubernetes-list-type: set
                      description: The limits above that only produce events and metrics, and end nothing.
                      items: { type: string, enum: [statementTime, idleTransaction, ddlQueue, replicationBlock] }
                    exemptAccounts:
                      type: array
                      maxItems: 64
                      x-kubernetes-list-type: set
                      description: >-
                        MySQL user names, without a host, whose sessions no limit ends. A MySQLUser can set
                        limits.exempt instead.
                      items:
                        type: string
                        minLength: 1
                        maxLength: 32
                        x-kubernetes-validations:
                          - rule: "!self.endsWith('@%')"
                            messageExpression: >-
                              'spec.limits.exemptAccounts: must be a user name; got ' + self + '. Remove the host.'
                passwords:
                  type: object
                  description: Format and rotation of generated passwords, and the policy for all other passwords.
                  properties:
                    length:
                      {
                        type: integer,
                        format: int32,
                        minimum: 16,
                        maximum: 64,
                        default: 24,
                        description: "Length of generated passwords. The agents' passwords always have 24 characters.",
                      }
                    symbols:
                      type: string
                      maxLength: 32
                      description: >-
                        Symbols that generated passwords may contain in addition to letters and digits. Choose from
                        !#%&*+,./:;<=>?@^_~-. Defaults to - and _.
                      x-kubernetes-validations:
                        - rule: self.matches('^[!#%&*+,./:;<=>?@^_~-]*$')
                          messageExpression: >-
                            'spec.passwords.symbols: may contain only !#%&*+,./:;<=>?@^_~-; got ' + self + '. Remove
                            the other characters.'
                    rotate:
                      type: string
                      maxLength: 20
                      description: >-
                        Rotation interval for generated passwords, such as 90d. If unset, they are not rotated. A
                        MySQLUser's rotate field takes precedence. The agents' passwords are not rotated.
                      x-kubernetes-validations:
                        - rule: self.matches('^[1-9][0-9]{0,4}(h|d)$')
                          messageExpression: >-
                            'spec.passwords.rotate: must be a whole number of h or d; got ' + self + '. Use a value such as 90d.'
                    overlap:
                      type: string
                      maxLength: 20
                      default: 24h
                      description: How long the previous password remains valid after a rotation.
                      x-kubernetes-validations:
                        - rule: self.matches('^[1-9][0-9]{0,4}(h|d)$')
                          messageExpression: >-
                            'spec.passwords.overlap: must be a whole number of h or d; got ' + self + '. Use a value such as 24h.'
                    policy:
                      type: object
                      description: >-
                        Password policy for MySQLUsers and for accounts created directly in MySQL. The accounts in the
                        cluster's own Secrets are exempt.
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
                            description: "Number of previous passwords that cannot be reused in MySQL.",
                          }
                        reuse:
                          type: string
                          maxLength: 20
                          description: >-
                            Period during which a previous password cannot be reused in MySQL, such as 365d.
                          x-kubernetes-validations:
                            - rule: self.matches('^[1-9][0-9]{0,3}d$')
                              messageExpression: >-
                                'spec.passwords.policy.reuse: must be a whole number of days below 10000; got ' + self + '. Use a value such as 365d.'
                        lifetime:
                          type: string
                          maxLength: 20
                          description: >-
                            Time after which a password expires, such as 180d. Generated passwords are rotated
                            instead.
                          x-kubernetes-validations:
                            - rule: self.matches('^[1-9][0-9]{0,3}d$')
                              messageExpression: >-
                                'spec.passwords.policy.lifetime: must be a whole number of days below 10000; got ' + self + '. Use a value such as 180d.'
                        failedLogins:
                          {
                            type: integer,
                            format: int32,
                            minimum: 1,
                            maximum: 32767,
                            description: "Number of consecutive failed logins that lock an account.",
                          }
                        lockTime:
                          type: string
                          maxLength: 20
                          description: How long an account stays locked after too many failed logins. Defaults to 1d.
                          x-kubernetes-validations:
                            - rule: self.matches('^[1-9][0-9]{0,3}d$')
                              messageExpression: >-
                                'spec.passwords.policy.lockTime: must be a whole number of days below 10000; got ' + self + '. Use a value such as 1d.'
                encryption:
                  type: object
                  required: [keyring]
                  description: Enables encryption at rest for the data volumes. Immutable, except that the key can move to or from a file.
                  properties:
                    keyring:
                      type: object
                      description: >-
                        Secret or file with the key that encrypts all other keys. The data cannot be recovered without it.
                      x-kubernetes-validations:
                        - rule: has(self.secretName) != has(self.file)
                          message: "spec.encryption.keyring: requires exactly one of secretName, file. Set exactly one."
                      properties:
                        file:
                          type: string
                          maxLength: 255
                          x-kubernetes-validations:
                            - rule: "self.matches('^(/[-_a-zA-Z0-9][-_.a-zA-Z0-9]*)+$')"
                              messageExpression: "'spec.encryption.keyring.file: must be an absolute path of letters, digits, dots, dashes and underscores; got ' + self + '. Use a path such as /keys/keyring.'"
                          description: >-
                            Path of a file from spec.keyProvider that holds the key. During a rotation, provide the
                            previous value in <file>.former. A change causes a rolling restart.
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
                            description: "Key in the Secret that holds the encryption key, which must be at least 16 bytes long. During a rotation, put the previous value in <key>.former.",
                          }
                    binlog:
                      { type: boolean, default: true, description: Deprecated. Binary and relay logs are always encrypted. }
                keyProvider:
                  type: object
                  description: >-
                    Settings with which Vault Agent or a secrets CSI driver provides the files in encryption.keyring.file
                    and backup.encryption.file. They are added to every pod that reads one of those files.
                  properties:
                    serviceAccountName:
                      type: string
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations: *objectName
                      description: >-
                        Existing ServiceAccount for the Jobs, the archiver and the replication link, unless their store
                        or backup.job.pod names one. The instances keep their own.
                    annotations: *podAnnotations
                    sidecars:
                      type: array
                      maxItems: 4
                      description: Containers that write the files. They start before the pod's main container and stop after it.
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [name]
                      items: *podContainer
                    volumes: *podVolumes
                    volumeMounts: *podVolumeMounts
                bootstrap:
                  type: object
                  description: >-
                    Initial data of a new cluster: exactly one of init, restore and clone. Defaults to an empty
                    database named app, owned by the account app. init is immutable.
                  x-kubernetes-validations:
                    - rule: has(self.init) == has(oldSelf.init) && (!has(self.init) || self.init == oldSelf.init)
                      fieldPath: .init
                      message: "spec.bootstrap.init: cannot be changed after creation. Create a new cluster."
                    - rule: "(has(self.init) ? 1 : 0) + (has(self.restore) ? 1 : 0) + (has(self.clone) ? 1 : 0) <= 1"
                      messageExpression: >-
                        'spec.bootstrap: requires exactly one of init, restore, clone; got %s%s%s. Set exactly one.'.format([
                        has(self.init) ? 'init' : '',
                        !has(self.restore) ? '' : has(self.init) ? ', restore' : 'restore',
                        !has(self.clone) ? '' : has(self.init) || has(self.restore) ? ', clone' : 'clone'])
                    - rule: has(self.init) || has(self.restore) || has(self.clone)
                      message: "spec.bootstrap: requires exactly one of init, restore, clone; got none. Set exactly one."
                  properties:
                    init:
                      type: object
                      description: Initialises an empty server and optionally loads SQL files.
                      properties:
                        database:
                          {
                            type: string,
                            minLength: 1,
                            maxLength: 64,
                            default: app,
                            description: "Name of the initial database.",
                          }
                        owner:
                          {
                            type: string,
                            minLength: 1,
                            maxLength: 32,
                            default: app,
                            description: "Account with all privileges on the initial database. Its password is in the Secret <cluster>-app.",
                          }
                        charset:
                          type: string
                          maxLength: 32
                          description: >-
                            Character set of the database. Defaults to the server's character set, utf8mb4.
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]+$')
                              messageExpression: >-
                                'spec.bootstrap.init.charset: must be a name of lower-case letters and digits; got ' + self + '. Use a value such as utf8mb4.'
                        collation:
                          type: string
                          maxLength: 64
                          description: Collation of the database.
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9_]+$')
                              messageExpression: >-
                                'spec.bootstrap.init.collation: must be a name of lower-case letters, digits and _; got ' + self + '. Use a value such as utf8mb4_bin.'
                        timeZones:
                          {
                            type: boolean,
                            default: false,
                            description: "Accepted, but has no effect. Every cluster has the time zone tables, so named zones such as Europe/Berlin always work.",
                          }
                        sqlFrom:
                          type: array
                          maxItems: 8
                          description: >-
                            SQL files to load into the first instance, in order. They may be plain text or compressed
                            with gzip or zstd. Each entry sets configMap, secret, or store and path.
                          x-kubernetes-list-type: atomic
                          x-kubernetes-validations:
                            - rule: self.all(one, !has(one.store) || self.all(other, !has(other.store) || other.store == one.store))
                              message: >-
                                spec.bootstrap.init.sqlFrom: may refer to only one store; got several. Put all SQL
                                files in one store.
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
                                  description: "Name of a store in backup.stores, for SQL files that are too large for a ConfigMap. All entries must use the same store.",
                                }
                              path:
                                {
                                  type: string,
                                  minLength: 1,
                                  maxLength: 1024,
                                  description: "Path of the file in the store, such as dumps/shop.sql.gz.",
                                }
                            x-kubernetes-validations:
                              - rule: "(has(self.configMap) ? 1 : 0) + (has(self.secret) ? 1 : 0) + (has(self.store) ? 1 : 0) == 1"
                                message: "requires exactly one of configMap, secret, store; got none or several. Set exactly one."
                              - rule: "has(self.store) == has(self.path) && !(has(self.store) && has(self.key))"
                                message: >-
                                  store and path must be set together, and key requires configMap or secret; got an
                                  incomplete pair. Set both fields.
                    restore:
                      type: object
                      description: >-
                        Restores a backup into the first instance, which the other instances then clone. Set either
                        backup, or store and path. Once the cluster has its data, this field may be removed.
                        A change takes effect only if the cluster is re-created without its volumes, so it needs the
                        annotation porpoise.dev/allow=later-restore.
                      x-kubernetes-validations:
                        - rule: "has(self.backup) != (has(self.store) || has(self.path)) && has(self.store) == has(self.path)"
                          message: >-
                            spec.bootstrap.restore: requires either backup, or store and path; got another
                            combination. Set only one source.
                      properties:
                        backup:
                          {
                            type: string,
                            minLength: 1,
                            maxLength: 253,
                            x-kubernetes-validations: *objectName,
                            description: "Name of a MySQLBackup. Both the backup and its source cluster must be in this namespace.",
                          }
                        store:
                          {
                            type: string,
                            minLength: 1,
                            maxLength: 63,
                            description: "Name of a store in backup.stores, for a backup that has no MySQLBackup object.",
                          }
                        path:
                          {
                            type: string,
                            minLength: 1,
                            maxLength: 1024,
                            description: "Path of the backup in the store, as in the MySQLBackup's status.path. If a cluster ID is given instead, Porpoise selects the most suitable backup of that cluster. If the store also has backups of a copy of that cluster, use <folder>/base to choose one history.",
                          }
                        to:
                          type: object
                          description: >-
                            Point-in-time recovery target, up to which archived binary logs are replayed. Set exactly
                            one of its fields. If unset, only the backup is restored.
                          x-kubernetes-validations:
                            - rule: "(has(self.time) ? 1 : 0) + (has(self.gtid) ? 1 : 0) + (has(self.beforeGtid) ? 1 : 0) + (has(self.latest) ? 1 : 0) == 1"
                              message: "spec.bootstrap.restore.to: requires exactly one of time, gtid, beforeGtid, latest; got none or several. Set exactly one."
                          properties:
                            time:
                              {
                                type: string,
                                format: date-time,
                                maxLength: 40,
                                description: "Recovers all transactions committed up to this time, such as 2026-11-13T02:30:00Z.",
                              }
                            gtid:
                              {
                                type: string,
                                minLength: 1,
                                maxLength: 65536,
                                description: "Recovers all transactions up to and including these GTIDs.",
                              }
                            beforeGtid:
                              {
                                type: string,
                                minLength: 1,
                                maxLength: 128,
                                description: "Recovers all transactions before this GTID, for example that of an accidental DELETE.",
                              }
                            latest:
                              type: boolean
                              description: Recovers everything that the primary has committed when the restore starts. Fails if the archive still lacks known commits after two minutes, unless acceptDifferences lists missingCommits.
                              x-kubernetes-validations:
                                [
                                  {
                                    rule: self,
                                    message: "spec.bootstrap.restore.to.latest: must be true; got false. Remove it.",
                                  },
                                ]
                        holdEvents:
                          type: boolean
                          description: >-
                            Restored scheduled events stay disabled until this is false, so that they cannot change the data
                            before you have checked it. Set it in advance or later. It has no effect on a replica cluster.
                        skipGtids:
                          {
                            type: string,
                            minLength: 1,
                            maxLength: 4096,
                            description: "Transactions to skip during replay, such as uuid:23 or uuid:23-25,uuid:40. The restore fails if a later transaction writes the same rows, or relies on a skipped change of columns. Dependencies through reads cannot be detected.",
                          }
                        acceptSkipConflicts:
                          type: boolean
                          description: Replays transactions that conflict with skipGtids, and warns instead of failing. The restored rows may be wrong.
                    clone:
                      type: object
                      description: Copies the data once from another MySQLCluster or from an external server.
                      x-kubernetes-validations:
                        - rule: has(self.cluster) != has(self.endpoints)
                          messageExpression: >-
                            'requires exactly one of cluster, endpoints; got ' + (has(self.cluster) ? 'both' : 'none') + '. Set exactly one.'
                        - &namespaceOfCluster
                          rule: "!has(self.__namespace__) || has(self.cluster)"
                          fieldPath: .namespace
                          message: "namespace: requires cluster; got no cluster. Remove it."
                        - &accountOfEndpoints
                          rule: "!has(self.endpoints) || has(self.secretName)"
                          fieldPath: .endpoints
                          message: "endpoints: require secretName; got none. Name the Secret with username and password."
                      properties:
                        cluster:
                          &sourceCluster {
                            type: string,
                            minLength: 1,
                            maxLength: 32,
                            x-kubernetes-validations: *objectName,
                            description: "Name of the source MySQLCluster.",
                          }
                        namespace:
                          &sourceNamespace {
                            type: string,
                            minLength: 1,
                            maxLength: 63,
                            x-kubernetes-validations: *objectName,
                            description: "Namespace of the source cluster, if different. Its trustedNamespaces must list this namespace; allowedNamespaces is sufficient if you are allowed to edit the source cluster.",
                          }
                        endpoints: &sourceEndpoints
                          type: array
                          minItems: 1
                          maxItems: 16
                          description: Addresses of external source servers, instead of cluster. Requires secretName.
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
                                  description: "MySQL port. Defaults to 3306.",
                                }
                              weight:
                                {
                                  type: integer,
                                  format: int32,
                                  minimum: 1,
                                  maximum: 100,
                                  description: "Priority of the endpoint. The reachable endpoint with the highest weight is used. Defaults to 50.",
                                }
                        secretName:
                          &sourceSecret {
                            type: string,
                            minLength: 1,
                            maxLength: 253,
                            x-kubernetes-validations: *objectName,
                            description: "Name of a Secret with the username and password of a replication account on the source.",
                          }
                        tls: &sourceTls
                          type: object
                          description: TLS settings for connections to the source servers.
                          properties:
                            mode:
                              {
                                type: string,
                                enum: [required, legacy, disabled],
                                description: "required, the default, needs TLS 1.2 or later. legacy also accepts TLS 1.0, TLS 1.1 and weak keys. disabled sends all data unencrypted and ignores verify. Applies only to an external server.",
                              }
                            verify:
                              {
                                type: string,
                                enum: [identity, ca, none],
                                default: identity,
                                description: "identity verifies the certificate and the host name. ca verifies only the certificate. none encrypts without verification.",
                              }
                            caSecretName:
                              {
                                type: string,
                                minLength: 1,
                                maxLength: 253,
                                x-kubernetes-validations: *objectName,
                                description: "Name of a Secret with ca.crt. Defaults to the public certificate authorities.",
                              }
                        method:
                          {
                            type: string,
                            enum: [auto, clone, dump],
                            default: auto,
                            description: "clone copies the data files of a MySQLCluster. dump makes a logical copy of an external server. auto chooses by the type of source.",
                          }
                        databases:
                          &sourceDatabases {
                            type: array,
                            maxItems: 256,
                            x-kubernetes-list-type: set,
                            description: "Databases to copy from an external server. Defaults to all databases.",
                            items: { type: string, minLength: 1, maxLength: 64 },
                          }
                        users:
                          &sourceUsers {
                            type: array,
                            maxItems: 256,
                            x-kubernetes-list-type: set,
                            description: "Accounts to copy from an external server, such as api@%.",
                            items: { type: string, minLength: 1, maxLength: 288 },
                          }
                        exclude: &sourceExclusions
                          type: object
                          description: Objects of an external server that are neither copied nor replicated. Each entry is database.name, without quotes or wildcards.
                          properties:
                            tables:
                              type: array
                              maxItems: 256
                              x-kubernetes-list-type: set
                              description: Tables to exclude, together with their triggers.
                              items: { type: string, minLength: 1, maxLength: 129 }
                            views:
                              type: array
                              maxItems: 256
                              x-kubernetes-list-type: set
                              description: Views to exclude.
                              items: { type: string, minLength: 1, maxLength: 129 }
                            routines:
                              type: array
                              maxItems: 256
                              x-kubernetes-list-type: set
                              description: Stored procedures and functions to exclude.
                              items: { type: string, minLength: 1, maxLength: 129 }
                            triggers:
                              type: array
                              maxItems: 256
                              x-kubernetes-list-type: set
                              description: Triggers to exclude.
                              items: { type: string, minLength: 1, maxLength: 129 }
                            events:
                              type: array
                              maxItems: 256
                              x-kubernetes-list-type: set
                              description: Scheduled events to exclude.
                              items: { type: string, minLength: 1, maxLength: 129 }
                        checkOnly: &sourceCheckOnly
                          type: boolean
                          description: Runs the preflight check of an external server and stops before any data is copied. Remove it to start the copy. It has no effect after the copy.
                replicaOf:
                  type: object
                  description: >-
                    Makes this cluster a read-only replica cluster, for disaster recovery or migration. Moving
                    replicaOf from one cluster to the other swaps their roles; a promote operation does this in one
                    step. With endpoints and no clusterId, the cluster copies an external server and replicates from
                    it until it is promoted.
                  x-kubernetes-validations:
                    - rule: has(self.cluster) != (has(self.endpoints) || has(self.clusterId))
                      messageExpression: >-
                        'requires exactly one of cluster, endpoints; got ' + (has(self.cluster) ? 'both' : 'none') + '. Set exactly one.'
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
                    exclude: *sourceExclusions
                    checkOnly: *sourceCheckOnly
                    clusterId:
                      {
                        type: string,
                        maxLength: 36,
                        x-kubernetes-validations: [{ rule: "self.matches('^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$')", messageExpression: "'spec.replicaOf.clusterId: must be a UUID; got ' + self + '. Copy status.clusterId of the other cluster.'" }],
                        description: "The status.clusterId of a source MySQLCluster in another Kubernetes cluster. endpoints must route to its primary. Without endpoints, this cluster replicates only from store.",
                      }
                    store:
                      {
                        type: string,
                        minLength: 1,
                        maxLength: 63,
                        description: "Name of a store in spec.backup.stores that holds the source cluster's backups and binary log archive. It supplies the initial data and any transactions that the source's primary cannot send.",
                      }
                    delay:
                      {
                        type: string,
                        maxLength: 20,
                        default: 0s,
                        description: "Replication delay relative to the source, such as 1h.",
                      }
                backup:
                  type: object
                  description: Backup stores and backup settings.
                  properties:
                    stores:
                      type: array
                      maxItems: 8
                      description: >-
                        Backup stores. The first is the default. Each sets exactly one of s3, gcs, azure, pvc, nfs and
                        ref.
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [name]
                      items:
                        type: object
                        required: [name]
                        x-kubernetes-validations:
                          - rule: "(has(self.s3) ? 1 : 0) + (has(self.gcs) ? 1 : 0) + (has(self.azure) ? 1 : 0) + (has(self.pvc) ? 1 : 0) + (has(self.nfs) ? 1 : 0) + (has(self.ref) ? 1 : 0) <= 1"
                            messageExpression: >-
                              'spec.backup.stores[%s]: requires exactly one of s3, gcs, azure, pvc, nfs, ref; got %s%s%s%s%s%s. Set exactly one.'.format([self.name,
                              has(self.s3) ? 's3' : '',
                              !has(self.gcs) ? '' : has(self.s3) ? ', gcs' : 'gcs',
                              !has(self.azure) ? '' : has(self.s3) || has(self.gcs) ? ', azure' : 'azure',
                              !has(self.pvc) ? '' : has(self.s3) || has(self.gcs) || has(self.azure) ? ', pvc' : 'pvc',
                              !has(self.nfs) ? '' : has(self.s3) || has(self.gcs) || has(self.azure) || has(self.pvc) ? ', nfs' : 'nfs',
                              !has(self.ref) ? '' : has(self.s3) || has(self.gcs) || has(self.azure) || has(self.pvc) || has(self.nfs) ? ', ref' : 'ref'])
                          - rule: has(self.s3) || has(self.gcs) || has(self.azure) || has(self.pvc) || has(self.nfs) || has(self.ref)
                            messageExpression: >-
                              'spec.backup.stores[' + self.name + ']: requires exactly one of s3, gcs, azure, pvc, nfs, ref; got none. Set exactly one.'
                          - rule: >-
                              !has(self.httpsProxy) || has(self.gcs) ||
                              has(self.s3) && (!has(self.s3.endpoint) || self.s3.endpoint.startsWith('https:')) ||
                              has(self.azure) && (!has(self.azure.endpoint) || self.azure.endpoint.startsWith('https:'))
                            fieldPath: .httpsProxy
                            message: "spec.backup.stores.httpsProxy: requires an s3, gcs or azure store with an HTTPS endpoint. Remove it, or use such a store."
                          - rule: "!has(self.ref) || !has(self.secretName)"
                            fieldPath: .secretName
                            messageExpression: >-
                              'spec.backup.stores[' + self.name + '].secretName: cannot be combined with ref; got ' +
                              self.secretName + '. Remove it.'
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
                                    messageExpression: "'spec.backup.stores.name: must be lowercase letters, digits and dashes; got ' + self + '. Choose another name.'",
                                  },
                                ],
                              description: "Name by which backups and schedules refer to the store.",
                            }
                          secretName:
                            {
                              type: string,
                              minLength: 1,
                              maxLength: 253,
                              x-kubernetes-validations: *objectName,
                              description: "Name of the Secret with the credentials. If unset, the workload identity of serviceAccountName is used.",
                            }
                          serviceAccountName:
                            {
                              type: string,
                              minLength: 1,
                              maxLength: 253,
                              x-kubernetes-validations: *objectName,
                              description: "ServiceAccount for the pods that access the store, for workload identity. Defaults to a ServiceAccount without permissions.",
                            }
                          ref:
                            type: object
                            required: [name]
                            description: >-
                              Reference to a shared MySQLBackupStore. It cannot be combined with secretName.
                            properties:
                              name:
                                {
                                  type: string,
                                  minLength: 1,
                                  maxLength: 63,
                                  x-kubernetes-validations: *objectName,
                                  description: "Name of the MySQLBackupStore.",
                                }
                              namespace:
                                {
                                  type: string,
                                  minLength: 1,
                                  maxLength: 63,
                                  x-kubernetes-validations: *objectName,
                                  description: "Namespace of the MySQLBackupStore, if different. Its allowedNamespaces must list this namespace.",
                                }
                          httpsProxy:
                            type: object
                            required: [url]
                            description: Forward proxy for all HTTPS requests to an s3, gcs or azure store and to its token service.
                            x-kubernetes-validations:
                              # This rule is on the object, so that the error does not repeat a URL that contains a password.
                              - rule: "self.url.matches('^https?://[^ /@?#]+/?$')"
                                message: "spec.backup.stores.httpsProxy.url: must be an HTTP or HTTPS URL without a login or path. Use a value such as http://proxy.example.com:3128, and secretName for the login."
                            properties:
                              url: { type: string, maxLength: 300, description: "URL of the proxy without a login or path, such as http://proxy.example.com:3128." }
                              secretName: { type: string, minLength: 1, maxLength: 253, x-kubernetes-validations: *objectName, description: "Name of a Secret with the username and password for the proxy's Basic authentication." }
                              caSecretName: { type: string, minLength: 1, maxLength: 253, x-kubernetes-validations: *objectName, description: "Name of a Secret whose ca.crt is also trusted, for a proxy that inspects TLS or has an https URL." }
                          s3:
                            type: object
                            required: [bucket]
                            description: Amazon S3 or S3-compatible object storage.
                            properties:
                              bucket:
                                {
                                  type: string,
                                  minLength: 3,
                                  maxLength: 63,
                                  description: Name of the bucket.,
                                }
                              prefix:
                                { type: string, maxLength: 512, description: "Prefix for all object names." }
                              region: { type: string, maxLength: 63, description: "Region of the bucket." }
                              endpoint:
                                {
                                  type: string,
                                  maxLength: 512,
                                  x-kubernetes-validations:
                                    [
                                      {
                                        rule: "self.matches('^https?://[^ ]+$')",
                                        messageExpression: "'spec.backup.stores.s3.endpoint: must be a URL; got ' + self + '. Use a value such as https://s3.example.com.'",
                                      },
                                    ],
                                  description: "Endpoint URL of an S3-compatible service. Defaults to Amazon S3.",
                                }
                              pathStyle:
                                {
                                  type: boolean,
                                  description: "If true, requests use path-style addressing, which most S3-compatible services require.",
                                }
                              caSecretName:
                                {
                                  type: string,
                                  minLength: 1,
                                  maxLength: 253,
                                  x-kubernetes-validations: *objectName,
                                  description: "Name of a Secret whose ca.crt verifies the endpoint's certificate.",
                                }
                              storageClass:
                                type: string
                                minLength: 1
                                maxLength: 63
                                description: >-
                                  Storage class of new objects, such as STANDARD_IA. It must allow immediate reads.
                                  Defaults to the service's default class.
                                x-kubernetes-validations:
                                  - rule: "self != 'GLACIER' && self != 'DEEP_ARCHIVE'"
                                    messageExpression: "'spec.backup.stores.s3.storageClass: must allow immediate reads; got ' + self + '. Use a class such as STANDARD_IA or GLACIER_IR.'"
                              kmsKeyId: { type: string, minLength: 1, maxLength: 2048, description: "ID, ARN or alias of the KMS key that encrypts new objects (SSE-KMS). Defaults to the bucket's encryption." }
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
                                { type: string, maxLength: 512, description: "Prefix for all object names." }
                              kmsKeyName: { type: string, minLength: 1, maxLength: 512, description: "Full resource name of the Cloud KMS key that encrypts new objects. Defaults to the bucket's encryption." }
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
                                { type: string, maxLength: 512, description: "Prefix for all object names." }
                              endpoint:
                                {
                                  type: string,
                                  maxLength: 512,
                                  x-kubernetes-validations:
                                    [
                                      {
                                        rule: "self.matches('^https?://[^ ]+$')",
                                        messageExpression: "'spec.backup.stores.azure.endpoint: must be a URL; got ' + self + '. Use a value such as https://shop.blob.core.windows.net.'",
                                      },
                                    ],
                                  description: "URL of the storage account, such as https://shop.blob.core.windows.net.",
                                }
                              encryptionScope: { type: string, minLength: 3, maxLength: 63, description: "Encryption scope of new blobs, which selects their key. Defaults to the container's scope." }
                          pvc:
                            type: object
                            required: [claimName]
                            description: >-
                              A PersistentVolumeClaim in the same namespace. With ReadWriteOnce, the binary log
                              archiver and the backup and restore Jobs all run on one node. A ReadWriteOncePod claim
                              cannot hold the archive.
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
                                        messageExpression: "'spec.backup.stores.pvc.path: must be a relative path; got ' + self + '. Use a value such as backups/shop.'",
                                      },
                                    ],
                                  description: "Directory on the volume, as a relative path.",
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
                                        messageExpression: "'spec.backup.stores.nfs.path: must begin with a slash; got ' + self + '. Use a value such as /exports/mysql.'",
                                      },
                                    ],
                                  description: "Exported directory, as an absolute path.",
                                }
                    archive:
                      type: object
                      description: >-
                        Continuous binary log archiving for point-in-time recovery. Enabled by default when a store is
                        configured.
                      properties:
                        enabled:
                          {
                            type: boolean,
                            default: true,
                            description: "Set to false to disable archiving. Backups can still be restored, but point-in-time recovery is unavailable.",
                          }
                        store:
                          {
                            type: string,
                            minLength: 1,
                            maxLength: 63,
                            description: "Name of the store for the archive. Defaults to the first store.",
                          }
                        interval:
                          {
                            type: string,
                            maxLength: 6,
                            x-kubernetes-validations:
                              [
                                {
                                  rule: "self.matches('^[1-9][0-9]{0,3}(s|m|h)$') && duration(self) >= duration('5s') && duration(self) <= duration('1h')",
                                  messageExpression: "'spec.backup.archive.interval: must be 5s to 1h; got ' + self + '. Use a value such as 30s.'",
                                },
                              ],
                            default: 30s,
                            description: "Upload interval. This is the recovery point objective (RPO) if the whole cluster is lost.",
                          }
                        keep:
                          {
                            type: string,
                            maxLength: 6,
                            x-kubernetes-validations:
                              [
                                {
                                  rule: "self.matches('^[1-9][0-9]{0,4}(h|d)$')",
                                  messageExpression: "'spec.backup.archive.keep: must be a whole number of h or d; got ' + self + '. Use a value such as 7d.'",
                                },
                              ],
                            default: 7d,
                            description: "Length of the point-in-time recovery window. Nothing can be restored until the first backup has completed.",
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
                              messageExpression: "'spec.backup.from: must be replica, primary or an ordinal; got ' + self + '. Use a value such as replica or 2.'",
                            },
                          ],
                        description: "Instance to back up: replica (or the primary if there is no replica), primary, or an instance ordinal.",
                      }
                    compression:
                      {
                        type: string,
                        enum: [zstd, none],
                        default: zstd,
                        description: "Compression of backups. Use none to save CPU if the data is encrypted at rest, because such data does not compress.",
                      }
                    encryption:
                      type: object
                      description: >-
                        Key that encrypts backups and archived binary logs. They cannot be restored without it. With
                        spec.encryption, it defaults to a key that is derived from the keyring's key.
                      x-kubernetes-validations:
                        - rule: has(self.secretName) != has(self.file)
                          message: "spec.backup.encryption: requires exactly one of secretName, file. Set exactly one."
                      properties:
                        file:
                          type: string
                          maxLength: 255
                          x-kubernetes-validations:
                            - rule: "self.matches('^(/[-_a-zA-Z0-9][-_.a-zA-Z0-9]*)+$')"
                              messageExpression: "'spec.backup.encryption.file: must be an absolute path of letters, digits, dots, dashes and underscores; got ' + self + '. Use a path such as /keys/backup.'"
                          description: Path of a file from spec.keyProvider that holds the key as 64 hexadecimal digits.
                        secretName:
                          {
                            type: string,
                            minLength: 1,
                            maxLength: 253,
                            x-kubernetes-validations: *objectName,
                            description: "Name of the Secret with the encryption key, which consists of 64 hexadecimal digits.",
                          }
                        key:
                          { type: string, minLength: 1, maxLength: 253, default: key, description: "Key in the Secret that holds the encryption key." }
                    unencrypted:
                      type: boolean
                      description: >-
                        Has no effect, and cannot be set to true together with spec.encryption. An encrypted cluster always
                        encrypts its backups and archived binary logs.
                    rateLimit:
                      {
                        type: string,
                        maxLength: 20,
                        x-kubernetes-validations:
                          [
                            {
                              rule: "isQuantity(self) && (self.matches('^[1-9]') && !self.endsWith('m') || quantity(self).isGreaterThan(quantity('100k')))",
                              messageExpression: "'spec.backup.rateLimit: must be a size; got ' + self + '. Use a value such as 100Mi.'",
                            },
                          ],
                        description: "Maximum bytes per second that a backup reads and uploads, such as 100Mi. It also limits restores. If unset, only the clone step is limited. That limit follows the cluster's headroom, and is at least 64Mi from a replica and 32Mi from the primary.",
                      }
                    parallel:
                      {
                        type: integer,
                        format: int32,
                        minimum: 1,
                        maximum: 64,
                        default: 1,
                        description: "Number of 8 MiB parts uploaded to S3 or Azure concurrently, each on its own connection.",
                      }
                    snapshotClass:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: >-
                        VolumeSnapshotClass for backups with method snapshot. Defaults to the default class of the
                        volume's CSI driver, or else to its first class by name.
                    scratch:
                      type: object
                      description: Temporary volume that exists while a backup runs.
                      properties:
                        size:
                          {
                            type: string,
                            maxLength: 20,
                            x-kubernetes-validations:
                              [
                                {
                                  rule: "isQuantity(self) && (self.matches('^[1-9]') && !self.endsWith('m') || quantity(self).isGreaterThan(quantity('100k')))",
                                  messageExpression: "'spec.backup.scratch.size: must be a size; got ' + self + '. Use a value such as 100Gi.'",
                                },
                              ],
                            description: "Size of the temporary volume, such as 100Gi. Defaults to 1.2 times the size of the data, and at least 10Gi or spec.storage.size, whichever is less, but never below 2Gi.",
                          }
                        storageClass:
                          {
                            type: string,
                            minLength: 1,
                            maxLength: 253,
                            x-kubernetes-validations: *objectName,
                            description: "StorageClass of the temporary volume. Defaults to that of the data volumes.",
                          }
                    job:
                      type: object
                      description: Settings of the backup Jobs.
                      properties:
                        pod:
                          {
                            type: object,
                            description: "Settings of the Jobs' pods. If unset, nodeSelector, tolerations, priorityClassName, schedulerName, runtimeClassName, dnsConfig and securityContext are inherited from spec.pod.",
                            properties: *podPart,
                          }
                        deadline:
                          type: string
                          maxLength: 20
                          description: Time limit after which a backup fails, such as 6h. If unset, a backup runs for as long as it makes progress.
                          x-kubernetes-validations:
                            - rule: self.matches('^[1-9][0-9]{0,5}(s|m|h|d)$')
                              messageExpression: >-
                                'spec.backup.job.deadline: must be a whole number of s, m, h or d; got ' + self + '. Use a value such as 6h.'
                        retries:
                          {
                            type: integer,
                            format: int32,
                            minimum: 0,
                            maximum: 20,
                            description: "Number of retries for a failed backup, with exponential backoff. Defaults to 0.",
                          }
                        memoryLimit:
                          type: string
                          maxLength: 20
                          description: >-
                            Raises the memory limit of backup and restore Jobs to this size, such
                            as 8Gi. It never lowers a limit.
                          x-kubernetes-validations:
                            - rule: isQuantity(self) && !quantity(self).isLessThan(quantity('1M')) && !self.matches('[eE][+-]?[0-9]{3}')
                              messageExpression: >-
                                'spec.backup.job.memoryLimit: must be a size; got ' + self + '. Use a value such as 8Gi.'
                monitoring:
                  type: object
                  description: >-
                    Prometheus monitoring: a MySQL exporter in a separate pod, alerts and dashboards. An empty object
                    ({}) enables all of them. The agents always expose their own metrics.
                  properties:
                    enabled: { type: boolean, default: true, description: "Set to false to disable the exporter, PodMonitor, alerts and dashboards." }
                    exporter:
                      type: object
                      description: Settings of mysqld_exporter, which runs in a separate pod.
                      properties:
                        enabled: { type: boolean, default: true, description: "Set to false to disable the exporter." }
                        collectors:
                          type: array
                          maxItems: 64
                          description: Collectors to enable in addition to the defaults, such as info_schema.tables.
                          x-kubernetes-list-type: set
                          items: { type: string, minLength: 1, maxLength: 64 }
                        args:
                          type: array
                          maxItems: 64
                          description: Additional command-line arguments for the exporter.
                          x-kubernetes-list-type: atomic
                          items: { type: string, maxLength: 1024 }
                        image: { type: string, minLength: 1, maxLength: 512, description: "Overrides the default image." }
                        resources:
                          { type: object, description: "CPU and memory of the exporter.", properties: *partResources }
                    podMonitor:
                      type: object
                      description: PodMonitor for the Prometheus Operator.
                      properties:
                        enabled: { type: boolean, default: true, description: "If false, Porpoise does not create this resource." }
                        interval:
                          {
                            type: string,
                            maxLength: 8,
                            x-kubernetes-validations:
                              [
                                {
                                  rule: "self.matches('^[1-9][0-9]{0,4}(s|m|h)$')",
                                  messageExpression: "'spec.monitoring.podMonitor.interval: must be a whole number of s, m or h; got ' + self + '. Use a value such as 30s.'",
                                },
                              ],
                            description: "Scrape interval, such as 30s. Defaults to the global Prometheus scrape interval.",
                          }
                        labels: &objectLabels
                          type: object
                          maxProperties: 64
                          description: Labels added to the object so that Prometheus or Grafana selects it.
                          additionalProperties: { type: string, maxLength: 63 }
                    dashboard:
                      type: object
                      description: Grafana dashboards, in the ConfigMap <cluster>-dashboard.
                      properties:
                        enabled: { type: boolean, default: true, description: "If false, Porpoise does not create this resource." }
                        labels: *objectLabels
                    alerts:
                      type: object
                      description: Alerting rules, in the PrometheusRule <cluster>. Its labels default to podMonitor.labels.
                      properties:
                        enabled: { type: boolean, default: true, description: "If false, Porpoise does not create this resource." }
                        labels: *objectLabels
                        runbookUrl:
                          type: string
                          maxLength: 512
                          x-kubernetes-validations:
                            - rule: "self.matches('^https?://[^#{} ]+$')"
                              message: "spec.monitoring.alerts.runbookUrl: must be an HTTP or HTTPS URL without an anchor, braces or spaces. Use a value such as https://wiki.example.com/runbooks."
                          description: >-
                            URL of your copy of the runbooks page, without an anchor. Each alert's runbook_url adds
                            its own anchor.
                    queriesFrom:
                      type: array
                      maxItems: 8
                      description: >-
                        Files with custom queries whose results are exported as metrics. The queries run on a replica.
                        Anyone who can edit these files can read the cluster's data.
                      x-kubernetes-list-type: atomic
                      items: { type: object, properties: *fileFrom, x-kubernetes-validations: *oneFile }
                logs:
                  type: object
                  description: MySQL logs that the pods write to standard output, in addition to Porpoise's own log, and the size of the binary logs.
                  properties:
                    binary:
                      type: object
                      description: The binary logs on each instance's data volume.
                      properties:
                        maxSize:
                          x-kubernetes-int-or-string: true
                          anyOf: [{ type: integer }, { type: string }]
                          maxLength: 20
                          description: >-
                            Total size above which an instance purges its oldest binary logs before they expire. Logs
                            of the last 10 minutes and logs that are not archived yet are kept. By default, logs are
                            purged early only if they would fill the volume.
                          x-kubernetes-validations:
                            - rule: *volumeSizeRule
                              messageExpression: >-
                                'spec.logs.binary.maxSize: must be a size; got %s. Use a value such as 50Gi.'.format([self])
                    error: { type: boolean, default: true, description: MySQL's error log. }
                    slow:
                      type: object
                      description: The slow query log.
                      properties:
                        enabled: { type: boolean, default: true, description: "Set to false to disable the slow query log." }
                        over:
                          {
                            type: string,
                            maxLength: 8,
                            default: 1s,
                            description: "Threshold of the slow query log: a statement is logged if it runs for longer than this.",
                            x-kubernetes-validations:
                              [
                                {
                                  rule: "self.matches('^(0|[1-9][0-9]{0,4})(ms|s)$')",
                                  messageExpression: "'spec.logs.slow.over: must be a whole number of ms or s; got ' + self + '. Use a value such as 500ms.'",
                                },
                              ],
                          }
                    general:
                      {
                        type: boolean,
                        default: false,
                        description: "Enables the general query log, limited to 100 statements per second. It reduces throughput noticeably.",
                      }
                    audit:
                      {
                        type: boolean,
                        default: false,
                        description: "Enables the audit log: successful and failed logins, and statements that change schemas, accounts or server state, but not reads or row changes. It costs as much as the general log.",
                      }
                    auditUsers:
                      type: array
                      maxItems: 100
                      x-kubernetes-list-type: set
                      description: MySQL user names whose every statement is in the audit log, including row changes and reads. It requires audit.
                      items: { type: string, minLength: 1, maxLength: 32 }
                    values:
                      {
                        type: boolean,
                        default: false,
                        description: "If true, logged statements include their literal values, which exposes your data to anyone who can read the logs. Otherwise the values are replaced with placeholders.",
                      }
                    format:
                      {
                        type: string,
                        enum: [json, text],
                        description: "Log format. json writes one object per line. text prefixes each line with the log's name. Defaults to json if slow, general or audit is enabled.",
                      }
                networkPolicy:
                  type: object
                  description: >-
                    Creates a NetworkPolicy for the pods, which restricts the agents' port to members and the
                    controller. Disabled if unset.
                  properties:
                    enabled: { type: boolean, default: true, description: "If false, Porpoise does not create this resource." }
                    clients:
                      type: array
                      maxItems: 64
                      description: >-
                        Sources that may connect to MySQL, in the format of a NetworkPolicy's from field. Defaults to
                        all sources.
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        properties: &networkPeer
                          podSelector:
                            {
                              type: object,
                              x-kubernetes-preserve-unknown-fields: true,
                              description: "Selects pods by label.",
                            }
                          namespaceSelector:
                            {
                              type: object,
                              x-kubernetes-preserve-unknown-fields: true,
                              description: "Selects namespaces by label.",
                            }
                          ipBlock:
                            {
                              type: object,
                              x-kubernetes-preserve-unknown-fields: true,
                              description: "Selects IP address ranges.",
                            }
                    monitoring:
                      type: array
                      maxItems: 64
                      description: >-
                        Sources that may access the metrics and health port (8080). Defaults to all sources.
                      x-kubernetes-list-type: atomic
                      items: { type: object, properties: *networkPeer }
                    istioAmbient:
                      type: boolean
                      description: >-
                        Admits the tunnel (port 15008) and the health probes of Istio's ambient mode. Through the tunnel,
                        clients and listed monitoring sources can reach every port. Defaults to false.
                pdb:
                  type: object
                  default: {}
                  description: Settings of the PodDisruptionBudget.
                  properties:
                    maxUnavailable:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 9
                      default: 1
                      description: >-
                        Number of voters that may be evicted concurrently. It does not apply to clusters with fewer
                        than three voters, whose nodes could otherwise never be drained. 0 blocks all evictions,
                        regardless of cluster size.
                maintenance:
                  type: object
                  description: >-
                    Maintenance windows (windows), and a schedule that stops and starts the cluster (hours).
                  properties:
                    windows:
                      type: array
                      minItems: 1
                      maxItems: 8
                      description: >-
                        Maintenance windows. The cluster keeps running outside them. They delay agent updates unless
                        update.agent is now. Other work waits only with restarts: window, upgrade: patch, or an
                        operation's at: window.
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
                              description: "Start of the window in cron format. For example, 0 3 * * 0 is every Sunday at 03:00.",
                            }
                          duration:
                            {
                              type: string,
                              maxLength: 6,
                              description: "Length of the window, such as 2h.",
                              x-kubernetes-validations:
                                [
                                  {
                                    rule: "self.matches('^[1-9][0-9]{0,3}(m|h)$')",
                                    messageExpression: "'spec.maintenance.windows.duration: must be a whole number of m or h; got ' + self + '. Use a value such as 2h.'",
                                  },
                                ],
                            }
                          timeZone:
                            {
                              type: string,
                              minLength: 1,
                              maxLength: 64,
                              description: "Time zone of the schedule, such as Europe/Berlin. Defaults to UTC.",
                            }
                    hours:
                      type: array
                      minItems: 1
                      maxItems: 8
                      description: >-
                        The hours during which the cluster runs. It is stopped outside them, so use windows for
                        maintenance windows. The cluster is stopped when a period ends and started when the next
                        begins. A cluster that you start manually runs until a period next ends, and one that you stop
                        manually stays stopped. If unset, the cluster runs continuously.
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
                              description: "Start of the period in cron format. For example, 0 7 * * 1-5 is 07:00 from Monday to Friday.",
                            }
                          duration:
                            {
                              type: string,
                              maxLength: 6,
                              description: "Length of the period, such as 12h.",
                              x-kubernetes-validations:
                                [
                                  {
                                    rule: "self.matches('^[1-9][0-9]{0,3}(m|h)$')",
                                    messageExpression: "'spec.maintenance.hours.duration: must be a whole number of m or h; got ' + self + '. Use a value such as 12h.'",
                                  },
                                ],
                            }
                          timeZone:
                            {
                              type: string,
                              minLength: 1,
                              maxLength: 64,
                              description: "Time zone of the schedule, such as Europe/Berlin. Defaults to UTC.",
                            }
                    restarts:
                      {
                        type: string,
                        enum: [now, window],
                        default: now,
                        description: "When changes that require a restart are applied: immediately, or during one of the windows, which must then be set.",
                      }
                    upgrade:
                      {
                        type: string,
                        enum: [none, patch],
                        default: none,
                        description: "Set to patch to upgrade automatically to new patch versions of the same series during one of the windows, which must then be set. The versions come from the image catalog or from the Porpoise release.",
                      }
                stopped:
                  type: boolean
                  default: false
                  description: >-
                    If true, MySQL is shut down cleanly and all pods are removed. The volumes are kept. Set to false
                    to start the cluster again.
                readOnly:
                  type: boolean
                  default: false
                  description: >-
                    If true, clients can read but not write. Applying the change causes a switchover, or a pod restart
                    if there is only one instance.
                deletion:
                  type: object
                  default: {}
                  description: What happens when the MySQLCluster is deleted.
                  properties:
                    protect:
                      {
                        type: boolean,
                        default: false,
                        description: "If true, requests to delete the cluster are rejected. A cluster that was deleted while the webhook was unavailable keeps running.",
                      }
                    volumes:
                      type: string
                      enum: [retain, delete]
                      default: retain
                      description: >-
                        Whether the data volumes and password Secrets are retained when the cluster is deleted. If
                        they are, applying the same manifest again restores the cluster.
                    finalBackup:
                      {
                        type: boolean,
                        default: false,
                        description: "If true, a backup is taken when the cluster is deleted. The cluster keeps serving until the backup succeeds. The deletion then also waits without a time limit until the last commits are archived.",
                      }
                paused:
                  type: boolean
                  default: false
                  description: >-
                    If true, the controller stops reconciling the cluster. The agents keep running and still perform
                    failovers.
                allowedNamespaces:
                  type: array
                  maxItems: 256
                  description: >-
                    Other namespaces whose objects may refer to this cluster, or "*" for all. They are limited to
                    operations, backups, databases, and accounts with privileges on named databases (docs/security.md,
                    Cross-namespace access).
                  x-kubernetes-list-type: set
                  items: { type: string, minLength: 1, maxLength: 63 }
                trustedNamespaces:
                  type: array
                  maxItems: 256
                  description: >-
                    Other namespaces that have the same access as the cluster's own namespace, or "*" for all. In
                    addition to what allowedNamespaces permits, they may use global privileges, roles, adopt,
                    restores, replica clusters, clones, and operations that choose an image, reconfigure, promote,
                    skip a transaction or accept data loss.
                  x-kubernetes-list-type: set
                  items: { type: string, minLength: 1, maxLength: 63 }
                inheritedMetadata:
                  type: object
                  description: >-
                    Labels and annotations for all objects that Porpoise creates for this cluster. A change restarts
                    the pods. Secrets and volumes receive them only at creation.
                  properties:
                    labels:
                      {
                        type: object,
                        maxProperties: 64,
                        description: "Labels to add.",
                        additionalProperties: { type: string, maxLength: 63 },
                      }
                    annotations:
                      {
                        type: object,
                        maxProperties: 64,
                        description: "Annotations to add.",
                        additionalProperties: { type: string, maxLength: 65536 },
                      }
                acceptDifferences:
                  type: array
                  maxItems: 10
                  x-kubernetes-list-type: set
                  items: { type: string, enum: [missingCommits, options, rows, generatedValues, constraints, uncheckedSkips, definers, collations, definitions, plainFiles, all] }
                  description: >-
                    Ways in which the initial data may differ from the backup, SQL files or server that it comes from. Any
                    other known difference stops the bootstrap, and the message gives the value to set. It has no effect
                    once the cluster has its data.
                serverIdBase:
                  type: integer
                  format: int64
                  minimum: 1
                  maximum: 4294967000
                  description: >-
                    The server_id of instance 0. The other instances use consecutive values. Defaults to a value
                    derived from the cluster's UID. Immutable.
            status:
              type: object
              description: Observed state of the cluster. Read-only.
              # Flux and Helm (kstatus) treat an object without a status as healthy.
              default: { observedGeneration: -1 }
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
                  description: Current phase. The conditions give details.
                observedGeneration:
                  { type: integer, format: int64, description: "The metadata.generation that this status describes." }
                conditions:
                  type: array
                  maxItems: 32
                  description: Conditions of the cluster.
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
                          description: "Condition type, such as Ready, Available or FaultTolerant.",
                        }
                      status:
                        { type: string, enum: ["True", "False", Unknown], description: "Status of the condition: True, False or Unknown." }
                      reason: { type: string, maxLength: 64, description: "Machine-readable reason for the condition's status." }
                      message: { type: string, maxLength: 4096, description: "Human-readable explanation of the condition's status." }
                      lastTransitionTime:
                        { type: string, format: date-time, description: "Time at which the condition's status last changed." }
                      observedGeneration:
                        { type: integer, format: int64, description: "The metadata.generation that this condition describes." }
                instances:
                  {
                    type: integer,
                    format: int32,
                    description: "Current number of instances, counted in the same way as spec.instances.",
                  }
                ready:
                  {
                    type: string,
                    maxLength: 16,
                    description: "Ready instances / desired instances, such as 3/3.",
                  }
                selector:
                  { type: string, maxLength: 1024, description: Label selector of the instances' pods. }
                primary:
                  {
                    type: string,
                    maxLength: 64,
                    description: "Current primary instance, such as shop-0.",
                  }
                term:
                  {
                    type: integer,
                    format: int64,
                    description: "Election term of the current primary. It never decreases.",
                  }
                lag:
                  { type: string, maxLength: 16, description: "Replication lag of the slowest replica, such as 12ms." }
                commits:
                  {
                    type: string,
                    maxLength: 64,
                    description: "How commits are replicated, if not semi-synchronously: \"lossy: asynchronous replication\", or \"certified by the group\" with the number of writers in multi-primary mode. Absent with topology raft.",
                  }
                durability:
                  type: string
                  enum: [process, disk]
                  description: >-
                    The failover.durability that the agents are given. While an agent is too old to apply it, the
                    condition AgentsPatched is False.
                version: { type: string, maxLength: 64, description: "Running MySQL version." }
                image: { type: string, maxLength: 512, description: "Running MySQL image." }
                clusterId:
                  { type: string, maxLength: 36, description: UUID given to this cluster's data at creation. }
                backupFolder:
                  type: string
                  maxLength: 128
                  description: >-
                    Folder in each backup store that holds this cluster's backups and binary log archive. It is the
                    cluster ID, with a suffix if the cluster is a copy of another. Absent if the cluster has no store.
                formerClusterIds:
                  type: array
                  maxItems: 64
                  description: The 64 most recent previous cluster IDs. An in-place restore or a recovery from quorum loss assigns a new ID.
                  items: { type: string, maxLength: 36 }
                quorum:
                  type: object
                  description: State of the quorum.
                  properties:
                    voters: { type: integer, format: int32, description: "Number of voting members." }
                    needed: { type: integer, format: int32, description: "Number of votes required to elect a primary." }
                    alive: { type: integer, format: int32, description: "Number of reachable voting members." }
                needsRecovery: { type: boolean, description: "True if there is no primary, and the members that respond cannot elect one." }
                keyRotation:
                  type: object
                  description: State of the latest rotation of the key in spec.encryption.
                  properties:
                    changedAt: { type: string, format: date-time, description: "When an instance last switched to a new key." }
                    pending:
                      type: array
                      maxItems: 64
                      items: { type: string }
                      description: Instances that have not confirmed the new key, and may still need the previous one.
                nextStep:
                  type: object
                  description: What to do next about members that do not recover automatically. Absent if there is nothing to do but wait.
                  required: [message, command]
                  properties:
                    message: { type: string, maxLength: 2048, description: "What the command does, and which data it would discard." }
                    command: { type: string, maxLength: 2048, description: "The complete command line." }
                    rebuilds: { type: string, maxLength: 64, description: "The member, if the command requests its rebuild." }
                remedies:
                  type: array
                  maxItems: 32
                  description: What to do about the conditions whose remedy depends on the members' state, unless nextStep applies.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [condition]
                  items:
                    type: object
                    required: [condition, action]
                    properties:
                      condition: { type: string, maxLength: 64, description: "Type of the condition." }
                      action: { type: string, maxLength: 2048, description: "What to do, with any command." }
                members:
                  type: array
                  maxItems: 64
                  description: State of each member, as reported by its agent.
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
                          description: "Current role of the member.",
                        }
                      ready: { type: boolean, description: "Whether the member is ready to serve clients." }
                      phase: { type: string, maxLength: 256, description: "What the member is doing or waiting for." }
                      assessment:
                        type: object
                        description: What the member can do for the cluster. Admission, operations and conditions rely on it.
                        required: [state, canVote, canAcknowledge, canTakeOver, canDonate]
                        properties:
                          state:
                            type: string
                            enum: [Healthy, CatchingUp, Detached, Starting, Cloning, Empty, ApplierStopped, Diverged, Corrupt, StartFailed, Full, Fenced, Unreachable]
                            description: The member's most serious problem, or Healthy.
                          problem: { type: string, maxLength: 1024, description: "Why the member is not healthy, with MySQL's error if its applier has stopped." }
                          canVote: { type: boolean, description: "Whether the member can vote in an election." }
                          canAcknowledge: { type: boolean, description: "Whether the member can store and acknowledge commits." }
                          canTakeOver: { type: boolean, description: "Whether the member is fit to be the primary." }
                          canDonate: { type: boolean, description: "Whether the member is fit to be the donor of a clone." }
                          elected: { type: boolean, description: "True for the elected primary, even if it does not accept writes yet." }
                          outsideQuorum: { type: boolean, description: "True for a voter that has not joined, does not respond to the primary, or has a missing or terminating pod." }
                          joiningSince: { type: string, format: date-time, description: "Time since which the member has been Starting or Detached under an elected primary." }
                          corruptSince: { type: string, format: date-time, description: "Time at which the member's data was found to be corrupt." }
                          rebuildsInPlace: { type: boolean, description: "True if the member can be cloned onto its current volume." }
                          uniqueCommits:
                            type: string
                            enum: [Errant, Asynchronous, QuorumRecovery]
                            description: Why the member may hold commits that no other member has. Kept until it rejoins or is rebuilt with acceptLoss.
                      corruptTables:
                        type: array
                        maxItems: 16
                        description: Present if the member has corrupt pages, and empty if their tables are unknown.
                        items: { type: string, maxLength: 256 }
                      rebuilding: { type: boolean, description: "True while a MySQLOperation is rebuilding the member, or is queued to do so." }
                      silentSince:
                        {
                          type: string,
                          format: date-time,
                          description: "Time since which the member has been unreachable. Omitted while it responds.",
                        }
                      lag: { type: string, maxLength: 16, description: "Replication lag, such as 12ms." }
                      executed: { type: string, maxLength: 65536, description: "The member's executed GTID set." }
                      errant:
                        {
                          type: string,
                          maxLength: 65536,
                          description: "Errant transactions: GTIDs that no other member has. Normally empty.",
                        }
                      zone:
                        {
                          type: string,
                          maxLength: 63,
                          description: "Zone of the member's node, if Kubernetes exposes it to pods.",
                        }
                      node: { type: string, maxLength: 253, description: "Node on which the member runs." }
                      architecture: { type: string, maxLength: 63, description: "CPU architecture of that node." }
                      requiredArchitecture:
                        {
                          type: string,
                          maxLength: 63,
                          description: "CPU architecture on which the member is scheduled until it has been cloned.",
                        }
                      disk:
                        type: object
                        description: Usage of the data volume.
                        properties:
                          free: { type: string, maxLength: 20, description: "Free space, such as 8Gi." }
                          total: { type: string, maxLength: 20, description: "Size, such as 10Gi." }
                      restartingSince:
                        type: string
                        format: date-time
                        description: Start of a planned restart. Absent once the member is healthy again.
                      lastEnd:
                        type: object
                        description: The last unexpected exit of mysqld, such as a crash or an OOM kill.
                        properties:
                          at: { type: string, maxLength: 40, description: "Time at which the exit occurred or was detected." }
                          reason: { type: string, maxLength: 64, description: "OutOfMemory after an OOM kill. Otherwise absent." }
                          suspect:
                            type: object
                            description: The client that probably caused an OOM kill. Absent if no session stood out.
                            properties:
                              account: { type: string, maxLength: 128, description: "User name of the account." }
                              digest: { type: string, maxLength: 64, description: "Digest of the running statement. Absent if the session was idle." }
                              statement: { type: string, maxLength: 256, description: "Start of the statement, without its literal values." }
                          how:
                            {
                              type: string,
                              maxLength: 256,
                              description: "How mysqld exited: by a signal, with an exit code, or together with its container.",
                            }
                          errors:
                            {
                              type: array,
                              maxItems: 5,
                              description: "The last errors that MySQL logged before the exit.",
                              x-kubernetes-list-type: atomic,
                              items: { type: string, maxLength: 512 },
                            }
                      volumeDeleted:
                        {
                          type: boolean,
                          description: "True if the member's volume is marked for deletion. The volume is removed when the pod is deleted.",
                        }
                      revision:
                        { type: string, maxLength: 64, description: "Pod template revision that the member runs." }
                replacements:
                  type: array
                  maxItems: 64
                  description: The unresponsive or corrupt members that spec.failover.replaceAfter applies to.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name, reason, message]
                    properties:
                      name: { type: string, maxLength: 64, description: "Name of the instance, such as shop-0." }
                      reason:
                        type: string
                        maxLength: 64
                        description: Waiting, Removing or Rebuilding. Any other value is the reason why the member is not replaced.
                      message: { type: string, maxLength: 1024, description: "The progress, or the cause and the action to take." }
                      donor: { type: string, maxLength: 64, description: "The verified instance from which a corrupt member is cloned." }
                volumes:
                  type: array
                  maxItems: 576
                  description: Desired and actual size of each instance volume.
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
                          description: "Name of the PersistentVolumeClaim, such as data-shop-0-0.",
                        }
                      instance: { type: string, maxLength: 64, description: "Instance that uses the volume." }
                      wanted:
                        {
                          type: string,
                          maxLength: 32,
                          description: "Size that the volume should have, as determined by the spec, autoGrow or a manual expansion.",
                        }
                      has: { type: string, maxLength: 32, description: "Current capacity of the volume." }
                      storageClass: { type: string, maxLength: 253, description: "StorageClass of the volume." }
                      waitsFor:
                        {
                          type: string,
                          maxLength: 512,
                          description: "What the volume's expansion or replacement is waiting for. Omitted when the volume is up to date.",
                        }
                      since: { type: string, format: date-time, description: "Time at which the wait began." }
                rollout:
                  type: object
                  description: Progress of the rolling update.
                  properties:
                    revision:
                      {
                        type: string,
                        maxLength: 64,
                        description: "Desired pod template revision.",
                      }
                    updated: { type: integer, format: int32, description: "Number of instances that run the desired revision." }
                    total: { type: integer, format: int32, description: "Total number of instances." }
                    since:
                      {
                        type: string,
                        format: date-time,
                        description: "Time at which the change being rolled out was first observed. Omitted when no restart is pending.",
                      }
                    waitingFor:
                      {
                        type: string,
                        maxLength: 512,
                        description: "What the next restart is waiting for. Omitted when no restart is pending.",
                      }
                pending:
                  type: array
                  maxItems: 64
                  description: >-
                    Spec changes that have not been applied yet, and what they are waiting for. Omitted when there are
                    none.
                  x-kubernetes-list-type: atomic
                  items: { type: string, maxLength: 512 }
                endpoints:
                  type: object
                  description: Client endpoints, as host:port.
                  properties:
                    service:
                      {
                        type: string,
                        maxLength: 300,
                        description: "Read-write endpoint of the Service that has the cluster's name.",
                      }
                    primary: { type: string, maxLength: 300, description: "Read-write endpoint of the primary." }
                    replicas: { type: string, maxLength: 300, description: "Read-only endpoint of the replicas." }
                    binlog: { type: string, maxLength: 300, description: "Endpoint for CDC clients and external replicas." }
                binlogAccounts:
                  type: object
                  description: Accounts that can read the binary log, with topology raft. Each list has up to 100 entries.
                  properties:
                    gateway:
                      type: array
                      maxItems: 100
                      x-kubernetes-list-type: atomic
                      description: Users that read it through the binlog Service.
                      items: { type: string, maxLength: 32 }
                    direct:
                      type: array
                      maxItems: 100
                      x-kubernetes-list-type: atomic
                      description: Accounts that can read it directly, and so can receive transactions that a failover discards.
                      items:
                        type: object
                        required: [user, host, reason]
                        properties:
                          user: { type: string, maxLength: 32, description: User name of the account. }
                          host: { type: string, maxLength: 255, description: Host of the account. }
                          reason:
                            type: string
                            enum: [Declared, Retained, CreatedWithSql]
                            description: >-
                              Why the account has direct access. Retained means that it already had it, as after an
                              upgrade, and that a consumer may depend on it.
                binlogService:
                  type: object
                  description: State of the pods behind the binlog Service. Omitted if the Service is disabled.
                  properties:
                    instances: { type: integer, format: int32, description: "Desired number of gateway pods." }
                    ready: { type: integer, format: int32, description: "Number of ready gateway pods." }
                    message: { type: string, maxLength: 1024, description: "Why a gateway pod cannot serve clients." }
                proxy:
                  type: object
                  description: State of the proxy pods. Omitted if no proxy is configured.
                  properties:
                    instances: { type: integer, format: int32, description: "Desired number of proxy pods." }
                    ready: { type: integer, format: int32, description: "Number of ready proxy pods." }
                    routing:
                      type: string
                      enum: [PreferSameNode, Local, Cluster]
                      description: >-
                        How the Service <cluster>-proxy chooses a proxy. Cluster means that clients may reach a proxy
                        on any node. Reported only with placement perNode.
                secrets:
                  type: object
                  description: Names of the Secrets with credentials and certificates.
                  properties:
                    app: { type: string, maxLength: 253, description: "Secret with the application's credentials." }
                    root: { type: string, maxLength: 253, description: "Secret with the root credentials." }
                    ca:
                      { type: string, maxLength: 253, description: "Secret with the CA certificate that clients should trust." }
                unavailableSince:
                  type: string
                  format: date-time
                  description: Time at which the controller first saw that the cluster has no primary. Absent while it has one.
                slowDisks:
                  type: array
                  maxItems: 16
                  description: The latest automatic switchover away from each instance whose disk was slow, newest first.
                  items:
                    type: object
                    required: [instance, at, term, operationsPerSecond, bytesPerSecond]
                    properties:
                      instance: { type: string, maxLength: 64, description: The primary whose disk was slow. }
                      at: { type: string, format: date-time, description: Time at which the attempt began. }
                      term: { type: integer, format: int64, description: The term of that primary. }
                      operationsPerSecond:
                        { type: integer, format: int64, description: Reads and writes that the slow disk completed. }
                      bytesPerSecond: { type: integer, format: int64, description: Bytes that the slow disk transferred. }
                lastFailover:
                  type: object
                  description: The most recent failover or switchover.
                  properties:
                    at: { type: string, format: date-time, description: "Time at which the primary changed." }
                    from:
                      type: string
                      maxLength: 64
                      description: The last primary that accepted writes. It may be the same instance as the new one.
                    to: { type: string, maxLength: 64, description: The new primary. }
                    reason: { type: string, maxLength: 64, description: "Cause of the change, such as mysqld-died." }
                    outage:
                      {
                        type: string,
                        maxLength: 16,
                        description: "Time for which no primary accepted writes, such as 640ms.",
                      }
                    outageIsMinimum:
                      type: boolean
                      description: True if the start of the outage was not observed, so that it may have been longer.
                    discarded:
                      {
                        type: string,
                        maxLength: 65536,
                        description: GTIDs of the old primary that were never acknowledged and were removed.,
                      }
                lastSwitchover:
                  type: object
                  description: The most recent switchover whose write downtime was measured. Plans use it as their estimate.
                  properties:
                    at: { type: string, format: date-time, description: "Time at which the primary changed." }
                    outage:
                      type: string
                      maxLength: 16
                      description: Time for which no primary accepted writes, such as 120ms.
                backup:
                  type: object
                  description: Last backup and point-in-time recovery window.
                  properties:
                    last: { type: string, format: date-time, description: "Completion time of the last successful backup." }
                    restorableFrom:
                      {
                        type: string,
                        format: date-time,
                        description: "Earliest restorable point in time.",
                      }
                    restorableTo:
                      {
                        type: string,
                        format: date-time,
                        description: "Latest restorable point in time.",
                      }
                    archiveLag:
                      {
                        type: string,
                        maxLength: 16,
                        description: "Lag of the binary log archive, such as 12s.",
                      }
                    archived:
                      type: object
                      description: The archive's position, updated every five minutes, or more often while disk space is low.
                      properties:
                        gtids: { type: string, maxLength: 65536, description: "Transactions that instances may purge early." }
                        time: { type: string, format: date-time, description: "Time at which this position was recorded." }
                    keepingLogs:
                      type: array
                      maxItems: 64
                      description: >-
                        Instances that have suspended binary log purging because the logs have not been archived yet.
                      x-kubernetes-list-type: set
                      items: { type: string, maxLength: 64 }
                    formerWindows:
                      type: array
                      maxItems: 8
                      description: >-
                        Recovery windows of the histories that the cluster has left, as in a restore or a revert,
                        oldest first. They can be restored for as long as their backups exist.
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        required: [folder, to, endTime]
                        properties:
                          folder: { type: string, maxLength: 64, description: Folder of the history in the store. }
                          from: { type: string, format: date-time, description: Earliest restorable point in time. }
                          to: { type: string, format: date-time, description: Last time that was reported as archived. }
                          endTime: { type: string, format: date-time, description: When the cluster left the history. }
                    timelineEnds:
                      type: array
                      maxItems: 32
                      description: >-
                        Last archived times of the timelines that have ended, oldest first. The history of a backup
                        that began between such a time and the next timeline's start is unknown, so that backup does
                        not replace an earlier one.
                      x-kubernetes-list-type: atomic
                      items: { type: string, format: date-time }
                    timelineStarts:
                      type: array
                      maxItems: 32
                      description: >-
                        Start times of the archive's latest timelines after the first, oldest first. A backup that
                        began before the last of these times does not contain the current data.
                      x-kubernetes-list-type: atomic
                      items: { type: string, format: date-time }
                    pageChecks:
                      type: array
                      maxItems: 64
                      description: The last page verification of each member's current data by a backup.
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [instance]
                      items:
                        type: object
                        required: [instance, serverUuid, startTime, passed]
                        properties:
                          instance: { type: string, maxLength: 64, description: "Instance that was backed up." }
                          serverUuid: { type: string, maxLength: 64, description: "The instance's server UUID, which a clone changes." }
                          startTime: { type: string, format: date-time, description: "Start time of the backup." }
                          passed: { type: boolean, description: "Whether every page was intact." }
                          suspectPage:
                            type: object
                            description: The page that failed. The member is marked as corrupt if it stores the same bytes.
                            required: [space, file, offset, length, sha256]
                            properties:
                              space: { type: integer, format: int64, description: "ID of the tablespace." }
                              file: { type: string, maxLength: 1024, description: "Path in the data directory." }
                              offset: { type: integer, format: int64, description: "Position in the file, in bytes." }
                              length: { type: integer, description: "Size of the page, in bytes." }
                              sha256: { type: string, maxLength: 64, description: "Digest of the damaged page." }
                    noSnapshots:
                      type: object
                      description: >-
                        Set if the storage driver rejected a snapshot of a volume in use. Backups with method snapshot
                        then fall back to clone.
                      properties:
                        storageClass:
                          {
                            type: string,
                            maxLength: 253,
                            description: "The affected StorageClass. Empty for volumes without a class.",
                          }
                        since:
                          {
                            type: string,
                            format: date-time,
                            description: "Time at which the snapshot was rejected. Snapshots are tried again after 30 days.",
                          }
                bootstrapError:
                  type: string
                  maxLength: 3000
                  description: Error of the last failed attempt to restore, clone or initialise the data of a new cluster. Removed when an attempt succeeds.
                heldEvents:
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: atomic
                  description: Scheduled events that restores have disabled and that have not been released.
                  items:
                    type: object
                    required: [hold, count, examples]
                    properties:
                      hold: { type: string, maxLength: 16, description: "Identifies the restore in the annotation porpoise.dev/release-events." }
                      count: { type: integer, description: "Number of events." }
                      examples: { type: array, maxItems: 10, items: { type: string, maxLength: 129 }, description: "The first events, as database.event." }
                lockedAccounts:
                  type: array
                  maxItems: 100
                  x-kubernetes-list-type: atomic
                  description: >-
                    Accounts that came with restored or cloned data and are still locked, because the source may have
                    withdrawn them. A MySQLUser with the same user name takes such an account over.
                  items:
                    type: object
                    required: [user, host]
                    properties:
                      user: { type: string, maxLength: 32, description: "User name." }
                      host: { type: string, maxLength: 255, description: "Host part of the account." }
                      formerOwner: { type: string, maxLength: 320, description: "MySQLUser that owned the account in the source cluster, as namespace/name. Absent for an account that no MySQLUser owned." }
                restored:
                  type: object
                  description: The backup from which the cluster was bootstrapped, if any.
                  properties:
                    backup: { type: string, maxLength: 253, description: Name of the MySQLBackup. }
                    path: { type: string, maxLength: 1024, description: "Path of the backup in its store." }
                    warnings: { type: array, maxItems: 16, items: { type: string, maxLength: 4096 }, description: "How the restored data differs from the original, and what else needs attention." }
                    time:
                      {
                        type: string,
                        format: date-time,
                        description: "Point in time of the restored data: the commit time of the last transaction or, if that is unknown, the time of the backup.",
                      }
                    to:
                      {
                        type: string,
                        format: date-time,
                        description: "Commit time of the last restored transaction, if the archive records it.",
                      }
                    gtid: { type: string, maxLength: 65536, description: "GTID set of the restored data." }
                    accounts:
                      type: array
                      maxItems: 128
                      x-kubernetes-list-type: atomic
                      description: >-
                        Accounts that were created in SQL and could log in with their previous passwords after the
                        restore, such as report@%. Only a restore to the latest transaction leaves them unlocked.
                      items: { type: string, maxLength: 320 }
                tls:
                  type: object
                  description: The certificate that MySQL presents.
                  properties:
                    issuer: { type: string, maxLength: 512, description: "Issuer of the certificate." }
                    notAfter: { type: string, format: date-time, description: "Expiry time of the certificate." }
                remoteReplicaClusters:
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: atomic
                  description: >-
                    Known replica clusters in other Kubernetes clusters, including disconnected ones. An upgrade to a
                    new series waits for them.
                  items:
                    type: object
                    required: [clusterId]
                    properties:
                      clusterId: { type: string, maxLength: 36, description: "ID of the replica cluster." }
                      name: { type: string, maxLength: 127, description: "Its namespace and name." }
                      series:
                        type: string
                        maxLength: 16
                        description: MySQL series that it last reported. Absent if it has never connected.
                      absentSince:
                        type: string
                        format: date-time
                        description: Time at which it disconnected. Binary logs are kept for it for one expiry period from then.
                      applied:
                        type: object
                        description: Its last reported position. Later binary logs are not purged to free space.
                        properties:
                          gtids: { type: string, maxLength: 65536, description: "Transactions that it has applied." }
                          time: { type: string, format: date-time, description: "Time at which this position was recorded." }
                linkAccount:
                  type: string
                  maxLength: 32
                  description: >-
                    MySQL account with which replica clusters and clones read this cluster.
                access:
                  type: object
                  description: Access to clusters in other namespaces.
                  properties:
                    approvals:
                      type: array
                      maxItems: 32
                      description: >-
                        Clusters that this cluster was approved to replicate from or clone. An approval that has been
                        used ends permanently when the source stops listing this namespace, or is replaced.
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
                            description: The user who could edit both clusters, if recorded.
                          approvedAt:
                            type: string
                            format: date-time
                            description: Time of the approval, if recorded.
                          clusterId:
                            type: string
                            maxLength: 64
                            description: ID of the other cluster when the approval was first used. Absent until then.
                          replaced:
                            type: boolean
                            description: The approval has ended, because an unrelated cluster has taken the other cluster's name.
                          grants:
                            type: array
                            maxItems: 2
                            description: Which of the two clusters have allowed the other's namespace under this approval.
                            items:
                              type: object
                              required: [by]
                              properties:
                                by:
                                  type: string
                                  maxLength: 128
                                  description: Namespace and name of the cluster that gives access to its data.
                                listedSince:
                                  type: string
                                  maxLength: 64
                                  description: When that cluster listed the namespace. Absent if it has always listed it, or the time is unknown.
                                revoked:
                                  type: boolean
                                  description: That cluster has stopped listing the namespace, so access to it needs a new approval.
                replicaOf:
                  type: object
                  description: State of replication from the source cluster.
                  properties:
                    state:
                      type: string
                      maxLength: 64
                      description: >-
                        Replication state: Waiting, CatchingUp, Following or Stalled; HandingOver during a planned
                        promotion; Writing until this cluster has been demoted; Returning while it rejoins after a
                        forced promotion of the other cluster.
                    source:
                      {
                        type: string,
                        maxLength: 128,
                        description: "The replication source: namespace/name for a cluster (such as dc1/shop), host:port for an external server, or ID@location for a cluster in another Kubernetes cluster.",
                      }
                    lag: { type: string, maxLength: 16, description: "Replication lag, such as 12ms." }
                    message:
                      {
                        type: string,
                        maxLength: 1024,
                        description: "What replication is waiting for, and any action required.",
                      }
                    secrets:
                      {
                        type: string,
                        maxLength: 1024,
                        description: "Secrets that differ from the source cluster's, and the effect on a promotion.",
                      }
                    givenUp:
                      {
                        type: string,
                        maxLength: 1024,
                        description: "Transactions that this cluster discarded in order to rejoin after a forced promotion of the other cluster, and where they are saved.",
                      }
                effective:
                  type: object
                  maxProperties: 512
                  description: Effective [mysqld] options, including those from config.
                  additionalProperties: { type: string, maxLength: 65536 }
