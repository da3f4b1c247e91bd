// Generated from crds/mysqlcluster.yaml by `npm run generate`. Do not edit.

export interface MySQLClusterSpecImagePullSecretsItem {
  /** Name of the Secret. */
  readonly name: string;
}

/** What the scheduler sets aside for each instance. */
export interface MySQLClusterSpecResourcesRequests {
  /** Cores, such as 4 or 500m. Default: "500m". */
  readonly cpu?: number | string;
  /** Memory, such as 16Gi. Default: "1Gi". */
  readonly memory?: number | string;
  /** Space on the node's own disk, such as 2Gi. MySQL's temporary files are on the data volume. */
  readonly "ephemeral-storage"?: number | string;
}

/** What an instance can never exceed. Set memory equal to the request for steady behaviour. */
export interface MySQLClusterSpecResourcesLimits {
  /** Cores, such as 4 or 500m. Better left out; a throttled primary is a slow primary. */
  readonly cpu?: number | string;
  /** Memory, such as 16Gi. */
  readonly memory?: number | string;
  /** Space on the node's own disk, such as 2Gi. MySQL's temporary files are on the data volume. */
  readonly "ephemeral-storage"?: number | string;
}

/** CPU and memory of each MySQL container. The memory limit (else the request) sizes the buffer pool. A change needs no restart where Kubernetes, 1.33 or later, makes it in place; else the instances restart one by one, the primary last. */
export interface MySQLClusterSpecResources {
  /** What the scheduler sets aside for each instance. */
  readonly requests?: MySQLClusterSpecResourcesRequests;
  /** What an instance can never exceed. Set memory equal to the request for steady behaviour. */
  readonly limits?: MySQLClusterSpecResourcesLimits;
}

/** Grows each volume automatically before it is full, also while the cluster is paused. The spec stays as it is. */
export interface MySQLClusterSpecStorageAutoGrow {
  /** false turns it off. Default: true. */
  readonly enabled?: boolean;
  /** Share of a volume in use at which it grows, such as 80%. Default: "80%". */
  readonly at?: string;
  /** By how much at least, such as 20% of its size or 50Gi. Default: "20%". */
  readonly by?: string;
  /** Size at which it stops, such as 2Ti. */
  readonly max: string;
}

/** Data in the pods instead of on volumes: on the node's disk or in memory, and gone with the pod. A new pod copies them from the other instances. Fixed at creation. */
export interface MySQLClusterSpecStorageEmptyDir {
  /** Memory keeps them in memory, within the container's limit. */
  readonly medium?: "" | "Memory";
  /** Most they may take in memory, such as 2Gi. Only with medium Memory, which needs it. */
  readonly sizeLimit?: string;
}

/** VolumeSnapshot of a MySQL data volume that the first instance's volume is made from; the others copy it. Fixed at creation. */
export interface MySQLClusterSpecStorageDataSource {
  /** Kind of the source. Default: "VolumeSnapshot". */
  readonly kind?: "VolumeSnapshot";
  /** Name of the VolumeSnapshot. */
  readonly name: string;
}

export interface MySQLClusterSpecStorageExtraItem {
  /** Its name; the claim of shop-0 is <name>-shop-0-0. */
  readonly name: string;
  /** Its size, such as 20Gi; it only grows. */
  readonly size: number | string;
  /** Its StorageClass; Kubernetes' default class when absent. Fixed. */
  readonly storageClass?: string;
  /** Where it is mounted, such as /logs. */
  readonly mountPath: string;
}

/** The data volume of each instance. */
export interface MySQLClusterSpecStorage {
  /** Size of each volume. They grow online, where their StorageClass can expand; none becomes smaller. Default: "10Gi". */
  readonly size?: number | string;
  /** StorageClass of the volumes; Kubernetes' default class when absent. When it changes, the instances get new volumes, one after the other. */
  readonly storageClass?: string;
  /** How a volume is mounted. Fixed at creation. Default: ["ReadWriteOnce"]. */
  readonly accessModes?: readonly ("ReadWriteOnce" | "ReadWriteOncePod")[];
  /** What happens to the volume of an instance that is removed. A retained one is used again when the instance comes back. Default: "retain". */
  readonly scaleIn?: "retain" | "delete";
  /** Grows each volume automatically before it is full, also while the cluster is paused. The spec stays as it is. */
  readonly autoGrow?: MySQLClusterSpecStorageAutoGrow;
  /** Data in the pods instead of on volumes: on the node's disk or in memory, and gone with the pod. A new pod copies them from the other instances. Fixed at creation. */
  readonly emptyDir?: MySQLClusterSpecStorageEmptyDir;
  /** VolumeSnapshot of a MySQL data volume that the first instance's volume is made from; the others copy it. Fixed at creation. */
  readonly dataSource?: MySQLClusterSpecStorageDataSource;
  /** Further volumes of each instance, for logs or temporary files. A change of them restarts the pods, one by one. */
  readonly extra?: readonly MySQLClusterSpecStorageExtraItem[];
}

export interface MySQLClusterSpecConfigFromItem {
  /** Name of a ConfigMap of the namespace. */
  readonly configMap?: string;
  /** Name of a Secret of the namespace. */
  readonly secret?: string;
  /** Its key with the text; all keys, in order of their names, when absent. */
  readonly key?: string;
}

/** When another instance takes over. */
export interface MySQLClusterSpecFailover {
  /** How often the primary says that it is alive. Set more for networks across regions. Default: "150ms". */
  readonly heartbeat?: string;
  /** Silence after which the replicas elect another primary; at least 4 heartbeats. Default: "1s". */
  readonly electionTimeout?: string;
  /** false leaves the primary as it is until someone switches over. Default: true. */
  readonly auto?: boolean;
  /** While a voting replica is more than half a second behind, each commit takes this much longer, so that it catches up; 0ms never slows them. Without it they yield up to half of their commits a second, for up to 30 s after a voter has come back. */
  readonly catchUpDelay?: string;
  /** For how long a primary whose node is drained serves on, so that it hands over when the other pods have moved; 15s without it. Set 0s where a drained node may be gone in less than a minute. */
  readonly drainDelay?: string;
  /** What a replica's acknowledgement of a commit means. process: it has received it, which survives the death of any process or node; disk: it is on its disk too, which survives a power cut everywhere at once, and costs a disk write a commit. Default: "process". */
  readonly durability?: "process" | "disk";
  /** What happens to a replica with writes that no primary made. quarantine keeps it out until someone decides; rebuild copies its data again from another instance, if a copy of those writes can be kept in /data/discarded and two other instances hold the data. Default: "quarantine". */
  readonly onDivergence?: "quarantine" | "rebuild";
  /** Commits wait until an instance in another zone than the primary's has them, so the loss of a zone loses none. While no other zone is there, preferred lets writes go on, and required lets them wait. */
  readonly zones?: "preferred" | "required";
  /** With topology async: how long to wait for a dead primary to come back with its last commits before another takes over. Default: "0s". */
  readonly wait?: string;
}

/** Group Replication's own settings; only with topology group. */
export interface MySQLClusterSpecGroup {
  /** true lets every member take writes; conflicting ones fail at commit. Default: false. */
  readonly multiPrimary?: boolean;
  /** With multiPrimary: whether <cluster>-primary leads to all of them or to one, which avoids conflicts. Default: "one". */
  readonly writers?: "all" | "one";
  /** group_replication_consistency: what a read may miss. MySQL's own default when absent. */
  readonly consistency?: "eventual" | "beforeOnPrimaryFailover" | "before" | "after" | "beforeAndAfter";
}

/** The Service <cluster>-primary, for writes. */
export interface MySQLClusterSpecServicesPrimary {
  /** How it is reached: from inside the Kubernetes cluster, by a port of every node, or by a load balancer. Default: "ClusterIP". */
  readonly type?: "ClusterIP" | "NodePort" | "LoadBalancer";
  /** Annotations added to the Service, as load balancers read them. */
  readonly annotations?: Readonly<Record<string, string>>;
  /** Labels added to the Service. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Port for MySQL's own protocol; 3306 when absent. */
  readonly port?: number;
  /** With NodePort and LoadBalancer: the port of the nodes; Kubernetes chooses when absent. */
  readonly nodePort?: number;
  /** Which load balancer provides it. */
  readonly loadBalancerClass?: string;
  /** With LoadBalancer: networks that may connect, such as 10.0.0.0/8; all when absent. */
  readonly sourceRanges?: readonly string[];
  /** Local keeps the client's address and uses only pods of the node that was asked. */
  readonly externalTrafficPolicy?: "Cluster" | "Local";
  /** Local uses only pods of the client's own node. */
  readonly internalTrafficPolicy?: "Cluster" | "Local";
  /** Whether it has an IPv4 and an IPv6 address, where Kubernetes has both. */
  readonly ipFamilyPolicy?: "SingleStack" | "PreferDualStack" | "RequireDualStack";
  /** IPv4, IPv6 or both, the first of which is fixed; Kubernetes' choice when absent. */
  readonly ipFamilies?: readonly ("IPv4" | "IPv6")[];
}

/** A Service of its own for each instance, <cluster>-<n>, for clients that need a particular one. None when absent. */
export interface MySQLClusterSpecServicesInstances {
  /** false creates none. Default: true. */
  readonly enabled?: boolean;
  /** How it is reached: from inside the Kubernetes cluster, by a port of every node, or by a load balancer. Default: "ClusterIP". */
  readonly type?: "ClusterIP" | "NodePort" | "LoadBalancer";
  /** Annotations added to the Service, as load balancers read them. */
  readonly annotations?: Readonly<Record<string, string>>;
  /** Labels added to the Service. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Port for MySQL's own protocol; 3306 when absent. */
  readonly port?: number;
  /** Which load balancer provides it. */
  readonly loadBalancerClass?: string;
  /** With LoadBalancer: networks that may connect, such as 10.0.0.0/8; all when absent. */
  readonly sourceRanges?: readonly string[];
  /** Local keeps the client's address and uses only pods of the node that was asked. */
  readonly externalTrafficPolicy?: "Cluster" | "Local";
  /** Local uses only pods of the client's own node. */
  readonly internalTrafficPolicy?: "Cluster" | "Local";
  /** Whether it has an IPv4 and an IPv6 address, where Kubernetes has both. */
  readonly ipFamilyPolicy?: "SingleStack" | "PreferDualStack" | "RequireDualStack";
  /** IPv4, IPv6 or both, the first of which is fixed; Kubernetes' choice when absent. */
  readonly ipFamilies?: readonly ("IPv4" | "IPv6")[];
}

/** The Service <cluster>-replicas, for reads. */
export interface MySQLClusterSpecServicesReplicas {
  /** How it is reached: from inside the Kubernetes cluster, by a port of every node, or by a load balancer. Default: "ClusterIP". */
  readonly type?: "ClusterIP" | "NodePort" | "LoadBalancer";
  /** Annotations added to the Service, as load balancers read them. */
  readonly annotations?: Readonly<Record<string, string>>;
  /** Labels added to the Service. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Port for MySQL's own protocol; 3306 when absent. */
  readonly port?: number;
  /** With NodePort and LoadBalancer: the port of the nodes; Kubernetes chooses when absent. */
  readonly nodePort?: number;
  /** Which load balancer provides it. */
  readonly loadBalancerClass?: string;
  /** With LoadBalancer: networks that may connect, such as 10.0.0.0/8; all when absent. */
  readonly sourceRanges?: readonly string[];
  /** Local keeps the client's address and uses only pods of the node that was asked. */
  readonly externalTrafficPolicy?: "Cluster" | "Local";
  /** Local uses only pods of the client's own node. */
  readonly internalTrafficPolicy?: "Cluster" | "Local";
  /** Whether it has an IPv4 and an IPv6 address, where Kubernetes has both. */
  readonly ipFamilyPolicy?: "SingleStack" | "PreferDualStack" | "RequireDualStack";
  /** IPv4, IPv6 or both, the first of which is fixed; Kubernetes' choice when absent. */
  readonly ipFamilies?: readonly ("IPv4" | "IPv6")[];
  /** A replica further behind than this serves no reads until it has caught up. Default: "10s". */
  readonly maxLag?: number | string;
  /** Whether the primary serves reads too; fallback means only when no replica can. Default: "fallback". */
  readonly usePrimary?: "never" | "fallback" | "always";
}

/** The Services clients connect to. */
export interface MySQLClusterSpecServices {
  /** The Service <cluster>-primary, for writes. */
  readonly primary?: MySQLClusterSpecServicesPrimary;
  /** A Service of its own for each instance, <cluster>-<n>, for clients that need a particular one. None when absent. */
  readonly instances?: MySQLClusterSpecServicesInstances;
  /** The Service <cluster>-replicas, for reads. */
  readonly replicas?: MySQLClusterSpecServicesReplicas;
}

