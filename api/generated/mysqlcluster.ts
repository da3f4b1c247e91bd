// Generated from crds/mysqlcluster.yaml by `npm run generate`. Do not edit.

export interface MySQLClusterSpecImagePullSecretsItem {
  /** Name of the Secret. */
  readonly name: string;
}

/** Resource requests of each instance. */
export interface MySQLClusterSpecResourcesRequests {
  /** CPU cores, such as 4 or 500m. Default: "500m". */
  readonly cpu?: number | string;
  /** Memory, such as 16Gi. Default: "1Gi". */
  readonly memory?: number | string;
  /** Ephemeral storage on the node, such as 2Gi. MySQL's temporary files are on the data volume. */
  readonly "ephemeral-storage"?: number | string;
}

/** Resource limits of each instance. Set the memory limit equal to the request for predictable behaviour. */
export interface MySQLClusterSpecResourcesLimits {
  /** CPU cores, such as 4 or 500m. A CPU limit is not recommended, because throttling slows down the primary. */
  readonly cpu?: number | string;
  /** Memory, such as 16Gi. */
  readonly memory?: number | string;
  /** Ephemeral storage on the node, such as 2Gi. MySQL's temporary files are on the data volume. */
  readonly "ephemeral-storage"?: number | string;
}

/** CPU and memory of each MySQL container. The buffer pool is sized from the memory limit, or from the request if there is no limit. On Kubernetes 1.33 or later, pods are resized in place where possible. Otherwise a change causes a rolling restart, with the primary last. */
export interface MySQLClusterSpecResources {
  /** Resource requests of each instance. */
  readonly requests?: MySQLClusterSpecResourcesRequests;
  /** Resource limits of each instance. Set the memory limit equal to the request for predictable behaviour. */
  readonly limits?: MySQLClusterSpecResourcesLimits;
}

/** Expands each volume automatically before it fills up, even while the cluster is paused. storage.size is not modified. */
export interface MySQLClusterSpecStorageAutoGrow {
  /** Set to false to disable automatic expansion. Default: true. */
  readonly enabled?: boolean;
  /** Volume usage that triggers an expansion, such as 80%. Default: "80%". */
  readonly at?: string;
  /** Minimum increase per expansion, as a percentage or a size, such as 20% or 50Gi. Default: "20%". */
  readonly by?: string;
  /** Maximum volume size, such as 2Ti. */
  readonly max: string;
}

/** Stores the data in an emptyDir volume, on the node's disk or in memory, instead of a PersistentVolumeClaim. The data is deleted with the pod, and a new pod clones it from another instance. Immutable. */
export interface MySQLClusterSpecStorageEmptyDir {
  /** Set to Memory to store the data in memory. The data counts towards the container's memory limit. */
  readonly medium?: "" | "Memory";
  /** Maximum size of the data in memory, such as 2Gi. Required with medium Memory and not allowed otherwise. */
  readonly sizeLimit?: string;
}

/** VolumeSnapshot of a MySQL data volume from which the first instance's volume is created. The other instances clone the first. It cannot be combined with emptyDir. Immutable. */
export interface MySQLClusterSpecStorageDataSource {
  /** Kind of the source. Default: "VolumeSnapshot". */
  readonly kind?: "VolumeSnapshot";
  /** Name of the VolumeSnapshot. */
  readonly name: string;
}

export interface MySQLClusterSpecStorageExtraItem {
  /** Name of the volume. The claim of instance shop-0 is named <name>-shop-0-0. */
  readonly name: string;
  /** Size of the volume, such as 20Gi. It can only be increased. */
  readonly size: number | string;
  /** StorageClass of the volume. Defaults to the default StorageClass. Immutable. */
  readonly storageClass?: string;
  /** Mount path in the MySQL container, such as /logs. */
  readonly mountPath: string;
}

/** The data volume of each instance. */
export interface MySQLClusterSpecStorage {
  /** Size of each volume. Volumes are expanded online if their StorageClass allows it. A smaller size requires the annotation porpoise.dev/allow: shrink, and rebuilds the instances. Default: "10Gi". */
  readonly size?: number | string;
  /** StorageClass of the volumes. Defaults to the default StorageClass. A change replaces the instances' volumes one at a time. */
  readonly storageClass?: string;
  /** Access modes of the volumes. Immutable. Default: ["ReadWriteOnce"]. */
  readonly accessModes?: readonly ("ReadWriteOnce" | "ReadWriteOncePod")[];
  /** Whether an instance's volume is retained or deleted on scale-in. A retained volume is reused on a later scale-out. Default: "retain". */
  readonly scaleIn?: "retain" | "delete";
  /** Expands each volume automatically before it fills up, even while the cluster is paused. storage.size is not modified. */
  readonly autoGrow?: MySQLClusterSpecStorageAutoGrow;
  /** Stores the data in an emptyDir volume, on the node's disk or in memory, instead of a PersistentVolumeClaim. The data is deleted with the pod, and a new pod clones it from another instance. Immutable. */
  readonly emptyDir?: MySQLClusterSpecStorageEmptyDir;
  /** VolumeSnapshot of a MySQL data volume from which the first instance's volume is created. The other instances clone the first. It cannot be combined with emptyDir. Immutable. */
  readonly dataSource?: MySQLClusterSpecStorageDataSource;
  /** Additional volumes for each instance, for example for logs or temporary files. A change causes a rolling restart. */
  readonly extra?: readonly MySQLClusterSpecStorageExtraItem[];
}

export interface MySQLClusterSpecConfigFromItem {
  /** Name of a ConfigMap in the same namespace. */
  readonly configMap?: string;
  /** Name of a Secret in the same namespace, instead of configMap. */
  readonly secret?: string;
  /** Key to read. Defaults to all keys, in alphabetical order. */
  readonly key?: string;
}

/** Failure detection and failover settings. */
export interface MySQLClusterSpecFailover {
  /** Interval between the primary's heartbeats. Increase it for networks that span regions. Default: "150ms". */
  readonly heartbeat?: string;
  /** Time without a heartbeat after which the replicas elect a new primary. It must be at least 4 heartbeat intervals. Default: "1s". */
  readonly electionTimeout?: string;
  /** Set to false to disable automatic failover. The primary then changes only by a switchover, which also follows the deletion of its pod or a crash of its mysqld. Group Replication always fails over automatically. Default: true. */
  readonly auto?: boolean;
  /** Delay added to each commit while a voting replica lags by more than 500 ms, so that it can catch up. 0ms disables write throttling. If unset, write throughput is reduced by up to half, for at most 30 s after a voter rejoins. Not available with topology group. */
  readonly catchUpDelay?: string;
  /** How long the primary keeps serving while its node is being drained, so that the switchover happens after other pods have moved. Defaults to 15s. Set 0s if a drained node can disappear within a minute. Not available with topology group. */
  readonly drainDelay?: string;
  /** When a replica acknowledges a commit. With disk, it first flushes the transaction to its disk. With process, it does not, which is faster; but if all pods are killed or lose power and the primary's volume is then lost, the latest commits are lost and the cluster needs a recovery. A change restarts nothing. It has no effect with topology group. Default: "disk". */
  readonly durability?: "process" | "disk";
  /** What to do with a replica that has errant transactions. quarantine keeps it out of service until an administrator acts. rebuild clones it from another instance, provided that the errant transactions can be saved in /data/discarded and two other instances hold the data. Default: "quarantine". */
  readonly onDivergence?: "quarantine" | "rebuild";
  /** Enables automatic replacement. A member gets a new volume and pod once its node has been lost for this time, or once its data is corrupt and a backup has verified a donor. Its old volume is deleted. By default, members are replaced only on request. With topology group, corrupt members are not replaced. */
  readonly replaceAfter?: string;
  /** Makes each commit wait for an acknowledgement from outside the primary's zone, so that losing a zone loses no commit. While no other zone is available, preferred allows writes and required blocks them. Requires topology raft. */
  readonly zones?: "preferred" | "required";
  /** With topology async: how long to wait for a failed primary to return with its latest commits before failing over. Default: "0s". */
  readonly wait?: string;
}

/** Group Replication settings. Requires topology group. */
export interface MySQLClusterSpecGroup {
  /** If true, every member accepts writes. Conflicting transactions fail at commit. Default: false. */
  readonly multiPrimary?: boolean;
  /** With multiPrimary: whether the Service <cluster>-primary routes to all members, or to one member, which avoids conflicts. Default: "one". */
  readonly writers?: "all" | "one";
  /** Value of group_replication_consistency, which determines whether reads can be stale. Defaults to the MySQL default. */
  readonly consistency?: "eventual" | "beforeOnPrimaryFailover" | "before" | "after" | "beforeAndAfter";
}

/** The Service <cluster>-primary, for writes. */
export interface MySQLClusterSpecServicesPrimary {
  /** Type of the Service. Default: "ClusterIP". */
  readonly type?: "ClusterIP" | "NodePort" | "LoadBalancer";
  /** Annotations added to the Service, for example to configure a load balancer. */
  readonly annotations?: Readonly<Record<string, string>>;
  /** Labels added to the Service. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Service port for the MySQL protocol. Defaults to 3306. */
  readonly port?: number;
  /** Node port, for types NodePort and LoadBalancer. If unset, Kubernetes allocates one. */
  readonly nodePort?: number;
  /** Load balancer implementation that handles the Service, for type LoadBalancer. */
  readonly loadBalancerClass?: string;
  /** Client networks that may connect, such as 10.0.0.0/8, for type LoadBalancer. Defaults to all networks. */
  readonly sourceRanges?: readonly string[];
  /** Local preserves the client's IP address and routes only to pods on the node that received the connection. */
  readonly externalTrafficPolicy?: "Cluster" | "Local";
  /** Local routes only to pods on the client's node. */
  readonly internalTrafficPolicy?: "Cluster" | "Local";
  /** Whether the Service is single-stack or dual-stack. */
  readonly ipFamilyPolicy?: "SingleStack" | "PreferDualStack" | "RequireDualStack";
  /** IP families of the Service: IPv4, IPv6 or both. The first entry is immutable. If unset, Kubernetes chooses. */
  readonly ipFamilies?: readonly ("IPv4" | "IPv6")[];
}

/** Creates one Service per instance, named <cluster>-<n>, for clients that need a specific instance. Disabled if unset. */
export interface MySQLClusterSpecServicesInstances {
  /** If false, Porpoise does not create this resource. Default: true. */
  readonly enabled?: boolean;
  /** Type of the Service. Default: "ClusterIP". */
  readonly type?: "ClusterIP" | "NodePort" | "LoadBalancer";
  /** Annotations added to the Service, for example to configure a load balancer. */
  readonly annotations?: Readonly<Record<string, string>>;
  /** Labels added to the Service. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Service port for the MySQL protocol. Defaults to 3306. */
  readonly port?: number;
  /** Load balancer implementation that handles the Service, for type LoadBalancer. */
  readonly loadBalancerClass?: string;
  /** Client networks that may connect, such as 10.0.0.0/8, for type LoadBalancer. Defaults to all networks. */
  readonly sourceRanges?: readonly string[];
  /** Local preserves the client's IP address and routes only to pods on the node that received the connection. */
  readonly externalTrafficPolicy?: "Cluster" | "Local";
  /** Local routes only to pods on the client's node. */
  readonly internalTrafficPolicy?: "Cluster" | "Local";
  /** Whether the Service is single-stack or dual-stack. */
  readonly ipFamilyPolicy?: "SingleStack" | "PreferDualStack" | "RequireDualStack";
  /** IP families of the Service: IPv4, IPv6 or both. The first entry is immutable. If unset, Kubernetes chooses. */
  readonly ipFamilies?: readonly ("IPv4" | "IPv6")[];
}

/** Creates the Service <cluster>-binlog for CDC clients and external replicas. It delivers only transactions that a quorum has committed. If unset, it exists while a MySQLUser needs it. See docs/cdc.md. */
export interface MySQLClusterSpecServicesBinlog {
  /** If false, there is no gateway, and MySQLUsers read the binary log directly. Default: true. */
  readonly enabled?: boolean;
  /** Number of gateway pods. Default: 2. */
  readonly instances?: number;
  /** Type of the Service. Default: "ClusterIP". */
  readonly type?: "ClusterIP" | "NodePort" | "LoadBalancer";
  /** Annotations added to the Service, for example to configure a load balancer. */
  readonly annotations?: Readonly<Record<string, string>>;
  /** Labels added to the Service. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Service port for the MySQL protocol. Defaults to 3306. */
  readonly port?: number;
  /** Node port, for types NodePort and LoadBalancer. If unset, Kubernetes allocates one. */
  readonly nodePort?: number;
  /** Load balancer implementation that handles the Service, for type LoadBalancer. */
  readonly loadBalancerClass?: string;
  /** Client networks that may connect, such as 10.0.0.0/8, for type LoadBalancer. Defaults to all networks. */
  readonly sourceRanges?: readonly string[];
  /** Local preserves the client's IP address and routes only to pods on the node that received the connection. */
  readonly externalTrafficPolicy?: "Cluster" | "Local";
  /** Local routes only to pods on the client's node. */
  readonly internalTrafficPolicy?: "Cluster" | "Local";
  /** Whether the Service is single-stack or dual-stack. */
  readonly ipFamilyPolicy?: "SingleStack" | "PreferDualStack" | "RequireDualStack";
  /** IP families of the Service: IPv4, IPv6 or both. The first entry is immutable. If unset, Kubernetes chooses. */
  readonly ipFamilies?: readonly ("IPv4" | "IPv6")[];
}

/** The Service <cluster>-replicas, for reads. */
export interface MySQLClusterSpecServicesReplicas {
  /** Type of the Service. Default: "ClusterIP". */
  readonly type?: "ClusterIP" | "NodePort" | "LoadBalancer";
  /** Annotations added to the Service, for example to configure a load balancer. */
  readonly annotations?: Readonly<Record<string, string>>;
  /** Labels added to the Service. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Service port for the MySQL protocol. Defaults to 3306. */
  readonly port?: number;
  /** Node port, for types NodePort and LoadBalancer. If unset, Kubernetes allocates one. */
  readonly nodePort?: number;
  /** Load balancer implementation that handles the Service, for type LoadBalancer. */
  readonly loadBalancerClass?: string;
  /** Client networks that may connect, such as 10.0.0.0/8, for type LoadBalancer. Defaults to all networks. */
  readonly sourceRanges?: readonly string[];
  /** Local preserves the client's IP address and routes only to pods on the node that received the connection. */
  readonly externalTrafficPolicy?: "Cluster" | "Local";
  /** Local routes only to pods on the client's node. */
  readonly internalTrafficPolicy?: "Cluster" | "Local";
  /** Whether the Service is single-stack or dual-stack. */
  readonly ipFamilyPolicy?: "SingleStack" | "PreferDualStack" | "RequireDualStack";
  /** IP families of the Service: IPv4, IPv6 or both. The first entry is immutable. If unset, Kubernetes chooses. */
  readonly ipFamilies?: readonly ("IPv4" | "IPv6")[];
  /** Maximum age of the data that the read Services return. The clients of a replica that exceeds it are moved to a fresh member, or refused if there is none. Set a large value to accept stale reads. Default: "10s". */
  readonly maxLag?: number | string;
  /** Whether the primary also serves reads. With fallback it does so only when no replica is available. Default: "fallback". */
  readonly usePrimary?: "never" | "fallback" | "always";
}

