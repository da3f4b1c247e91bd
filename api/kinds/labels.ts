export const LABEL = {
  name: "app.kubernetes.io/name",
  instance: "app.kubernetes.io/instance",
  component: "app.kubernetes.io/component",
  managedBy: "app.kubernetes.io/managed-by",
  cluster: "porpoise.dev/cluster",
  /** Instance name, e.g. "shop-0". */
  member: "porpoise.dev/instance",
  /** Name of a read replica's pool, "witness" on the witness; absent on the instances of spec.instances. */
  pool: "porpoise.dev/pool",
  /** Set by the pod's own agent. Without this label the role is unknown and the pod receives no traffic. */
  role: "porpoise.dev/role",
  /** On a Secret: the MySQLUser whose password it holds. A MySQLUser has no access to any other Secret. */
  user: "porpoise.dev/user",
  /** On a MySQLBackup: the schedule that created it and will prune it. */
  schedule: "porpoise.dev/schedule",
  /** On a MySQLOperation that `spec.failover.replaceAfter` created: the instance that it replaces. */
  replaces: "porpoise.dev/replaces",
  /** On the final MySQLBackup of a deleted cluster: the UID of that MySQLCluster. */
  final: "porpoise.dev/final-backup-of",
  /**
   * On pods that mount a single-node volume: the name of the claim. Pods with the same value are scheduled
   * onto the same node.
   */
  claim: "porpoise.dev/claim",
  /** On a ConfigMap that holds a program bundle: the bundle's name (api/wire/packages.ts). */
  package: "porpoise.dev/package",
  /** On a Namespace: the mode of the production policy, "warn" or "enforce". */
  policy: "porpoise.dev/policy",
} as const;

