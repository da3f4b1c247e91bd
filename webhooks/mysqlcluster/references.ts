/** Lists the objects that a MySQLCluster refers to, and checks that they exist and are accessible. */
import { findAccessDenial } from "../../api/kinds/access";
import { listAddedClusterSources } from "../../api/kinds/clusterSources";
import type { MySQLCluster, MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { rejectField, type FieldPath, type ValidationProblem } from "../../api/kinds/problem";
import { warnMissingObject } from "../common/cluster";
import type { ClusterAdmissionChange } from "./rule";

export type ReferencedObjectKind =
  | "Issuer"
  | "StorageClass"
  | "MySQLCluster"
  | "MySQLBackup"
  | "MySQLBackupStore";

export interface SpecObjectReference {
  readonly kind: ReferencedObjectKind;
  readonly path: FieldPath;
  readonly name: string;
  /** Absent for the cluster's own namespace and for cluster-scoped objects. */
  readonly namespace?: string;
}

type Spec = MySQLClusterSpec;

/**
 * Lists the referenced objects, which may be created after the cluster, in schema order. Secrets are
 * excluded, because permission to look one up is permission to read them all. The controller reports a
 * missing Secret in the status.
 */
export function listReferencedObjects({ spec }: Pick<MySQLCluster, "spec">): readonly SpecObjectReference[] {
  return [
    ...listStorageReferences(spec),
    ...listIssuerReferences(spec),
    ...listSourceReferences(spec),
    ...listStoreReferences(spec),
  ].filter(isNamed);
}

/** A missing object is not an error, because objects may be created in any order. */
export function warnMissingReferences({ next, facts }: ClusterAdmissionChange): ValidationProblem[] {
  return listReferencedObjects(next)
    .filter((one) => facts.missingObjects?.some((other) => isSameObjectReference(one, other)))
    .map(({ kind, path, name, namespace }) => {
      const shown = namespace === undefined ? name : `${namespace}/${name}`;
      const kindName = kind === "MySQLCluster" ? "cluster" : kind;
      return warnMissingObject(path, `${kindName} ${shown}`);
    });
}

/** Stores are defined in the same spec, but may also be added later. */
export function warnUndefinedStores({ next }: ClusterAdmissionChange): ValidationProblem[] {
  const { backup, bootstrap } = next.spec;
  const stores = backup?.stores ?? [];
  return [
    { path: ["spec", "backup", "archive", "store"], name: backup?.archive?.store },
    { path: ["spec", "bootstrap", "restore", "store"], name: bootstrap?.restore?.store },
    ...(bootstrap?.init?.sqlFrom ?? []).map(({ store }, i) => ({
      path: ["spec", "bootstrap", "init", "sqlFrom", i, "store"],
      name: store,
    })),
  ].flatMap(({ path, name }) =>
    name === undefined || stores.some((store) => store.name === name)
      ? []
      : [warnMissingObject(path, `store ${name}`)],
  );
}

/** A cluster that replicated from itself would never accept writes. */
export function rejectSelfAsSource({ next }: ClusterAdmissionChange): ValidationProblem[] {
  const { name, namespace } = next.metadata;
  return listSources(next.spec).flatMap(({ source, path }) =>
    source.cluster === name && (source.namespace ?? namespace) === namespace
      ? [
          rejectField([...path, "cluster"], "a cluster cannot be its own source", {
            got: name,
            remedy: "Choose a different cluster.",
          }),
        ]
      : [],
  );
}

/** Only new references are checked, so a cluster stays editable after its source has withdrawn access. */
export function validateSourceClusterAccess({
  next,
  previous,
  facts,
}: ClusterAdmissionChange): ValidationProblem[] {
  const approvals = [...(facts.approvals ?? []), ...(previous?.status?.access?.approvals ?? [])];
  const requester = { metadata: next.metadata, status: { access: { approvals } } };
  return listAddedClusterSources(next, previous).flatMap(({ action, cluster, path }) => {
    const target = facts.accessTargets?.[`MySQLCluster ${cluster}`];
    const denial = target && findAccessDenial(requester, action, target);
    if (!denial) return [];
    // The annotation is not needed here, because the author of a new reference approves it.
    if (denial.reason === "Revoked") {
      const remedy = `Add ${next.metadata.namespace} to its spec.allowedNamespaces, and apply this as a user who may edit ${cluster}.`;
      return [rejectField([...path, "namespace"], denial.cause, { remedy })];
    }
    const alternative =
      denial.reason === "NotTrusted" ? ` Or apply this as a user who may edit ${cluster}.` : "";
    return [rejectField([...path, "namespace"], denial.cause, { remedy: denial.remedy + alternative })];
  });
}

/** A MySQLBackupStore shares its credentials only with the namespaces that it allows. */
export function validateBackupStoreAccess({ next, facts }: ClusterAdmissionChange): ValidationProblem[] {
  return listStoreReferences(next.spec).flatMap(({ path, name, namespace }) => {
    const store = facts.accessTargets?.[`${STORE} ${namespace ?? ""}/${name ?? ""}`];
    const denial = store && findAccessDenial(next, "useStore", store);
    return denial ? [rejectField(path, `${STORE} ${denial.cause}`, { remedy: denial.remedy })] : [];
  });
}

interface NamedSource {
  readonly source: NonNullable<Spec["replicaOf"]>;
  readonly path: FieldPath;
}

function listSources({ bootstrap, replicaOf }: Spec): NamedSource[] {
  return [
    ...(bootstrap?.clone ? [{ source: bootstrap.clone, path: ["spec", "bootstrap", "clone"] }] : []),
    ...(replicaOf ? [{ source: replicaOf, path: ["spec", "replicaOf"] }] : []),
  ];
}

type MaybeReference = Omit<SpecObjectReference, "name"> & { readonly name: string | undefined };

const isNamed = (one: MaybeReference): one is SpecObjectReference =>
  one.name !== undefined && one.name !== "";

interface ObjectName {
  readonly kind: string;
  readonly name: string;
  readonly namespace?: string;
}

export function isSameObjectReference(a: ObjectName, b: ObjectName): boolean {
  return a.kind === b.kind && a.name === b.name && a.namespace === b.namespace;
}

function listStorageReferences({ storage, overrides = [], readReplicas = [] }: Spec): MaybeReference[] {
  const kind = "StorageClass";
  return [
    { kind, path: ["spec", "storage", "storageClass"], name: storage?.storageClass },
    ...(storage?.extra ?? []).map((volume, i): MaybeReference => ({
      kind,
      path: ["spec", "storage", "extra", i, "storageClass"],
      name: volume.storageClass,
    })),
    ...overrides.map((override, i): MaybeReference => ({
      kind,
      path: ["spec", "overrides", i, "storage", "storageClass"],
      name: override.storage?.storageClass,
    })),
    ...readReplicas.map((pool, i): MaybeReference => ({
      kind,
      path: ["spec", "readReplicas", i, "storage", "storageClass"],
      name: pool.storage?.storageClass,
    })),
  ];
}

function listIssuerReferences({ tls }: Spec): MaybeReference[] {
  return [{ kind: "Issuer", path: ["spec", "tls", "issuer", "name"], name: tls?.issuer?.name }];
}

const STORE = "MySQLBackupStore";

function listStoreReferences({ backup }: Spec): MaybeReference[] {
  return (backup?.stores ?? []).flatMap(({ ref }, i) =>
    ref === undefined
      ? []
      : [
          {
            kind: STORE,
            path: ["spec", "backup", "stores", i, "ref"],
            name: ref.name,
            ...(ref.namespace !== undefined && { namespace: ref.namespace }),
          },
        ],
  );
}

function listSourceReferences(spec: Spec): MaybeReference[] {
  return [
    {
      kind: "MySQLBackup",
      path: ["spec", "bootstrap", "restore", "backup"],
      name: spec.bootstrap?.restore?.backup,
    },
    ...listSources(spec).map(({ source, path }): MaybeReference => ({
      kind: "MySQLCluster",
      path: [...path, "cluster"],
      name: source.cluster,
      ...(source.namespace !== undefined && { namespace: source.namespace }),
    })),
  ];
}
