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
  refuse(at, "its first data come from there", { remedy: "Remove the other beginning." });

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
      refuse(path, "only a new cluster follows a server outside", {
        remedy: "Remove it, or create another.",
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
      refuse([...AT, field], "fixed with the first copy", { remedy: "Put it back." }),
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
    ...(endpoints ? [] : idle(AT, { secretName, tls }, "belongs to endpoints")),
    ...idle(AT, { databases, users }, "belongs to a server outside"),
    ...(hasMovedIn(change)
      ? [refuse(path, "it has the data of a server outside", { remedy: "Promote it first." })]
      : []),
    ...(isFilled ? [twoBeginnings(path)] : []),
    ...(isFar(next.spec) ? ofFar(change, source) : []),
  ];
}

function ofFar({ next }: Change, { clusterId, endpoints, secretName, store, tls }: ReplicaOf): Problem[] {
  const path = [...AT, "clusterId"];
  if (clusterId === next.status?.clusterId)
    return [refuse(path, "is this cluster's own", { remedy: "Name that of the other." })];
  if (endpoints === undefined)
    return store === undefined ? [refuse(path, "needs endpoints or store", { remedy: "Name one." })] : [];
  if (endpoints.length > 1)
    return [
      refuse([...AT, "endpoints"], "a cluster has one", { remedy: "Name the address of its primary." }),
    ];
  if (tls?.verify === "none")
    return [
      refuse([...AT, "tls", "verify"], "a cluster has an authority", { got: "none", remedy: "Use ca." }),
    ];
  return validateTrust(AT, { endpoints, tls: { caSecretName: secretName, ...tls } });
}

export function validateClone({ next, previous }: Change): Problem[] {
  const { clone } = next.spec.bootstrap ?? {};
  if (clone === undefined || previous !== undefined) return [];
  const { endpoints, secretName, tls, databases, users, method = "auto" } = clone;
  const [fits, of] = endpoints ? ["dump", "a server outside"] : ["clone", "a cluster"];
  return [
    ...(endpoints
      ? validateTrust(CLONE, clone)
      : idle(CLONE, { secretName, tls, databases, users }, "belongs to endpoints")),
    ...(method === "auto" || method === fits
      ? []
      : [refuse([...CLONE, "method"], `${of} is copied by ${fits}`, { got: method, remedy: "Remove it." })]),
    ...(next.spec.storage?.dataSource ? [twoBeginnings(CLONE)] : []),
  ];
}

function validateTrust(at: Path, { endpoints = [], tls = {} }: NamedSource): Problem[] {
  const { verify = "identity", caSecretName } = tls;
  const path = [...at, "tls", "verify"];
  // Otherwise any server with a certificate from a public CA could obtain the password.
  if (verify === "ca" && caSecretName === undefined)
    return [refuse(path, "needs caSecretName", { got: verify, remedy: "Name the Secret with ca.crt." })];
  const address = endpoints.find(({ host }) => ADDRESS.test(host));
  return verify === "identity" && address
    ? [refuse(path, "checks names, not addresses", { got: address.host, remedy: "Use its name, or ca." })]
    : [];
}

export function planOutside({ next: { metadata, spec }, previous }: Change): Problem[] {
  if (previous !== undefined) return [];
  const source = spec.replicaOf ?? spec.bootstrap?.clone ?? {};
  const [at, follows] = spec.replicaOf ? [AT, " and follows it"] : [CLONE, ""];
  if (beginsOutside(spec)) {
    const what = `${metadata.name} copies the databases of ${outsideName(source)}${follows}`;
    return [plan([...at, "endpoints"], `${what}; writers there wait for a moment, once`)];
  }
  if (!beginsAsCopy(spec)) return [];
  const name = isFar(spec) ? farName(spec) : source.cluster;
  const what = spec.replicaOf?.store === undefined ? "a copy" : "the newest backup";
  return [plan(at, `${metadata.name} begins with ${what} of ${name}${follows}`)];
}