export const ANNOTATION = {
  /** On a MySQLCluster: admission accepts memory limits down to this one, which the cluster has had before. */
  allowedMemoryLimit: "porpoise.dev/allowed-memory-limit",
  allow: "porpoise.dev/allow",
  quiet: "porpoise.dev/quiet",
  /** On a Namespace: the rules of the production policy that do not apply (api/policy/namespacePolicy.ts). */
  policyExemptions: "porpoise.dev/policy-exemptions",
  /** "true" on a MySQLCluster: the controller does not probe its primary Service. */
  skipPrimaryProbe: "porpoise.dev/skip-primary-probe",
  requestedBy: "porpoise.dev/requested-by",
  /** On an operation, backup or restore: its original identity and outcome (api/wire/recordAnnotation.ts). */
  record: "porpoise.dev/record",
  /** On an operation, backup or restore: whether it is remembered after deletion (api/wire/requestHistory.ts). */
  runOnce: "porpoise.dev/run-once",
  /** On a MySQLCluster: the holds whose scheduled events may run, separated by commas (eventHolds.ts). */
  releaseEvents: "porpoise.dev/release-events",
  /** On a MySQLCluster: the cluster IDs whose re-created MySQLBackups it takes over, separated by commas. */
  adoptBackups: "porpoise.dev/adopt-backups",
  /**
   * On a MySQLCluster and Secret `<c>-system`: the object's own UID, followed by the suffix of its backup
   * folder if it has one. An object with another UID is a copy (backupFolder.ts).
   */
  backupWriter: "porpoise.dev/backup-writer",
  /**
   * On a copy and its Secret `<c>-system`: the UID that the MySQLCluster had when it was recognised as a copy. The
   * accounts are locked once for each value (docs/adr/0117).
   */
  copyId: "porpoise.dev/copy-id",
  /** On Secret `<c>-app`: the namespace that its host names were written for. */
  namespace: "porpoise.dev/namespace",
  revision: "porpoise.dev/revision",
  /** On a member's pod: the Porpoise release that created it. Absent up to 0.6.0. */
  release: "porpoise.dev/release",
  /** On a member's pod: the MySQL image that Porpoise requested, before any webhook rewrote it. */
  requestedImage: "porpoise.dev/requested-image",
  clusterId: "porpoise.dev/cluster-id",
  /** The cluster's IDs before quorum recoveries, oldest first, separated by commas. */
  formerClusterIds: "porpoise.dev/former-cluster-ids",
  /** The IDs of the latest abandoned data swaps, which the cluster never adopts, separated by commas. */
  revokedClusterIds: "porpoise.dev/revoked-cluster-ids",
  /** "true" on a MySQLCluster that has had a primary: never bootstrap it again, whatever its status says. */
  initialised: "porpoise.dev/initialised",
  /**
   * The time (RFC 3339) at which a rotation was requested. It applies to the password of a MySQLUser, the
   * master keys of an encrypted MySQLCluster, or the CA in Secret `<c>-ca`.
   */
  rotate: "porpoise.dev/rotate",
  /** On a MySQLUser, with `rotate`: `manual` keeps the previous password valid until the next rotation. */
  discard: "porpoise.dev/discard",
  /**
   * On a MySQLUser, or on Secret `<c>-app` or `<c>-root`: the time (RFC 3339) at which its password was reported
   * as compromised. Each new value withdraws the passwords once.
   */
  compromised: "porpoise.dev/compromised",
  /** On Secret `<c>-app` or `<c>-root`: the last value of `compromised` that MySQL has acted on. */
  compromiseHandled: "porpoise.dev/compromise-handled",
  /** On a MySQLUser, written by admission: identifies its last change to `ensure: absent`. */
  withdrawn: "porpoise.dev/withdrawn",
  /** On a MySQLUser of the chart porpoise-cluster, which looks up its removed users. */
  chart: "porpoise.dev/chart",
  /** Like `rotate`, but for the certificates that the CA signs. */
  rotateCertificates: "porpoise.dev/rotate-certificates",
  /** On a MySQLBackupSchedule: each new value requests one restore test. */
  testRestore: "porpoise.dev/test-restore",
  /** On the data EndpointSlices: the term whose leader wrote them. */
  term: "porpoise.dev/term",
  /**
   * On `<c>-tls` with an externally signed certificate: its source, and the earliest expiry in its chain (RFC
   * 3339).
   */
  certificate: "porpoise.dev/certificate",
  certificateExpiry: "porpoise.dev/certificate-ends",
  /** On a cluster's TLS Secrets: when the certificate or its CA bundle last changed (RFC 3339). */
  changed: "porpoise.dev/changed",
  /** On objects that the controller applies: a hash of the last applied content. */
  applied: "porpoise.dev/applied",
  /** On the pod of a Job: its configuration, which it reads as a file. */
  job: "porpoise.dev/job",
  /** On a proxy's pod: the proxy's own configuration, which it reads as a file. */
  proxy: "porpoise.dev/proxy",
  /** On a proxy's pod: the MySQL Router configuration. */
  router: "porpoise.dev/router",
  /** On a backup Job: the UID of the source pod. On a replication link's pod: that of the source cluster. */
  source: "porpoise.dev/source",
  /** On a restore Job: the generation of the spec that requested it. */
  generation: "porpoise.dev/generation",
  /** On the data volume of a new cluster's first instance: "begun", then the path of the restored backup. */
  restored: "porpoise.dev/restored",
  /** Set with `restored`: how many interrupted Jobs have been replaced. */
  interruptions: "porpoise.dev/interruptions",
  /** Set with `restored`: the restore Job's description of the data (`status.restored`). */
  restoredData: "porpoise.dev/restored-data",
  /** On every data volume: the request that the cluster's data came from (api/plan/dataOrigin.ts). */
  dataOrigin: "porpoise.dev/data-origin",
  /** On every data volume: the MySQL series that its cluster runs, or has begun to roll out. */
  dataSeries: "porpoise.dev/data-series",
  /** On every data volume of an encrypted cluster: its `spec.encryption`, which names the key but does not hold it. */
  dataEncryption: "porpoise.dev/data-encryption",
  /** On a MySQLCluster: when its `bootstrap.restore` was requested. A new time makes it a new request. */
  restoreRequested: "porpoise.dev/restore-requested",
  /**
   * On a StatefulSet: the MySQLBackup from which its volume is being restored. It has no pod until that
   * finishes.
   */
  populateFrom: "porpoise.dev/fill-from",
  /**
   * On a data volume's claim: the file system size in bytes when expansion was last requested. No further
   * expansion is requested until the file system has grown.
   */
  grownFrom: "porpoise.dev/grown-from",
  /** On a data volume's claim: the StorageClass of the volume that will replace it. */
  movesTo: "porpoise.dev/moves-to",
  /** On a data volume's claim: the size that the spec last requested (capabilities/scaling/storage/shrink.ts). */
  specSize: "porpoise.dev/spec-size",
  /** On a pod: the volumes that the node still has to expand, with their target sizes. */
  pendingExpansion: "porpoise.dev/grows",
  /** On a MySQLCluster: the fenced instances and who fenced them (fences.ts). */
  fenced: "porpoise.dev/fenced",
  /** On a MySQLCluster that was replaced by a forced promotion, until it has rejoined (deposed.ts). */
  deposed: "porpoise.dev/deposed",
  /** On a MySQLCluster promoted by force: the ID of the cluster that it replaced, and the epoch. */
  forcedPromotion: "porpoise.dev/took-over",
  /** On a MySQLCluster with replicaOf: the lowest epoch in which it may be the writer, or "unknown". */
  writerEpoch: "porpoise.dev/writer-epoch",
  /**
   * On a StatefulSet: the CPU and memory for an in-place resize of its current pod
   * (capabilities/core/cluster/pods/podResize.ts).
   */
  resize: "porpoise.dev/resize",
  /** On a StatefulSet that keeps its pod template until the new one has passed the preflight checks. */
  templateHeld: "porpoise.dev/template-held",
  /** On the proxy Deployment: the cluster ID that its pods have followed an in-place restore to. */
  restoredClusterId: "porpoise.dev/restored-cluster-id",
  /** On a MySQLCluster with scheduled hours: whether the last scheduled action was a start or a stop. */
  scheduledState: "porpoise.dev/hours",
  /**
   * On a MySQLCluster: its MySQL image repository, if neither the spec nor the installation specifies one.
   */
  mysqlRepository: "porpoise.dev/mysql-image",
  /** On a MySQLCluster: the image that it has adopted from a catalog or a release (api/mysql/catalog.ts). */
  adoptedImage: "porpoise.dev/taken-image",
  /** On a MySQLCluster: the MySQL series for which the upgrade check has passed, or is waived. */
  upgradeChecked: "porpoise.dev/upgrade-checked",
  /** On a MySQLCluster: the image catalog that it uses, as "namespace/name". */
  imageCatalog: "porpoise.dev/image-catalog",
  /** On a MySQLCluster: signed approvals on their way from admission to `status.access`. */
  approval: "porpoise.dev/approval",
  /** On a MySQLCluster: a user who may also edit its source changes the value to approve the reference again. */
  renewApproval: "porpoise.dev/renew-approval",
  /** On a MySQLCluster: since when it has listed each namespace without interruption (listedNamespaces.ts). */
  listedSince: "porpoise.dev/listed-since",
  /** On a MySQLCluster that is being deleted: its final MySQLBackup, or "none" if no backup is possible. */
  finalBackup: "porpoise.dev/final-backup",
  /** On a MySQLCluster that is being deleted: the stage of archiving its last commits, and when it began. */
  finalArchive: "porpoise.dev/final-archive",
} as const;

