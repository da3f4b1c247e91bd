/** Rules for the source that a cluster replicates or clones: `spec.replicaOf` and `spec.bootstrap.clone`. */
import {
  bootstrapsFromCluster,
  bootstrapsFromExternalServer,
  bootstrapsWithData,
  bootstrapsWithSql,
} from "../../api/kinds/bootstrap";
import {
  formatRemoteSourceName,
  replicatesFromRemoteCluster,
  isExternalSourceName,
  replicatesFromExternalServer,
  formatExternalSourceName,
  type ReplicationSourceSpec,
} from "../../api/kinds/externalSource";
import { listExclusions } from "../../api/kinds/migrationExclusions";
import {
  createAdvice,
  createPlanEntry,
  rejectField,
  type FieldPath,
  type ValidationProblem,
} from "../../api/kinds/problem";
import type { ClusterAdmissionChange } from "./rule";

const REPLICA_OF = ["spec", "replicaOf"] as const;
const CLONE = ["spec", "bootstrap", "clone"] as const;
const IP_ADDRESS = /^[\d.]+$|:/;

const rejectIfSet = (
  at: FieldPath,
  fields: Readonly<Record<string, unknown>>,
  reason: string,
): ValidationProblem[] =>
  Object.entries(fields).flatMap(([name, value]) =>
    value === undefined ? [] : [rejectField([...at, name], reason, { remedy: "Remove it." })],
  );

const rejectSecondDataSource = (at: FieldPath): ValidationProblem =>
  rejectField(at, "conflicts with another source of initial data", {
    remedy: "Remove the other source from spec.bootstrap or spec.storage.dataSource.",
  });

export function validateReplicationSource(change: ClusterAdmissionChange): ValidationProblem[] {
  const { spec } = change.next;
  if (spec.replicaOf === undefined) return [];
  return replicatesFromExternalServer(spec)
    ? validateExternalServer(change, spec.replicaOf)
    : validateSourceCluster(change, spec.replicaOf);
}

type ReplicaOf = NonNullable<ClusterAdmissionChange["next"]["spec"]["replicaOf"]>;

/** Returns undefined for a new cluster. */
const hadExternalSource = ({ previous }: ClusterAdmissionChange): boolean | undefined =>
  previous &&
  (replicatesFromExternalServer(previous.spec) || isExternalSourceName(previous.status?.replicaOf?.source));

function validateExternalServer(change: ClusterAdmissionChange, source: ReplicaOf): ValidationProblem[] {
  const { next, previous } = change;
  const path = [...REPLICA_OF, "endpoints"];
  if (hadExternalSource(change) === false)
    return [
      rejectField(path, "only a new cluster can replicate from an external server", {
        remedy: "Remove it, or create a new cluster.",
      }),
    ];
  const hasOtherSource = previous === undefined && bootstrapsWithData({ ...next.spec, replicaOf: undefined });
  const before = previous?.spec.replicaOf;
  const changed = (["databases", "users", "exclude"] as const).filter(
    (field) => before && previous.status?.term && formatScope(before, field) !== formatScope(source, field),
  );
  return [
    ...(hasOtherSource ? [rejectSecondDataSource(path)] : []),
    ...changed.map((field) =>
      rejectField([...REPLICA_OF, field], "cannot be changed after the initial data copy", {
        remedy: "Revert the change.",
      }),
    ),
    ...rejectIfSet(REPLICA_OF, { store: source.store }, "applies only when the source is a MySQLCluster"),
    ...validateExternalTls(REPLICA_OF, source),
    ...validateExclusions(REPLICA_OF, source),
  ];
}

const formatScope = (source: ReplicaOf, field: "databases" | "users" | "exclude"): string =>
  field === "exclude" ? JSON.stringify(listExclusions(source.exclude)) : String(source[field]);

const validateExclusions = (at: FieldPath, { exclude }: ReplicationSourceSpec): ValidationProblem[] =>
  listExclusions(exclude)
    .filter(({ entry }) => !/.\../s.test(entry))
    .map(({ field, entry }) =>
      rejectField([...at, "exclude", field], "each entry must name its database", {
        got: entry,
        remedy: "Use the form database.name.",
      }),
    );

function validateSourceCluster(change: ClusterAdmissionChange, source: ReplicaOf): ValidationProblem[] {
  const { next, previous } = change;
  const { endpoints, secretName, tls, databases, users, exclude, checkOnly } = source;
  const path = [...REPLICA_OF, replicatesFromRemoteCluster(next.spec) ? "clusterId" : "cluster"];
  const hasOtherSource =
    previous === undefined && (bootstrapsWithSql(next.spec) || next.spec.bootstrap?.clone !== undefined);
  return [
    ...(endpoints
      ? []
      : rejectIfSet(REPLICA_OF, { secretName, tls }, "applies only together with endpoints")),
    ...rejectIfSet(
      REPLICA_OF,
      { databases, users, exclude, checkOnly },
      "applies only when the source is an external server",
    ),
    ...rejectIfSet(
      [...REPLICA_OF, "tls"],
      { mode: tls?.mode },
      "applies only when the source is an external server",
    ),
    ...(hadExternalSource(change)
      ? [
          rejectField(path, "cannot be set while this cluster is migrating from an external server", {
            remedy: "Promote this cluster first.",
          }),
        ]
      : []),
    ...(hasOtherSource ? [rejectSecondDataSource(path)] : []),
    ...(replicatesFromRemoteCluster(next.spec) ? validateRemoteCluster(change, source) : []),
  ];
}

