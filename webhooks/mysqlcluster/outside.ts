/** Rules for the source that a cluster replicates or clones: `spec.replicaOf` and `spec.bootstrap.clone`. */
import { beginsAsCopy, beginsOutside, beginsWithData, beginsWithSql } from "../../api/kinds/bootstrap";
import {
  farName,
  isFar,
  isOutsideName,
  movesIn,
  outsideName,
  type NamedSource,
} from "../../api/kinds/outside";
import { plan, refuse, type Path, type Problem } from "../../api/kinds/problem";
import type { Change } from "./rule";

const AT = ["spec", "replicaOf"] as const;
const CLONE = ["spec", "bootstrap", "clone"] as const;
const ADDRESS = /^[\d.]+$|:/;

const idle = (at: Path, fields: Readonly<Record<string, unknown>>, why: string): Problem[] =>
  Object.entries(fields).flatMap(([name, value]) =>
    value === undefined ? [] : [refuse([...at, name], why, { remedy: "Remove it." })],
  );

const twoBeginnings = (at: Path): Problem =>
  refuse(at, "conflicts with another source of initial data", {
    remedy: "Remove the other source from spec.bootstrap or spec.storage.dataSource.",
  });

export function validateOutside(change: Change): Problem[] {
  const { spec } = change.next;
  if (spec.replicaOf === undefined) return [];
  return movesIn(spec) ? ofServer(change, spec.replicaOf) : ofCluster(change, spec.replicaOf);
}

type ReplicaOf = NonNullable<Change["next"]["spec"]["replicaOf"]>;

/** Returns undefined for a new cluster. */
const hasMovedIn = ({ previous }: Change): boolean | undefined =>
  previous && (movesIn(previous.spec) || isOutsideName(previous.status?.replicaOf?.source));

function ofServer(change: Change, source: ReplicaOf): Problem[] {
  const { next, previous } = change;
  const path = [...AT, "endpoints"];
  if (hasMovedIn(change) === false)
    return [
      refuse(path, "only a new cluster can replicate from an external server", {
        remedy: "Remove it, or create a new cluster.",
      }),
    ];
  const isFilled = previous === undefined && beginsWithData({ ...next.spec, replicaOf: undefined });
  const before = previous?.spec.replicaOf;
  const changed = (["databases", "users"] as const).filter(
    (field) => before && previous.status?.term && String(before[field]) !== String(source[field]),
  );
  return [
    ...(isFilled ? [twoBeginnings(path)] : []),
    ...changed.map((field) =>
      refuse([...AT, field], "cannot be changed after the initial data copy", {
        remedy: "Revert the change.",
      }),
    ),
    ...idle(AT, { store: source.store }, "applies only when the source is a MySQLCluster"),
    ...validateTrust(AT, source),
  ];
}

function ofCluster(change: Change, source: ReplicaOf): Problem[] {
  const { next, previous } = change;
  const { endpoints, secretName, tls, databases, users } = source;
  const path = [...AT, isFar(next.spec) ? "clusterId" : "cluster"];
  const isFilled =
    previous === undefined && (beginsWithSql(next.spec) || next.spec.bootstrap?.clone !== undefined);
  return [
    ...(endpoints ? [] : idle(AT, { secretName, tls }, "applies only together with endpoints")),
    ...idle(AT, { databases, users }, "applies only when the source is an external server"),
    ...(hasMovedIn(change)
      ? [
          refuse(path, "cannot be set while this cluster is migrating from an external server", {
            remedy: "Promote this cluster first.",
          }),
        ]
      : []),
    ...(isFilled ? [twoBeginnings(path)] : []),
    ...(isFar(next.spec) ? ofFar(change, source) : []),
  ];
}

function ofFar({ next }: Change, { clusterId, endpoints, secretName, store, tls }: ReplicaOf): Problem[] {
  const path = [...AT, "clusterId"];
  if (clusterId === next.status?.clusterId)
    return [
      refuse(path, "is this cluster's own ID", { remedy: "Use status.clusterId of the source cluster." }),
    ];
  if (endpoints === undefined)
    return store === undefined
      ? [refuse(path, "requires endpoints or store", { remedy: "Set one of them." })]
      : [];
  if (endpoints.length > 1)
    return [
      refuse([...AT, "endpoints"], "must have exactly one entry when the source is a cluster", {
        remedy: "Use the address of the source's primary.",
      }),
    ];
  if (tls?.verify === "none")
    return [
      refuse([...AT, "tls", "verify"], "the certificate of a source cluster must be verified", {
        got: "none",
        remedy: "Use ca.",
      }),
    ];
  return validateTrust(AT, { endpoints, tls: { caSecretName: secretName, ...tls } });
}

export function validateClone({ next, previous }: Change): Problem[] {
  const { clone } = next.spec.bootstrap ?? {};
  if (clone === undefined || previous !== undefined) return [];
  const { endpoints, secretName, tls, databases, users, method = "auto" } = clone;
  const [fits, of] = endpoints ? ["dump", "an external server"] : ["clone", "a cluster"];
  return [
    ...(endpoints
      ? validateTrust(CLONE, clone)
      : idle(CLONE, { secretName, tls, databases, users }, "applies only together with endpoints")),
    ...(method === "auto" || method === fits
      ? []
      : [
          refuse([...CLONE, "method"], `${of} can be copied only with method ${fits}`, {
            got: method,
            remedy: "Remove it.",
          }),
        ]),
    ...(next.spec.storage?.dataSource ? [twoBeginnings(CLONE)] : []),
  ];
}

function validateTrust(at: Path, { endpoints = [], tls = {} }: NamedSource): Problem[] {
  const { verify = "identity", caSecretName } = tls;
  const path = [...at, "tls", "verify"];
  // Otherwise any server with a certificate from a public CA could obtain the password.
  if (verify === "ca" && caSecretName === undefined)
    return [
      refuse(path, "requires caSecretName", {
        got: verify,
        remedy: "Set it to a Secret that contains ca.crt.",
      }),
    ];
  const address = endpoints.find(({ host }) => ADDRESS.test(host));
  return verify === "identity" && address
    ? [
        refuse(path, "identity verification requires a host name instead of an IP address", {
          got: address.host,
          remedy: "Use the host name, or set verify: ca.",
        }),
      ]
    : [];
}

export function planOutside({ next: { metadata, spec }, previous }: Change): Problem[] {
  if (previous !== undefined) return [];
  const source = spec.replicaOf ?? spec.bootstrap?.clone ?? {};
  const [at, follows] = spec.replicaOf ? [AT, " and then replicates from it"] : [CLONE, ""];
  if (beginsOutside(spec)) {
    const what = `${metadata.name} copies the databases of ${outsideName(source)}${follows}`;
    return [plan([...at, "endpoints"], `${what}; writes on the source are briefly blocked once`)];
  }
  if (!beginsAsCopy(spec)) return [];
  const name = isFar(spec) ? farName(spec) : source.cluster;
  const what = spec.replicaOf?.store === undefined ? "a copy" : "the newest backup";
  return [plan(at, `${metadata.name} is initialised from ${what} of ${name}${follows}`)];
}