/** Kubernetes' affinity, added to that of antiAffinity. */
export interface MySQLClusterSpecPodAffinity {
  /** As in a pod. */
  readonly nodeAffinity?: Readonly<Record<string, unknown>>;
  /** As in a pod. */
  readonly podAffinity?: Readonly<Record<string, unknown>>;
  /** As in a pod. */
  readonly podAntiAffinity?: Readonly<Record<string, unknown>>;
}

export interface MySQLClusterSpecPodTolerationsItem {
  /** Key of the taint; absent means all. */
  readonly key?: string;
  /** Exists needs no value. */
  readonly operator?: "Exists" | "Equal";
  /** Value of the taint. */
  readonly value?: string;
  /** Absent means all. */
  readonly effect?: "NoSchedule" | "PreferNoSchedule" | "NoExecute";
  /** How long NoExecute is tolerated. */
  readonly tolerationSeconds?: number;
}

export interface MySQLClusterSpecPodTopologySpreadConstraintsItem {
  /** Largest difference between two places. */
  readonly maxSkew: number;
  /** Node label that distinguishes the places, such as nodes or zones. */
  readonly topologyKey: string;
  /** What to do when the constraint cannot be met. */
  readonly whenUnsatisfiable: "DoNotSchedule" | "ScheduleAnyway";
}

export interface MySQLClusterSpecPodEnvItem {
  /** Name of the variable. */
  readonly name: string;
  /** Its value. */
  readonly value?: string;
  /** Where its value comes from, as in a pod. */
  readonly valueFrom?: Readonly<Record<string, unknown>>;
}

export interface MySQLClusterSpecPodInitContainersItem {
  /** Its name. */
  readonly name: string;
}

export interface MySQLClusterSpecPodSidecarsItem {
  /** Its name. */
  readonly name: string;
}

export interface MySQLClusterSpecPodVolumesItem {
  /** Its name. */
  readonly name: string;
}

export interface MySQLClusterSpecPodVolumeMountsItem {
  /** Name of the volume. */
  readonly name: string;
  /** Directory in the container. */
  readonly mountPath: string;
}

/** What the MySQL container runs after its start and before its end. */
export interface MySQLClusterSpecPodLifecycle {
  /** As in a pod. */
  readonly postStart?: Readonly<Record<string, unknown>>;
  /** As in a pod. */
  readonly preStop?: Readonly<Record<string, unknown>>;
}

/** Kubernetes' settings of the pods. A change restarts the instances one by one, the primary last. */
export interface MySQLClusterSpecPod {
  /** Labels added to the pods. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Annotations added to the pods. */
  readonly annotations?: Readonly<Record<string, string>>;
  /** Whether two instances may share a node (or a zone, see topologyKey). required leaves a pod pending rather than put it next to another one. Default: "preferred". */
  readonly antiAffinity?: "none" | "preferred" | "required";
  /** Node label that distinguishes the places, such as topology.kubernetes.io/zone. Default: "kubernetes.io/hostname". */
  readonly topologyKey?: string;
  /** Kubernetes' affinity, added to that of antiAffinity. */
  readonly affinity?: MySQLClusterSpecPodAffinity;
  /** Labels a node must have. */
  readonly nodeSelector?: Readonly<Record<string, string>>;
  /** Taints of nodes that the pods tolerate. */
  readonly tolerations?: readonly MySQLClusterSpecPodTolerationsItem[];
  /** Kubernetes' constraints on how the pods spread. */
  readonly topologySpreadConstraints?: readonly MySQLClusterSpecPodTopologySpreadConstraintsItem[];
  /** PriorityClass of the pods. */
  readonly priorityClassName?: string;
  /** Scheduler of the pods. */
  readonly schedulerName?: string;
  /** RuntimeClass of the pods. */
  readonly runtimeClassName?: string;
  /** ServiceAccount of the pods instead of the cluster's own, as for a cloud's identity; it gets the rights of Role <cluster>. */
  readonly serviceAccountName?: string;
  /** Security settings of the pods, over Porpoise's own, field by field. The user is fixed at creation. */
  readonly securityContext?: Readonly<Record<string, unknown>>;
  /** Security settings of the MySQL container, over Porpoise's own, field by field. */
  readonly containerSecurityContext?: Readonly<Record<string, unknown>>;
  /** Time a pod has to hand over and shut MySQL down cleanly before it is killed. Default: 120. */
  readonly terminationGracePeriodSeconds?: number;
  /** Environment variables of the MySQL container. */
  readonly env?: readonly MySQLClusterSpecPodEnvItem[];
  /** ConfigMaps and Secrets whose keys are variables of the MySQL container. */
  readonly envFrom?: readonly Readonly<Record<string, unknown>>[];
  /** Containers that run, one after the other, before MySQL starts. */
  readonly initContainers?: readonly MySQLClusterSpecPodInitContainersItem[];
  /** Containers that run next to MySQL. None of them decides whether the pod is ready. */
  readonly sidecars?: readonly MySQLClusterSpecPodSidecarsItem[];
  /** Further volumes of the pods. */
  readonly volumes?: readonly MySQLClusterSpecPodVolumesItem[];
  /** Where the MySQL container mounts them. */
  readonly volumeMounts?: readonly MySQLClusterSpecPodVolumeMountsItem[];
  /** How the pods resolve names, as in a pod. */
  readonly dnsConfig?: Readonly<Record<string, unknown>>;
  /** What the MySQL container runs after its start and before its end. */
  readonly lifecycle?: MySQLClusterSpecPodLifecycle;
}

/** Kubernetes' affinity, added to that of antiAffinity. */
export interface MySQLClusterSpecWitnessPodAffinity {
  /** As in a pod. */
  readonly nodeAffinity?: Readonly<Record<string, unknown>>;
  /** As in a pod. */
  readonly podAffinity?: Readonly<Record<string, unknown>>;
  /** As in a pod. */
  readonly podAntiAffinity?: Readonly<Record<string, unknown>>;
}

export interface MySQLClusterSpecWitnessPodTolerationsItem {
  /** Key of the taint; absent means all. */
  readonly key?: string;
  /** Exists needs no value. */
  readonly operator?: "Exists" | "Equal";
  /** Value of the taint. */
  readonly value?: string;
  /** Absent means all. */
  readonly effect?: "NoSchedule" | "PreferNoSchedule" | "NoExecute";
  /** How long NoExecute is tolerated. */
  readonly tolerationSeconds?: number;
}

export interface MySQLClusterSpecWitnessPodTopologySpreadConstraintsItem {
  /** Largest difference between two places. */
  readonly maxSkew: number;
  /** Node label that distinguishes the places, such as nodes or zones. */
  readonly topologyKey: string;
  /** What to do when the constraint cannot be met. */
  readonly whenUnsatisfiable: "DoNotSchedule" | "ScheduleAnyway";
}

export interface MySQLClusterSpecWitnessPodEnvItem {
  /** Name of the variable. */
  readonly name: string;
  /** Its value. */
  readonly value?: string;
  /** Where its value comes from, as in a pod. */
  readonly valueFrom?: Readonly<Record<string, unknown>>;
}

export interface MySQLClusterSpecWitnessPodInitContainersItem {
  /** Its name. */
  readonly name: string;
}

export interface MySQLClusterSpecWitnessPodSidecarsItem {
  /** Its name. */
  readonly name: string;
}

export interface MySQLClusterSpecWitnessPodVolumesItem {
  /** Its name. */
  readonly name: string;
}

export interface MySQLClusterSpecWitnessPodVolumeMountsItem {
  /** Name of the volume. */
  readonly name: string;
  /** Directory in the container. */
  readonly mountPath: string;
}

/** What the MySQL container runs after its start and before its end. */
export interface MySQLClusterSpecWitnessPodLifecycle {
  /** As in a pod. */
  readonly postStart?: Readonly<Record<string, unknown>>;
  /** As in a pod. */
  readonly preStop?: Readonly<Record<string, unknown>>;
}

/** Kubernetes' settings of its pod; what is absent is as in spec.pod. */
export interface MySQLClusterSpecWitnessPod {
  /** Labels added to the pods. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Annotations added to the pods. */
  readonly annotations?: Readonly<Record<string, string>>;
  /** Kubernetes' affinity, added to that of antiAffinity. */
  readonly affinity?: MySQLClusterSpecWitnessPodAffinity;
  /** Labels a node must have. */
  readonly nodeSelector?: Readonly<Record<string, string>>;
  /** Taints of nodes that the pods tolerate. */
  readonly tolerations?: readonly MySQLClusterSpecWitnessPodTolerationsItem[];
  /** Kubernetes' constraints on how the pods spread. */
  readonly topologySpreadConstraints?: readonly MySQLClusterSpecWitnessPodTopologySpreadConstraintsItem[];
  /** PriorityClass of the pods. */
  readonly priorityClassName?: string;
  /** Scheduler of the pods. */
  readonly schedulerName?: string;
  /** Environment variables of the MySQL container. */
  readonly env?: readonly MySQLClusterSpecWitnessPodEnvItem[];
  /** RuntimeClass of the pods. */
  readonly runtimeClassName?: string;
  /** ServiceAccount of the pods instead of the cluster's own, as for a cloud's identity; it gets the rights of Role <cluster>. */
  readonly serviceAccountName?: string;
  /** Security settings of the pods, over Porpoise's own, field by field. The user is fixed at creation. */
  readonly securityContext?: Readonly<Record<string, unknown>>;
  /** Security settings of the MySQL container, over Porpoise's own, field by field. */
  readonly containerSecurityContext?: Readonly<Record<string, unknown>>;
  /** ConfigMaps and Secrets whose keys are variables of the MySQL container. */
  readonly envFrom?: readonly Readonly<Record<string, unknown>>[];
  /** Containers that run, one after the other, before MySQL starts. */
  readonly initContainers?: readonly MySQLClusterSpecWitnessPodInitContainersItem[];
  /** Containers that run next to MySQL. None of them decides whether the pod is ready. */
  readonly sidecars?: readonly MySQLClusterSpecWitnessPodSidecarsItem[];
  /** Further volumes of the pods. */
  readonly volumes?: readonly MySQLClusterSpecWitnessPodVolumesItem[];
  /** Where the MySQL container mounts them. */
  readonly volumeMounts?: readonly MySQLClusterSpecWitnessPodVolumeMountsItem[];
  /** How the pods resolve names, as in a pod. */
  readonly dnsConfig?: Readonly<Record<string, unknown>>;
  /** What the MySQL container runs after its start and before its end. */
  readonly lifecycle?: MySQLClusterSpecWitnessPodLifecycle;
  /** Whether two of them may share a node. */
  readonly antiAffinity?: "none" | "preferred" | "required";
  /** Node label that distinguishes the places, such as nodes or zones. */
  readonly topologyKey?: string;
  /** How long a pod may take to shut down cleanly before it is killed. */
  readonly terminationGracePeriodSeconds?: number;
}

/** One more voter that holds no data: with 2 or 4 instances it makes the number of votes odd. It needs a place of its own, a few megabytes and no MySQL. */
export interface MySQLClusterSpecWitness {
  /** Kubernetes' settings of its pod; what is absent is as in spec.pod. */
  readonly pod?: MySQLClusterSpecWitnessPod;
}

/** What the scheduler sets aside for each. */
export interface MySQLClusterSpecReadReplicasItemResourcesRequests {
  /** Cores, such as 4 or 500m. */
  readonly cpu?: number | string;
  /** Memory, such as 16Gi. */
  readonly memory?: number | string;
  /** Space on the node's own disk, such as 2Gi. MySQL's temporary files are on the data volume. */
  readonly "ephemeral-storage"?: number | string;
}

/** What can never be exceeded. */
export interface MySQLClusterSpecReadReplicasItemResourcesLimits {
  /** Cores, such as 4 or 500m. */
  readonly cpu?: number | string;
  /** Memory, such as 16Gi. */
  readonly memory?: number | string;
  /** Space on the node's own disk, such as 2Gi. MySQL's temporary files are on the data volume. */
  readonly "ephemeral-storage"?: number | string;
}

/** CPU and memory of each; as spec.resources when absent. */
export interface MySQLClusterSpecReadReplicasItemResources {
  /** What the scheduler sets aside for each. */
  readonly requests?: MySQLClusterSpecReadReplicasItemResourcesRequests;
  /** What can never be exceeded. */
  readonly limits?: MySQLClusterSpecReadReplicasItemResourcesLimits;
}

/** The data volume of each; what is absent is as in spec.storage. */
export interface MySQLClusterSpecReadReplicasItemStorage {
  /** Size of each volume. Fixed in this version. */
  readonly size?: number | string;
  /** StorageClass of the volumes. Fixed in this version. */
  readonly storageClass?: string;
}

/** Kubernetes' affinity, added to that of antiAffinity. */
export interface MySQLClusterSpecReadReplicasItemPodAffinity {
  /** As in a pod. */
  readonly nodeAffinity?: Readonly<Record<string, unknown>>;
  /** As in a pod. */
  readonly podAffinity?: Readonly<Record<string, unknown>>;
  /** As in a pod. */
  readonly podAntiAffinity?: Readonly<Record<string, unknown>>;
}