/**
 * Annotations for objects that outlive their cluster and therefore have no owner reference. When Argo CD
 * tracks by `app.kubernetes.io/instance`, it treats them as part of an application and would prune them
 * because they are not in Git. Flux prunes only what it applied, so it needs no annotation.
 */
export const NO_PRUNE_ANNOTATIONS = {
  "argocd.argoproj.io/sync-options": "Prune=false,Delete=false",
  "argocd.argoproj.io/compare-options": "IgnoreExtraneous",
} as const;

/** Returns the annotations that an ownerless object is missing. Values that a user has set are preserved. */
export function findMissingNoPruneAnnotations({
  annotations = {},
  ownerReferences = [],
}: {
  readonly annotations?: Readonly<Record<string, string>>;
  readonly ownerReferences?: readonly object[];
}): Readonly<Record<string, string>> | undefined {
  const missing = Object.entries(NO_PRUNE_ANNOTATIONS).filter(([key]) => annotations[key] === undefined);
  return ownerReferences.length > 0 || missing.length === 0 ? undefined : Object.fromEntries(missing);
}

export const CLEANUP_FINALIZER = "porpoise.dev/cleanup";
export const MANAGER_NAME = "porpoise";

/** Labels of every object that belongs to the cluster. */
export function buildClusterLabels(cluster: string, component: string): Record<string, string> {
  return {
    [LABEL.name]: "mysql",
    [LABEL.instance]: cluster,
    [LABEL.component]: component,
    [LABEL.managedBy]: MANAGER_NAME,
    [LABEL.cluster]: cluster,
  };
}

/** Keeps a pod off Windows nodes, which need not be tainted. */
export const LINUX_NODE_SELECTOR = { "kubernetes.io/os": "linux" } as const;

/** The node label with the CPU architecture, such as amd64. */
export const ARCHITECTURE_LABEL = "kubernetes.io/arch";

/** The value of `ANNOTATION.restored` on a claim that a Job has not finished filling. */
export const FILL_IN_PROGRESS = "begun";
