/** Labels and annotations. */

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
  /** Written by the pod's own agent; absent = unknown = not served. */
  role: "porpoise.dev/role",
  /** On a Secret: the MySQLUser whose password it holds. Of no other Secret a MySQLUser learns anything. */
  user: "porpoise.dev/user",
  /** On a MySQLBackup: the schedule that made it, and that removes it. */
  schedule: "porpoise.dev/schedule",
  /** On a MySQLBackup that was made because its cluster is deleted: UID of that MySQLCluster. */
  final: "porpoise.dev/final-backup-of",
  /**
   * On pods that mount a volume which only one node can mount: its claim. They seek the node where others
   * have it.
   */
  claim: "porpoise.dev/claim",
  /** On ConfigMaps with our programs: which of them (api/wire/packages.ts). */
  package: "porpoise.dev/package",
} as const;

export const ANNOTATION = {
  allow: "porpoise.dev/allow",
  quiet: "porpoise.dev/quiet",
  requestedBy: "porpoise.dev/requested-by",
  revision: "porpoise.dev/revision",
  clusterId: "porpoise.dev/cluster-id",
  /** Ids the cluster had before recoveries, oldest first, joined by commas. */
  formerClusterIds: "porpoise.dev/former-cluster-ids",
  /** "true" on a MySQLCluster that has had a primary: never bootstrap it again, whatever its status says. */
  initialised: "porpoise.dev/initialised",
  /**
   * Since when (RFC 3339) the password of a MySQLUser, or the master keys of an encrypted MySQLCluster, are
   * to be new ones. On `<c>-ca`: the CA,
   */
  rotate: "porpoise.dev/rotate",
  /** On a MySQLUser, beside `rotate`: `manual` = the former password works until the next rotation. */
  discard: "porpoise.dev/discard",
  /** Like `rotate`, of the certificates that a CA signs. */
  rotateCertificates: "porpoise.dev/rotate-certificates",
  /** On the data EndpointSlices: the term whose leader wrote them. */
  term: "porpoise.dev/term",
  /**
   * On a StatefulSet: the last `kubectl rollout restart` of it that is no wish any more; "never" = none was.
   */
  restartedAt: "porpoise.dev/restarted-at",
  /**
   * On `<c>-tls` with a certificate that others signed: where it is from, and when the first of its chain
   * ends (RFC 3339).
   */
  certificate: "porpoise.dev/certificate",
  certificateEnds: "porpoise.dev/certificate-ends",
  /** On `<c>-tls`: when the certificate, or what clients check it by, last changed (RFC 3339). */
  changed: "porpoise.dev/changed",
  /** On what the controller applies: a hash of what was applied last. */
  applied: "porpoise.dev/applied",
  /** On the pod of a Job: its configuration, which it reads as a file. */
  job: "porpoise.dev/job",
  /** On a proxy's pod: the proxy's own configuration, which it reads as a file. */
  proxy: "porpoise.dev/proxy",
  /** Beside it: that of MySQL Router. */
  router: "porpoise.dev/router",
  /** On the Job of a backup: UID of the pod that it copies. */
  source: "porpoise.dev/source",
  /** On the Job of a restore: the generation of the spec that asked for it. */
  generation: "porpoise.dev/generation",
  /**
   * On the data volume of a new cluster's first instance: "begun", then the path of the backup that is on it.
   */
  restored: "porpoise.dev/restored",
  /** Beside it: what the data hold, as the Job of a restore has answered (RestoredStatus). */
  restoredData: "porpoise.dev/restored-data",
  /**
   * On a StatefulSet: the MySQLBackup that the volume of its instance is filled from. Until that is done it
   * has no pod.
   */
  fillFrom: "porpoise.dev/fill-from",
  /**
   * On a data volume's claim: bytes of its file system when its growth was last asked for. Until there are
   * more nobody asks again.
   */
  grownFrom: "porpoise.dev/grown-from",
  /** Beside it: the StorageClass of the volume that it is to be exchanged for. */
  movesTo: "porpoise.dev/moves-to",
  /** Beside it: the size that the spec last asked of the volume (capabilities/storage/shrink.ts). */
  specSize: "porpoise.dev/spec-size",
  /** On a pod: which of its volumes the node has still to enlarge, and to which size. */
  grows: "porpoise.dev/grows",
  /** On a MySQLCluster: the instances whose mysqld stays off, with who asked for it (fences.ts). */
  fenced: "porpoise.dev/fenced",
  /** On a MySQLCluster whose writes another has taken by force, until it has returned (deposed.ts). */
  deposed: "porpoise.dev/deposed",
  /** On a MySQLCluster promoted by force: the ID of the cluster that it replaced, and the epoch. */
  tookOver: "porpoise.dev/took-over",
  /** On a MySQLCluster with replicaOf: the lowest epoch in which it may be the writer, or "unknown". */
  writerEpoch: "porpoise.dev/writer-epoch",
  /**
   * On a StatefulSet: the CPU and memory that its present pod gets in place (capabilities/cluster/sizing.ts).
   */
  resize: "porpoise.dev/resize",
  /** On a MySQLCluster with hours: whether it was to run or to rest when that was last acted upon. */
  hours: "porpoise.dev/hours",
  /** On a MySQLCluster: the repository of its MySQL images, where neither spec nor installation names one. */
  engine: "porpoise.dev/mysql-image",
  /**
   * On a MySQLCluster: the image that it has taken from a catalog, or with a release (api/mysql/catalog.ts).
   */
  takenImage: "porpoise.dev/taken-image",
  /** On a MySQLCluster: the MySQL series for which the upgrade check has passed, or is waived. */
  upgradeChecked: "porpoise.dev/upgrade-checked",
  /** On a MySQLCluster: the image catalog that it uses, as "namespace/name". */
  imageCatalog: "porpoise.dev/image-catalog",
  /** On a MySQLCluster: signed approvals on their way from admission to `status.access`. */
  approval: "porpoise.dev/approval",
  /** On a MySQLCluster that is deleted: the MySQLBackup that was made first; "none" where none can be. */
  finalBackup: "porpoise.dev/final-backup",
} as const;

/**
 * On what has no owner, since it outlives its cluster. Argo CD that tracks by `app.kubernetes.io/instance`
 * takes such objects for an application's own, and would delete what git does not have. Flux goes by a list
 * of what it applied: it leaves them alone.
 */
export const UNPRUNED = {
  "argocd.argoproj.io/sync-options": "Prune=false,Delete=false",
  "argocd.argoproj.io/compare-options": "IgnoreExtraneous",
} as const;

/** What of that an object still lacks; whoever wrote something else there is left his word. */
export function lackingUnpruned({
  annotations = {},
  ownerReferences = [],
}: {
  readonly annotations?: Readonly<Record<string, string>>;
  readonly ownerReferences?: readonly object[];
}): Readonly<Record<string, string>> | undefined {
  const missing = Object.entries(UNPRUNED).filter(([key]) => annotations[key] === undefined);
  return ownerReferences.length > 0 || missing.length === 0 ? undefined : Object.fromEntries(missing);
}

export const FINALIZER = "porpoise.dev/cleanup";
export const MANAGER = "porpoise";

/** Labels of every object that belongs to the cluster. */
export function clusterLabels(cluster: string, component: string): Record<string, string> {
  return {
    [LABEL.name]: "mysql",
    [LABEL.instance]: cluster,
    [LABEL.component]: component,
    [LABEL.managedBy]: MANAGER,
    [LABEL.cluster]: cluster,
  };
}
