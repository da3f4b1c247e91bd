/** The dependencies between reconcilers, and the execution order that follows from them (ADR 0048). */
import type { ObservedClusterState } from "./observed";

export interface ReconcilerDependencies<Name extends string = string> {
  /** The reconcilers that must run first. This one still runs if they fail or are skipped. */
  readonly after?: readonly Name[];
  /** The fields that `reconcile` reads. Using `context.members` counts as reading `instances`. */
  readonly reads?: readonly (keyof ObservedClusterState)[];
  /** The fields that `reconcile` returns. Any reconciler may add to `foreignObjects` undeclared. */
  readonly writes?: readonly (keyof ObservedClusterState)[];
}

type DependencyGraph<Name extends string> = Readonly<Record<Name, ReconcilerDependencies<NoInfer<Name>>>>;

/** Makes an unknown name in `after` a compile error. */
const defineGraph = <Name extends string>(graph: DependencyGraph<Name>): DependencyGraph<Name> => graph;

/**
 * The keys are released metric label values. Between independent reconcilers, the earlier entry takes
 * precedence: its problem is the one that a condition reports, and it gets the reconcile's single disruption.
 */
export const RECONCILER_DEPENDENCIES = defineGraph({
  // These create what the pods need.
  catalog: { writes: ["catalog", "prerequisitesUnknown"] },
  tls: { writes: ["tls", "credentials"] },
  accounts: {
    after: ["tls"],
    reads: ["credentials"],
    writes: ["applicationAddresses", "secretProblems", "loginSecrets", "hasCopiedLogins", "systemSecret"],
  },
  config: { writes: ["options", "poolOptions"] },
  services: {},
  network: {},
  durability: { writes: ["durability"] },
  link: { after: ["config"], reads: ["options"], writes: ["sourceCluster", "siteProblem", "sourceWrite"] },
  restore: {
    after: ["config"],
    reads: ["options"],
    writes: ["bootstrapProgress", "restored", "bootstrapResult", "bootstrapBlocker"],
  },
  init: {
    after: ["restore"],
    reads: ["options"],
    writes: ["bootstrapProgress", "restored", "bootstrapResult", "bootstrapBlocker"],
  },

  // These create the pods and query their agents. The first intent must include the link and any data swap.
  instances: {
    after: ["catalog", "accounts", "config", "services", "link", "init"],
    reads: ["options", "poolOptions", "bootstrapProgress", "prerequisitesUnknown"],
    writes: ["instances", "instancesWithVolumes"],
  },
  claims: {
    after: ["instances"],
    reads: ["instances", "bootstrapProgress"],
    writes: ["instances", "claimProblem"],
  },
  // Decides whether a data swap forbids a primary.
  exchange: { writes: ["inPlaceRestore"] },
  members: {
    after: ["claims", "exchange"],
    reads: ["credentials", "instances", "inPlaceRestore", "sourceCluster"],
    writes: ["instances", "keyFingerprint"],
  },

  // These act on the state that the agents reported.
  templates: { after: ["members"], reads: ["instances"], writes: ["templateHolds"] },
  sites: {
    after: ["members"],
    reads: ["credentials", "instances", "sourceCluster"],
    writes: ["siteSwitchoverWait", "hasSwitchedSites", "siteProblem"],
  },
  pools: { after: ["members"], reads: ["instances"] },
  storage: {
    after: ["templates"],
    reads: ["templateHolds", "credentials", "instances", "inPlaceRestore"],
    writes: ["volumes", "replacedVolumes", "growsWhileSuspended"],
  },
  // Serves an externally issued certificate, and tracks rotations.
  certified: {
    after: ["members"],
    reads: ["tls", "credentials", "instances"],
    writes: ["certificateRotation", "externalCertificate"],
  },
  endpoints: { after: ["members"], reads: ["instances"], writes: ["publishError", "primaryProbe"] },
  // Reconciles MySQLUsers and MySQLDatabases.
  declared: {
    after: ["members"],
    reads: [
      "applicationAddresses",
      "credentials",
      "instances",
      "sourceCluster",
      "loginSecrets",
      "hasCopiedLogins",
      "systemSecret",
    ],
    writes: ["accounts"],
  },
  // Populates the volumes of instances that are rebuilt from a backup.
  filling: { after: ["templates"], reads: ["instances"], writes: ["volumePopulation"] },
  upgradeCheck: {
    after: ["members"],
    reads: ["credentials", "instances"],
    writes: ["upgradeCheck"],
  },
  operations: {
    after: ["config", "certified", "filling", "upgradeCheck"],
    reads: [
      "credentials",
      "options",
      "instances",
      "inPlaceRestore",
      "sourceCluster",
      "certificateRotation",
      "volumePopulation",
      "upgradeCheck",
      "templateHolds",
    ],
    writes: ["operation", "instances"],
  },
  replacement: {
    after: ["operations"],
    reads: ["instances", "inPlaceRestore", "operation"],
    writes: ["replacements", "movableMembers"],
  },
  restores: {
    after: ["operations"],
    reads: ["credentials", "instances", "inPlaceRestore", "operation"],
    writes: ["inPlaceRestore", "restoreAwaitsVolumeDeletion"],
  },
  backups: {
    after: ["restores"],
    reads: ["instances", "inPlaceRestore", "systemSecret"],
    writes: ["backups"],
  },
  archive: { after: ["backups"], reads: ["instances"], writes: ["archive"] },
  monitoring: { writes: ["monitoring"] },
  proxy: { after: ["restores"], reads: ["inPlaceRestore", "instances"], writes: ["proxies"] },
  binlog: {
    after: ["tls", "network", "operations"],
    reads: ["instances"],
    writes: ["binlogService", "isBinlogNeedChanging"],
  },

  // These remove or restart pods, so requested operations go first. Scale-in (`retirement`) needs the
  // pools' current sizes, `hours` is the scheduled stop, and `preference` moves to the preferred primary.
  retirement: { after: ["pools", "restores"], reads: ["instances", "inPlaceRestore"], writes: ["scaleIn"] },
  resources: { after: ["operations"], reads: ["instances"], writes: ["resizes"] },
  hours: {
    after: ["archive", "retirement"],
    reads: [
      "instances",
      "backups",
      "inPlaceRestore",
      "operation",
      "volumePopulation",
      "bootstrapProgress",
      "archive",
      "scaleIn",
    ],
    writes: ["scheduledStop"],
  },
  rollout: {
    after: ["backups", "retirement", "resources"],
    reads: ["backups", "credentials", "instances", "inPlaceRestore", "operation", "scaleIn", "templateHolds"],
    writes: ["rollout"],
  },
  preference: {
    after: ["backups", "rollout"],
    reads: ["credentials", "instances", "inPlaceRestore", "operation", "backups", "scaleIn", "rollout"],
    writes: ["preferredPrimary", "slowDisk"],
  },
  stop: { after: ["operations"], reads: ["instances"], writes: ["stop"] },
});

