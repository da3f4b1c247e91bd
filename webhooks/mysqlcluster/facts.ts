/** Reads the Kubernetes objects that the MySQLCluster rules need for a given change. */
import type { AccessTarget } from "../../api/kinds/access";
import { readSignedApprovals } from "../../api/wire/signedApprovals";
import { allowsNamespace } from "../../api/kinds/allowedNamespaces";
import { wouldDecryptRows } from "../../api/plan/encryption";
import { hasSpecValueChanged } from "../../api/plan/diff";
import { hasPerNodeProxies } from "../../api/plan/proxyPlacement";
import { applyClusterDefaults, type MySQLCluster } from "../../api/kinds/mysqlcluster";
import type { LookupResult, AdmissionReader } from "../common/reader";
import { readClustersLosingAccess } from "./approvalPlan";
import { listPossiblyCollidingClusters } from "./collisions";
import { readBootstrapBackups } from "./bootstrapBackups";
import { listReferencedObjects, isSameObjectReference, type SpecObjectReference } from "./references";
import { readUsersWithHosts } from "./proxy";
import { readPossibleReplicaClusters } from "./replicaClusterPlan";
import { readRetainedClaims } from "./retainedVolumes";
import type { ClusterAdmissionFacts } from "./rule";

export interface StorageClass {
  readonly metadata?: { readonly name?: string; readonly annotations?: Readonly<Record<string, string>> };
  readonly allowVolumeExpansion?: boolean;
}

const DEFAULT_CLASS = "storageclass.kubernetes.io/is-default-class";
/** Limits the API server requests that one admission request can cause. */
const MAX_LOOKUPS = 32;

/**
 * Reads the StorageClass only if volumes may grow, referenced objects only if the spec changed, and similarly
 * named clusters only if a Service is added. Anything that cannot be read in time is omitted, so that it does
 * not block admission (architecture.md, The API).
 */
export async function readClusterAdmissionFacts(
  next: MySQLCluster,
  previous: MySQLCluster | undefined,
  reader: AdmissionReader,
): Promise<ClusterAdmissionFacts> {
  const after = applyClusterDefaults(next.spec);
  const before = previous && applyClusterDefaults(previous.spec);
  if (before !== undefined && !hasSpecValueChanged(before, after)) return {};
  const [storageClass, found, similarClusters, restoreFacts, kubernetesMinor, losingAccess, users, related] =
    await Promise.all([
      mayExpandVolumes(before, after) ? readStorageClass(after.storage.storageClass, reader) : undefined,
      readReferencedObjects(next, reader),
      readSimilarlyNamedClusters(next, previous, reader),
      readBootstrapBackups(next, previous, reader),
      dependsOnKubernetesVersion(before, after) ? readKubernetesMinor(reader) : undefined,
      readClustersLosingAccess(next, previous, reader),
      readUsersWithHosts(next, previous, reader),
      previous
        ? readPossibleReplicaClusters(previous, after.version, reader)
        : readRetainedClaims(next, reader).then((claims) =>
            claims.length > 0 ? { retainedClaims: claims } : {},
          ),
    ]);
  const missingObjects = found.filter(({ object }) => object === null).map(({ reference }) => reference);
  const targets = found.flatMap(({ reference: { kind, namespace, name }, object }) =>
    namespace !== undefined && object
      ? [[`${kind} ${namespace}/${name}`, object as AccessTarget] as const]
      : [],
  );
  const encryptedSources = found.flatMap(({ reference: { kind, path, name }, object }) => {
    const source = kind === "MySQLCluster" && (object as MySQLCluster | null | undefined);
    // The answer must reveal nothing about a cluster that does not allow this namespace.
    return source && wouldDecryptRows(source, next) && allowsNamespace(source, next.metadata.namespace)
      ? [{ path, name }]
      : [];
  });
  const approvals = readSignedApprovals(next, reader.approvalKey);
  return {
    ...(storageClass && { storageClass }),
    ...(similarClusters.length > 0 && { similarClusters }),
    ...(missingObjects.length > 0 && { missingObjects }),
    ...restoreFacts,
    ...(kubernetesMinor !== undefined && { kubernetesMinor }),
    ...(targets.length > 0 && { accessTargets: Object.fromEntries(targets) }),
    ...(encryptedSources.length > 0 && { encryptedSources }),
    ...(approvals.length > 0 && { approvals }),
    ...losingAccess,
    ...users,
    ...related,
  };
}

type Spec = ReturnType<typeof applyClusterDefaults>;

/** Returns true if the volume size changes or automatic expansion is enabled. */
function mayExpandVolumes(before: Spec | undefined, { storage: { size, autoGrow } }: Spec): boolean {
  const autoGrows = autoGrow !== undefined && autoGrow.enabled !== false;
  return autoGrows || (before !== undefined && before.storage.size !== size);
}

/** The version determines whether pods can be resized in place, and whether Services have `PreferSameNode`. */
const dependsOnKubernetesVersion = (before: Spec | undefined, after: Spec): boolean =>
  hasPerNodeProxies(after) || (before !== undefined && changesResources(before, after));

const changesResources = (before: Spec, after: Spec): boolean =>
  hasSpecValueChanged(before.resources, after.resources) ||
  hasSpecValueChanged(...([before, after].map(listPoolResources) as [unknown, unknown]));

const listPoolResources = ({ readReplicas = [] }: Spec) =>
  readReplicas.map(({ name, resources }) => ({ name, resources }));

async function readKubernetesMinor(reader: AdmissionReader): Promise<number | undefined> {
  const { major, minor = "" } = (await reader.version?.()) ?? {};
  return major === "1" && /^\d+/.test(minor) ? parseInt(minor, 10) : undefined;
}

async function readSimilarlyNamedClusters(
  next: MySQLCluster,
  previous: MySQLCluster | undefined,
  reader: AdmissionReader,
): Promise<readonly MySQLCluster[]> {
  const candidates = listPossiblyCollidingClusters(next, previous).slice(0, MAX_LOOKUPS);
  const { namespace } = next.metadata;
  const found = await Promise.all(
    candidates.map((name) => reader.get<MySQLCluster>("MySQLCluster", namespace, name)),
  );
  return found.flatMap((one) => one ?? []);
}

async function readStorageClass(
  name: string | undefined,
  reader: AdmissionReader,
): Promise<ClusterAdmissionFacts["storageClass"]> {
  const classes = (await reader.list<StorageClass>("StorageClass")) ?? [];
  const found = classes.find(matchStorageClass(name));
  if (found?.metadata?.name === undefined) return undefined;
  return { name: found.metadata.name, expandable: found.allowVolumeExpansion === true };
}

/** Matches the class with this name, or the default class if there is no name. */
function matchStorageClass(name: string | undefined): (candidate: StorageClass) => boolean {
  return ({ metadata }) =>
    name === undefined ? metadata?.annotations?.[DEFAULT_CLASS] === "true" : metadata?.name === name;
}

interface FoundReference {
  readonly reference: SpecObjectReference;
  readonly object: LookupResult<unknown>;
}

/** Reads each referenced object once. Admission has no access to cert-manager's Issuers. */
async function readReferencedObjects(
  next: MySQLCluster,
  reader: AdmissionReader,
): Promise<readonly FoundReference[]> {
  const references = listReferencedObjects(next)
    .filter((one, i, all) => all.findIndex((other) => isSameObjectReference(one, other)) === i)
    .slice(0, MAX_LOOKUPS);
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