/** The Services clients connect to. */
export interface MySQLClusterSpecServices {
  /** The Service <cluster>-primary, for writes. */
  readonly primary?: MySQLClusterSpecServicesPrimary;
  /** Creates one Service per instance, named <cluster>-<n>, for clients that need a specific instance. Disabled if unset. */
  readonly instances?: MySQLClusterSpecServicesInstances;
  /** Creates the Service <cluster>-binlog for CDC clients and external replicas. It delivers only transactions that a quorum has committed. If unset, it exists while a MySQLUser needs it. See docs/cdc.md. */
  readonly binlog?: MySQLClusterSpecServicesBinlog;
  /** The Service <cluster>-replicas, for reads. */
  readonly replicas?: MySQLClusterSpecServicesReplicas;
}

/** Affinity rules, added to those that antiAffinity generates. */
export interface MySQLClusterSpecPodAffinity {
  /** Same as the field of this name in a pod spec. */
  readonly nodeAffinity?: Readonly<Record<string, unknown>>;
  /** Same as the field of this name in a pod spec. */
  readonly podAffinity?: Readonly<Record<string, unknown>>;
  /** Same as the field of this name in a pod spec. */
  readonly podAntiAffinity?: Readonly<Record<string, unknown>>;
}

export interface MySQLClusterSpecPodTolerationsItem {
  /** Key of the taint. If unset, all keys match. */
  readonly key?: string;
  /** Equal or Exists. Exists matches any value. */
  readonly operator?: "Exists" | "Equal" | "";
  /** Value of the taint. */
  readonly value?: string;
  /** Effect of the taint. If unset, all effects match. */
  readonly effect?: "NoSchedule" | "PreferNoSchedule" | "NoExecute" | "";
  /** How long NoExecute is tolerated. */
  readonly tolerationSeconds?: number;
}

export interface MySQLClusterSpecPodTopologySpreadConstraintsItem {
  /** Maximum difference in the number of pods between two topology domains. */
  readonly maxSkew: number;
  /** Node label that defines the topology domains, such as nodes or zones. */
  readonly topologyKey: string;
  /** What to do when the constraint cannot be met. */
  readonly whenUnsatisfiable: "DoNotSchedule" | "ScheduleAnyway";
}

export interface MySQLClusterSpecPodEnvItem {
  /** Name of the variable. */
  readonly name: string;
  /** Value of the variable. */
  readonly value?: string;
  /** Source of the variable's value, as in a pod spec. */
  readonly valueFrom?: Readonly<Record<string, unknown>>;
}

export interface MySQLClusterSpecPodInitContainersItem {
  /** Name of the container. */
  readonly name: string;
}

export type MySQLClusterSpecPodSidecarsItem = MySQLClusterSpecPodInitContainersItem;

export interface MySQLClusterSpecPodVolumesItem {
  /** Name of the volume. */
  readonly name: string;
}

export interface MySQLClusterSpecPodVolumeMountsItem {
  /** Name of the volume. */
  readonly name: string;
  /** Directory in the container. */
  readonly mountPath: string;
}

/** Lifecycle hooks (postStart and preStop) of the pod's main container. */
export interface MySQLClusterSpecPodLifecycle {
  /** Same as the field of this name in a pod spec. */
  readonly postStart?: Readonly<Record<string, unknown>>;
  /** Same as the field of this name in a pod spec. */
  readonly preStop?: Readonly<Record<string, unknown>>;
}

/** Settings of the MySQL pods. A change causes a rolling restart, with the primary last. */
export interface MySQLClusterSpecPod {
  /** Labels added to the pods. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Annotations added to the pods. */
  readonly annotations?: Readonly<Record<string, string>>;
  /** Whether two instances may share a node, or another topology domain (see topologyKey). With required, a pod stays Pending rather than share one. Default: "preferred". */
  readonly antiAffinity?: "none" | "preferred" | "required";
  /** Node label that defines the topology domain for antiAffinity, such as topology.kubernetes.io/zone. Default: "kubernetes.io/hostname". */
  readonly topologyKey?: string;
  /** Affinity rules, added to those that antiAffinity generates. */
  readonly affinity?: MySQLClusterSpecPodAffinity;
  /** Labels a node must have. */
  readonly nodeSelector?: Readonly<Record<string, string>>;
  /** Taints of nodes that the pods tolerate. */
  readonly tolerations?: readonly MySQLClusterSpecPodTolerationsItem[];
  /** Topology spread constraints of the pods. */
  readonly topologySpreadConstraints?: readonly MySQLClusterSpecPodTopologySpreadConstraintsItem[];
  /** PriorityClass of the pods. */
  readonly priorityClassName?: string;
  /** Scheduler of the pods. */
  readonly schedulerName?: string;
  /** RuntimeClass of the pods. */
  readonly runtimeClassName?: string;
  /** ServiceAccount for the pods instead of the generated one, for example for workload identity. It is bound to the Role <cluster>. */
  readonly serviceAccountName?: string;
  /** Pod security context. Each field overrides Porpoise's default. The user ID is immutable. */
  readonly securityContext?: Readonly<Record<string, unknown>>;
  /** Security context of the pod's main container. Each field overrides Porpoise's default. */
  readonly containerSecurityContext?: Readonly<Record<string, unknown>>;
  /** Seconds that a pod has to switch over and shut MySQL down cleanly before it is killed. Default: 120. */
  readonly terminationGracePeriodSeconds?: number;
  /** Environment variables of the pod's main container. */
  readonly env?: readonly MySQLClusterSpecPodEnvItem[];
  /** ConfigMaps and Secrets whose keys become environment variables of the pod's main container. */
  readonly envFrom?: readonly Readonly<Record<string, unknown>>[];
  /** Init containers, which run in order before MySQL starts. */
  readonly initContainers?: readonly MySQLClusterSpecPodInitContainersItem[];
  /** Sidecar containers. They do not affect whether the instance counts as ready. */
  readonly sidecars?: readonly MySQLClusterSpecPodInitContainersItem[];
  /** Additional pod volumes. */
  readonly volumes?: readonly MySQLClusterSpecPodVolumesItem[];
  /** Additional volume mounts of the pod's main container. */
  readonly volumeMounts?: readonly MySQLClusterSpecPodVolumeMountsItem[];
  /** DNS configuration, as in a pod spec. */
  readonly dnsConfig?: Readonly<Record<string, unknown>>;
  /** Lifecycle hooks (postStart and preStop) of the pod's main container. */
  readonly lifecycle?: MySQLClusterSpecPodLifecycle;
}

/** Resource requests of each pod. */
export interface MySQLClusterSpecWitnessResourcesRequests {
  /** CPU cores, such as 4 or 500m. */
  readonly cpu?: number | string;
  /** Memory, such as 16Gi. */
  readonly memory?: number | string;
  /** Ephemeral storage on the node, such as 2Gi. */
  readonly "ephemeral-storage"?: number | string;
}

export type MySQLClusterSpecWitnessResourcesLimits = MySQLClusterSpecWitnessResourcesRequests;

/** CPU and memory of the witness. It requests 50m and 192Mi by default. The limits default to 500m and 384Mi, or to the requests if those are higher. A change restarts the witness. */
export interface MySQLClusterSpecWitnessResources {
  /** Resource requests of each pod. */
  readonly requests?: MySQLClusterSpecWitnessResourcesRequests;
  /** Resource limits of each pod. */
  readonly limits?: MySQLClusterSpecWitnessResourcesRequests;
}

/** Volume of the witness. Its StorageClass is that of spec.storage. */
export interface MySQLClusterSpecWitnessStorage {
  /** Size of a new volume. An existing volume is not resized. Defaults to spec.storage.size, but at least 1Gi and at most 10Gi. */
  readonly size?: number | string;
}

export type MySQLClusterSpecWitnessPodAffinity = MySQLClusterSpecPodAffinity;

export type MySQLClusterSpecWitnessPodTolerationsItem = MySQLClusterSpecPodTolerationsItem;

export type MySQLClusterSpecWitnessPodTopologySpreadConstraintsItem =
  MySQLClusterSpecPodTopologySpreadConstraintsItem;

export type MySQLClusterSpecWitnessPodEnvItem = MySQLClusterSpecPodEnvItem;

export type MySQLClusterSpecWitnessPodInitContainersItem = MySQLClusterSpecPodInitContainersItem;

export type MySQLClusterSpecWitnessPodSidecarsItem = MySQLClusterSpecPodInitContainersItem;

export type MySQLClusterSpecWitnessPodVolumesItem = MySQLClusterSpecPodVolumesItem;

export type MySQLClusterSpecWitnessPodVolumeMountsItem = MySQLClusterSpecPodVolumeMountsItem;

export type MySQLClusterSpecWitnessPodLifecycle = MySQLClusterSpecPodLifecycle;

/** Settings of the witness pod. Unset fields are inherited from spec.pod. */
export interface MySQLClusterSpecWitnessPod {
  /** Labels added to the pods. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Annotations added to the pods. */
  readonly annotations?: Readonly<Record<string, string>>;
  /** Affinity rules, added to those that antiAffinity generates. */
  readonly affinity?: MySQLClusterSpecPodAffinity;
  /** Labels a node must have. */
  readonly nodeSelector?: Readonly<Record<string, string>>;
  /** Taints of nodes that the pods tolerate. */
  readonly tolerations?: readonly MySQLClusterSpecPodTolerationsItem[];
  /** Topology spread constraints of the pods. */
  readonly topologySpreadConstraints?: readonly MySQLClusterSpecPodTopologySpreadConstraintsItem[];
  /** PriorityClass of the pods. */
  readonly priorityClassName?: string;
  /** Scheduler of the pods. */
  readonly schedulerName?: string;
  /** Environment variables of the pod's main container. */
  readonly env?: readonly MySQLClusterSpecPodEnvItem[];
  /** RuntimeClass of the pods. */
  readonly runtimeClassName?: string;
  /** ServiceAccount for the pods instead of the generated one, for example for workload identity. It is bound to the Role <cluster>. */
  readonly serviceAccountName?: string;
  /** Pod security context. Each field overrides Porpoise's default. The user ID is immutable. */
  readonly securityContext?: Readonly<Record<string, unknown>>;
  /** Security context of the pod's main container. Each field overrides Porpoise's default. */
  readonly containerSecurityContext?: Readonly<Record<string, unknown>>;
  /** ConfigMaps and Secrets whose keys become environment variables of the pod's main container. */
  readonly envFrom?: readonly Readonly<Record<string, unknown>>[];
  /** Init containers, which run in order before MySQL starts. */
  readonly initContainers?: readonly MySQLClusterSpecPodInitContainersItem[];
  /** Sidecar containers. They do not affect whether the instance counts as ready. */
  readonly sidecars?: readonly MySQLClusterSpecPodInitContainersItem[];
  /** Additional pod volumes. */
  readonly volumes?: readonly MySQLClusterSpecPodVolumesItem[];
  /** Additional volume mounts of the pod's main container. */
  readonly volumeMounts?: readonly MySQLClusterSpecPodVolumeMountsItem[];
  /** DNS configuration, as in a pod spec. */
  readonly dnsConfig?: Readonly<Record<string, unknown>>;
  /** Lifecycle hooks (postStart and preStop) of the pod's main container. */
  readonly lifecycle?: MySQLClusterSpecPodLifecycle;
  /** Whether two of these pods may share a node. */
  readonly antiAffinity?: "none" | "preferred" | "required";
  /** Node label that defines the topology domains, such as nodes or zones. */
  readonly topologyKey?: string;
  /** How long a pod may take to shut down cleanly before it is killed. */
  readonly terminationGracePeriodSeconds?: number;
}

/** Adds a witness: a voter without data that makes the number of votes odd with 2 or 4 instances. It runs no MySQL and needs its own failure domain and a few megabytes of storage. Not available with topology group. */
export interface MySQLClusterSpecWitness {
  /** CPU and memory of the witness. It requests 50m and 192Mi by default. The limits default to 500m and 384Mi, or to the requests if those are higher. A change restarts the witness. */
  readonly resources?: MySQLClusterSpecWitnessResources;
  /** Volume of the witness. Its StorageClass is that of spec.storage. */
  readonly storage?: MySQLClusterSpecWitnessStorage;
  /** Settings of the witness pod. Unset fields are inherited from spec.pod. */
  readonly pod?: MySQLClusterSpecWitnessPod;
}

export type MySQLClusterSpecReadReplicasItemResourcesRequests = MySQLClusterSpecWitnessResourcesRequests;

export type MySQLClusterSpecReadReplicasItemResourcesLimits = MySQLClusterSpecWitnessResourcesRequests;

export type MySQLClusterSpecReadReplicasItemResources = MySQLClusterSpecWitnessResources;

/** Data volume of each read replica. Unset fields are inherited from spec.storage. */
export interface MySQLClusterSpecReadReplicasItemStorage {
  /** Size of each volume. It can be changed in the same way as spec.storage.size. */
  readonly size?: number | string;
  /** StorageClass of the volumes. A change replaces the pool's volumes one at a time. */
  readonly storageClass?: string;
}

export type MySQLClusterSpecReadReplicasItemPodAffinity = MySQLClusterSpecPodAffinity;

export type MySQLClusterSpecReadReplicasItemPodTolerationsItem = MySQLClusterSpecPodTolerationsItem;

export type MySQLClusterSpecReadReplicasItemPodTopologySpreadConstraintsItem =
  MySQLClusterSpecPodTopologySpreadConstraintsItem;

export type MySQLClusterSpecReadReplicasItemPodEnvItem = MySQLClusterSpecPodEnvItem;

export type MySQLClusterSpecReadReplicasItemPodInitContainersItem = MySQLClusterSpecPodInitContainersItem;

export type MySQLClusterSpecReadReplicasItemPodSidecarsItem = MySQLClusterSpecPodInitContainersItem;

export type MySQLClusterSpecReadReplicasItemPodVolumesItem = MySQLClusterSpecPodVolumesItem;

export type MySQLClusterSpecReadReplicasItemPodVolumeMountsItem = MySQLClusterSpecPodVolumeMountsItem;

export type MySQLClusterSpecReadReplicasItemPodLifecycle = MySQLClusterSpecPodLifecycle;

export type MySQLClusterSpecReadReplicasItemPod = MySQLClusterSpecWitnessPod;