export interface MySQLClusterSpecReadReplicasItemPodTolerationsItem {
  /** Key of the taint; absent means all. */
  readonly key?: string;
  /** Exists needs no value. */
  readonly operator?: "Exists" | "Equal";
  /** Value of the taint. */
  readonly value?: string;
  /** Absent means all. */
  readonly effect?: "NoSchedule" | "PreferNoSchedule" | "NoExecute";
  /** How long NoExecute is tolerated. */
  readonly tolerationSeconds?: number;
}

export interface MySQLClusterSpecReadReplicasItemPodTopologySpreadConstraintsItem {
  /** Largest difference between two places. */
  readonly maxSkew: number;
  /** Node label that distinguishes the places, such as nodes or zones. */
  readonly topologyKey: string;
  /** What to do when the constraint cannot be met. */
  readonly whenUnsatisfiable: "DoNotSchedule" | "ScheduleAnyway";
}

export interface MySQLClusterSpecReadReplicasItemPodEnvItem {
  /** Name of the variable. */
  readonly name: string;
  /** Its value. */
  readonly value?: string;
  /** Where its value comes from, as in a pod. */
  readonly valueFrom?: Readonly<Record<string, unknown>>;
}

export interface MySQLClusterSpecReadReplicasItemPodInitContainersItem {
  /** Its name. */
  readonly name: string;
}

export interface MySQLClusterSpecReadReplicasItemPodSidecarsItem {
  /** Its name. */
  readonly name: string;
}

export interface MySQLClusterSpecReadReplicasItemPodVolumesItem {
  /** Its name. */
  readonly name: string;
}

export interface MySQLClusterSpecReadReplicasItemPodVolumeMountsItem {
  /** Name of the volume. */
  readonly name: string;
  /** Directory in the container. */
  readonly mountPath: string;
}

/** What the MySQL container runs after its start and before its end. */
export interface MySQLClusterSpecReadReplicasItemPodLifecycle {
  /** As in a pod. */
  readonly postStart?: Readonly<Record<string, unknown>>;
  /** As in a pod. */
  readonly preStop?: Readonly<Record<string, unknown>>;
}

/** Kubernetes' settings of the pods; what is absent is as in spec.pod. */
export interface MySQLClusterSpecReadReplicasItemPod {
  /** Labels added to the pods. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Annotations added to the pods. */
  readonly annotations?: Readonly<Record<string, string>>;
  /** Kubernetes' affinity, added to that of antiAffinity. */
  readonly affinity?: MySQLClusterSpecReadReplicasItemPodAffinity;
  /** Labels a node must have. */
  readonly nodeSelector?: Readonly<Record<string, string>>;
  /** Taints of nodes that the pods tolerate. */
  readonly tolerations?: readonly MySQLClusterSpecReadReplicasItemPodTolerationsItem[];
  /** Kubernetes' constraints on how the pods spread. */
  readonly topologySpreadConstraints?: readonly MySQLClusterSpecReadReplicasItemPodTopologySpreadConstraintsItem[];
  /** PriorityClass of the pods. */
  readonly priorityClassName?: string;
  /** Scheduler of the pods. */
  readonly schedulerName?: string;
  /** Environment variables of the MySQL container. */
  readonly env?: readonly MySQLClusterSpecReadReplicasItemPodEnvItem[];
  /** RuntimeClass of the pods. */
  readonly runtimeClassName?: string;
  /** ServiceAccount of the pods instead of the cluster's own, as for a cloud's identity; it gets the rights of Role <cluster>. */
  readonly serviceAccountName?: string;
  /** Security settings of the pods, over Porpoise's own, field by field. The user is fixed at creation. */
  readonly securityContext?: Readonly<Record<string, unknown>>;
  /** Security settings of the MySQL container, over Porpoise's own, field by field. */
  readonly containerSecurityContext?: Readonly<Record<string, unknown>>;
  /** ConfigMaps and Secrets whose keys are variables of the MySQL container. */
  readonly envFrom?: readonly Readonly<Record<string, unknown>>[];
  /** Containers that run, one after the other, before MySQL starts. */
  readonly initContainers?: readonly MySQLClusterSpecReadReplicasItemPodInitContainersItem[];
  /** Containers that run next to MySQL. None of them decides whether the pod is ready. */
  readonly sidecars?: readonly MySQLClusterSpecReadReplicasItemPodSidecarsItem[];
  /** Further volumes of the pods. */
  readonly volumes?: readonly MySQLClusterSpecReadReplicasItemPodVolumesItem[];
  /** Where the MySQL container mounts them. */
  readonly volumeMounts?: readonly MySQLClusterSpecReadReplicasItemPodVolumeMountsItem[];
  /** How the pods resolve names, as in a pod. */
  readonly dnsConfig?: Readonly<Record<string, unknown>>;
  /** What the MySQL container runs after its start and before its end. */
  readonly lifecycle?: MySQLClusterSpecReadReplicasItemPodLifecycle;
  /** Whether two of them may share a node. */
  readonly antiAffinity?: "none" | "preferred" | "required";
  /** Node label that distinguishes the places, such as nodes or zones. */
  readonly topologyKey?: string;
  /** How long a pod may take to shut down cleanly before it is killed. */
  readonly terminationGracePeriodSeconds?: number;
}

/** Its Service, <cluster>-<name>. */
export interface MySQLClusterSpecReadReplicasItemService {
  /** How it is reached: from inside the Kubernetes cluster, by a port of every node, or by a load balancer. ClusterIP when absent. */
  readonly type?: "ClusterIP" | "NodePort" | "LoadBalancer";
  /** Annotations added to the Service, as load balancers read them. */
  readonly annotations?: Readonly<Record<string, string>>;
  /** Labels added to the Service. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Port for MySQL's own protocol; 3306 when absent. */
  readonly port?: number;
  /** With NodePort and LoadBalancer: the port of the nodes; Kubernetes chooses when absent. */
  readonly nodePort?: number;
  /** Which load balancer provides it. */
  readonly loadBalancerClass?: string;
  /** With LoadBalancer: networks that may connect, such as 10.0.0.0/8; all when absent. */
  readonly sourceRanges?: readonly string[];
  /** Local keeps the client's address and uses only pods of the node that was asked. */
  readonly externalTrafficPolicy?: "Cluster" | "Local";
  /** Local uses only pods of the client's own node. */
  readonly internalTrafficPolicy?: "Cluster" | "Local";
  /** Whether it has an IPv4 and an IPv6 address, where Kubernetes has both. */
  readonly ipFamilyPolicy?: "SingleStack" | "PreferDualStack" | "RequireDualStack";
  /** IPv4, IPv6 or both, the first of which is fixed; Kubernetes' choice when absent. */
  readonly ipFamilies?: readonly ("IPv4" | "IPv6")[];
}

export interface MySQLClusterSpecReadReplicasItem {
  /** Name of the pool: its instances are <cluster>-<name>-<n>, its Service is <cluster>-<name>. */
  readonly name: string;
  /** Number of instances in the pool; 1 when absent. */
  readonly instances?: number;
  /** How long after the primary they apply a change, such as 1h: time to save what was deleted by mistake. A delayed pool is not in <cluster>-replicas. 0s when absent. */
  readonly delay?: number | string;
  /** CPU and memory of each; as spec.resources when absent. */
  readonly resources?: MySQLClusterSpecReadReplicasItemResources;
  /** The data volume of each; what is absent is as in spec.storage. */
  readonly storage?: MySQLClusterSpecReadReplicasItemStorage;
  /** Kubernetes' settings of the pods; what is absent is as in spec.pod. */
  readonly pod?: MySQLClusterSpecReadReplicasItemPod;
  /** Its Service, <cluster>-<name>. */
  readonly service?: MySQLClusterSpecReadReplicasItemService;
}

/** What the scheduler sets aside for each. */
export interface MySQLClusterSpecOverridesItemResourcesRequests {
  /** Cores, such as 4 or 500m. */
  readonly cpu?: number | string;
  /** Memory, such as 16Gi. */
  readonly memory?: number | string;
  /** Space on the node's own disk, such as 2Gi. MySQL's temporary files are on the data volume. */
  readonly "ephemeral-storage"?: number | string;
}

/** What can never be exceeded. */
export interface MySQLClusterSpecOverridesItemResourcesLimits {
  /** Cores, such as 4 or 500m. */
  readonly cpu?: number | string;
  /** Memory, such as 16Gi. */
  readonly memory?: number | string;
  /** Space on the node's own disk, such as 2Gi. MySQL's temporary files are on the data volume. */
  readonly "ephemeral-storage"?: number | string;
}

/** CPU and memory of these. */
export interface MySQLClusterSpecOverridesItemResources {
  /** What the scheduler sets aside for each. */
  readonly requests?: MySQLClusterSpecOverridesItemResourcesRequests;
  /** What can never be exceeded. */
  readonly limits?: MySQLClusterSpecOverridesItemResourcesLimits;
}

/** The data volumes of these. */
export interface MySQLClusterSpecOverridesItemStorage {
  /** Size of each volume, such as 200Gi. */
  readonly size?: number | string;
  /** StorageClass of the volumes. */
  readonly storageClass?: string;
}

/** Kubernetes' affinity, added to that of antiAffinity. */
export interface MySQLClusterSpecOverridesItemPodAffinity {
  /** As in a pod. */
  readonly nodeAffinity?: Readonly<Record<string, unknown>>;
  /** As in a pod. */
  readonly podAffinity?: Readonly<Record<string, unknown>>;
  /** As in a pod. */
  readonly podAntiAffinity?: Readonly<Record<string, unknown>>;
}

export interface MySQLClusterSpecOverridesItemPodTolerationsItem {
  /** Key of the taint; absent means all. */
  readonly key?: string;
  /** Exists needs no value. */
  readonly operator?: "Exists" | "Equal";
  /** Value of the taint. */
  readonly value?: string;
  /** Absent means all. */
  readonly effect?: "NoSchedule" | "PreferNoSchedule" | "NoExecute";
  /** How long NoExecute is tolerated. */
  readonly tolerationSeconds?: number;
}

export interface MySQLClusterSpecOverridesItemPodTopologySpreadConstraintsItem {
  /** Largest difference between two places. */
  readonly maxSkew: number;
  /** Node label that distinguishes the places, such as nodes or zones. */
  readonly topologyKey: string;
  /** What to do when the constraint cannot be met. */
  readonly whenUnsatisfiable: "DoNotSchedule" | "ScheduleAnyway";
}

export interface MySQLClusterSpecOverridesItemPodEnvItem {
  /** Name of the variable. */
  readonly name: string;
  /** Its value. */
  readonly value?: string;
  /** Where its value comes from, as in a pod. */
  readonly valueFrom?: Readonly<Record<string, unknown>>;
}

export interface MySQLClusterSpecOverridesItemPodInitContainersItem {
  /** Its name. */
  readonly name: string;
}

export interface MySQLClusterSpecOverridesItemPodSidecarsItem {
  /** Its name. */
  readonly name: string;
}

export interface MySQLClusterSpecOverridesItemPodVolumesItem {
  /** Its name. */
  readonly name: string;
}

export interface MySQLClusterSpecOverridesItemPodVolumeMountsItem {
  /** Name of the volume. */
  readonly name: string;
  /** Directory in the container. */
  readonly mountPath: string;
}

/** What the MySQL container runs after its start and before its end. */
export interface MySQLClusterSpecOverridesItemPodLifecycle {
  /** As in a pod. */
  readonly postStart?: Readonly<Record<string, unknown>>;
  /** As in a pod. */
  readonly preStop?: Readonly<Record<string, unknown>>;
}

