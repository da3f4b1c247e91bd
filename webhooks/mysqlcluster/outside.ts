/** A cluster that follows a server which Porpoise does not run (spec.replicaOf.endpoints). Pure. */
import { beginsWithData } from "../../api/kinds/bootstrap";
import { isOutsideName, movesIn, outsideName } from "../../api/kinds/outside";
import { plan, refuse, type Problem } from "../../api/kinds/problem";
import type { Change } from "./rule";

const AT = ["spec", "replicaOf"] as const;
const ADDRESS = /^[\d.]+$|:/;

export function validateOutside(change: Change): Problem[] {
  const { replicaOf, ...others } = change.next.spec;
  if (replicaOf === undefined) return [];
  const { endpoints, secretName, tls } = replicaOf;
  const { previous } = change;
  const followed = previous && (movesIn(previous.spec) || isOutsideName(previous.status?.replicaOf?.source));
  if (endpoints === undefined) {
    const idle = Object.entries({ secretName, tls }).flatMap(([name, value]) =>
      value === undefined ? [] : [name],
    );
    return [
      ...idle.map((name) => refuse([...AT, name], "belongs to endpoints", { remedy: "Remove it." })),
      ...(followed
        ? [refuse([...AT, "cluster"], "it has the data of a server outside", { remedy: "Promote it first." })]
        : []),
    ];
  }
  const path = [...AT, "endpoints"];
  if (followed === false)
    return [
      refuse(path, "only a new cluster follows a server outside", {
        remedy: "Remove it, or create another.",
      }),
    ];
  const isFilled = previous === undefined && beginsWithData(others);
  return [
    ...(isFilled
      ? [refuse(path, "its first data come from there", { remedy: "Remove the other beginning." })]
      : []),
    ...validateTrust(replicaOf),
  ];
}

function validateTrust({
  endpoints = [],
  tls = {},
}: NonNullable<Change["next"]["spec"]["replicaOf"]>): Problem[] {
  const { verify = "identity", caSecretName } = tls;
  const path = [...AT, "tls", "verify"];
  // Whoever has any certificate of a public authority would get the password.
  if (verify === "ca" && caSecretName === undefined)
    return [refuse(path, "needs caSecretName", { got: verify, remedy: "Name the Secret with ca.crt." })];
  const address = endpoints.find(({ host }) => ADDRESS.test(host));
  return verify === "identity" && address
    ? [refuse(path, "checks names, not addresses", { got: address.host, remedy: "Use its name, or ca." })]
    : [];
}

export function planOutside({ next, previous }: Change): Problem[] {
  if (previous !== undefined || !movesIn(next.spec)) return [];
  const what = `${next.metadata.name} copies the databases of ${outsideName(next.spec)} and follows it`;
  return [plan([...AT, "endpoints"], `${what}; writers there wait for a moment, once`)];
}