/** The pool's Service, <cluster>-<name>. */
export interface MySQLClusterSpecReadReplicasItemService {
  /** Type of the Service. Defaults to ClusterIP. */
  readonly type?: "ClusterIP" | "NodePort" | "LoadBalancer";
  /** Annotations added to the Service, for example to configure a load balancer. */
  readonly annotations?: Readonly<Record<string, string>>;
  /** Labels added to the Service. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Service port for the MySQL protocol. Defaults to 3306. */
  readonly port?: number;
  /** Node port, for types NodePort and LoadBalancer. If unset, Kubernetes allocates one. */
  readonly nodePort?: number;
  /** Load balancer implementation that handles the Service, for type LoadBalancer. */
  readonly loadBalancerClass?: string;
  /** Client networks that may connect, such as 10.0.0.0/8, for type LoadBalancer. Defaults to all networks. */
  readonly sourceRanges?: readonly string[];
  /** Local preserves the client's IP address and routes only to pods on the node that received the connection. */
  readonly externalTrafficPolicy?: "Cluster" | "Local";
  /** Local routes only to pods on the client's node. */
  readonly internalTrafficPolicy?: "Cluster" | "Local";
  /** Whether the Service is single-stack or dual-stack. */
  readonly ipFamilyPolicy?: "SingleStack" | "PreferDualStack" | "RequireDualStack";
  /** IP families of the Service: IPv4, IPv6 or both. The first entry is immutable. If unset, Kubernetes chooses. */
  readonly ipFamilies?: readonly ("IPv4" | "IPv6")[];
}

export interface MySQLClusterSpecReadReplicasItem {
  /** Name of the pool: its instances are <cluster>-<name>-<n>, its Service is <cluster>-<name>. The names primary, replicas, instances, proxy and witness are reserved. */
  readonly name: string;
  /** Number of instances in the pool. Defaults to 1. */
  readonly instances?: number;
  /** Number of the pool's replicas that a rolling restart or node drains may take out of service at the same time. Defaults to 1. In a pool of two or more, at least one replica keeps serving. */
  readonly maxUnavailable?: number;
  /** Replication delay, such as 1h, which gives time to recover accidentally deleted data. A delayed pool is excluded from the Service <cluster>-replicas. Defaults to 0s. */
  readonly delay?: number | string;
  /** CPU and memory of each read replica. Defaults to spec.resources. */
  readonly resources?: MySQLClusterSpecWitnessResources;
  /** Data volume of each read replica. Unset fields are inherited from spec.storage. */
  readonly storage?: MySQLClusterSpecReadReplicasItemStorage;
  /** Settings of the pool's pods. Unset fields are inherited from spec.pod. */
  readonly pod?: MySQLClusterSpecWitnessPod;
  /** The pool's Service, <cluster>-<name>. */
  readonly service?: MySQLClusterSpecReadReplicasItemService;
}

export type MySQLClusterSpecOverridesItemResourcesRequests = MySQLClusterSpecWitnessResourcesRequests;

export type MySQLClusterSpecOverridesItemResourcesLimits = MySQLClusterSpecWitnessResourcesRequests;

export type MySQLClusterSpecOverridesItemResources = MySQLClusterSpecWitnessResources;

/** Data volumes of the selected instances. */
export interface MySQLClusterSpecOverridesItemStorage {
  /** Size of each volume, such as 200Gi. */
  readonly size?: number | string;
  /** StorageClass of the volumes. */
  readonly storageClass?: string;
}

export type MySQLClusterSpecOverridesItemPodAffinity = MySQLClusterSpecPodAffinity;

export type MySQLClusterSpecOverridesItemPodTolerationsItem = MySQLClusterSpecPodTolerationsItem;

export type MySQLClusterSpecOverridesItemPodTopologySpreadConstraintsItem =
  MySQLClusterSpecPodTopologySpreadConstraintsItem;

export type MySQLClusterSpecOverridesItemPodEnvItem = MySQLClusterSpecPodEnvItem;

export type MySQLClusterSpecOverridesItemPodInitContainersItem = MySQLClusterSpecPodInitContainersItem;

export type MySQLClusterSpecOverridesItemPodSidecarsItem = MySQLClusterSpecPodInitContainersItem;

export type MySQLClusterSpecOverridesItemPodVolumesItem = MySQLClusterSpecPodVolumesItem;

export type MySQLClusterSpecOverridesItemPodVolumeMountsItem = MySQLClusterSpecPodVolumeMountsItem;

export type MySQLClusterSpecOverridesItemPodLifecycle = MySQLClusterSpecPodLifecycle;

export type MySQLClusterSpecOverridesItemPod = MySQLClusterSpecWitnessPod;

export interface MySQLClusterSpecOverridesItem {
  /** Ordinals of the instances to which the override applies. 0 is <cluster>-0. */
  readonly ordinals: readonly number[];
  /** Preference for becoming primary. Defaults to 50. After all instances have been healthy for ten minutes, Porpoise switches over to the instance with the highest weight. An instance with weight 0 is primary only while no other instance can be. */
  readonly weight?: number;
  /** CPU and memory of the selected instances. */
  readonly resources?: MySQLClusterSpecWitnessResources;
  /** Data volumes of the selected instances. */
  readonly storage?: MySQLClusterSpecOverridesItemStorage;
  /** Pod settings of the selected instances. */
  readonly pod?: MySQLClusterSpecWitnessPod;
}

/** How changes that require a restart are rolled out. */
export interface MySQLClusterSpecUpdate {
  /** rolling restarts one instance at a time, replicas first, and switches over before restarting the primary. onDelete updates a pod only when you delete it. Default: "rolling". */
  readonly strategy?: "rolling" | "onDelete";
  /** What is checked before a healthy pod is replaced. full, the default, checks references, admission, nodes and images. autoscaler omits the nodes, for use when they are created on demand. none disables the checks. */
  readonly preflight?: "full" | "autoscaler" | "none";
  /** Number of instances to update first. The others wait until you set this field to 0 or revert the change. Default: 0. */
  readonly canary?: number;
  /** Whether Porpoise switches over automatically before updating the primary, or waits for a manual switchover. Default: "switchover". */
  readonly primary?: "switchover" | "manual";
  /** Pause between the restarts of a rolling update: all instances must have been ready for this long, such as 5m, before the next one is restarted. Default: "0s". */
  readonly settle?: string;
  /** When the agents in running pods are replaced after a Porpoise upgrade, which takes one switchover and no MySQL restart. now replaces them immediately, and window during one of maintenance.windows, which must be set. lazy replaces only agents that lack a data-safety fix, during a maintenance window if the cluster has any. Default: "lazy". */
  readonly agent?: "lazy" | "window" | "now";
}

/** HAProxy's health check of the instances that serve reads. The primary is reported by the agents and does not depend on this check. */
export interface MySQLClusterSpecProxyCheck {
  /** Interval between health checks. Defaults to 1s. */
  readonly interval?: string;
  /** Consecutive failed checks after which an instance is marked down. Defaults to 3. */
  readonly fall?: number;
  /** Consecutive successful checks after which an instance is marked up. Defaults to 2. */
  readonly rise?: number;
}

export type MySQLClusterSpecProxyService = MySQLClusterSpecServicesPrimary;

export type MySQLClusterSpecProxyResourcesRequests = MySQLClusterSpecWitnessResourcesRequests;

export type MySQLClusterSpecProxyResourcesLimits = MySQLClusterSpecWitnessResourcesRequests;

export type MySQLClusterSpecProxyResources = MySQLClusterSpecWitnessResources;

export type MySQLClusterSpecProxyPodAffinity = MySQLClusterSpecPodAffinity;

export type MySQLClusterSpecProxyPodTolerationsItem = MySQLClusterSpecPodTolerationsItem;

export type MySQLClusterSpecProxyPodTopologySpreadConstraintsItem =
  MySQLClusterSpecPodTopologySpreadConstraintsItem;

export type MySQLClusterSpecProxyPodEnvItem = MySQLClusterSpecPodEnvItem;

export type MySQLClusterSpecProxyPodInitContainersItem = MySQLClusterSpecPodInitContainersItem;

export type MySQLClusterSpecProxyPodSidecarsItem = MySQLClusterSpecPodInitContainersItem;

export type MySQLClusterSpecProxyPodVolumesItem = MySQLClusterSpecPodVolumesItem;

export type MySQLClusterSpecProxyPodVolumeMountsItem = MySQLClusterSpecPodVolumeMountsItem;

export type MySQLClusterSpecProxyPodLifecycle = MySQLClusterSpecPodLifecycle;

export type MySQLClusterSpecProxyPod = MySQLClusterSpecWitnessPod;

/** Deploys a proxy in front of the cluster and routes the Service <cluster> to it. Ports: 3306 for writes, 3307 for reads, 3308 for read/write splitting (router, proxysql) and 3309 for writes with the PROXY protocol (haproxy, router). See docs/proxies.md. */
export interface MySQLClusterSpecProxy {
  /** Proxy to deploy. haproxy routes connections and uses the fewest resources. router adds MySQL Router to HAProxy, for read/write splitting on a separate port. proxysql pools many client connections onto a few MySQL connections. Default: "none". */
  readonly type?: "none" | "haproxy" | "router" | "proxysql";
  /** Number of proxy pods. Not used with placement perNode. Default: 2. */
  readonly instances?: number;
  /** Where the proxies run. shared runs a Deployment whose pods serve all clients. perNode (haproxy only) runs a DaemonSet and routes each client to the proxy on its own node, so that clients without timeouts do not hang when another node is lost. Defaults to shared. */
  readonly placement?: "shared" | "perNode";
  /** Lines appended to the proxy's configuration file. */
  readonly config?: string;
  /** HAProxy's health check of the instances that serve reads. The primary is reported by the agents and does not depend on this check. */
  readonly check?: MySQLClusterSpecProxyCheck;
  /** Maximum number of connections per proxy pod and port. Defaults to 4000. */
  readonly maxConnections?: number;
  /** The proxy's Service, <cluster>-proxy. */
  readonly service?: MySQLClusterSpecServicesPrimary;
  /** CPU and memory of each proxy pod. */
  readonly resources?: MySQLClusterSpecWitnessResources;
  /** Settings of the proxy pods. */
  readonly pod?: MySQLClusterSpecWitnessPod;
}

/** The cert-manager issuer that signs the server certificate. The certificate covers only sans if that is set, and otherwise all names of the cluster's Services. Setting this field for the first time causes a rolling restart. */
export interface MySQLClusterSpecTlsIssuer {
  /** Name of the issuer. */
  readonly name: string;
  /** Kind of the issuer: Issuer, ClusterIssuer, or a kind from another API group. Default: "Issuer". */
  readonly kind?: string;
  /** API group of the issuer. Default: "cert-manager.io". */
  readonly group?: string;
}

/** TLS settings of MySQL. By default, certificates are issued by the cluster's own CA (Secret <cluster>-ca) and are renewed and reloaded without a restart. */
export interface MySQLClusterSpecTls {
  /** If true, unencrypted client connections are rejected. Default: false. */
  readonly required?: boolean;
  /** The cert-manager issuer that signs the server certificate. The certificate covers only sans if that is set, and otherwise all names of the cluster's Services. Setting this field for the first time causes a rolling restart. */
  readonly issuer?: MySQLClusterSpecTlsIssuer;
  /** Name of a Secret with your own certificate: tls.crt (with its chain), tls.key and, unless a public CA signed it, ca.crt. It cannot be combined with issuer. Setting this field for the first time causes a rolling restart. */
  readonly secretName?: string;
  /** Additional host names and IP addresses for the certificate, such as db.example.com. A certificate that you supply must be valid for these names or, if none are set, for the primary's Service. */
  readonly sans?: readonly string[];
  /** How long a certificate is valid. Default: "90d". */
  readonly duration?: string;
  /** How long before its expiry a certificate is renewed. Default: "30d". */
  readonly renewBefore?: string;
  /** Minimum TLS version that MySQL accepts. Defaults to 1.2. */
  readonly minVersion?: "1.2" | "1.3";
}

/** Session limits, which the agents enforce on every instance. A change restarts nothing. See docs/session-limits.md. */
export interface MySQLClusterSpecLimits {
  /** Running time after which a statement is cancelled, for accounts without their own value. Defaults to none. */
  readonly statementTime?: number | string;
  /** Idle time after which a connection with an open transaction is closed, for accounts without their own value. Defaults to none. */
  readonly idleTransaction?: number | string;
  /** How long clients may queue behind a DDL statement that waits for a lock. If all of its blockers are idle, their connections are then closed. Otherwise the DDL statement is cancelled. Defaults to none. */
  readonly ddlQueue?: number | string;
  /** How long a client may block replication on a voting member before its connection is closed. Defaults to 30s, because a blocked replica delays a failover. Set none to allow any time. */
  readonly replicationBlock?: number | string;
  /** The limits above that only produce events and metrics, and end nothing. */
  readonly reportOnly?: readonly ("statementTime" | "idleTransaction" | "ddlQueue" | "replicationBlock")[];
  /** MySQL user names, without a host, whose sessions no limit ends. A MySQLUser can set limits.exempt instead. */
  readonly exemptAccounts?: readonly string[];
}

/** Password policy for MySQLUsers and for accounts created directly in MySQL. The accounts in the cluster's own Secrets are exempt. */
export interface MySQLClusterSpecPasswordsPolicy {
  /** Minimum number of characters. */
  readonly minLength?: number;
  /** Number of previous passwords that cannot be reused in MySQL. */
  readonly history?: number;
  /** Period during which a previous password cannot be reused in MySQL, such as 365d. */
  readonly reuse?: string;
  /** Time after which a password expires, such as 180d. Generated passwords are rotated instead. */
  readonly lifetime?: string;
  /** Number of consecutive failed logins that lock an account. */
  readonly failedLogins?: number;
  /** How long an account stays locked after too many failed logins. Defaults to 1d. */
  readonly lockTime?: string;
}

/** Format and rotation of generated passwords, and the policy for all other passwords. */
export interface MySQLClusterSpecPasswords {
  /** Length of generated passwords. The agents' passwords always have 24 characters. Default: 24. */
  readonly length?: number;
  /** Symbols that generated passwords may contain in addition to letters and digits. Choose from !#%&*+,./:;<=>?@^_~-. Defaults to - and _. */
  readonly symbols?: string;
  /** Rotation interval for generated passwords, such as 90d. If unset, they are not rotated. A MySQLUser's rotate field takes precedence. The agents' passwords are not rotated. */
  readonly rotate?: string;
  /** How long the previous password remains valid after a rotation. Default: "24h". */
  readonly overlap?: string;
  /** Password policy for MySQLUsers and for accounts created directly in MySQL. The accounts in the cluster's own Secrets are exempt. */
  readonly policy?: MySQLClusterSpecPasswordsPolicy;
}

/** Secret or file with the key that encrypts all other keys. The data cannot be recovered without it. */
export interface MySQLClusterSpecEncryptionKeyring {
  /** Path of a file from spec.keyProvider that holds the key. During a rotation, provide the previous value in <file>.former. A change causes a rolling restart. */
  readonly file?: string;
  /** Name of the Secret. */
  readonly secretName?: string;
  /** Key in the Secret that holds the encryption key, which must be at least 16 bytes long. During a rotation, put the previous value in <key>.former. Default: "key". */
  readonly key?: string;
}