/** Kubernetes' settings of these pods. */
export interface MySQLClusterSpecOverridesItemPod {
  /** Labels added to the pods. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Annotations added to the pods. */
  readonly annotations?: Readonly<Record<string, string>>;
  /** Kubernetes' affinity, added to that of antiAffinity. */
  readonly affinity?: MySQLClusterSpecOverridesItemPodAffinity;
  /** Labels a node must have. */
  readonly nodeSelector?: Readonly<Record<string, string>>;
  /** Taints of nodes that the pods tolerate. */
  readonly tolerations?: readonly MySQLClusterSpecOverridesItemPodTolerationsItem[];
  /** Kubernetes' constraints on how the pods spread. */
  readonly topologySpreadConstraints?: readonly MySQLClusterSpecOverridesItemPodTopologySpreadConstraintsItem[];
  /** PriorityClass of the pods. */
  readonly priorityClassName?: string;
  /** Scheduler of the pods. */
  readonly schedulerName?: string;
  /** Environment variables of the MySQL container. */
  readonly env?: readonly MySQLClusterSpecOverridesItemPodEnvItem[];
  /** RuntimeClass of the pods. */
  readonly runtimeClassName?: string;
  /** ServiceAccount of the pods instead of the cluster's own, as for a cloud's identity; it gets the rights of Role <cluster>. */
  readonly serviceAccountName?: string;
  /** Security settings of the pods, over Porpoise's own, field by field. The user is fixed at creation. */
  readonly securityContext?: Readonly<Record<string, unknown>>;
  /** Security settings of the MySQL container, over Porpoise's own, field by field. */
  readonly containerSecurityContext?: Readonly<Record<string, unknown>>;
  /** ConfigMaps and Secrets whose keys are variables of the MySQL container. */
  readonly envFrom?: readonly Readonly<Record<string, unknown>>[];
  /** Containers that run, one after the other, before MySQL starts. */
  readonly initContainers?: readonly MySQLClusterSpecOverridesItemPodInitContainersItem[];
  /** Containers that run next to MySQL. None of them decides whether the pod is ready. */
  readonly sidecars?: readonly MySQLClusterSpecOverridesItemPodSidecarsItem[];
  /** Further volumes of the pods. */
  readonly volumes?: readonly MySQLClusterSpecOverridesItemPodVolumesItem[];
  /** Where the MySQL container mounts them. */
  readonly volumeMounts?: readonly MySQLClusterSpecOverridesItemPodVolumeMountsItem[];
  /** How the pods resolve names, as in a pod. */
  readonly dnsConfig?: Readonly<Record<string, unknown>>;
  /** What the MySQL container runs after its start and before its end. */
  readonly lifecycle?: MySQLClusterSpecOverridesItemPodLifecycle;
  /** Whether two of them may share a node. */
  readonly antiAffinity?: "none" | "preferred" | "required";
  /** Node label that distinguishes the places, such as nodes or zones. */
  readonly topologyKey?: string;
  /** How long a pod may take to shut down cleanly before it is killed. */
  readonly terminationGracePeriodSeconds?: number;
}

export interface MySQLClusterSpecOverridesItem {
  /** Which instances: 0 is <cluster>-0. */
  readonly ordinals: readonly number[];
  /** 50 when absent. When all have been well for ten minutes, the primary hands over to the heaviest. One with 0 leads only while no other can. */
  readonly weight?: number;
  /** CPU and memory of these. */
  readonly resources?: MySQLClusterSpecOverridesItemResources;
  /** The data volumes of these. */
  readonly storage?: MySQLClusterSpecOverridesItemStorage;
  /** Kubernetes' settings of these pods. */
  readonly pod?: MySQLClusterSpecOverridesItemPod;
}

/** How changes that need a restart are made. */
export interface MySQLClusterSpecUpdate {
  /** rolling restarts one instance after the other, replicas first, and hands the primary over before its own turn. onDelete waits until you delete the pod. Default: "rolling". */
  readonly strategy?: "rolling" | "onDelete";
  /** Number of instances that a change restarts first. The others wait until you set this to 0, or take the change back. Default: 0. */
  readonly canary?: number;
  /** How the primary gets its turn: by a switchover, or when you switch over yourself. Default: "switchover". */
  readonly primary?: "switchover" | "manual";
  /** How long every instance must have served before the next one is restarted, such as 5m. Default: "0s". */
  readonly settle?: string;
  /** When a new release of Porpoise replaces the agents in running pods: lazy, when a pod is restarted for another reason; now, one after the other, while MySQL keeps running and the primary hands over once; window, the same while one of maintenance.windows is open. Default: "lazy". */
  readonly agent?: "lazy" | "window" | "now";
}

/** How HAProxy finds out by itself whether an instance that is read can be reached. Who leads the agents tell it. */
export interface MySQLClusterSpecProxyCheck {
  /** Time between two checks; 1s when absent. */
  readonly interval?: string;
  /** Failures in a row after which an instance is out; 3 when absent. */
  readonly fall?: number;
  /** Successes in a row after which it is back; 2 when absent. */
  readonly rise?: number;
}

/** Its Service, <cluster>-proxy. */
export interface MySQLClusterSpecProxyService {
  /** How it is reached: from inside the Kubernetes cluster, by a port of every node, or by a load balancer. Default: "ClusterIP". */
  readonly type?: "ClusterIP" | "NodePort" | "LoadBalancer";
  /** Annotations added to the Service, as load balancers read them. */
  readonly annotations?: Readonly<Record<string, string>>;
  /** Labels added to the Service. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Port for MySQL's own protocol; 3306 when absent. */
  readonly port?: number;
  /** With NodePort and LoadBalancer: the port of the nodes; Kubernetes chooses when absent. */
  readonly nodePort?: number;
  /** Which load balancer provides it. */
  readonly loadBalancerClass?: string;
  /** With LoadBalancer: networks that may connect, such as 10.0.0.0/8; all when absent. */
  readonly sourceRanges?: readonly string[];
  /** Local keeps the client's address and uses only pods of the node that was asked. */
  readonly externalTrafficPolicy?: "Cluster" | "Local";
  /** Local uses only pods of the client's own node. */
  readonly internalTrafficPolicy?: "Cluster" | "Local";
  /** Whether it has an IPv4 and an IPv6 address, where Kubernetes has both. */
  readonly ipFamilyPolicy?: "SingleStack" | "PreferDualStack" | "RequireDualStack";
  /** IPv4, IPv6 or both, the first of which is fixed; Kubernetes' choice when absent. */
  readonly ipFamilies?: readonly ("IPv4" | "IPv6")[];
}

/** What the scheduler sets aside for each. */
export interface MySQLClusterSpecProxyResourcesRequests {
  /** Cores, such as 4 or 500m. */
  readonly cpu?: number | string;
  /** Memory, such as 16Gi. */
  readonly memory?: number | string;
  /** Space on the node's own disk, such as 2Gi. MySQL's temporary files are on the data volume. */
  readonly "ephemeral-storage"?: number | string;
}

/** What can never be exceeded. */
export interface MySQLClusterSpecProxyResourcesLimits {
  /** Cores, such as 4 or 500m. */
  readonly cpu?: number | string;
  /** Memory, such as 16Gi. */
  readonly memory?: number | string;
  /** Space on the node's own disk, such as 2Gi. MySQL's temporary files are on the data volume. */
  readonly "ephemeral-storage"?: number | string;
}

/** CPU and memory of each of its pods. */
export interface MySQLClusterSpecProxyResources {
  /** What the scheduler sets aside for each. */
  readonly requests?: MySQLClusterSpecProxyResourcesRequests;
  /** What can never be exceeded. */
  readonly limits?: MySQLClusterSpecProxyResourcesLimits;
}

/** Kubernetes' affinity, added to that of antiAffinity. */
export interface MySQLClusterSpecProxyPodAffinity {
  /** As in a pod. */
  readonly nodeAffinity?: Readonly<Record<string, unknown>>;
  /** As in a pod. */
  readonly podAffinity?: Readonly<Record<string, unknown>>;
  /** As in a pod. */
  readonly podAntiAffinity?: Readonly<Record<string, unknown>>;
}

export interface MySQLClusterSpecProxyPodTolerationsItem {
  /** Key of the taint; absent means all. */
  readonly key?: string;
  /** Exists needs no value. */
  readonly operator?: "Exists" | "Equal";
  /** Value of the taint. */
  readonly value?: string;
  /** Absent means all. */
  readonly effect?: "NoSchedule" | "PreferNoSchedule" | "NoExecute";
  /** How long NoExecute is tolerated. */
  readonly tolerationSeconds?: number;
}

export interface MySQLClusterSpecProxyPodTopologySpreadConstraintsItem {
  /** Largest difference between two places. */
  readonly maxSkew: number;
  /** Node label that distinguishes the places, such as nodes or zones. */
  readonly topologyKey: string;
  /** What to do when the constraint cannot be met. */
  readonly whenUnsatisfiable: "DoNotSchedule" | "ScheduleAnyway";
}

export interface MySQLClusterSpecProxyPodEnvItem {
  /** Name of the variable. */
  readonly name: string;
  /** Its value. */
  readonly value?: string;
  /** Where its value comes from, as in a pod. */
  readonly valueFrom?: Readonly<Record<string, unknown>>;
}

export interface MySQLClusterSpecProxyPodInitContainersItem {
  /** Its name. */
  readonly name: string;
}

export interface MySQLClusterSpecProxyPodSidecarsItem {
  /** Its name. */
  readonly name: string;
}

export interface MySQLClusterSpecProxyPodVolumesItem {
  /** Its name. */
  readonly name: string;
}

export interface MySQLClusterSpecProxyPodVolumeMountsItem {
  /** Name of the volume. */
  readonly name: string;
  /** Directory in the container. */
  readonly mountPath: string;
}

/** What the MySQL container runs after its start and before its end. */
export interface MySQLClusterSpecProxyPodLifecycle {
  /** As in a pod. */
  readonly postStart?: Readonly<Record<string, unknown>>;
  /** As in a pod. */
  readonly preStop?: Readonly<Record<string, unknown>>;
}

/** Kubernetes' settings of its pods. */
export interface MySQLClusterSpecProxyPod {
  /** Labels added to the pods. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Annotations added to the pods. */
  readonly annotations?: Readonly<Record<string, string>>;
  /** Kubernetes' affinity, added to that of antiAffinity. */
  readonly affinity?: MySQLClusterSpecProxyPodAffinity;
  /** Labels a node must have. */
  readonly nodeSelector?: Readonly<Record<string, string>>;
  /** Taints of nodes that the pods tolerate. */
  readonly tolerations?: readonly MySQLClusterSpecProxyPodTolerationsItem[];
  /** Kubernetes' constraints on how the pods spread. */
  readonly topologySpreadConstraints?: readonly MySQLClusterSpecProxyPodTopologySpreadConstraintsItem[];
  /** PriorityClass of the pods. */
  readonly priorityClassName?: string;
  /** Scheduler of the pods. */
  readonly schedulerName?: string;
  /** Environment variables of the MySQL container. */
  readonly env?: readonly MySQLClusterSpecProxyPodEnvItem[];
  /** RuntimeClass of the pods. */
  readonly runtimeClassName?: string;
  /** ServiceAccount of the pods instead of the cluster's own, as for a cloud's identity; it gets the rights of Role <cluster>. */
  readonly serviceAccountName?: string;
  /** Security settings of the pods, over Porpoise's own, field by field. The user is fixed at creation. */
  readonly securityContext?: Readonly<Record<string, unknown>>;
  /** Security settings of the MySQL container, over Porpoise's own, field by field. */
  readonly containerSecurityContext?: Readonly<Record<string, unknown>>;
  /** ConfigMaps and Secrets whose keys are variables of the MySQL container. */
  readonly envFrom?: readonly Readonly<Record<string, unknown>>[];
  /** Containers that run, one after the other, before MySQL starts. */
  readonly initContainers?: readonly MySQLClusterSpecProxyPodInitContainersItem[];
  /** Containers that run next to MySQL. None of them decides whether the pod is ready. */
  readonly sidecars?: readonly MySQLClusterSpecProxyPodSidecarsItem[];
  /** Further volumes of the pods. */
  readonly volumes?: readonly MySQLClusterSpecProxyPodVolumesItem[];
  /** Where the MySQL container mounts them. */
  readonly volumeMounts?: readonly MySQLClusterSpecProxyPodVolumeMountsItem[];
  /** How the pods resolve names, as in a pod. */
  readonly dnsConfig?: Readonly<Record<string, unknown>>;
  /** What the MySQL container runs after its start and before its end. */
  readonly lifecycle?: MySQLClusterSpecProxyPodLifecycle;
  /** Whether two of them may share a node. */
  readonly antiAffinity?: "none" | "preferred" | "required";
  /** Node label that distinguishes the places, such as nodes or zones. */
  readonly topologyKey?: string;
  /** How long a pod may take to shut down cleanly before it is killed. */
  readonly terminationGracePeriodSeconds?: number;
}

/** A proxy in front of the cluster; Service <cluster> then leads to it. Ports: 3306 writes, 3307 reads, 3308 both, split by statement (router, proxysql), 3309 writes with the PROXY protocol (haproxy, router). docs/proxies.md. */
export interface MySQLClusterSpecProxy {
  /** haproxy: by connection, cheapest; router: MySQL Router beside it, which splits reads from writes at a port of its own; proxysql: few connections to MySQL for many clients. Default: "none". */
  readonly type?: "none" | "haproxy" | "router" | "proxysql";
  /** Number of proxy pods. Default: 2. */
  readonly instances?: number;
  /** Lines added to its own configuration file. */
  readonly config?: string;
  /** How HAProxy finds out by itself whether an instance that is read can be reached. Who leads the agents tell it. */
  readonly check?: MySQLClusterSpecProxyCheck;
  /** Connections that each of its pods accepts at each port; 4000 when absent. */
  readonly maxConnections?: number;
  /** Its Service, <cluster>-proxy. */
  readonly service?: MySQLClusterSpecProxyService;
  /** CPU and memory of each of its pods. */
  readonly resources?: MySQLClusterSpecProxyResources;
  /** Kubernetes' settings of its pods. */
  readonly pod?: MySQLClusterSpecProxyPod;
}