export type ReconcilerName = keyof typeof RECONCILER_DEPENDENCIES;

/**
 * Sorts the graph topologically. Throws on a cycle, on a field that is read before it is written, and on a
 * reader that does not depend, directly or indirectly, on every earlier writer of the field.
 */
export function resolveReconcilerOrder<Name extends string>(graph: DependencyGraph<Name>): readonly Name[] {
  // Maps each reconciler to its transitive dependencies. Insertion order is execution order.
  const resolved = new Map<Name, ReadonlySet<Name>>();
  const visit = (name: Name, path: readonly Name[]): ReadonlySet<Name> => {
    const known = resolved.get(name);
    if (known) return known;
    if (path.includes(name)) throw new Error(`reconciler dependency cycle: ${[...path, name].join(" -> ")}`);
    const { after = [], reads = [] } = graph[name];
    const dependencies = new Set(after.flatMap((other) => [other, ...visit(other, [...path, name])]));
    for (const field of reads) {
      const writers = [...resolved.keys()].filter((other) => graph[other].writes?.includes(field));
      if (writers.length === 0) throw new Error(`reconciler ${name} reads ${field} before it is written`);
      const missing = writers.find((writer) => !dependencies.has(writer));
      if (missing) throw new Error(`reconciler ${name} reads ${field}, so it must depend on ${missing}`);
    }
    resolved.set(name, dependencies);
    return dependencies;
  };
  for (const name of Object.keys(graph) as Name[]) visit(name, []);
  return [...resolved.keys()];
}

/** Returns the reconcilers in execution order. Throws unless each is registered exactly once. */
export function sortReconcilers<T extends { readonly name: ReconcilerName }>(reconcilers: readonly T[]): T[] {
  return resolveReconcilerOrder(RECONCILER_DEPENDENCIES).flatMap((name) => {
    const matches = reconcilers.filter((reconciler) => reconciler.name === name);
    if (matches.length !== 1)
      throw new Error(`reconciler ${name} is registered ${matches.length} times; expected once`);
    return matches;
  });
}