/** Enables encryption at rest for the data volumes. Immutable, except that the key can move to or from a file. */
export interface MySQLClusterSpecEncryption {
  /** Secret or file with the key that encrypts all other keys. The data cannot be recovered without it. */
  readonly keyring: MySQLClusterSpecEncryptionKeyring;
  /** Deprecated. Binary and relay logs are always encrypted. Default: true. */
  readonly binlog?: boolean;
}

export type MySQLClusterSpecKeyProviderSidecarsItem = MySQLClusterSpecPodInitContainersItem;

export type MySQLClusterSpecKeyProviderVolumesItem = MySQLClusterSpecPodVolumesItem;

export type MySQLClusterSpecKeyProviderVolumeMountsItem = MySQLClusterSpecPodVolumeMountsItem;

/** Settings with which Vault Agent or a secrets CSI driver provides the files in encryption.keyring.file and backup.encryption.file. They are added to every pod that reads one of those files. */
export interface MySQLClusterSpecKeyProvider {
  /** Existing ServiceAccount for the Jobs, the archiver and the replication link, unless their store or backup.job.pod names one. The instances keep their own. */
  readonly serviceAccountName?: string;
  /** Annotations added to the pods. */
  readonly annotations?: Readonly<Record<string, string>>;
  /** Containers that write the files. They start before the pod's main container and stop after it. */
  readonly sidecars?: readonly MySQLClusterSpecPodInitContainersItem[];
  /** Additional pod volumes. */
  readonly volumes?: readonly MySQLClusterSpecPodVolumesItem[];
  /** Additional volume mounts of the pod's main container. */
  readonly volumeMounts?: readonly MySQLClusterSpecPodVolumeMountsItem[];
}

export interface MySQLClusterSpecBootstrapInitSqlFromItem {
  /** Name of a ConfigMap in the same namespace. */
  readonly configMap?: string;
  /** Name of a Secret in the same namespace, instead of configMap. */
  readonly secret?: string;
  /** Key to read. Defaults to all keys, in alphabetical order. */
  readonly key?: string;
  /** Name of a store in backup.stores, for SQL files that are too large for a ConfigMap. All entries must use the same store. */
  readonly store?: string;
  /** Path of the file in the store, such as dumps/shop.sql.gz. */
  readonly path?: string;
}

/** Initialises an empty server and optionally loads SQL files. */
export interface MySQLClusterSpecBootstrapInit {
  /** Name of the initial database. Default: "app". */
  readonly database?: string;
  /** Account with all privileges on the initial database. Its password is in the Secret <cluster>-app. Default: "app". */
  readonly owner?: string;
  /** Character set of the database. Defaults to the server's character set, utf8mb4. */
  readonly charset?: string;
  /** Collation of the database. */
  readonly collation?: string;
  /** Accepted, but has no effect. Every cluster has the time zone tables, so named zones such as Europe/Berlin always work. Default: false. */
  readonly timeZones?: boolean;
  /** SQL files to load into the first instance, in order. They may be plain text or compressed with gzip or zstd. Each entry sets configMap, secret, or store and path. */
  readonly sqlFrom?: readonly MySQLClusterSpecBootstrapInitSqlFromItem[];
}

/** Point-in-time recovery target, up to which archived binary logs are replayed. Set exactly one of its fields. If unset, only the backup is restored. */
export interface MySQLClusterSpecBootstrapRestoreTo {
  /** Recovers all transactions committed up to this time, such as 2026-11-13T02:30:00Z. */
  readonly time?: string;
  /** Recovers all transactions up to and including these GTIDs. */
  readonly gtid?: string;
  /** Recovers all transactions before this GTID, for example that of an accidental DELETE. */
  readonly beforeGtid?: string;
  /** Recovers everything that the primary has committed when the restore starts. Fails if the archive still lacks known commits after two minutes, unless acceptDifferences lists missingCommits. */
  readonly latest?: boolean;
}

/** Restores a backup into the first instance, which the other instances then clone. Set either backup, or store and path. Once the cluster has its data, this field may be removed. A change takes effect only if the cluster is re-created without its volumes, so it needs the annotation porpoise.dev/allow=later-restore. */
export interface MySQLClusterSpecBootstrapRestore {
  /** Name of a MySQLBackup. Both the backup and its source cluster must be in this namespace. */
  readonly backup?: string;
  /** Name of a store in backup.stores, for a backup that has no MySQLBackup object. */
  readonly store?: string;
  /** Path of the backup in the store, as in the MySQLBackup's status.path. If a cluster ID is given instead, Porpoise selects the most suitable backup of that cluster. If the store also has backups of a copy of that cluster, use <folder>/base to choose one history. */
  readonly path?: string;
  /** Point-in-time recovery target, up to which archived binary logs are replayed. Set exactly one of its fields. If unset, only the backup is restored. */
  readonly to?: MySQLClusterSpecBootstrapRestoreTo;
  /** Restored scheduled events stay disabled until this is false, so that they cannot change the data before you have checked it. Set it in advance or later. It has no effect on a replica cluster. */
  readonly holdEvents?: boolean;
  /** Transactions to skip during replay, such as uuid:23 or uuid:23-25,uuid:40. The restore fails if a later transaction writes the same rows, or relies on a skipped change of columns. Dependencies through reads cannot be detected. */
  readonly skipGtids?: string;
  /** Replays transactions that conflict with skipGtids, and warns instead of failing. The restored rows may be wrong. */
  readonly acceptSkipConflicts?: boolean;
}

export interface MySQLClusterSpecBootstrapCloneEndpointsItem {
  /** Host name or address. */
  readonly host: string;
  /** MySQL port. Defaults to 3306. */
  readonly port?: number;
  /** Priority of the endpoint. The reachable endpoint with the highest weight is used. Defaults to 50. */
  readonly weight?: number;
}

/** TLS settings for connections to the source servers. */
export interface MySQLClusterSpecBootstrapCloneTls {
  /** required, the default, needs TLS 1.2 or later. legacy also accepts TLS 1.0, TLS 1.1 and weak keys. disabled sends all data unencrypted and ignores verify. Applies only to an external server. */
  readonly mode?: "required" | "legacy" | "disabled";
  /** identity verifies the certificate and the host name. ca verifies only the certificate. none encrypts without verification. Default: "identity". */
  readonly verify?: "identity" | "ca" | "none";
  /** Name of a Secret with ca.crt. Defaults to the public certificate authorities. */
  readonly caSecretName?: string;
}

/** Objects of an external server that are neither copied nor replicated. Each entry is database.name, without quotes or wildcards. */
export interface MySQLClusterSpecBootstrapCloneExclude {
  /** Tables to exclude, together with their triggers. */
  readonly tables?: readonly string[];
  /** Views to exclude. */
  readonly views?: readonly string[];
  /** Stored procedures and functions to exclude. */
  readonly routines?: readonly string[];
  /** Triggers to exclude. */
  readonly triggers?: readonly string[];
  /** Scheduled events to exclude. */
  readonly events?: readonly string[];
}

/** Copies the data once from another MySQLCluster or from an external server. */
export interface MySQLClusterSpecBootstrapClone {
  /** Name of the source MySQLCluster. */
  readonly cluster?: string;
  /** Namespace of the source cluster, if different. Its trustedNamespaces must list this namespace; allowedNamespaces is sufficient if you are allowed to edit the source cluster. */
  readonly namespace?: string;
  /** Addresses of external source servers, instead of cluster. Requires secretName. */
  readonly endpoints?: readonly MySQLClusterSpecBootstrapCloneEndpointsItem[];
  /** Name of a Secret with the username and password of a replication account on the source. */
  readonly secretName?: string;
  /** TLS settings for connections to the source servers. */
  readonly tls?: MySQLClusterSpecBootstrapCloneTls;
  /** clone copies the data files of a MySQLCluster. dump makes a logical copy of an external server. auto chooses by the type of source. Default: "auto". */
  readonly method?: "auto" | "clone" | "dump";
  /** Databases to copy from an external server. Defaults to all databases. */
  readonly databases?: readonly string[];
  /** Accounts to copy from an external server, such as api@%. */
  readonly users?: readonly string[];
  /** Objects of an external server that are neither copied nor replicated. Each entry is database.name, without quotes or wildcards. */
  readonly exclude?: MySQLClusterSpecBootstrapCloneExclude;
  /** Runs the preflight check of an external server and stops before any data is copied. Remove it to start the copy. It has no effect after the copy. */
  readonly checkOnly?: boolean;
}

/** Initial data of a new cluster: exactly one of init, restore and clone. Defaults to an empty database named app, owned by the account app. init is immutable. */
export interface MySQLClusterSpecBootstrap {
  /** Initialises an empty server and optionally loads SQL files. */
  readonly init?: MySQLClusterSpecBootstrapInit;
  /** Restores a backup into the first instance, which the other instances then clone. Set either backup, or store and path. Once the cluster has its data, this field may be removed. A change takes effect only if the cluster is re-created without its volumes, so it needs the annotation porpoise.dev/allow=later-restore. */
  readonly restore?: MySQLClusterSpecBootstrapRestore;
  /** Copies the data once from another MySQLCluster or from an external server. */
  readonly clone?: MySQLClusterSpecBootstrapClone;
}

export type MySQLClusterSpecReplicaOfEndpointsItem = MySQLClusterSpecBootstrapCloneEndpointsItem;

export type MySQLClusterSpecReplicaOfTls = MySQLClusterSpecBootstrapCloneTls;

export type MySQLClusterSpecReplicaOfExclude = MySQLClusterSpecBootstrapCloneExclude;

/** Makes this cluster a read-only replica cluster, for disaster recovery or migration. Moving replicaOf from one cluster to the other swaps their roles; a promote operation does this in one step. With endpoints and no clusterId, the cluster copies an external server and replicates from it until it is promoted. */
export interface MySQLClusterSpecReplicaOf {
  /** Name of the source MySQLCluster. */
  readonly cluster?: string;
  /** Namespace of the source cluster, if different. Its trustedNamespaces must list this namespace; allowedNamespaces is sufficient if you are allowed to edit the source cluster. */
  readonly namespace?: string;
  /** Addresses of external source servers, instead of cluster. Requires secretName. */
  readonly endpoints?: readonly MySQLClusterSpecBootstrapCloneEndpointsItem[];
  /** Name of a Secret with the username and password of a replication account on the source. */
  readonly secretName?: string;
  /** TLS settings for connections to the source servers. */
  readonly tls?: MySQLClusterSpecBootstrapCloneTls;
  /** Databases to copy from an external server. Defaults to all databases. */
  readonly databases?: readonly string[];
  /** Accounts to copy from an external server, such as api@%. */
  readonly users?: readonly string[];
  /** Objects of an external server that are neither copied nor replicated. Each entry is database.name, without quotes or wildcards. */
  readonly exclude?: MySQLClusterSpecBootstrapCloneExclude;
  /** Runs the preflight check of an external server and stops before any data is copied. Remove it to start the copy. It has no effect after the copy. */
  readonly checkOnly?: boolean;
  /** The status.clusterId of a source MySQLCluster in another Kubernetes cluster. endpoints must route to its primary. Without endpoints, this cluster replicates only from store. */
  readonly clusterId?: string;
  /** Name of a store in spec.backup.stores that holds the source cluster's backups and binary log archive. It supplies the initial data and any transactions that the source's primary cannot send. */
  readonly store?: string;
  /** Replication delay relative to the source, such as 1h. Default: "0s". */
  readonly delay?: string;
}

/** Reference to a shared MySQLBackupStore. It cannot be combined with secretName. */
export interface MySQLClusterSpecBackupStoresItemRef {
  /** Name of the MySQLBackupStore. */
  readonly name: string;
  /** Namespace of the MySQLBackupStore, if different. Its allowedNamespaces must list this namespace. */
  readonly namespace?: string;
}

/** Forward proxy for all HTTPS requests to an s3, gcs or azure store and to its token service. */
export interface MySQLClusterSpecBackupStoresItemHttpsProxy {
  /** URL of the proxy without a login or path, such as http://proxy.example.com:3128. */
  readonly url: string;
  /** Name of a Secret with the username and password for the proxy's Basic authentication. */
  readonly secretName?: string;
  /** Name of a Secret whose ca.crt is also trusted, for a proxy that inspects TLS or has an https URL. */
  readonly caSecretName?: string;
}

/** Amazon S3 or S3-compatible object storage. */
export interface MySQLClusterSpecBackupStoresItemS3 {
  /** Name of the bucket. */
  readonly bucket: string;
  /** Prefix for all object names. */
  readonly prefix?: string;
  /** Region of the bucket. */
  readonly region?: string;
  /** Endpoint URL of an S3-compatible service. Defaults to Amazon S3. */
  readonly endpoint?: string;
  /** If true, requests use path-style addressing, which most S3-compatible services require. */
  readonly pathStyle?: boolean;
  /** Name of a Secret whose ca.crt verifies the endpoint's certificate. */
  readonly caSecretName?: string;
  /** Storage class of new objects, such as STANDARD_IA. It must allow immediate reads. Defaults to the service's default class. */
  readonly storageClass?: string;
  /** ID, ARN or alias of the KMS key that encrypts new objects (SSE-KMS). Defaults to the bucket's encryption. */
  readonly kmsKeyId?: string;
}

/** Google Cloud Storage. */
export interface MySQLClusterSpecBackupStoresItemGcs {
  /** Name of the bucket. */
  readonly bucket: string;
  /** Prefix for all object names. */
  readonly prefix?: string;
  /** Full resource name of the Cloud KMS key that encrypts new objects. Defaults to the bucket's encryption. */
  readonly kmsKeyName?: string;
}

/** Azure Blob Storage. */
export interface MySQLClusterSpecBackupStoresItemAzure {
  /** Name of the container. */
  readonly container: string;
  /** Prefix for all object names. */
  readonly prefix?: string;
  /** URL of the storage account, such as https://shop.blob.core.windows.net. */
  readonly endpoint?: string;
  /** Encryption scope of new blobs, which selects their key. Defaults to the container's scope. */
  readonly encryptionScope?: string;
}

/** A PersistentVolumeClaim in the same namespace. With ReadWriteOnce, the binary log archiver and the backup and restore Jobs all run on one node. A ReadWriteOncePod claim cannot hold the archive. */
export interface MySQLClusterSpecBackupStoresItemPvc {
  /** Name of the PersistentVolumeClaim. */
  readonly claimName: string;
  /** Directory on the volume, as a relative path. */
  readonly path?: string;
}

/** An NFS server. */
export interface MySQLClusterSpecBackupStoresItemNfs {
  /** Host name or address. */
  readonly server: string;
  /** Exported directory, as an absolute path. */
  readonly path: string;
}