/** cert-manager's issuer that signs the certificate: for sans alone, without them for all names of the cluster's Services. Setting it for the first time restarts the instances, one after the other. */
export interface MySQLClusterSpecTlsIssuer {
  /** Its name. */
  readonly name: string;
  /** Its kind: Issuer of the namespace, ClusterIssuer, or one of another group. Default: "Issuer". */
  readonly kind?: string;
  /** Its API group. Default: "cert-manager.io". */
  readonly group?: string;
}

/** Certificates of MySQL. By default they are from the cluster's own CA, in Secret <cluster>-ca; renewed and put into use without a restart. */
export interface MySQLClusterSpecTls {
  /** true refuses clients that do not encrypt. Default: false. */
  readonly required?: boolean;
  /** cert-manager's issuer that signs the certificate: for sans alone, without them for all names of the cluster's Services. Setting it for the first time restarts the instances, one after the other. */
  readonly issuer?: MySQLClusterSpecTlsIssuer;
  /** Secret of yours with tls.crt and its chain, tls.key, and ca.crt unless a public authority signed it. Setting it for the first time restarts the instances, one after the other. */
  readonly secretName?: string;
  /** Further host names and addresses that the certificate is valid for, such as db.example.com. A certificate of yours must be valid for these, or without them for the primary's Service. */
  readonly sans?: readonly string[];
  /** How long a certificate is valid. Default: "90d". */
  readonly duration?: string;
  /** How long before it expires it is renewed. Default: "30d". */
  readonly renewBefore?: string;
  /** Oldest TLS that MySQL speaks; 1.2 when absent. */
  readonly minVersion?: "1.2" | "1.3";
}

/** Rules for people's passwords: those of MySQLUsers and of accounts created in MySQL. The accounts in the cluster's own Secrets are exempt. */
export interface MySQLClusterSpecPasswordsPolicy {
  /** Minimum number of characters. */
  readonly minLength?: number;
  /** How many earlier passwords may not be used again in MySQL. */
  readonly history?: number;
  /** For how long an earlier one may not be used again in MySQL, such as 365d. */
  readonly reuse?: string;
  /** After how long one expires, such as 180d. One that Porpoise makes is replaced instead. */
  readonly lifetime?: string;
  /** Wrong passwords in a row that lock an account. */
  readonly failedLogins?: number;
  /** How long it stays locked; 1d when absent. */
  readonly lockTime?: string;
}

/** Length, characters and rotation of the passwords that Porpoise creates, and rules for all others. */
export interface MySQLClusterSpecPasswords {
  /** Characters of a password that Porpoise makes; the agents' own have 24. Default: 24. */
  readonly length?: number;
  /** Characters that it may have in addition to letters and digits; - and _ when absent. */
  readonly symbols?: string;
  /** How often the passwords are replaced, such as 90d; never when absent. A MySQLUser's own rotate takes precedence; the agents' own passwords stay. */
  readonly rotate?: string;
  /** How long the old one continues to work when there is a new one. Default: "24h". */
  readonly overlap?: string;
  /** Rules for people's passwords: those of MySQLUsers and of accounts created in MySQL. The accounts in the cluster's own Secrets are exempt. */
  readonly policy?: MySQLClusterSpecPasswordsPolicy;
}

/** Secret with the key that all other keys are encrypted with. Whoever loses it loses the data. */
export interface MySQLClusterSpecEncryptionKeyring {
  /** Name of the Secret. */
  readonly secretName: string;
  /** Its key, of 16 bytes at least. While it is being replaced, the previous one is in <key>.former. Default: "key". */
  readonly key?: string;
}

/** Encrypts the data on the volumes. Fixed at creation. */
export interface MySQLClusterSpecEncryption {
  /** Secret with the key that all other keys are encrypted with. Whoever loses it loses the data. */
  readonly keyring: MySQLClusterSpecEncryptionKeyring;
  /** Encrypts the binary and relay logs too. Default: true. */
  readonly binlog?: boolean;
}

export interface MySQLClusterSpecBootstrapInitSqlFromItem {
  /** Name of a ConfigMap of the namespace. */
  readonly configMap?: string;
  /** Name of a Secret of the namespace. */
  readonly secret?: string;
  /** Its key with the text; all keys, in order of their names, when absent. */
  readonly key?: string;
  /** Name of one of backup.stores, for SQL that is larger than a ConfigMap. */
  readonly store?: string;
  /** Where the file is in the store, such as dumps/shop.sql.gz. */
  readonly path?: string;
}

/** An empty server, or one that SQL fills. */
export interface MySQLClusterSpecBootstrapInit {
  /** Name of its first database. Default: "app". */
  readonly database?: string;
  /** Account that has all privileges in it; its password is in Secret <cluster>-app. Default: "app". */
  readonly owner?: string;
  /** Character set of the database; that of the server, utf8mb4, when absent. */
  readonly charset?: string;
  /** Collation of the database. */
  readonly collation?: string;
  /** Names of time zones, such as Europe/Berlin: every cluster has them. Default: false. */
  readonly timeZones?: boolean;
  /** SQL that creates the first instance's data, in this order. Plain, or packed with gzip or zstd. */
  readonly sqlFrom?: readonly MySQLClusterSpecBootstrapInitSqlFromItem[];
}

/** How far the changes after the backup are replayed from the archive; the backup alone when absent. */
export interface MySQLClusterSpecBootstrapRestoreTo {
  /** Everything that was committed up to this moment, such as 2026-11-13T02:30:00Z. */
  readonly time?: string;
  /** These GTIDs and everything before them. */
  readonly gtid?: string;
  /** Everything before this GTID, for example that of a wrong DELETE. */
  readonly beforeGtid?: string;
  /** Everything there is. */
  readonly latest?: boolean;
}

/** A backup. The first instance begins with it, the others copy from that one. Once the cluster has its data, this may be removed or changed; that takes effect if the cluster is created again. */
export interface MySQLClusterSpecBootstrapRestore {
  /** Name of a MySQLBackup of the namespace, about a cluster of the same one. */
  readonly backup?: string;
  /** Name of one of backup.stores, for a backup without an object. */
  readonly store?: string;
  /** Where the backup is in the store, as in status.path of its MySQLBackup; or the id of a cluster, for the best of its backups. */
  readonly path?: string;
  /** How far the changes after the backup are replayed from the archive; the backup alone when absent. */
  readonly to?: MySQLClusterSpecBootstrapRestoreTo;
  /** Transactions left out of the replay, such as uuid:23 or uuid:23-25,uuid:40. */
  readonly skipGtids?: string;
}

export interface MySQLClusterSpecBootstrapCloneEndpointsItem {
  /** Host name or address. */
  readonly host: string;
  /** Port; 3306 when absent. */
  readonly port?: number;
  /** The one with the highest weight that answers is used; 50 when absent. */
  readonly weight?: number;
}

/** How far the servers are trusted. */
export interface MySQLClusterSpecBootstrapCloneTls {
  /** identity: certificate and host name; ca: certificate; none: encrypted only. Default: "identity". */
  readonly verify?: "identity" | "ca" | "none";
  /** Secret with ca.crt; the public authorities when absent. */
  readonly caSecretName?: string;
}

/** A copy, made once, of a MySQLCluster or of a server outside. */
export interface MySQLClusterSpecBootstrapClone {
  /** A MySQLCluster. */
  readonly cluster?: string;
  /** Namespace of that cluster, if different. Its trustedNamespaces must list this one; allowedNamespaces is enough if you may edit that cluster. */
  readonly namespace?: string;
  /** Servers elsewhere, instead of cluster. */
  readonly endpoints?: readonly MySQLClusterSpecBootstrapCloneEndpointsItem[];
  /** Secret with username and password of an account there that may replicate. */
  readonly secretName?: string;
  /** How far the servers are trusted. */
  readonly tls?: MySQLClusterSpecBootstrapCloneTls;
  /** clone: the data files, of a cluster; dump: SQL, of a server outside. auto takes the one that fits. Default: "auto". */
  readonly method?: "auto" | "clone" | "dump";
  /** Of a server outside: only these databases. */
  readonly databases?: readonly string[];
  /** Of a server outside: the accounts that are copied too, such as api@%. */
  readonly users?: readonly string[];
}

/** What the data of a new cluster is created from; an empty database app with its account app when absent. init is fixed at creation. */
export interface MySQLClusterSpecBootstrap {
  /** An empty server, or one that SQL fills. */
  readonly init?: MySQLClusterSpecBootstrapInit;
  /** A backup. The first instance begins with it, the others copy from that one. Once the cluster has its data, this may be removed or changed; that takes effect if the cluster is created again. */
  readonly restore?: MySQLClusterSpecBootstrapRestore;
  /** A copy, made once, of a MySQLCluster or of a server outside. */
  readonly clone?: MySQLClusterSpecBootstrapClone;
}

export interface MySQLClusterSpecReplicaOfEndpointsItem {
  /** Host name or address. */
  readonly host: string;
  /** Port; 3306 when absent. */
  readonly port?: number;
  /** The one with the highest weight that answers is used; 50 when absent. */
  readonly weight?: number;
}

/** How far the servers are trusted. */
export interface MySQLClusterSpecReplicaOfTls {
  /** identity: certificate and host name; ca: certificate; none: encrypted only. Default: "identity". */
  readonly verify?: "identity" | "ca" | "none";
  /** Secret with ca.crt; the public authorities when absent. */
  readonly caSecretName?: string;
}

/** Follows another cluster and takes no writes of its own. When replicaOf moves from one of the two to the other, so do the writes; MySQLOperation promote does that in one act. With endpoints and no clusterId it begins as a copy of a server that Porpoise does not run, and follows that until promote. */
export interface MySQLClusterSpecReplicaOf {
  /** A MySQLCluster. */
  readonly cluster?: string;
  /** Namespace of that cluster, if different. Its trustedNamespaces must list this one; allowedNamespaces is enough if you may edit that cluster. */
  readonly namespace?: string;
  /** Servers elsewhere, instead of cluster. */
  readonly endpoints?: readonly MySQLClusterSpecReplicaOfEndpointsItem[];
  /** Secret with username and password of an account there that may replicate. */
  readonly secretName?: string;
  /** How far the servers are trusted. */
  readonly tls?: MySQLClusterSpecReplicaOfTls;
  /** Of a server outside: only these databases. */
  readonly databases?: readonly string[];
  /** Of a server outside: the accounts that are copied too, such as api@%. */
  readonly users?: readonly string[];
  /** status.clusterId of a MySQLCluster in another Kubernetes. endpoints lead to its primary; without them it is followed by store alone. */
  readonly clusterId?: string;
  /** One of spec.backup.stores that has the other cluster's backups and archive: the first copy comes from there, and whatever its primary cannot give. */
  readonly store?: string;
  /** How long after the other it applies a change, such as 1h. Default: "0s". */
  readonly delay?: string;
}

/** A MySQLBackupStore, which many clusters use. */
export interface MySQLClusterSpecBackupStoresItemRef {
  /** Its name. */
  readonly name: string;
  /** Its namespace, where it is another; its allowedNamespaces must name this one. */
  readonly namespace?: string;
}

/** Amazon S3, or anything that speaks its protocol. */
export interface MySQLClusterSpecBackupStoresItemS3 {
  /** Name of the bucket. */
  readonly bucket: string;
  /** Prefix of all names in it. */
  readonly prefix?: string;
  /** Its region. */
  readonly region?: string;
  /** Address, if it is not Amazon's. */
  readonly endpoint?: string;
  /** true puts the bucket into the path, as most services other than Amazon need. */
  readonly pathStyle?: boolean;
  /** Secret with the ca.crt to check the address with. */
  readonly caSecretName?: string;
}

/** Google Cloud Storage. */
export interface MySQLClusterSpecBackupStoresItemGcs {
  /** Name of the bucket. */
  readonly bucket: string;
  /** Prefix of all names in it. */
  readonly prefix?: string;
}

/** Azure Blob Storage. */
export interface MySQLClusterSpecBackupStoresItemAzure {
  /** Name of the container. */
  readonly container: string;
  /** Prefix of all names in it. */
  readonly prefix?: string;
  /** Address of the storage account, such as https://shop.blob.core.windows.net. */
  readonly endpoint?: string;
}

/** A volume of the namespace that several pods may mount at once. */
export interface MySQLClusterSpecBackupStoresItemPvc {
  /** Name of the PersistentVolumeClaim. */
  readonly claimName: string;
  /** Directory in it. */
  readonly path?: string;
}

/** An NFS server. */
export interface MySQLClusterSpecBackupStoresItemNfs {
  /** Host name or address. */
  readonly server: string;
  /** Directory it exports. */
  readonly path: string;
}