function validateRemoteCluster(
  { next }: ClusterAdmissionChange,
  { clusterId, endpoints, secretName, store, tls }: ReplicaOf,
): ValidationProblem[] {
  const path = [...REPLICA_OF, "clusterId"];
  if (clusterId === next.status?.clusterId)
    return [
      rejectField(path, "is this cluster's own ID", {
        remedy: "Use status.clusterId of the source cluster.",
      }),
    ];
  if (endpoints === undefined)
    return store === undefined
      ? [rejectField(path, "requires endpoints or store", { remedy: "Set one of them." })]
      : [];
  if (endpoints.length > 1)
    return [
      rejectField([...REPLICA_OF, "endpoints"], "must have exactly one entry when the source is a cluster", {
        remedy: "Use the address of the source's primary.",
      }),
    ];
  if (tls?.verify === "none")
    return [
      rejectField([...REPLICA_OF, "tls", "verify"], "the certificate of a source cluster must be verified", {
        got: "none",
        remedy: "Use ca.",
      }),
    ];
  return validateTlsVerification(REPLICA_OF, { endpoints, tls: { caSecretName: secretName, ...tls } });
}

export function validateCloneSource({ next, previous }: ClusterAdmissionChange): ValidationProblem[] {
  const { clone } = next.spec.bootstrap ?? {};
  if (clone === undefined || previous !== undefined) return [];
  const { endpoints, secretName, tls, databases, users, exclude, checkOnly, method = "auto" } = clone;
  const [requiredMethod, sourceKind] = endpoints ? ["dump", "an external server"] : ["clone", "a cluster"];
  return [
    ...(endpoints
      ? [...validateExternalTls(CLONE, clone), ...validateExclusions(CLONE, clone)]
      : rejectIfSet(
          CLONE,
          { secretName, tls, databases, users, exclude, checkOnly },
          "applies only together with endpoints",
        )),
    ...(method === "auto" || method === requiredMethod
      ? []
      : [
          rejectField(
            [...CLONE, "method"],
            `${sourceKind} can be copied only with method ${requiredMethod}`,
            { got: method, remedy: "Remove it." },
          ),
        ]),
    ...(next.spec.storage?.dataSource ? [rejectSecondDataSource(CLONE)] : []),
  ];
}

function validateExternalTls(at: FieldPath, source: ReplicationSourceSpec): ValidationProblem[] {
  const { mode, caSecretName } = source.tls ?? {};
  const path = [...at, "tls", "mode"];
  const warn = (risk: string): ValidationProblem =>
    createAdvice(
      path,
      `${path.join(".")} is ${mode}, so ${risk}. Use it only on a trusted network or through a tunnel.`,
    );
  if (mode === "disabled")
    return [
      warn("anyone on the network path can read and alter the migrated data and obtain the password"),
      ...rejectIfSet([...at, "tls"], { caSecretName }, "has no effect when mode is disabled"),
    ];
  return [
    ...(mode === "legacy" ? [warn("TLS 1.0, TLS 1.1 and weak keys are accepted")] : []),
    ...validateTlsVerification(at, source),
  ];
}

function validateTlsVerification(
  at: FieldPath,
  { endpoints = [], tls = {} }: ReplicationSourceSpec,
): ValidationProblem[] {
  const { verify = "identity", caSecretName } = tls;
  const path = [...at, "tls", "verify"];
  // Otherwise any server with a certificate from a public CA could obtain the password.
  if (verify === "ca" && caSecretName === undefined)
    return [
      rejectField(path, "requires caSecretName", {
        got: verify,
        remedy: "Set it to a Secret that contains ca.crt.",
      }),
    ];
  const address = endpoints.find(({ host }) => IP_ADDRESS.test(host));
  return verify === "identity" && address
    ? [
        rejectField(path, "identity verification requires a host name instead of an IP address", {
          got: address.host,
          remedy: "Use the host name, or set verify: ca.",
        }),
      ]
    : [];
}

export function describeInitialCopy({
  next: { metadata, spec },
  previous,
}: ClusterAdmissionChange): ValidationProblem[] {
  if (previous !== undefined) return [];
  const source = spec.replicaOf ?? spec.bootstrap?.clone ?? {};
  const [at, follows] = spec.replicaOf ? [REPLICA_OF, " and then replicates from it"] : [CLONE, ""];
  if (bootstrapsFromExternalServer(spec)) {
    if (source.checkOnly === true)
      return [
        createPlanEntry(
          [...at, "checkOnly"],
          `${metadata.name} checks ${formatExternalSourceName(source)} and copies no data`,
        ),
      ];
    const description = `${metadata.name} copies the databases of ${formatExternalSourceName(source)}${follows}`;
    return [
      createPlanEntry([...at, "endpoints"], `${description}; writes on the source are briefly blocked once`),
    ];
  }
  if (!bootstrapsFromCluster(spec)) return [];
  const name = replicatesFromRemoteCluster(spec) ? formatRemoteSourceName(spec) : source.cluster;
  const description = spec.replicaOf?.store === undefined ? "a copy" : "the newest backup";
  return [createPlanEntry(at, `${metadata.name} is initialised from ${description} of ${name}${follows}`)];
}