export interface MySQLClusterSpecBackupStoresItem {
  /** Name by which backups and schedules refer to the store. */
  readonly name: string;
  /** Name of the Secret with the credentials. If unset, the workload identity of serviceAccountName is used. */
  readonly secretName?: string;
  /** ServiceAccount for the pods that access the store, for workload identity. Defaults to a ServiceAccount without permissions. */
  readonly serviceAccountName?: string;
  /** Reference to a shared MySQLBackupStore. It cannot be combined with secretName. */
  readonly ref?: MySQLClusterSpecBackupStoresItemRef;
  /** Forward proxy for all HTTPS requests to an s3, gcs or azure store and to its token service. */
  readonly httpsProxy?: MySQLClusterSpecBackupStoresItemHttpsProxy;
  /** Amazon S3 or S3-compatible object storage. */
  readonly s3?: MySQLClusterSpecBackupStoresItemS3;
  /** Google Cloud Storage. */
  readonly gcs?: MySQLClusterSpecBackupStoresItemGcs;
  /** Azure Blob Storage. */
  readonly azure?: MySQLClusterSpecBackupStoresItemAzure;
  /** A PersistentVolumeClaim in the same namespace. With ReadWriteOnce, the binary log archiver and the backup and restore Jobs all run on one node. A ReadWriteOncePod claim cannot hold the archive. */
  readonly pvc?: MySQLClusterSpecBackupStoresItemPvc;
  /** An NFS server. */
  readonly nfs?: MySQLClusterSpecBackupStoresItemNfs;
}

/** Continuous binary log archiving for point-in-time recovery. Enabled by default when a store is configured. */
export interface MySQLClusterSpecBackupArchive {
  /** Set to false to disable archiving. Backups can still be restored, but point-in-time recovery is unavailable. Default: true. */
  readonly enabled?: boolean;
  /** Name of the store for the archive. Defaults to the first store. */
  readonly store?: string;
  /** Upload interval. This is the recovery point objective (RPO) if the whole cluster is lost. Default: "30s". */
  readonly interval?: string;
  /** Length of the point-in-time recovery window. Nothing can be restored until the first backup has completed. Default: "7d". */
  readonly keep?: string;
}

/** Key that encrypts backups and archived binary logs. They cannot be restored without it. With spec.encryption, it defaults to a key that is derived from the keyring's key. */
export interface MySQLClusterSpecBackupEncryption {
  /** Path of a file from spec.keyProvider that holds the key as 64 hexadecimal digits. */
  readonly file?: string;
  /** Name of the Secret with the encryption key, which consists of 64 hexadecimal digits. */
  readonly secretName?: string;
  /** Key in the Secret that holds the encryption key. Default: "key". */
  readonly key?: string;
}

/** Temporary volume that exists while a backup runs. */
export interface MySQLClusterSpecBackupScratch {
  /** Size of the temporary volume, such as 100Gi. Defaults to 1.2 times the size of the data, and at least 10Gi or spec.storage.size, whichever is less, but never below 2Gi. */
  readonly size?: string;
  /** StorageClass of the temporary volume. Defaults to that of the data volumes. */
  readonly storageClass?: string;
}

export type MySQLClusterSpecBackupJobPodAffinity = MySQLClusterSpecPodAffinity;

export type MySQLClusterSpecBackupJobPodTolerationsItem = MySQLClusterSpecPodTolerationsItem;

export type MySQLClusterSpecBackupJobPodTopologySpreadConstraintsItem =
  MySQLClusterSpecPodTopologySpreadConstraintsItem;

export type MySQLClusterSpecBackupJobPodEnvItem = MySQLClusterSpecPodEnvItem;

export type MySQLClusterSpecBackupJobPodInitContainersItem = MySQLClusterSpecPodInitContainersItem;

export type MySQLClusterSpecBackupJobPodSidecarsItem = MySQLClusterSpecPodInitContainersItem;

export type MySQLClusterSpecBackupJobPodVolumesItem = MySQLClusterSpecPodVolumesItem;

export type MySQLClusterSpecBackupJobPodVolumeMountsItem = MySQLClusterSpecPodVolumeMountsItem;

export type MySQLClusterSpecBackupJobPodLifecycle = MySQLClusterSpecPodLifecycle;

export type MySQLClusterSpecBackupJobPod = MySQLClusterSpecWitnessPod;

/** Settings of the backup Jobs. */
export interface MySQLClusterSpecBackupJob {
  /** Settings of the Jobs' pods. If unset, nodeSelector, tolerations, priorityClassName, schedulerName, runtimeClassName, dnsConfig and securityContext are inherited from spec.pod. */
  readonly pod?: MySQLClusterSpecWitnessPod;
  /** Time limit after which a backup fails, such as 6h. If unset, a backup runs for as long as it makes progress. */
  readonly deadline?: string;
  /** Number of retries for a failed backup, with exponential backoff. Defaults to 0. */
  readonly retries?: number;
  /** Raises the memory limit of backup and restore Jobs to this size, such as 8Gi. It never lowers a limit. */
  readonly memoryLimit?: string;
}

/** Backup stores and backup settings. */
export interface MySQLClusterSpecBackup {
  /** Backup stores. The first is the default. Each sets exactly one of s3, gcs, azure, pvc, nfs and ref. */
  readonly stores?: readonly MySQLClusterSpecBackupStoresItem[];
  /** Continuous binary log archiving for point-in-time recovery. Enabled by default when a store is configured. */
  readonly archive?: MySQLClusterSpecBackupArchive;
  /** Instance to back up: replica (or the primary if there is no replica), primary, or an instance ordinal. Default: "replica". */
  readonly from?: string;
  /** Compression of backups. Use none to save CPU if the data is encrypted at rest, because such data does not compress. Default: "zstd". */
  readonly compression?: "zstd" | "none";
  /** Key that encrypts backups and archived binary logs. They cannot be restored without it. With spec.encryption, it defaults to a key that is derived from the keyring's key. */
  readonly encryption?: MySQLClusterSpecBackupEncryption;
  /** Has no effect, and cannot be set to true together with spec.encryption. An encrypted cluster always encrypts its backups and archived binary logs. */
  readonly unencrypted?: boolean;
  /** Maximum bytes per second that a backup reads and uploads, such as 100Mi. It also limits restores. If unset, only the clone step is limited. That limit follows the cluster's headroom, and is at least 64Mi from a replica and 32Mi from the primary. */
  readonly rateLimit?: string;
  /** Number of 8 MiB parts uploaded to S3 or Azure concurrently, each on its own connection. Default: 1. */
  readonly parallel?: number;
  /** VolumeSnapshotClass for backups with method snapshot. Defaults to the default class of the volume's CSI driver, or else to its first class by name. */
  readonly snapshotClass?: string;
  /** Temporary volume that exists while a backup runs. */
  readonly scratch?: MySQLClusterSpecBackupScratch;
  /** Settings of the backup Jobs. */
  readonly job?: MySQLClusterSpecBackupJob;
}

export type MySQLClusterSpecMonitoringExporterResourcesRequests = MySQLClusterSpecWitnessResourcesRequests;

export type MySQLClusterSpecMonitoringExporterResourcesLimits = MySQLClusterSpecWitnessResourcesRequests;

export type MySQLClusterSpecMonitoringExporterResources = MySQLClusterSpecWitnessResources;

/** Settings of mysqld_exporter, which runs in a separate pod. */
export interface MySQLClusterSpecMonitoringExporter {
  /** Set to false to disable the exporter. Default: true. */
  readonly enabled?: boolean;
  /** Collectors to enable in addition to the defaults, such as info_schema.tables. */
  readonly collectors?: readonly string[];
  /** Additional command-line arguments for the exporter. */
  readonly args?: readonly string[];
  /** Overrides the default image. */
  readonly image?: string;
  /** CPU and memory of the exporter. */
  readonly resources?: MySQLClusterSpecWitnessResources;
}

/** PodMonitor for the Prometheus Operator. */
export interface MySQLClusterSpecMonitoringPodMonitor {
  /** If false, Porpoise does not create this resource. Default: true. */
  readonly enabled?: boolean;
  /** Scrape interval, such as 30s. Defaults to the global Prometheus scrape interval. */
  readonly interval?: string;
  /** Labels added to the object so that Prometheus or Grafana selects it. */
  readonly labels?: Readonly<Record<string, string>>;
}

/** Grafana dashboards, in the ConfigMap <cluster>-dashboard. */
export interface MySQLClusterSpecMonitoringDashboard {
  /** If false, Porpoise does not create this resource. Default: true. */
  readonly enabled?: boolean;
  /** Labels added to the object so that Prometheus or Grafana selects it. */
  readonly labels?: Readonly<Record<string, string>>;
}

/** Alerting rules, in the PrometheusRule <cluster>. Its labels default to podMonitor.labels. */
export interface MySQLClusterSpecMonitoringAlerts {
  /** If false, Porpoise does not create this resource. Default: true. */
  readonly enabled?: boolean;
  /** Labels added to the object so that Prometheus or Grafana selects it. */
  readonly labels?: Readonly<Record<string, string>>;
  /** URL of your copy of the runbooks page, without an anchor. Each alert's runbook_url adds its own anchor. */
  readonly runbookUrl?: string;
}

export type MySQLClusterSpecMonitoringQueriesFromItem = MySQLClusterSpecConfigFromItem;

/** Prometheus monitoring: a MySQL exporter in a separate pod, alerts and dashboards. An empty object ({}) enables all of them. The agents always expose their own metrics. */
export interface MySQLClusterSpecMonitoring {
  /** Set to false to disable the exporter, PodMonitor, alerts and dashboards. Default: true. */
  readonly enabled?: boolean;
  /** Settings of mysqld_exporter, which runs in a separate pod. */
  readonly exporter?: MySQLClusterSpecMonitoringExporter;
  /** PodMonitor for the Prometheus Operator. */
  readonly podMonitor?: MySQLClusterSpecMonitoringPodMonitor;
  /** Grafana dashboards, in the ConfigMap <cluster>-dashboard. */
  readonly dashboard?: MySQLClusterSpecMonitoringDashboard;
  /** Alerting rules, in the PrometheusRule <cluster>. Its labels default to podMonitor.labels. */
  readonly alerts?: MySQLClusterSpecMonitoringAlerts;
  /** Files with custom queries whose results are exported as metrics. The queries run on a replica. Anyone who can edit these files can read the cluster's data. */
  readonly queriesFrom?: readonly MySQLClusterSpecConfigFromItem[];
}

/** The binary logs on each instance's data volume. */
export interface MySQLClusterSpecLogsBinary {
  /** Total size above which an instance purges its oldest binary logs before they expire. Logs of the last 10 minutes and logs that are not archived yet are kept. By default, logs are purged early only if they would fill the volume. */
  readonly maxSize?: number | string;
}

/** The slow query log. */
export interface MySQLClusterSpecLogsSlow {
  /** Set to false to disable the slow query log. Default: true. */
  readonly enabled?: boolean;
  /** Threshold of the slow query log: a statement is logged if it runs for longer than this. Default: "1s". */
  readonly over?: string;
}

/** MySQL logs that the pods write to standard output, in addition to Porpoise's own log, and the size of the binary logs. */
export interface MySQLClusterSpecLogs {
  /** The binary logs on each instance's data volume. */
  readonly binary?: MySQLClusterSpecLogsBinary;
  /** MySQL's error log. Default: true. */
  readonly error?: boolean;
  /** The slow query log. */
  readonly slow?: MySQLClusterSpecLogsSlow;
  /** Enables the general query log, limited to 100 statements per second. It reduces throughput noticeably. Default: false. */
  readonly general?: boolean;
  /** Enables the audit log: successful and failed logins, and statements that change schemas, accounts or server state, but not reads or row changes. It costs as much as the general log. Default: false. */
  readonly audit?: boolean;
  /** MySQL user names whose every statement is in the audit log, including row changes and reads. It requires audit. */
  readonly auditUsers?: readonly string[];
  /** If true, logged statements include their literal values, which exposes your data to anyone who can read the logs. Otherwise the values are replaced with placeholders. Default: false. */
  readonly values?: boolean;
  /** Log format. json writes one object per line. text prefixes each line with the log's name. Defaults to json if slow, general or audit is enabled. */
  readonly format?: "json" | "text";
}

export interface MySQLClusterSpecNetworkPolicyClientsItem {
  /** Selects pods by label. */
  readonly podSelector?: Readonly<Record<string, unknown>>;
  /** Selects namespaces by label. */
  readonly namespaceSelector?: Readonly<Record<string, unknown>>;
  /** Selects IP address ranges. */
  readonly ipBlock?: Readonly<Record<string, unknown>>;
}

export type MySQLClusterSpecNetworkPolicyMonitoringItem = MySQLClusterSpecNetworkPolicyClientsItem;

/** Creates a NetworkPolicy for the pods, which restricts the agents' port to members and the controller. Disabled if unset. */
export interface MySQLClusterSpecNetworkPolicy {
  /** If false, Porpoise does not create this resource. Default: true. */
  readonly enabled?: boolean;
  /** Sources that may connect to MySQL, in the format of a NetworkPolicy's from field. Defaults to all sources. */
  readonly clients?: readonly MySQLClusterSpecNetworkPolicyClientsItem[];
  /** Sources that may access the metrics and health port (8080). Defaults to all sources. */
  readonly monitoring?: readonly MySQLClusterSpecNetworkPolicyClientsItem[];
  /** Admits the tunnel (port 15008) and the health probes of Istio's ambient mode. Through the tunnel, clients and listed monitoring sources can reach every port. Defaults to false. */
  readonly istioAmbient?: boolean;
}

/** Settings of the PodDisruptionBudget. */
export interface MySQLClusterSpecPdb {
  /** Number of voters that may be evicted concurrently. It does not apply to clusters with fewer than three voters, whose nodes could otherwise never be drained. 0 blocks all evictions, regardless of cluster size. Default: 1. */
  readonly maxUnavailable?: number;
}

export interface MySQLClusterSpecMaintenanceWindowsItem {
  /** Start of the window in cron format. For example, 0 3 * * 0 is every Sunday at 03:00. */
  readonly schedule: string;
  /** Length of the window, such as 2h. */
  readonly duration: string;
  /** Time zone of the schedule, such as Europe/Berlin. Defaults to UTC. */
  readonly timeZone?: string;
}

export interface MySQLClusterSpecMaintenanceHoursItem {
  /** Start of the period in cron format. For example, 0 7 * * 1-5 is 07:00 from Monday to Friday. */
  readonly schedule: string;
  /** Length of the period, such as 12h. */
  readonly duration: string;
  /** Time zone of the schedule, such as Europe/Berlin. Defaults to UTC. */
  readonly timeZone?: string;
}