export interface MySQLClusterSpecBackupStoresItem {
  /** Name by which backups and schedules choose it. */
  readonly name: string;
  /** Secret with the credentials; the cloud's own identity of serviceAccountName when absent. */
  readonly secretName?: string;
  /** ServiceAccount of the pods that read and write there, for a cloud that knows it (workload identity); one without any rights when absent. */
  readonly serviceAccountName?: string;
  /** A MySQLBackupStore, which many clusters use. */
  readonly ref?: MySQLClusterSpecBackupStoresItemRef;
  /** Amazon S3, or anything that speaks its protocol. */
  readonly s3?: MySQLClusterSpecBackupStoresItemS3;
  /** Google Cloud Storage. */
  readonly gcs?: MySQLClusterSpecBackupStoresItemGcs;
  /** Azure Blob Storage. */
  readonly azure?: MySQLClusterSpecBackupStoresItemAzure;
  /** A volume of the namespace that several pods may mount at once. */
  readonly pvc?: MySQLClusterSpecBackupStoresItemPvc;
  /** An NFS server. */
  readonly nfs?: MySQLClusterSpecBackupStoresItemNfs;
}

/** Keeps the binary logs in a store, so that any moment can be restored. On as soon as stores has one. */
export interface MySQLClusterSpecBackupArchive {
  /** false keeps none; only backups themselves can be restored. Default: true. */
  readonly enabled?: boolean;
  /** Name of one of stores; the first when absent. */
  readonly store?: string;
  /** The most that is lost if the whole cluster is lost. Default: "30s". */
  readonly interval?: string;
  /** How far back any moment can be restored. Default: "7d". */
  readonly keep?: string;
}

/** Encrypts what goes into the stores. Whoever loses the key loses the backups. */
export interface MySQLClusterSpecBackupEncryption {
  /** Secret with the key: 64 hexadecimal digits. */
  readonly secretName: string;
  /** Its key. Default: "key". */
  readonly key?: string;
}

/** Volume that exists for as long as a backup runs. */
export interface MySQLClusterSpecBackupScratch {
  /** Its size, such as 100Gi; 1.2 times the data when absent. */
  readonly size?: string;
  /** Its StorageClass; that of the data volumes when absent. */
  readonly storageClass?: string;
}

/** Kubernetes' affinity, added to that of antiAffinity. */
export interface MySQLClusterSpecBackupJobPodAffinity {
  /** As in a pod. */
  readonly nodeAffinity?: Readonly<Record<string, unknown>>;
  /** As in a pod. */
  readonly podAffinity?: Readonly<Record<string, unknown>>;
  /** As in a pod. */
  readonly podAntiAffinity?: Readonly<Record<string, unknown>>;
}

export interface MySQLClusterSpecBackupJobPodTolerationsItem {
  /** Key of the taint; absent means all. */
  readonly key?: string;
  /** Exists needs no value. */
  readonly operator?: "Exists" | "Equal";
  /** Value of the taint. */
  readonly value?: string;
  /** Absent means all. */
  readonly effect?: "NoSchedule" | "PreferNoSchedule" | "NoExecute";
  /** How long NoExecute is tolerated. */
  readonly tolerationSeconds?: number;
}

export interface MySQLClusterSpecBackupJobPodTopologySpreadConstraintsItem {
  /** Largest difference between two places. */
  readonly maxSkew: number;
  /** Node label that distinguishes the places, such as nodes or zones. */
  readonly topologyKey: string;
  /** What to do when the constraint cannot be met. */
  readonly whenUnsatisfiable: "DoNotSchedule" | "ScheduleAnyway";
}

export interface MySQLClusterSpecBackupJobPodEnvItem {
  /** Name of the variable. */
  readonly name: string;
  /** Its value. */
  readonly value?: string;
  /** Where its value comes from, as in a pod. */
  readonly valueFrom?: Readonly<Record<string, unknown>>;
}

export interface MySQLClusterSpecBackupJobPodInitContainersItem {
  /** Its name. */
  readonly name: string;
}

export interface MySQLClusterSpecBackupJobPodSidecarsItem {
  /** Its name. */
  readonly name: string;
}

export interface MySQLClusterSpecBackupJobPodVolumesItem {
  /** Its name. */
  readonly name: string;
}

export interface MySQLClusterSpecBackupJobPodVolumeMountsItem {
  /** Name of the volume. */
  readonly name: string;
  /** Directory in the container. */
  readonly mountPath: string;
}

/** What the MySQL container runs after its start and before its end. */
export interface MySQLClusterSpecBackupJobPodLifecycle {
  /** As in a pod. */
  readonly postStart?: Readonly<Record<string, unknown>>;
  /** As in a pod. */
  readonly preStop?: Readonly<Record<string, unknown>>;
}

/** Kubernetes' settings of their pods; what is absent is as in spec.pod. */
export interface MySQLClusterSpecBackupJobPod {
  /** Labels added to the pods. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Annotations added to the pods. */
  readonly annotations?: Readonly<Record<string, string>>;
  /** Kubernetes' affinity, added to that of antiAffinity. */
  readonly affinity?: MySQLClusterSpecBackupJobPodAffinity;
  /** Labels a node must have. */
  readonly nodeSelector?: Readonly<Record<string, string>>;
  /** Taints of nodes that the pods tolerate. */
  readonly tolerations?: readonly MySQLClusterSpecBackupJobPodTolerationsItem[];
  /** Kubernetes' constraints on how the pods spread. */
  readonly topologySpreadConstraints?: readonly MySQLClusterSpecBackupJobPodTopologySpreadConstraintsItem[];
  /** PriorityClass of the pods. */
  readonly priorityClassName?: string;
  /** Scheduler of the pods. */
  readonly schedulerName?: string;
  /** Environment variables of the MySQL container. */
  readonly env?: readonly MySQLClusterSpecBackupJobPodEnvItem[];
  /** RuntimeClass of the pods. */
  readonly runtimeClassName?: string;
  /** ServiceAccount of the pods instead of the cluster's own, as for a cloud's identity; it gets the rights of Role <cluster>. */
  readonly serviceAccountName?: string;
  /** Security settings of the pods, over Porpoise's own, field by field. The user is fixed at creation. */
  readonly securityContext?: Readonly<Record<string, unknown>>;
  /** Security settings of the MySQL container, over Porpoise's own, field by field. */
  readonly containerSecurityContext?: Readonly<Record<string, unknown>>;
  /** ConfigMaps and Secrets whose keys are variables of the MySQL container. */
  readonly envFrom?: readonly Readonly<Record<string, unknown>>[];
  /** Containers that run, one after the other, before MySQL starts. */
  readonly initContainers?: readonly MySQLClusterSpecBackupJobPodInitContainersItem[];
  /** Containers that run next to MySQL. None of them decides whether the pod is ready. */
  readonly sidecars?: readonly MySQLClusterSpecBackupJobPodSidecarsItem[];
  /** Further volumes of the pods. */
  readonly volumes?: readonly MySQLClusterSpecBackupJobPodVolumesItem[];
  /** Where the MySQL container mounts them. */
  readonly volumeMounts?: readonly MySQLClusterSpecBackupJobPodVolumeMountsItem[];
  /** How the pods resolve names, as in a pod. */
  readonly dnsConfig?: Readonly<Record<string, unknown>>;
  /** What the MySQL container runs after its start and before its end. */
  readonly lifecycle?: MySQLClusterSpecBackupJobPodLifecycle;
  /** Whether two of them may share a node. */
  readonly antiAffinity?: "none" | "preferred" | "required";
  /** Node label that distinguishes the places, such as nodes or zones. */
  readonly topologyKey?: string;
  /** How long a pod may take to shut down cleanly before it is killed. */
  readonly terminationGracePeriodSeconds?: number;
}

/** The Jobs that do it. */
export interface MySQLClusterSpecBackupJob {
  /** Kubernetes' settings of their pods; what is absent is as in spec.pod. */
  readonly pod?: MySQLClusterSpecBackupJobPod;
  /** After how long a backup has failed, such as 6h; 24h when absent. */
  readonly deadline?: string;
  /** How often a failed backup is tried again, each time after a longer pause. */
  readonly retries?: number;
}

/** Where backups go, and how they are made. */
export interface MySQLClusterSpecBackup {
  /** Places for backups; the first is the default. */
  readonly stores?: readonly MySQLClusterSpecBackupStoresItem[];
  /** Keeps the binary logs in a store, so that any moment can be restored. On as soon as stores has one. */
  readonly archive?: MySQLClusterSpecBackupArchive;
  /** What is copied: a replica (the primary where there is none), the primary, or the instance of this ordinal. Default: "replica". */
  readonly from?: string;
  /** How backups are compressed. none saves CPU: encrypted data do not get smaller. Default: "zstd". */
  readonly compression?: "zstd" | "none";
  /** Encrypts what goes into the stores. Whoever loses the key loses the backups. */
  readonly encryption?: MySQLClusterSpecBackupEncryption;
  /** Bytes a second that a backup may read and send, such as 100Mi. When absent, only copying is limited: to 64Mi from a replica, 32Mi from the primary. */
  readonly rateLimit?: string;
  /** Parts of 8 MiB that a backup sends to S3 or Azure at once, each on a connection of its own. Default: 1. */
  readonly parallel?: number;
  /** Volume that exists for as long as a backup runs. */
  readonly scratch?: MySQLClusterSpecBackupScratch;
  /** The Jobs that do it. */
  readonly job?: MySQLClusterSpecBackupJob;
}

/** What the scheduler sets aside for each. */
export interface MySQLClusterSpecMonitoringExporterResourcesRequests {
  /** Cores, such as 4 or 500m. */
  readonly cpu?: number | string;
  /** Memory, such as 16Gi. */
  readonly memory?: number | string;
  /** Space on the node's own disk, such as 2Gi. MySQL's temporary files are on the data volume. */
  readonly "ephemeral-storage"?: number | string;
}

/** What can never be exceeded. */
export interface MySQLClusterSpecMonitoringExporterResourcesLimits {
  /** Cores, such as 4 or 500m. */
  readonly cpu?: number | string;
  /** Memory, such as 16Gi. */
  readonly memory?: number | string;
  /** Space on the node's own disk, such as 2Gi. MySQL's temporary files are on the data volume. */
  readonly "ephemeral-storage"?: number | string;
}

/** Its CPU and memory. */
export interface MySQLClusterSpecMonitoringExporterResources {
  /** What the scheduler sets aside for each. */
  readonly requests?: MySQLClusterSpecMonitoringExporterResourcesRequests;
  /** What can never be exceeded. */
  readonly limits?: MySQLClusterSpecMonitoringExporterResourcesLimits;
}

/** mysqld_exporter, in a pod of its own. */
export interface MySQLClusterSpecMonitoringExporter {
  /** false runs none. Default: true. */
  readonly enabled?: boolean;
  /** What it collects in addition to its own choice, such as info_schema.tables. */
  readonly collectors?: readonly string[];
  /** Further arguments. */
  readonly args?: readonly string[];
  /** Another image. */
  readonly image?: string;
  /** Its CPU and memory. */
  readonly resources?: MySQLClusterSpecMonitoringExporterResources;
}

/** Object that tells the Prometheus operator where to look. */
export interface MySQLClusterSpecMonitoringPodMonitor {
  /** false creates none. Default: true. */
  readonly enabled?: boolean;
  /** How often to look, such as 30s; Prometheus' own when absent. */
  readonly interval?: string;
  /** Labels of the object, by which Prometheus or Grafana finds it. */
  readonly labels?: Readonly<Record<string, string>>;
}

/** ConfigMap <cluster>-dashboard for Grafana. */
export interface MySQLClusterSpecMonitoringDashboard {
  /** false creates none. Default: true. */
  readonly enabled?: boolean;
  /** Labels of the object, by which Prometheus or Grafana finds it. */
  readonly labels?: Readonly<Record<string, string>>;
}

/** PrometheusRule <cluster>. */
export interface MySQLClusterSpecMonitoringAlerts {
  /** false creates none. Default: true. */
  readonly enabled?: boolean;
  /** Labels of the object, by which Prometheus or Grafana finds it. */
  readonly labels?: Readonly<Record<string, string>>;
}

export interface MySQLClusterSpecMonitoringQueriesFromItem {
  /** Name of a ConfigMap of the namespace. */
  readonly configMap?: string;
  /** Name of a Secret of the namespace. */
  readonly secret?: string;
  /** Its key with the text; all keys, in order of their names, when absent. */
  readonly key?: string;
}

