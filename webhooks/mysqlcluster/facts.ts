/** Reads the Kubernetes objects that the MySQLCluster rules need for a given change. */
import type { Target } from "../../api/kinds/access";
import { readSignedApprovals } from "../../api/wire/signedApprovals";
import { hasChanged } from "../../api/plan/diff";
import { withDefaults, type MySQLCluster } from "../../api/kinds/mysqlcluster";
import type { Fact, Reader } from "../common/reader";
import { neighboursOf } from "./collisions";
import { readFirstData } from "./firstData";
import { referencesOf, isSame, type Reference } from "./references";
import type { Facts } from "./rule";

/** The fields of a StorageClass that the rules read. */
export interface StorageClass {
  readonly metadata?: { readonly name?: string; readonly annotations?: Readonly<Record<string, string>> };
  readonly allowVolumeExpansion?: boolean;
}

const DEFAULT_CLASS = "storageclass.kubernetes.io/is-default-class";
/** Limits the API server requests that one admission request can cause. */
const LOOKUPS_MAX = 32;

/**
 * Reads the StorageClass only if volumes may grow, referenced objects only if the spec changed, and similarly
 * named clusters only if a Service is added. Anything that cannot be read in time is omitted, so that it does
 * not block admission (architecture.md, The API).
 */
export async function readFacts(
  next: MySQLCluster,
  previous: MySQLCluster | undefined,
  reader: Reader,
): Promise<Facts> {
  const after = withDefaults(next.spec);
  const before = previous && withDefaults(previous.spec);
  if (before !== undefined && !hasChanged(before, after)) return {};
  const [storageClass, found, neighbours, backups, kubernetesMinor] = await Promise.all([
    grows(before, after) ? readStorageClass(after.storage.storageClass, reader) : undefined,
    lookUp(next, reader),
    readNeighbours(next, previous, reader),
    readFirstData(next, previous, reader),
    before !== undefined && isResized(before, after) ? readMinor(reader) : undefined,
  ]);
  const missing = found.filter(({ object }) => object === null).map(({ reference }) => reference);
  const targets = found.flatMap(({ reference: { kind, namespace, name }, object }) =>
    namespace !== undefined && object ? [[`${kind} ${namespace}/${name}`, object as Target] as const] : [],
  );
  const approvals = readSignedApprovals(next, reader.approvalKey);
  return {
    ...(storageClass && { storageClass }),
    ...(neighbours.length > 0 && { neighbours }),
    ...(missing.length > 0 && { missing }),
    ...(backups.length > 0 && { backups }),
    ...(kubernetesMinor !== undefined && { kubernetesMinor }),
    ...(targets.length > 0 && { targets: Object.fromEntries(targets) }),
    ...(approvals.length > 0 && { approvals }),
  };
}

type Spec = ReturnType<typeof withDefaults>;

/** Returns true if the volume size changes or automatic expansion is enabled. */
function grows(before: Spec | undefined, { storage: { size, autoGrow } }: Spec): boolean {
  const growsItself = autoGrow !== undefined && autoGrow.enabled !== false;
  return growsItself || (before !== undefined && before.storage.size !== size);
}

const isResized = (before: Spec, after: Spec): boolean =>
  hasChanged(before.resources, after.resources) ||
  hasChanged(...([before, after].map(poolSizes) as [unknown, unknown]));

const poolSizes = ({ readReplicas = [] }: Spec) =>
  readReplicas.map(({ name, resources }) => ({ name, resources }));

/** The version determines whether pods can be resized in place. */
async function readMinor(reader: Reader): Promise<number | undefined> {
  const { major, minor = "" } = (await reader.version?.()) ?? {};
  return major === "1" && /^\d+/.test(minor) ? parseInt(minor, 10) : undefined;
}

async function readNeighbours(
  next: MySQLCluster,
  previous: MySQLCluster | undefined,
  reader: Reader,
): Promise<readonly MySQLCluster[]> {
  const candidates = neighboursOf(next, previous).slice(0, LOOKUPS_MAX);
  const { namespace } = next.metadata;
  const found = await Promise.all(
    candidates.map((name) => reader.get<MySQLCluster>("MySQLCluster", namespace, name)),
  );
  return found.flatMap((one) => one ?? []);
}

async function readStorageClass(name: string | undefined, reader: Reader): Promise<Facts["storageClass"]> {
  const classes = (await reader.list<StorageClass>("StorageClass")) ?? [];
  const found = classes.find(isClassOf(name));
  if (found?.metadata?.name === undefined) return undefined;
  return { name: found.metadata.name, expandable: found.allowVolumeExpansion === true };
}

/** Matches the class with this name, or the default class if there is no name. */
function isClassOf(name: string | undefined): (candidate: StorageClass) => boolean {
  return ({ metadata }) =>
    name === undefined ? metadata?.annotations?.[DEFAULT_CLASS] === "true" : metadata?.name === name;
}

interface FoundReference {
  readonly reference: Reference;
  readonly object: Fact<unknown>;
}

/** Reads each referenced object once. Admission has no access to cert-manager's Issuers. */
async function lookUp(next: MySQLCluster, reader: Reader): Promise<readonly FoundReference[]> {
  const references = referencesOf(next)
    .filter((one, i, all) => all.findIndex((other) => isSame(one, other)) === i)
    .slice(0, LOOKUPS_MAX);
  return Promise.all(
    references.map(async (reference): Promise<FoundReference> => {
      const { kind, name } = reference;
      if (kind === "Issuer") return { reference, object: undefined };
      const namespace =
        kind === "StorageClass" ? undefined : (reference.namespace ?? next.metadata.namespace);
      return { reference, object: await reader.get(kind, namespace, name) };
    }),
  );
}