/** Maintenance windows (windows), and a schedule that stops and starts the cluster (hours). */
export interface MySQLClusterSpecMaintenance {
  /** Maintenance windows. The cluster keeps running outside them. They delay agent updates unless update.agent is now. Other work waits only with restarts: window, upgrade: patch, or an operation's at: window. */
  readonly windows?: readonly MySQLClusterSpecMaintenanceWindowsItem[];
  /** The hours during which the cluster runs. It is stopped outside them, so use windows for maintenance windows. The cluster is stopped when a period ends and started when the next begins. A cluster that you start manually runs until a period next ends, and one that you stop manually stays stopped. If unset, the cluster runs continuously. */
  readonly hours?: readonly MySQLClusterSpecMaintenanceHoursItem[];
  /** When changes that require a restart are applied: immediately, or during one of the windows, which must then be set. Default: "now". */
  readonly restarts?: "now" | "window";
  /** Set to patch to upgrade automatically to new patch versions of the same series during one of the windows, which must then be set. The versions come from the image catalog or from the Porpoise release. Default: "none". */
  readonly upgrade?: "none" | "patch";
}

/** What happens when the MySQLCluster is deleted. */
export interface MySQLClusterSpecDeletion {
  /** If true, requests to delete the cluster are rejected. A cluster that was deleted while the webhook was unavailable keeps running. Default: false. */
  readonly protect?: boolean;
  /** Whether the data volumes and password Secrets are retained when the cluster is deleted. If they are, applying the same manifest again restores the cluster. Default: "retain". */
  readonly volumes?: "retain" | "delete";
  /** If true, a backup is taken when the cluster is deleted. The cluster keeps serving until the backup succeeds. The deletion then also waits without a time limit until the last commits are archived. Default: false. */
  readonly finalBackup?: boolean;
}

/** Labels and annotations for all objects that Porpoise creates for this cluster. A change restarts the pods. Secrets and volumes receive them only at creation. */
export interface MySQLClusterSpecInheritedMetadata {
  /** Labels to add. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Annotations to add. */
  readonly annotations?: Readonly<Record<string, string>>;
}

/** Desired state of the cluster. Every field is optional. */
export interface MySQLClusterSpec {
  /** Replication topology. raft uses semi-synchronous replication, and the agents in the pods elect the primary; no acknowledged commit is lost. async elects in the same way, but commits do not wait for a replica, so a failover can lose the latest commits. group uses Group Replication, whose last remaining member commits with a single copy. A cluster can change between raft and async, but not to or from group. Default: "raft". */
  readonly topology?: "raft" | "group" | "async";
  /** Number of MySQL instances. Each holds all data and votes in elections. 3 instances tolerate one failure, 5 tolerate two, and 1 is a standalone server. It can be changed at any time, also with kubectl scale. Voters join and leave one at a time, and an instance is removed only after it has left the quorum. Default: 3. */
  readonly instances?: number;
  /** MySQL version: a release series (8.0, 8.4 or 9.7), or the 9.7 patch version that this Porpoise release ships (9.7.4), which selects the same image and pins nothing. Set image to pin a patch. Any other patch version requires image. status.version shows the running version. Changing the series causes a rolling restart, with the primary last. Default: "9.7". */
  readonly version?: number | string;
  /** MySQL image. Overrides the default image of the version. A change causes a rolling restart, with the primary last. */
  readonly image?: string;
  /** Namespace in which imageCatalog is looked up: Porpoise's namespace or the cluster's. If unset, an existing cluster keeps its current catalog, and a new cluster prefers the one in Porpoise's namespace. Anyone who can edit that ConfigMap controls the image. */
  readonly imageCatalogScope?: "installation" | "namespace";
  /** Name of a ConfigMap that maps versions to images, in the cluster's namespace or, for all clusters, in Porpoise's namespace. When an entry changes, the clusters that use it are updated one at a time. */
  readonly imageCatalog?: string;
  /** Image pull policy. Defaults to the Kubernetes default. */
  readonly imagePullPolicy?: "Always" | "IfNotPresent" | "Never";
  /** Secrets in the same namespace that hold registry credentials. */
  readonly imagePullSecrets?: readonly MySQLClusterSpecImagePullSecretsItem[];
  /** CPU and memory of each MySQL container. The buffer pool is sized from the memory limit, or from the request if there is no limit. On Kubernetes 1.33 or later, pods are resized in place where possible. Otherwise a change causes a rolling restart, with the primary last. */
  readonly resources?: MySQLClusterSpecResources;
  /** The data volume of each instance. */
  readonly storage?: MySQLClusterSpecStorage;
  /** MySQL server options (the [mysqld] section), such as max_connections: 800. true means ON, false means OFF, and a percentage such as 70% is relative to the container's memory. Dynamic options are applied without a restart. Options that replication and failover depend on are managed by Porpoise and cannot be set. */
  readonly config?: Readonly<Record<string, string | number | boolean>>;
  /** ConfigMaps and Secrets that contain option files in my.cnf format. Their [mysqld] options apply unless config overrides them, and later files override earlier ones. Changes are applied automatically. status.effective shows all options in effect, and hides values from Secrets. */
  readonly configFrom?: readonly MySQLClusterSpecConfigFromItem[];
  /** Failure detection and failover settings. */
  readonly failover?: MySQLClusterSpecFailover;
  /** Group Replication settings. Requires topology group. */
  readonly group?: MySQLClusterSpecGroup;
  /** The Services clients connect to. */
  readonly services?: MySQLClusterSpecServices;
  /** Settings of the MySQL pods. A change causes a rolling restart, with the primary last. */
  readonly pod?: MySQLClusterSpecPod;
  /** Adds a witness: a voter without data that makes the number of votes odd with 2 or 4 instances. It runs no MySQL and needs its own failure domain and a few megabytes of storage. Not available with topology group. */
  readonly witness?: MySQLClusterSpecWitness;
  /** Pools of read replicas. They do not vote, do not acknowledge commits and never become primary. Not available with topology group. */
  readonly readReplicas?: readonly MySQLClusterSpecReadReplicasItem[];
  /** Settings that override the cluster's for specific instances. */
  readonly overrides?: readonly MySQLClusterSpecOverridesItem[];
  /** Ordinals to leave unused. For example, [1] with 3 instances gives <cluster>-0, -2 and -3. Use it to remove a specific instance, such as one on a node that is being retired. The replacement joins first. */
  readonly skipOrdinals?: readonly number[];
  /** How changes that require a restart are rolled out. */
  readonly update?: MySQLClusterSpecUpdate;
  /** Deploys a proxy in front of the cluster and routes the Service <cluster> to it. Ports: 3306 for writes, 3307 for reads, 3308 for read/write splitting (router, proxysql) and 3309 for writes with the PROXY protocol (haproxy, router). See docs/proxies.md. */
  readonly proxy?: MySQLClusterSpecProxy;
  /** TLS settings of MySQL. By default, certificates are issued by the cluster's own CA (Secret <cluster>-ca) and are renewed and reloaded without a restart. */
  readonly tls?: MySQLClusterSpecTls;
  /** Where root may log in from. local: only from inside the pods. remote: also over the network, with TLS and the password in the Secret <cluster>-root. Default: "local". */
  readonly rootAccess?: "local" | "remote";
  /** Session limits, which the agents enforce on every instance. A change restarts nothing. See docs/session-limits.md. */
  readonly limits?: MySQLClusterSpecLimits;
  /** Format and rotation of generated passwords, and the policy for all other passwords. */
  readonly passwords?: MySQLClusterSpecPasswords;
  /** Enables encryption at rest for the data volumes. Immutable, except that the key can move to or from a file. */
  readonly encryption?: MySQLClusterSpecEncryption;
  /** Settings with which Vault Agent or a secrets CSI driver provides the files in encryption.keyring.file and backup.encryption.file. They are added to every pod that reads one of those files. */
  readonly keyProvider?: MySQLClusterSpecKeyProvider;
  /** Initial data of a new cluster: exactly one of init, restore and clone. Defaults to an empty database named app, owned by the account app. init is immutable. */
  readonly bootstrap?: MySQLClusterSpecBootstrap;
  /** Makes this cluster a read-only replica cluster, for disaster recovery or migration. Moving replicaOf from one cluster to the other swaps their roles; a promote operation does this in one step. With endpoints and no clusterId, the cluster copies an external server and replicates from it until it is promoted. */
  readonly replicaOf?: MySQLClusterSpecReplicaOf;
  /** Backup stores and backup settings. */
  readonly backup?: MySQLClusterSpecBackup;
  /** Prometheus monitoring: a MySQL exporter in a separate pod, alerts and dashboards. An empty object ({}) enables all of them. The agents always expose their own metrics. */
  readonly monitoring?: MySQLClusterSpecMonitoring;
  /** MySQL logs that the pods write to standard output, in addition to Porpoise's own log, and the size of the binary logs. */
  readonly logs?: MySQLClusterSpecLogs;
  /** Creates a NetworkPolicy for the pods, which restricts the agents' port to members and the controller. Disabled if unset. */
  readonly networkPolicy?: MySQLClusterSpecNetworkPolicy;
  /** Settings of the PodDisruptionBudget. */
  readonly pdb?: MySQLClusterSpecPdb;
  /** Maintenance windows (windows), and a schedule that stops and starts the cluster (hours). */
  readonly maintenance?: MySQLClusterSpecMaintenance;
  /** If true, MySQL is shut down cleanly and all pods are removed. The volumes are kept. Set to false to start the cluster again. Default: false. */
  readonly stopped?: boolean;
  /** If true, clients can read but not write. Applying the change causes a switchover, or a pod restart if there is only one instance. Default: false. */
  readonly readOnly?: boolean;
  /** What happens when the MySQLCluster is deleted. */
  readonly deletion?: MySQLClusterSpecDeletion;
  /** If true, the controller stops reconciling the cluster. The agents keep running and still perform failovers. Default: false. */
  readonly paused?: boolean;
  /** Other namespaces whose objects may refer to this cluster, or "*" for all. They are limited to operations, backups, databases, and accounts with privileges on named databases (docs/security.md, Cross-namespace access). */
  readonly allowedNamespaces?: readonly string[];
  /** Other namespaces that have the same access as the cluster's own namespace, or "*" for all. In addition to what allowedNamespaces permits, they may use global privileges, roles, adopt, restores, replica clusters, clones, and operations that choose an image, reconfigure, promote, skip a transaction or accept data loss. */
  readonly trustedNamespaces?: readonly string[];
  /** Labels and annotations for all objects that Porpoise creates for this cluster. A change restarts the pods. Secrets and volumes receive them only at creation. */
  readonly inheritedMetadata?: MySQLClusterSpecInheritedMetadata;
  /** Ways in which the initial data may differ from the backup, SQL files or server that it comes from. Any other known difference stops the bootstrap, and the message gives the value to set. It has no effect once the cluster has its data. */
  readonly acceptDifferences?: readonly (
    | "missingCommits"
    | "options"
    | "rows"
    | "generatedValues"
    | "constraints"
    | "uncheckedSkips"
    | "definers"
    | "collations"
    | "definitions"
    | "plainFiles"
    | "all"
  )[];
  /** The server_id of instance 0. The other instances use consecutive values. Defaults to a value derived from the cluster's UID. Immutable. */
  readonly serverIdBase?: number;
}

export interface MySQLClusterStatusConditionsItem {
  /** Condition type, such as Ready, Available or FaultTolerant. */
  readonly type: string;
  /** Status of the condition: True, False or Unknown. */
  readonly status: "True" | "False" | "Unknown";
  /** Machine-readable reason for the condition's status. */
  readonly reason: string;
  /** Human-readable explanation of the condition's status. */
  readonly message: string;
  /** Time at which the condition's status last changed. */
  readonly lastTransitionTime: string;
  /** The metadata.generation that this condition describes. */
  readonly observedGeneration?: number;
}

/** State of the quorum. */
export interface MySQLClusterStatusQuorum {
  /** Number of voting members. */
  readonly voters?: number;
  /** Number of votes required to elect a primary. */
  readonly needed?: number;
  /** Number of reachable voting members. */
  readonly alive?: number;
}

/** State of the latest rotation of the key in spec.encryption. */
export interface MySQLClusterStatusKeyRotation {
  /** When an instance last switched to a new key. */
  readonly changedAt?: string;
  /** Instances that have not confirmed the new key, and may still need the previous one. */
  readonly pending?: readonly string[];
}

/** What to do next about members that do not recover automatically. Absent if there is nothing to do but wait. */
export interface MySQLClusterStatusNextStep {
  /** What the command does, and which data it would discard. */
  readonly message: string;
  /** The complete command line. */
  readonly command: string;
  /** The member, if the command requests its rebuild. */
  readonly rebuilds?: string;
}

export interface MySQLClusterStatusRemediesItem {
  /** Type of the condition. */
  readonly condition: string;
  /** What to do, with any command. */
  readonly action: string;
}

/** What the member can do for the cluster. Admission, operations and conditions rely on it. */
export interface MySQLClusterStatusMembersItemAssessment {
  /** The member's most serious problem, or Healthy. */
  readonly state:
    | "Healthy"
    | "CatchingUp"
    | "Detached"
    | "Starting"
    | "Cloning"
    | "Empty"
    | "ApplierStopped"
    | "Diverged"
    | "Corrupt"
    | "StartFailed"
    | "Full"
    | "Fenced"
    | "Unreachable";
  /** Why the member is not healthy, with MySQL's error if its applier has stopped. */
  readonly problem?: string;
  /** Whether the member can vote in an election. */
  readonly canVote: boolean;
  /** Whether the member can store and acknowledge commits. */
  readonly canAcknowledge: boolean;
  /** Whether the member is fit to be the primary. */
  readonly canTakeOver: boolean;
  /** Whether the member is fit to be the donor of a clone. */
  readonly canDonate: boolean;
  /** True for the elected primary, even if it does not accept writes yet. */
  readonly elected?: boolean;
  /** True for a voter that has not joined, does not respond to the primary, or has a missing or terminating pod. */
  readonly outsideQuorum?: boolean;
  /** Time since which the member has been Starting or Detached under an elected primary. */
  readonly joiningSince?: string;
  /** Time at which the member's data was found to be corrupt. */
  readonly corruptSince?: string;
  /** True if the member can be cloned onto its current volume. */
  readonly rebuildsInPlace?: boolean;
  /** Why the member may hold commits that no other member has. Kept until it rejoins or is rebuilt with acceptLoss. */
  readonly uniqueCommits?: "Errant" | "Asynchronous" | "QuorumRecovery";
}

/** Usage of the data volume. */
export interface MySQLClusterStatusMembersItemDisk {
  /** Free space, such as 8Gi. */
  readonly free?: string;
  /** Size, such as 10Gi. */
  readonly total?: string;
}

/** The client that probably caused an OOM kill. Absent if no session stood out. */
export interface MySQLClusterStatusMembersItemLastEndSuspect {
  /** User name of the account. */
  readonly account?: string;
  /** Digest of the running statement. Absent if the session was idle. */
  readonly digest?: string;
  /** Start of the statement, without its literal values. */
  readonly statement?: string;
}