/** MySQL's metrics for Prometheus, from a pod of their own, with alerts and dashboards; {} is all. The agents' own metrics are always there. */
export interface MySQLClusterSpecMonitoring {
  /** false turns all of it off. Default: true. */
  readonly enabled?: boolean;
  /** mysqld_exporter, in a pod of its own. */
  readonly exporter?: MySQLClusterSpecMonitoringExporter;
  /** Object that tells the Prometheus operator where to look. */
  readonly podMonitor?: MySQLClusterSpecMonitoringPodMonitor;
  /** ConfigMap <cluster>-dashboard for Grafana. */
  readonly dashboard?: MySQLClusterSpecMonitoringDashboard;
  /** PrometheusRule <cluster>. */
  readonly alerts?: MySQLClusterSpecMonitoringAlerts;
  /** Files with queries of yours whose results are metrics too. A replica is asked; who may write these files reads the cluster's data. */
  readonly queriesFrom?: readonly MySQLClusterSpecMonitoringQueriesFromItem[];
}

/** Statements that took a long time. */
export interface MySQLClusterSpecLogsSlow {
  /** false turns it off. Default: true. */
  readonly enabled?: boolean;
  /** How long a statement has to take. Default: "1s". */
  readonly over?: string;
}

/** What the scheduler sets aside for each. */
export interface MySQLClusterSpecLogsResourcesRequests {
  /** Cores, such as 4 or 500m. */
  readonly cpu?: number | string;
  /** Memory, such as 16Gi. */
  readonly memory?: number | string;
  /** Space on the node's own disk, such as 2Gi. MySQL's temporary files are on the data volume. */
  readonly "ephemeral-storage"?: number | string;
}

/** What can never be exceeded. */
export interface MySQLClusterSpecLogsResourcesLimits {
  /** Cores, such as 4 or 500m. */
  readonly cpu?: number | string;
  /** Memory, such as 16Gi. */
  readonly memory?: number | string;
  /** Space on the node's own disk, such as 2Gi. MySQL's temporary files are on the data volume. */
  readonly "ephemeral-storage"?: number | string;
}

/** Not needed: no container of its own follows the logs. */
export interface MySQLClusterSpecLogsResources {
  /** What the scheduler sets aside for each. */
  readonly requests?: MySQLClusterSpecLogsResourcesRequests;
  /** What can never be exceeded. */
  readonly limits?: MySQLClusterSpecLogsResourcesLimits;
}

/** What the pods print to their standard output, besides the log of Porpoise itself. */
export interface MySQLClusterSpecLogs {
  /** MySQL's error log. Default: true. */
  readonly error?: boolean;
  /** Statements that took a long time. */
  readonly slow?: MySQLClusterSpecLogsSlow;
  /** Every statement, at most 100 a second; expensive. Default: false. */
  readonly general?: boolean;
  /** Who logged in or was refused, and statements that change more than rows; as expensive as general. Default: false. */
  readonly audit?: boolean;
  /** Statements are printed with their values, which may be secrets. Default: false. */
  readonly values?: boolean;
  /** json: each line is an object. text: it begins with the name of the log. When absent: json if slow, general or audit is on. */
  readonly format?: "json" | "text";
  /** Not needed: no container of its own follows the logs. */
  readonly resources?: MySQLClusterSpecLogsResources;
}

export interface MySQLClusterSpecNetworkPolicyClientsItem {
  /** Pods of this namespace. */
  readonly podSelector?: Readonly<Record<string, unknown>>;
  /** Namespaces. */
  readonly namespaceSelector?: Readonly<Record<string, unknown>>;
  /** Networks. */
  readonly ipBlock?: Readonly<Record<string, unknown>>;
}

export interface MySQLClusterSpecNetworkPolicyMonitoringItem {
  /** Pods of this namespace. */
  readonly podSelector?: Readonly<Record<string, unknown>>;
  /** Namespaces. */
  readonly namespaceSelector?: Readonly<Record<string, unknown>>;
  /** Networks. */
  readonly ipBlock?: Readonly<Record<string, unknown>>;
}

/** A NetworkPolicy for the pods; the agents' port is open to peers and the controller only. None when absent. */
export interface MySQLClusterSpecNetworkPolicy {
  /** false creates none. Default: true. */
  readonly enabled?: boolean;
  /** Who may connect to MySQL, as in a NetworkPolicy's from; anyone when absent. */
  readonly clients?: readonly MySQLClusterSpecNetworkPolicyClientsItem[];
  /** Who may read metrics and health (port 8080); anyone when absent. */
  readonly monitoring?: readonly MySQLClusterSpecNetworkPolicyMonitoringItem[];
}

/** The PodDisruptionBudget that drains of nodes respect. */
export interface MySQLClusterSpecPdb {
  /** How many of the instances with a vote may be drained at a time. With one or two instances it does not apply, because their nodes could never be drained. 0 blocks every drain, however many there are. Default: 1. */
  readonly maxUnavailable?: number;
}

export interface MySQLClusterSpecMaintenanceWindowsItem {
  /** When they begin, in cron's format: 0 3 * * 0 is Sundays at three. */
  readonly schedule: string;
  /** How long each is, such as 2h. */
  readonly duration: string;
  /** Time zone of the schedule, such as Europe/Berlin; UTC when absent. */
  readonly timeZone?: string;
}

export interface MySQLClusterSpecMaintenanceHoursItem {
  /** When they begin, in cron's format: 0 7 * * 1-5 is at seven on workdays. */
  readonly schedule: string;
  /** How long each is, such as 12h. */
  readonly duration: string;
  /** Time zone of the schedule, such as Europe/Berlin; UTC when absent. */
  readonly timeZone?: string;
}

/** Times for what Porpoise does automatically. */
export interface MySQLClusterSpecMaintenance {
  /** Times at which interruptions are acceptable. */
  readonly windows?: readonly MySQLClusterSpecMaintenanceWindowsItem[];
  /** Times at which the cluster runs; at their end it is stopped, and started when the next one begins. What you set in stopped holds until then. Absent, it runs always. */
  readonly hours?: readonly MySQLClusterSpecMaintenanceHoursItem[];
  /** When changes that need a restart are made: at once, or while a window is open. Default: "now". */
  readonly restarts?: "now" | "window";
  /** patch takes new patches of the version's series by itself, while a window is open: from the catalog, or those that a release of Porpoise ships. Default: "none". */
  readonly upgrade?: "none" | "patch";
}

/** What happens when the MySQLCluster is deleted. */
export interface MySQLClusterSpecDeletion {
  /** true refuses to delete the cluster; one that was deleted while no webhook answered keeps running. Default: false. */
  readonly protect?: boolean;
  /** Whether the data volumes, and the Secrets with their passwords, stay when the cluster is deleted; applying the same object again brings it back. Default: "retain". */
  readonly volumes?: "retain" | "delete";
  /** true backs the cluster up when it is deleted; it serves until that has succeeded, and goes then. Default: false. */
  readonly finalBackup?: boolean;
}

/** Labels and annotations on all objects that Porpoise creates for this cluster, including its pods, which a change restarts. Secrets and volumes get them only when they are created. */
export interface MySQLClusterSpecInheritedMetadata {
  /** Labels. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Annotations. */
  readonly annotations?: Readonly<Record<string, string>>;
}

/** What the cluster should be. Everything has a default. */
export interface MySQLClusterSpec {
  /** How the instances replicate, and who elects the primary. raft: semi-synchronous replication, and the agents in the pods elect; no acknowledged commit is lost. async: the same, but commits wait for no replica, and a failover may lose the last of them. group is Group Replication. Default: "raft". */
  readonly topology?: "raft" | "group" | "async";
  /** Number of MySQL instances, each a full copy of the data and a vote. 3 survive the loss of one, 5 of two; 1 is a standalone server. Can be changed at any time, also with kubectl scale: voters join and leave one at a time, and an instance is removed only when the others no longer count on it. Default: 3. */
  readonly instances?: number;
  /** MySQL version: the series (8.0, 8.4 or 9.7), or the patch of 9.7 that this release of Porpoise ships (9.7.4), which is the same image; any other patch needs image. What runs is in status.version. Another series restarts the instances one by one, the primary last. Default: "9.7". */
  readonly version?: number | string;
  /** Engine image to run instead of the one that belongs to the version. A change restarts the instances one by one, the primary last. */
  readonly image?: string;
  /** Where imageCatalog is read: in Porpoise's namespace or in this one. When absent, a cluster keeps the catalog that it uses, and a new cluster prefers the installation's. Whoever can write that ConfigMap chooses the image. */
  readonly imageCatalogScope?: "installation" | "namespace";
  /** ConfigMap that says which image belongs to which version, in this namespace or, for the whole installation, in Porpoise's. When an entry changes, its clusters follow one after the other. */
  readonly imageCatalog?: string;
  /** When the nodes pull the image; Kubernetes' default when absent. */
  readonly imagePullPolicy?: "Always" | "IfNotPresent" | "Never";
  /** Secrets of the namespace with the registry's credentials. */
  readonly imagePullSecrets?: readonly MySQLClusterSpecImagePullSecretsItem[];
  /** CPU and memory of each MySQL container. The memory limit (else the request) sizes the buffer pool. A change needs no restart where Kubernetes, 1.33 or later, makes it in place; else the instances restart one by one, the primary last. */
  readonly resources?: MySQLClusterSpecResources;
  /** The data volume of each instance. */
  readonly storage?: MySQLClusterSpecStorage;
  /** Options of [mysqld], such as max_connections: 800. true is ON, false is OFF, 70% is that share of the memory. Options that MySQL can change online cause no restart; those that replication and failover depend on belong to Porpoise. */
  readonly config?: Readonly<Record<string, string | number | boolean>>;
  /** ConfigMaps and Secrets with texts in the format of my.cnf, whose [mysqld] options apply unless config has others; a later text comes before an earlier one. Changes of them are followed. All options that are in force can be read in status.effective, also those from Secrets. */
  readonly configFrom?: readonly MySQLClusterSpecConfigFromItem[];
  /** When another instance takes over. */
  readonly failover?: MySQLClusterSpecFailover;
  /** Group Replication's own settings; only with topology group. */
  readonly group?: MySQLClusterSpecGroup;
  /** The Services clients connect to. */
  readonly services?: MySQLClusterSpecServices;
  /** Kubernetes' settings of the pods. A change restarts the instances one by one, the primary last. */
  readonly pod?: MySQLClusterSpecPod;
  /** One more voter that holds no data: with 2 or 4 instances it makes the number of votes odd. It needs a place of its own, a few megabytes and no MySQL. */
  readonly witness?: MySQLClusterSpecWitness;
  /** Pools of further copies for reads: they have no vote, acknowledge nothing, and never become primary. */
  readonly readReplicas?: readonly MySQLClusterSpecReadReplicasItem[];
  /** What is different for some of the instances. */
  readonly overrides?: readonly MySQLClusterSpecOverridesItem[];
  /** Ordinals that no instance may have: [1] with 3 instances is <cluster>-0, -2 and -3. Removes just this one, for example on a node that is about to go: another takes its place first. */
  readonly skipOrdinals?: readonly number[];
  /** How changes that need a restart are made. */
  readonly update?: MySQLClusterSpecUpdate;
  /** A proxy in front of the cluster; Service <cluster> then leads to it. Ports: 3306 writes, 3307 reads, 3308 both, split by statement (router, proxysql), 3309 writes with the PROXY protocol (haproxy, router). docs/proxies.md. */
  readonly proxy?: MySQLClusterSpecProxy;
  /** Certificates of MySQL. By default they are from the cluster's own CA, in Secret <cluster>-ca; renewed and put into use without a restart. */
  readonly tls?: MySQLClusterSpecTls;
  /** Where root may log in from: local, inside the pods only; remote, from the network too, over TLS and with the password of Secret <cluster>-root. Default: "local". */
  readonly rootAccess?: "local" | "remote";
  /** Length, characters and rotation of the passwords that Porpoise creates, and rules for all others. */
  readonly passwords?: MySQLClusterSpecPasswords;
  /** Encrypts the data on the volumes. Fixed at creation. */
  readonly encryption?: MySQLClusterSpecEncryption;
  /** What the data of a new cluster is created from; an empty database app with its account app when absent. init is fixed at creation. */
  readonly bootstrap?: MySQLClusterSpecBootstrap;
  /** Follows another cluster and takes no writes of its own. When replicaOf moves from one of the two to the other, so do the writes; MySQLOperation promote does that in one act. With endpoints and no clusterId it begins as a copy of a server that Porpoise does not run, and follows that until promote. */
  readonly replicaOf?: MySQLClusterSpecReplicaOf;
  /** Where backups go, and how they are made. */
  readonly backup?: MySQLClusterSpecBackup;
  /** MySQL's metrics for Prometheus, from a pod of their own, with alerts and dashboards; {} is all. The agents' own metrics are always there. */
  readonly monitoring?: MySQLClusterSpecMonitoring;
  /** What the pods print to their standard output, besides the log of Porpoise itself. */
  readonly logs?: MySQLClusterSpecLogs;
  /** A NetworkPolicy for the pods; the agents' port is open to peers and the controller only. None when absent. */
  readonly networkPolicy?: MySQLClusterSpecNetworkPolicy;
  /** The PodDisruptionBudget that drains of nodes respect. */
  readonly pdb?: MySQLClusterSpecPdb;
  /** Times for what Porpoise does automatically. */
  readonly maintenance?: MySQLClusterSpecMaintenance;
  /** true removes all pods, after a clean shutdown, and keeps the volumes; false brings them back. Default: false. */
  readonly stopped?: boolean;
  /** true lets clients read and not write. The primary hands over to put it into force. Default: false. */
  readonly readOnly?: boolean;
  /** What happens when the MySQLCluster is deleted. */
  readonly deletion?: MySQLClusterSpecDeletion;
  /** true makes the controller leave the cluster alone; the agents continue, failover included. Default: false. */
  readonly paused?: boolean;
  /** Other namespaces whose objects may name this cluster; "*" is all. They can operate it, back it up, make databases, and have accounts on databases that they name, but no more (docs/security.md, Cross-namespace access). */
  readonly allowedNamespaces?: readonly string[];
  /** Other namespaces whose objects may do all that those of this one may; "*" is all. Besides what allowedNamespaces gives: accounts on the whole server and with roles, adopt, restores, replica clusters and clones, and operations that choose an image, reconfigure, promote or accept data loss. */
  readonly trustedNamespaces?: readonly string[];
  /** Labels and annotations on all objects that Porpoise creates for this cluster, including its pods, which a change restarts. Secrets and volumes get them only when they are created. */
  readonly inheritedMetadata?: MySQLClusterSpecInheritedMetadata;
  /** MySQL's server_id of instance 0; the others count up from it. Computed from the cluster's UID when absent. Fixed at creation. */
  readonly serverIdBase?: number;
}