/** The last unexpected exit of mysqld, such as a crash or an OOM kill. */
export interface MySQLClusterStatusMembersItemLastEnd {
  /** Time at which the exit occurred or was detected. */
  readonly at?: string;
  /** OutOfMemory after an OOM kill. Otherwise absent. */
  readonly reason?: string;
  /** The client that probably caused an OOM kill. Absent if no session stood out. */
  readonly suspect?: MySQLClusterStatusMembersItemLastEndSuspect;
  /** How mysqld exited: by a signal, with an exit code, or together with its container. */
  readonly how?: string;
  /** The last errors that MySQL logged before the exit. */
  readonly errors?: readonly string[];
}

export interface MySQLClusterStatusMembersItem {
  /** Name of the instance, such as shop-0. */
  readonly name: string;
  /** Current role of the member. */
  readonly role: "primary" | "replica" | "learner" | "witness" | "unknown";
  /** Whether the member is ready to serve clients. */
  readonly ready: boolean;
  /** What the member is doing or waiting for. */
  readonly phase?: string;
  /** What the member can do for the cluster. Admission, operations and conditions rely on it. */
  readonly assessment?: MySQLClusterStatusMembersItemAssessment;
  /** Present if the member has corrupt pages, and empty if their tables are unknown. */
  readonly corruptTables?: readonly string[];
  /** True while a MySQLOperation is rebuilding the member, or is queued to do so. */
  readonly rebuilding?: boolean;
  /** Time since which the member has been unreachable. Omitted while it responds. */
  readonly silentSince?: string;
  /** Replication lag, such as 12ms. */
  readonly lag?: string;
  /** The member's executed GTID set. */
  readonly executed?: string;
  /** Errant transactions: GTIDs that no other member has. Normally empty. */
  readonly errant?: string;
  /** Zone of the member's node, if Kubernetes exposes it to pods. */
  readonly zone?: string;
  /** Node on which the member runs. */
  readonly node?: string;
  /** CPU architecture of that node. */
  readonly architecture?: string;
  /** CPU architecture on which the member is scheduled until it has been cloned. */
  readonly requiredArchitecture?: string;
  /** Usage of the data volume. */
  readonly disk?: MySQLClusterStatusMembersItemDisk;
  /** Start of a planned restart. Absent once the member is healthy again. */
  readonly restartingSince?: string;
  /** The last unexpected exit of mysqld, such as a crash or an OOM kill. */
  readonly lastEnd?: MySQLClusterStatusMembersItemLastEnd;
  /** True if the member's volume is marked for deletion. The volume is removed when the pod is deleted. */
  readonly volumeDeleted?: boolean;
  /** Pod template revision that the member runs. */
  readonly revision?: string;
}

export interface MySQLClusterStatusReplacementsItem {
  /** Name of the instance, such as shop-0. */
  readonly name: string;
  /** Waiting, Removing or Rebuilding. Any other value is the reason why the member is not replaced. */
  readonly reason: string;
  /** The progress, or the cause and the action to take. */
  readonly message: string;
  /** The verified instance from which a corrupt member is cloned. */
  readonly donor?: string;
}

export interface MySQLClusterStatusVolumesItem {
  /** Name of the PersistentVolumeClaim, such as data-shop-0-0. */
  readonly name: string;
  /** Instance that uses the volume. */
  readonly instance: string;
  /** Size that the volume should have, as determined by the spec, autoGrow or a manual expansion. */
  readonly wanted: string;
  /** Current capacity of the volume. */
  readonly has: string;
  /** StorageClass of the volume. */
  readonly storageClass?: string;
  /** What the volume's expansion or replacement is waiting for. Omitted when the volume is up to date. */
  readonly waitsFor?: string;
  /** Time at which the wait began. */
  readonly since?: string;
}

/** Progress of the rolling update. */
export interface MySQLClusterStatusRollout {
  /** Desired pod template revision. */
  readonly revision?: string;
  /** Number of instances that run the desired revision. */
  readonly updated?: number;
  /** Total number of instances. */
  readonly total?: number;
  /** Time at which the change being rolled out was first observed. Omitted when no restart is pending. */
  readonly since?: string;
  /** What the next restart is waiting for. Omitted when no restart is pending. */
  readonly waitingFor?: string;
}

/** Client endpoints, as host:port. */
export interface MySQLClusterStatusEndpoints {
  /** Read-write endpoint of the Service that has the cluster's name. */
  readonly service?: string;
  /** Read-write endpoint of the primary. */
  readonly primary?: string;
  /** Read-only endpoint of the replicas. */
  readonly replicas?: string;
  /** Endpoint for CDC clients and external replicas. */
  readonly binlog?: string;
}

export interface MySQLClusterStatusBinlogAccountsDirectItem {
  /** User name of the account. */
  readonly user: string;
  /** Host of the account. */
  readonly host: string;
  /** Why the account has direct access. Retained means that it already had it, as after an upgrade, and that a consumer may depend on it. */
  readonly reason: "Declared" | "Retained" | "CreatedWithSql";
}

/** Accounts that can read the binary log, with topology raft. Each list has up to 100 entries. */
export interface MySQLClusterStatusBinlogAccounts {
  /** Users that read it through the binlog Service. */
  readonly gateway?: readonly string[];
  /** Accounts that can read it directly, and so can receive transactions that a failover discards. */
  readonly direct?: readonly MySQLClusterStatusBinlogAccountsDirectItem[];
}

/** State of the pods behind the binlog Service. Omitted if the Service is disabled. */
export interface MySQLClusterStatusBinlogService {
  /** Desired number of gateway pods. */
  readonly instances?: number;
  /** Number of ready gateway pods. */
  readonly ready?: number;
  /** Why a gateway pod cannot serve clients. */
  readonly message?: string;
}

/** State of the proxy pods. Omitted if no proxy is configured. */
export interface MySQLClusterStatusProxy {
  /** Desired number of proxy pods. */
  readonly instances?: number;
  /** Number of ready proxy pods. */
  readonly ready?: number;
  /** How the Service <cluster>-proxy chooses a proxy. Cluster means that clients may reach a proxy on any node. Reported only with placement perNode. */
  readonly routing?: "PreferSameNode" | "Local" | "Cluster";
}

/** Names of the Secrets with credentials and certificates. */
export interface MySQLClusterStatusSecrets {
  /** Secret with the application's credentials. */
  readonly app?: string;
  /** Secret with the root credentials. */
  readonly root?: string;
  /** Secret with the CA certificate that clients should trust. */
  readonly ca?: string;
}

export interface MySQLClusterStatusSlowDisksItem {
  /** The primary whose disk was slow. */
  readonly instance: string;
  /** Time at which the attempt began. */
  readonly at: string;
  /** The term of that primary. */
  readonly term: number;
  /** Reads and writes that the slow disk completed. */
  readonly operationsPerSecond: number;
  /** Bytes that the slow disk transferred. */
  readonly bytesPerSecond: number;
}

/** The most recent failover or switchover. */
export interface MySQLClusterStatusLastFailover {
  /** Time at which the primary changed. */
  readonly at?: string;
  /** The last primary that accepted writes. It may be the same instance as the new one. */
  readonly from?: string;
  /** The new primary. */
  readonly to?: string;
  /** Cause of the change, such as mysqld-died. */
  readonly reason?: string;
  /** Time for which no primary accepted writes, such as 640ms. */
  readonly outage?: string;
  /** True if the start of the outage was not observed, so that it may have been longer. */
  readonly outageIsMinimum?: boolean;
  /** GTIDs of the old primary that were never acknowledged and were removed. */
  readonly discarded?: string;
}

/** The most recent switchover whose write downtime was measured. Plans use it as their estimate. */
export interface MySQLClusterStatusLastSwitchover {
  /** Time at which the primary changed. */
  readonly at?: string;
  /** Time for which no primary accepted writes, such as 120ms. */
  readonly outage?: string;
}

/** The archive's position, updated every five minutes, or more often while disk space is low. */
export interface MySQLClusterStatusBackupArchived {
  /** Transactions that instances may purge early. */
  readonly gtids?: string;
  /** Time at which this position was recorded. */
  readonly time?: string;
}

export interface MySQLClusterStatusBackupFormerWindowsItem {
  /** Folder of the history in the store. */
  readonly folder: string;
  /** Earliest restorable point in time. */
  readonly from?: string;
  /** Last time that was reported as archived. */
  readonly to: string;
  /** When the cluster left the history. */
  readonly endTime: string;
}

/** The page that failed. The member is marked as corrupt if it stores the same bytes. */
export interface MySQLClusterStatusBackupPageChecksItemSuspectPage {
  /** ID of the tablespace. */
  readonly space: number;
  /** Path in the data directory. */
  readonly file: string;
  /** Position in the file, in bytes. */
  readonly offset: number;
  /** Size of the page, in bytes. */
  readonly length: number;
  /** Digest of the damaged page. */
  readonly sha256: string;
}

export interface MySQLClusterStatusBackupPageChecksItem {
  /** Instance that was backed up. */
  readonly instance: string;
  /** The instance's server UUID, which a clone changes. */
  readonly serverUuid: string;
  /** Start time of the backup. */
  readonly startTime: string;
  /** Whether every page was intact. */
  readonly passed: boolean;
  /** The page that failed. The member is marked as corrupt if it stores the same bytes. */
  readonly suspectPage?: MySQLClusterStatusBackupPageChecksItemSuspectPage;
}

/** Set if the storage driver rejected a snapshot of a volume in use. Backups with method snapshot then fall back to clone. */
export interface MySQLClusterStatusBackupNoSnapshots {
  /** The affected StorageClass. Empty for volumes without a class. */
  readonly storageClass?: string;
  /** Time at which the snapshot was rejected. Snapshots are tried again after 30 days. */
  readonly since?: string;
}

/** Last backup and point-in-time recovery window. */
export interface MySQLClusterStatusBackup {
  /** Completion time of the last successful backup. */
  readonly last?: string;
  /** Earliest restorable point in time. */
  readonly restorableFrom?: string;
  /** Latest restorable point in time. */
  readonly restorableTo?: string;
  /** Lag of the binary log archive, such as 12s. */
  readonly archiveLag?: string;
  /** The archive's position, updated every five minutes, or more often while disk space is low. */
  readonly archived?: MySQLClusterStatusBackupArchived;
  /** Instances that have suspended binary log purging because the logs have not been archived yet. */
  readonly keepingLogs?: readonly string[];
  /** Recovery windows of the histories that the cluster has left, as in a restore or a revert, oldest first. They can be restored for as long as their backups exist. */
  readonly formerWindows?: readonly MySQLClusterStatusBackupFormerWindowsItem[];
  /** Last archived times of the timelines that have ended, oldest first. The history of a backup that began between such a time and the next timeline's start is unknown, so that backup does not replace an earlier one. */
  readonly timelineEnds?: readonly string[];
  /** Start times of the archive's latest timelines after the first, oldest first. A backup that began before the last of these times does not contain the current data. */
  readonly timelineStarts?: readonly string[];
  /** The last page verification of each member's current data by a backup. */
  readonly pageChecks?: readonly MySQLClusterStatusBackupPageChecksItem[];
  /** Set if the storage driver rejected a snapshot of a volume in use. Backups with method snapshot then fall back to clone. */
  readonly noSnapshots?: MySQLClusterStatusBackupNoSnapshots;
}

export interface MySQLClusterStatusHeldEventsItem {
  /** Identifies the restore in the annotation porpoise.dev/release-events. */
  readonly hold: string;
  /** Number of events. */
  readonly count: number;
  /** The first events, as database.event. */
  readonly examples: readonly string[];
}

export interface MySQLClusterStatusLockedAccountsItem {
  /** User name. */
  readonly user: string;
  /** Host part of the account. */
  readonly host: string;
  /** MySQLUser that owned the account in the source cluster, as namespace/name. Absent for an account that no MySQLUser owned. */
  readonly formerOwner?: string;
}

/** The backup from which the cluster was bootstrapped, if any. */
export interface MySQLClusterStatusRestored {
  /** Name of the MySQLBackup. */
  readonly backup?: string;
  /** Path of the backup in its store. */
  readonly path?: string;
  /** How the restored data differs from the original, and what else needs attention. */
  readonly warnings?: readonly string[];
  /** Point in time of the restored data: the commit time of the last transaction or, if that is unknown, the time of the backup. */
  readonly time?: string;
  /** Commit time of the last restored transaction, if the archive records it. */
  readonly to?: string;
  /** GTID set of the restored data. */
  readonly gtid?: string;
  /** Accounts that were created in SQL and could log in with their previous passwords after the restore, such as report@%. Only a restore to the latest transaction leaves them unlocked. */
  readonly accounts?: readonly string[];
}

/** The certificate that MySQL presents. */
export interface MySQLClusterStatusTls {
  /** Issuer of the certificate. */
  readonly issuer?: string;
  /** Expiry time of the certificate. */
  readonly notAfter?: string;
}

/** Its last reported position. Later binary logs are not purged to free space. */
export interface MySQLClusterStatusRemoteReplicaClustersItemApplied {
  /** Transactions that it has applied. */
  readonly gtids?: string;
  /** Time at which this position was recorded. */
  readonly time?: string;
}

export interface MySQLClusterStatusRemoteReplicaClustersItem {
  /** ID of the replica cluster. */
  readonly clusterId: string;
  /** Its namespace and name. */
  readonly name?: string;
  /** MySQL series that it last reported. Absent if it has never connected. */
  readonly series?: string;
  /** Time at which it disconnected. Binary logs are kept for it for one expiry period from then. */
  readonly absentSince?: string;
  /** Its last reported position. Later binary logs are not purged to free space. */
  readonly applied?: MySQLClusterStatusRemoteReplicaClustersItemApplied;
}

export interface MySQLClusterStatusAccessApprovalsItemGrantsItem {
  /** Namespace and name of the cluster that gives access to its data. */
  readonly by: string;
  /** When that cluster listed the namespace. Absent if it has always listed it, or the time is unknown. */
  readonly listedSince?: string;
  /** That cluster has stopped listing the namespace, so access to it needs a new approval. */
  readonly revoked?: boolean;
}

export interface MySQLClusterStatusAccessApprovalsItem {
  /** What was approved. Replication is approved in both directions. */
  readonly action: "replicate" | "clone";
  /** Namespace and name of the other cluster, such as east/shop. */
  readonly cluster: string;
  /** The user who could edit both clusters, if recorded. */
  readonly approvedBy?: string;
  /** Time of the approval, if recorded. */
  readonly approvedAt?: string;
  /** ID of the other cluster when the approval was first used. Absent until then. */
  readonly clusterId?: string;
  /** The approval has ended, because an unrelated cluster has taken the other cluster's name. */
  readonly replaced?: boolean;
  /** Which of the two clusters have allowed the other's namespace under this approval. */
  readonly grants?: readonly MySQLClusterStatusAccessApprovalsItemGrantsItem[];
}

/** Access to clusters in other namespaces. */
export interface MySQLClusterStatusAccess {
  /** Clusters that this cluster was approved to replicate from or clone. An approval that has been used ends permanently when the source stops listing this namespace, or is replaced. */
  readonly approvals?: readonly MySQLClusterStatusAccessApprovalsItem[];
}

/** State of replication from the source cluster. */
export interface MySQLClusterStatusReplicaOf {
  /** Replication state: Waiting, CatchingUp, Following or Stalled; HandingOver during a planned promotion; Writing until this cluster has been demoted; Returning while it rejoins after a forced promotion of the other cluster. */
  readonly state?: string;
  /** The replication source: namespace/name for a cluster (such as dc1/shop), host:port for an external server, or ID@location for a cluster in another Kubernetes cluster. */
  readonly source?: string;
  /** Replication lag, such as 12ms. */
  readonly lag?: string;
  /** What replication is waiting for, and any action required. */
  readonly message?: string;
  /** Secrets that differ from the source cluster's, and the effect on a promotion. */
  readonly secrets?: string;
  /** Transactions that this cluster discarded in order to rejoin after a forced promotion of the other cluster, and where they are saved. */
  readonly givenUp?: string;
}

/** Observed state of the cluster. Read-only. */
export interface MySQLClusterStatus {
  /** Current phase. The conditions give details. */
  readonly phase?:
    | "Creating"
    | "Ready"
    | "Degraded"
    | "Updating"
    | "FailingOver"
    | "Restoring"
    | "ReadOnly"
    | "Stopped"
    | "Paused"
    | "NoQuorum"
    | "Failed"
    | "Deleting";
  /** The metadata.generation that this status describes. */
  readonly observedGeneration?: number;
  /** Conditions of the cluster. */
  readonly conditions?: readonly MySQLClusterStatusConditionsItem[];
  /** Current number of instances, counted in the same way as spec.instances. */
  readonly instances?: number;
  /** Ready instances / desired instances, such as 3/3. */
  readonly ready?: string;
  /** Label selector of the instances' pods. */
  readonly selector?: string;
  /** Current primary instance, such as shop-0. */
  readonly primary?: string;
  /** Election term of the current primary. It never decreases. */
  readonly term?: number;
  /** Replication lag of the slowest replica, such as 12ms. */
  readonly lag?: string;
  /** How commits are replicated, if not semi-synchronously: "lossy: asynchronous replication", or "certified by the group" with the number of writers in multi-primary mode. Absent with topology raft. */
  readonly commits?: string;
  /** The failover.durability that the agents are given. While an agent is too old to apply it, the condition AgentsPatched is False. */
  readonly durability?: "process" | "disk";
  /** Running MySQL version. */
  readonly version?: string;
  /** Running MySQL image. */
  readonly image?: string;
  /** UUID given to this cluster's data at creation. */
  readonly clusterId?: string;
  /** Folder in each backup store that holds this cluster's backups and binary log archive. It is the cluster ID, with a suffix if the cluster is a copy of another. Absent if the cluster has no store. */
  readonly backupFolder?: string;
  /** The 64 most recent previous cluster IDs. An in-place restore or a recovery from quorum loss assigns a new ID. */
  readonly formerClusterIds?: readonly string[];
  /** State of the quorum. */
  readonly quorum?: MySQLClusterStatusQuorum;
  /** True if there is no primary, and the members that respond cannot elect one. */
  readonly needsRecovery?: boolean;
  /** State of the latest rotation of the key in spec.encryption. */
  readonly keyRotation?: MySQLClusterStatusKeyRotation;
  /** What to do next about members that do not recover automatically. Absent if there is nothing to do but wait. */
  readonly nextStep?: MySQLClusterStatusNextStep;
  /** What to do about the conditions whose remedy depends on the members' state, unless nextStep applies. */
  readonly remedies?: readonly MySQLClusterStatusRemediesItem[];
  /** State of each member, as reported by its agent. */
  readonly members?: readonly MySQLClusterStatusMembersItem[];
  /** The unresponsive or corrupt members that spec.failover.replaceAfter applies to. */
  readonly replacements?: readonly MySQLClusterStatusReplacementsItem[];
  /** Desired and actual size of each instance volume. */
  readonly volumes?: readonly MySQLClusterStatusVolumesItem[];
  /** Progress of the rolling update. */
  readonly rollout?: MySQLClusterStatusRollout;
  /** Spec changes that have not been applied yet, and what they are waiting for. Omitted when there are none. */
  readonly pending?: readonly string[];
  /** Client endpoints, as host:port. */
  readonly endpoints?: MySQLClusterStatusEndpoints;
  /** Accounts that can read the binary log, with topology raft. Each list has up to 100 entries. */
  readonly binlogAccounts?: MySQLClusterStatusBinlogAccounts;
  /** State of the pods behind the binlog Service. Omitted if the Service is disabled. */
  readonly binlogService?: MySQLClusterStatusBinlogService;
  /** State of the proxy pods. Omitted if no proxy is configured. */
  readonly proxy?: MySQLClusterStatusProxy;
  /** Names of the Secrets with credentials and certificates. */
  readonly secrets?: MySQLClusterStatusSecrets;
  /** Time at which the controller first saw that the cluster has no primary. Absent while it has one. */
  readonly unavailableSince?: string;
  /** The latest automatic switchover away from each instance whose disk was slow, newest first. */
  readonly slowDisks?: readonly MySQLClusterStatusSlowDisksItem[];
  /** The most recent failover or switchover. */
  readonly lastFailover?: MySQLClusterStatusLastFailover;
  /** The most recent switchover whose write downtime was measured. Plans use it as their estimate. */
  readonly lastSwitchover?: MySQLClusterStatusLastSwitchover;
  /** Last backup and point-in-time recovery window. */
  readonly backup?: MySQLClusterStatusBackup;
  /** Error of the last failed attempt to restore, clone or initialise the data of a new cluster. Removed when an attempt succeeds. */
  readonly bootstrapError?: string;
  /** Scheduled events that restores have disabled and that have not been released. */
  readonly heldEvents?: readonly MySQLClusterStatusHeldEventsItem[];
  /** Accounts that came with restored or cloned data and are still locked, because the source may have withdrawn them. A MySQLUser with the same user name takes such an account over. */
  readonly lockedAccounts?: readonly MySQLClusterStatusLockedAccountsItem[];
  /** The backup from which the cluster was bootstrapped, if any. */
  readonly restored?: MySQLClusterStatusRestored;
  /** The certificate that MySQL presents. */
  readonly tls?: MySQLClusterStatusTls;
  /** Known replica clusters in other Kubernetes clusters, including disconnected ones. An upgrade to a new series waits for them. */
  readonly remoteReplicaClusters?: readonly MySQLClusterStatusRemoteReplicaClustersItem[];
  /** MySQL account with which replica clusters and clones read this cluster. */
  readonly linkAccount?: string;
  /** Access to clusters in other namespaces. */
  readonly access?: MySQLClusterStatusAccess;
  /** State of replication from the source cluster. */
  readonly replicaOf?: MySQLClusterStatusReplicaOf;
  /** Effective [mysqld] options, including those from config. */
  readonly effective?: Readonly<Record<string, string>>;
}

/** MySQLClusterSpecResourcesRequests with the schema's defaults filled in. */
export interface DefaultedMySQLClusterSpecResourcesRequests extends MySQLClusterSpecResourcesRequests {
  readonly cpu: NonNullable<MySQLClusterSpecResourcesRequests["cpu"]>;
  readonly memory: NonNullable<MySQLClusterSpecResourcesRequests["memory"]>;
}

/** MySQLClusterSpecResources with the schema's defaults filled in. */
export interface DefaultedMySQLClusterSpecResources extends MySQLClusterSpecResources {
  readonly requests: DefaultedMySQLClusterSpecResourcesRequests;
}

/** MySQLClusterSpecStorage with the schema's defaults filled in. */
export interface DefaultedMySQLClusterSpecStorage extends MySQLClusterSpecStorage {
  readonly size: NonNullable<MySQLClusterSpecStorage["size"]>;
  readonly accessModes: NonNullable<MySQLClusterSpecStorage["accessModes"]>;
  readonly scaleIn: NonNullable<MySQLClusterSpecStorage["scaleIn"]>;
}

/** MySQLClusterSpecFailover with the schema's defaults filled in. */
export interface DefaultedMySQLClusterSpecFailover extends MySQLClusterSpecFailover {
  readonly heartbeat: NonNullable<MySQLClusterSpecFailover["heartbeat"]>;
  readonly electionTimeout: NonNullable<MySQLClusterSpecFailover["electionTimeout"]>;
  readonly auto: NonNullable<MySQLClusterSpecFailover["auto"]>;
  readonly durability: NonNullable<MySQLClusterSpecFailover["durability"]>;
  readonly onDivergence: NonNullable<MySQLClusterSpecFailover["onDivergence"]>;
  readonly wait: NonNullable<MySQLClusterSpecFailover["wait"]>;
}

/** MySQLClusterSpecServicesPrimary with the schema's defaults filled in. */
export interface DefaultedMySQLClusterSpecServicesPrimary extends MySQLClusterSpecServicesPrimary {
  readonly type: NonNullable<MySQLClusterSpecServicesPrimary["type"]>;
}

/** MySQLClusterSpecServicesReplicas with the schema's defaults filled in. */
export interface DefaultedMySQLClusterSpecServicesReplicas extends MySQLClusterSpecServicesReplicas {
  readonly type: NonNullable<MySQLClusterSpecServicesReplicas["type"]>;
  readonly maxLag: NonNullable<MySQLClusterSpecServicesReplicas["maxLag"]>;
  readonly usePrimary: NonNullable<MySQLClusterSpecServicesReplicas["usePrimary"]>;
}

/** MySQLClusterSpecServices with the schema's defaults filled in. */
export interface DefaultedMySQLClusterSpecServices extends MySQLClusterSpecServices {
  readonly primary: DefaultedMySQLClusterSpecServicesPrimary;
  readonly replicas: DefaultedMySQLClusterSpecServicesReplicas;
}

/** MySQLClusterSpecPod with the schema's defaults filled in. */
export interface DefaultedMySQLClusterSpecPod extends MySQLClusterSpecPod {
  readonly antiAffinity: NonNullable<MySQLClusterSpecPod["antiAffinity"]>;
  readonly topologyKey: NonNullable<MySQLClusterSpecPod["topologyKey"]>;
  readonly terminationGracePeriodSeconds: NonNullable<MySQLClusterSpecPod["terminationGracePeriodSeconds"]>;
}

/** MySQLClusterSpecUpdate with the schema's defaults filled in. */
export interface DefaultedMySQLClusterSpecUpdate extends MySQLClusterSpecUpdate {
  readonly strategy: NonNullable<MySQLClusterSpecUpdate["strategy"]>;
  readonly canary: NonNullable<MySQLClusterSpecUpdate["canary"]>;
  readonly primary: NonNullable<MySQLClusterSpecUpdate["primary"]>;
  readonly settle: NonNullable<MySQLClusterSpecUpdate["settle"]>;
  readonly agent: NonNullable<MySQLClusterSpecUpdate["agent"]>;
}

/** MySQLClusterSpecTls with the schema's defaults filled in. */
export interface DefaultedMySQLClusterSpecTls extends MySQLClusterSpecTls {
  readonly required: NonNullable<MySQLClusterSpecTls["required"]>;
  readonly duration: NonNullable<MySQLClusterSpecTls["duration"]>;
  readonly renewBefore: NonNullable<MySQLClusterSpecTls["renewBefore"]>;
}

/** MySQLClusterSpecPdb with the schema's defaults filled in. */
export interface DefaultedMySQLClusterSpecPdb extends MySQLClusterSpecPdb {
  readonly maxUnavailable: NonNullable<MySQLClusterSpecPdb["maxUnavailable"]>;
}

/** MySQLClusterSpecDeletion with the schema's defaults filled in. */
export interface DefaultedMySQLClusterSpecDeletion extends MySQLClusterSpecDeletion {
  readonly protect: NonNullable<MySQLClusterSpecDeletion["protect"]>;
  readonly volumes: NonNullable<MySQLClusterSpecDeletion["volumes"]>;
  readonly finalBackup: NonNullable<MySQLClusterSpecDeletion["finalBackup"]>;
}

/** MySQLClusterSpec with the schema's defaults filled in. */
export interface DefaultedMySQLClusterSpec extends MySQLClusterSpec {
  readonly topology: NonNullable<MySQLClusterSpec["topology"]>;
  readonly instances: NonNullable<MySQLClusterSpec["instances"]>;
  readonly version: NonNullable<MySQLClusterSpec["version"]>;
  readonly resources: DefaultedMySQLClusterSpecResources;
  readonly storage: DefaultedMySQLClusterSpecStorage;
  readonly failover: DefaultedMySQLClusterSpecFailover;
  readonly services: DefaultedMySQLClusterSpecServices;
  readonly pod: DefaultedMySQLClusterSpecPod;
  readonly update: DefaultedMySQLClusterSpecUpdate;
  readonly tls: DefaultedMySQLClusterSpecTls;
  readonly rootAccess: NonNullable<MySQLClusterSpec["rootAccess"]>;
  readonly pdb: DefaultedMySQLClusterSpecPdb;
  readonly stopped: NonNullable<MySQLClusterSpec["stopped"]>;
  readonly readOnly: NonNullable<MySQLClusterSpec["readOnly"]>;
  readonly deletion: DefaultedMySQLClusterSpecDeletion;
  readonly paused: NonNullable<MySQLClusterSpec["paused"]>;
}

/** The defaults of the schema, as the API server fills them in. */
export const MySQLClusterDefaults = {
  topology: "raft",
  instances: 3,
  version: "9.7",
  resources: {
    requests: {
      cpu: "500m",
      memory: "1Gi",
    },
  },
  storage: {
    size: "10Gi",
    accessModes: ["ReadWriteOnce"],
    scaleIn: "retain",
  },
  failover: {
    heartbeat: "150ms",
    electionTimeout: "1s",
    auto: true,
    durability: "disk",
    onDivergence: "quarantine",
    wait: "0s",
  },
  services: {
    primary: {
      type: "ClusterIP",
    },
    replicas: {
      type: "ClusterIP",
      maxLag: "10s",
      usePrimary: "fallback",
    },
  },
  pod: {
    antiAffinity: "preferred",
    topologyKey: "kubernetes.io/hostname",
    terminationGracePeriodSeconds: 120,
  },
  update: {
    strategy: "rolling",
    canary: 0,
    primary: "switchover",
    settle: "0s",
    agent: "lazy",
  },
  tls: {
    required: false,
    duration: "90d",
    renewBefore: "30d",
  },
  rootAccess: "local",
  pdb: {
    maxUnavailable: 1,
  },
  stopped: false,
  readOnly: false,
  deletion: {
    protect: false,
    volumes: "retain",
    finalBackup: false,
  },
  paused: false,
} as const;