export interface MySQLClusterStatusConditionsItem {
  /** Ready, Available, FaultTolerant and so on; Supported is not reported yet. */
  readonly type: string;
  /** Whether it holds. */
  readonly status: "True" | "False" | "Unknown";
  /** Why, in one word. */
  readonly reason: string;
  /** Why, in a sentence. */
  readonly message: string;
  /** When status last changed. */
  readonly lastTransitionTime: string;
  /** metadata.generation it is about. */
  readonly observedGeneration?: number;
}

/** Votes. */
export interface MySQLClusterStatusQuorum {
  /** Instances with a vote. */
  readonly voters?: number;
  /** Votes that elect a primary. */
  readonly needed?: number;
  /** Voters that answer. */
  readonly alive?: number;
}

/** Its data volume. */
export interface MySQLClusterStatusMembersItemDisk {
  /** Free space, such as 8Gi. */
  readonly free?: string;
  /** Size, such as 10Gi. */
  readonly total?: string;
}

/** The last end of its mysqld that nobody had asked for. */
export interface MySQLClusterStatusMembersItemLastEnd {
  /** When, or when it was found out. */
  readonly at?: string;
  /** By a signal, with a code, or together with its container. */
  readonly how?: string;
  /** What MySQL logged last as errors, before it ended. */
  readonly errors?: readonly string[];
}

export interface MySQLClusterStatusMembersItem {
  /** Name of the instance, such as shop-0. */
  readonly name: string;
  /** Its role at the moment. */
  readonly role: "primary" | "replica" | "learner" | "witness" | "unknown";
  /** Whether it serves. */
  readonly ready: boolean;
  /** What it is doing or waiting for. */
  readonly phase?: string;
  /** Since when it has not answered; absent while it answers. */
  readonly silentSince?: string;
  /** How far it is behind, such as 12ms. */
  readonly lag?: string;
  /** GTIDs it has executed. */
  readonly executed?: string;
  /** GTIDs that nobody else has; normally empty. */
  readonly errant?: string;
  /** Zone of its node, where Kubernetes tells it to pods. */
  readonly zone?: string;
  /** Its node. */
  readonly node?: string;
  /** Its data volume. */
  readonly disk?: MySQLClusterStatusMembersItemDisk;
  /** The last end of its mysqld that nobody had asked for. */
  readonly lastEnd?: MySQLClusterStatusMembersItemLastEnd;
  /** True while its volume is being deleted: it goes with its pod. */
  readonly volumeDeleted?: boolean;
  /** Revision of the pod template it runs. */
  readonly revision?: string;
}

export interface MySQLClusterStatusVolumesItem {
  /** Name of its PersistentVolumeClaim, such as data-shop-0-0. */
  readonly name: string;
  /** Whose it is. */
  readonly instance: string;
  /** Size it is to have, by the spec, by autoGrow, or because a person enlarged it. */
  readonly wanted: string;
  /** Size it has. */
  readonly has: string;
  /** Its StorageClass. */
  readonly storageClass?: string;
  /** What its growth or exchange waits for; absent when it is as it is wanted. */
  readonly waitsFor?: string;
  /** Since when it waits. */
  readonly since?: string;
}

/** Restarts that a change of the spec needs. */
export interface MySQLClusterStatusRollout {
  /** Revision of the pod template that is wanted. */
  readonly revision?: string;
  /** Instances that run it. */
  readonly updated?: number;
  /** Instances there are. */
  readonly total?: number;
  /** When the change was seen that restarts are made for; absent when there are none. */
  readonly since?: string;
  /** What the next restart waits for; absent when nothing is to be done. */
  readonly waitingFor?: string;
}

/** Where to connect, as host:port. */
export interface MySQLClusterStatusEndpoints {
  /** The cluster's own name: reads and writes. */
  readonly service?: string;
  /** Reads and writes. */
  readonly primary?: string;
  /** Reads. */
  readonly replicas?: string;
}

/** Pods of the proxy; absent when there is none. */
export interface MySQLClusterStatusProxy {
  /** Those that are wanted. */
  readonly instances?: number;
  /** Those that take connections. */
  readonly ready?: number;
}

/** Secrets of the namespace with accounts and certificates. */
export interface MySQLClusterStatusSecrets {
  /** Account of the application. */
  readonly app?: string;
  /** Account of the administrator. */
  readonly root?: string;
  /** Certificate authority that clients trust. */
  readonly ca?: string;
}

/** The last time the primary changed. */
export interface MySQLClusterStatusLastFailover {
  /** When. */
  readonly at?: string;
  /** The previous primary. */
  readonly from?: string;
  /** The new primary. */
  readonly to?: string;
  /** Why, such as mysqld-died. */
  readonly reason?: string;
  /** From the start of the election until it was open for writes, such as 640ms. */
  readonly outage?: string;
  /** GTIDs of the old primary that were never acknowledged and were removed. */
  readonly discarded?: string;
}

/** A storage that has refused a snapshot of a volume in use: backups with method snapshot are copies. */
export interface MySQLClusterStatusBackupNoSnapshots {
  /** Of which class it is; empty for volumes without one. */
  readonly storageClass?: string;
  /** When that was found out. It is tried again 30 days later. */
  readonly since?: string;
}

/** What can be restored. */
export interface MySQLClusterStatusBackup {
  /** End of the last good backup. */
  readonly last?: string;
  /** Earliest moment that a restore can reach. */
  readonly restorableFrom?: string;
  /** Latest moment that a restore can reach. */
  readonly restorableTo?: string;
  /** How far the archive of binary logs is behind, such as 12s. */
  readonly archiveLag?: string;
  /** Instances that delete no binary logs, because the archive is behind and still has to read them. */
  readonly keepingLogs?: readonly string[];
  /** A storage that has refused a snapshot of a volume in use: backups with method snapshot are copies. */
  readonly noSnapshots?: MySQLClusterStatusBackupNoSnapshots;
}

/** What the cluster began with, where that was a backup. */
export interface MySQLClusterStatusRestored {
  /** Name of the MySQLBackup. */
  readonly backup?: string;
  /** Where the backup is in its store. */
  readonly path?: string;
  /** The moment that the data are from: when the last transaction was committed, or else when the backup was made. */
  readonly time?: string;
  /** When the last transaction was committed, if the archive knows it. */
  readonly to?: string;
  /** All transactions that it contained. */
  readonly gtid?: string;
  /** Accounts of the backup that can log in with their previous passwords, and that no MySQLUser declares, such as api@%. */
  readonly accounts?: readonly string[];
}

/** The certificate that MySQL presents. */
export interface MySQLClusterStatusTls {
  /** Who signed it. */
  readonly issuer?: string;
  /** When it expires. */
  readonly notAfter?: string;
}

export interface MySQLClusterStatusAccessApprovalsItem {
  /** What was approved. Replication is approved in both directions. */
  readonly action: "replicate" | "clone";
  /** Namespace and name of the other cluster, such as east/shop. */
  readonly cluster: string;
  /** The user who could edit both clusters. Absent if the relationship predates release 0.4.0. */
  readonly approvedBy?: string;
}

/** Access to clusters in other namespaces. */
export interface MySQLClusterStatusAccess {
  /** Clusters that this one may follow or clone while their allowedNamespaces lists this namespace. */
  readonly approvals?: readonly MySQLClusterStatusAccessApprovalsItem[];
}

/** The cluster that this one follows, or is about to. */
export interface MySQLClusterStatusReplicaOf {
  /** Waiting, CatchingUp, Following, Stalled; HandingOver, while the writer changes; Writing, until this one has given the writes away; Returning, after the other has taken them by force. */
  readonly state?: string;
  /** Its namespace and name, such as dc1/shop; of a server outside, its host and port; in another Kubernetes, its id @ where it is read. */
  readonly source?: string;
  /** How far it is behind, such as 12ms. */
  readonly lag?: string;
  /** What it waits for, and who can end that. */
  readonly message?: string;
  /** Which of its Secrets differ from the other's, and what that means for a promote. */
  readonly secrets?: string;
  /** After a forced promotion of the other, the transactions that only this one had, and where they are kept. */
  readonly givenUp?: string;
}

/** What the cluster is. Written by Porpoise alone. */
export interface MySQLClusterStatus {
  /** What the cluster is doing, in one word; the conditions say why. */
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
  /** metadata.generation this status is about. */
  readonly observedGeneration?: number;
  /** The current state of the cluster, and since when. */
  readonly conditions?: readonly MySQLClusterStatusConditionsItem[];
  /** Instances that exist, as spec.instances counts them. */
  readonly instances?: number;
  /** Instances that serve / instances wanted, such as 3/3. */
  readonly ready?: string;
  /** Label selector of the instances' pods. */
  readonly selector?: string;
  /** The instance that takes writes, such as shop-0. */
  readonly primary?: string;
  /** Number of the primary's election; it only grows. */
  readonly term?: number;
  /** Delay of the slowest replica, such as 12ms. */
  readonly lag?: string;
  /** What the primary says of its commits where they do not wait for replicas: lossy, or certified by a group with so many writers. */
  readonly commits?: string;
  /** MySQL version that runs. */
  readonly version?: string;
  /** Image that runs. */
  readonly image?: string;
  /** UUID given to this cluster's data at creation. */
  readonly clusterId?: string;
  /** UUIDs it had before; a recovery after the loss of the majority gives a new one. */
  readonly formerClusterIds?: readonly string[];
  /** Votes. */
  readonly quorum?: MySQLClusterStatusQuorum;
  /** Each member as its own agent sees it. */
  readonly members?: readonly MySQLClusterStatusMembersItem[];
  /** Each volume of the instances, with the size that is wanted and the one it has. */
  readonly volumes?: readonly MySQLClusterStatusVolumesItem[];
  /** Restarts that a change of the spec needs. */
  readonly rollout?: MySQLClusterStatusRollout;
  /** Changes to the spec that have not been made yet, and what they wait for; absent when there are none. */
  readonly pending?: readonly string[];
  /** Where to connect, as host:port. */
  readonly endpoints?: MySQLClusterStatusEndpoints;
  /** Pods of the proxy; absent when there is none. */
  readonly proxy?: MySQLClusterStatusProxy;
  /** Secrets of the namespace with accounts and certificates. */
  readonly secrets?: MySQLClusterStatusSecrets;
  /** The last time the primary changed. */
  readonly lastFailover?: MySQLClusterStatusLastFailover;
  /** What can be restored. */
  readonly backup?: MySQLClusterStatusBackup;
  /** Error of the last failed attempt to restore, clone or initialise the data of a new cluster. Removed when an attempt succeeds. */
  readonly bootstrapError?: string;
  /** What the cluster began with, where that was a backup. */
  readonly restored?: MySQLClusterStatusRestored;
  /** The certificate that MySQL presents. */
  readonly tls?: MySQLClusterStatusTls;
  /** MySQL account with which replica clusters and clones read this cluster. Absent until an agent of release 0.4.0 or later has been the primary; until then they use the members' replication account. */
  readonly linkAccount?: string;
  /** Access to clusters in other namespaces. */
  readonly access?: MySQLClusterStatusAccess;
  /** The cluster that this one follows, or is about to. */
  readonly replicaOf?: MySQLClusterStatusReplicaOf;
  /** Options of [mysqld] as computed, those of config included. */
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
    durability: "process",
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
