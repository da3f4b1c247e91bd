import { expect, test } from "vitest";
import type { MySQLCluster, MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { formatProblem } from "../../api/kinds/problem";
import { validateOutside } from "./outside";
import { shop } from "./sample";

const OLD = { endpoints: [{ host: "db" }], secretName: "db" };
const BY_ADDRESS = { ...OLD, endpoints: [{ host: "10.0.0.7" }] };

test.each<[string, MySQLClusterSpec, MySQLCluster | undefined, string[]]>([
  ["a new one", { replicaOf: OLD }, undefined, []],
  [
    "another endpoint",
    { replicaOf: { ...BY_ADDRESS, tls: { verify: "none" } } },
    shop({ replicaOf: OLD }),
    [],
  ],
  ["put back", { replicaOf: OLD }, { ...shop({}), status: { replicaOf: { source: "db:3306" } } }, []],
  [
    "one with data of its own",
    { replicaOf: OLD },
    shop({}),
    ["spec.replicaOf.endpoints: only a new cluster follows a server outside. Remove it, or create another."],
  ],
  [
    "two beginnings",
    { replicaOf: OLD, bootstrap: { restore: { backup: "nightly" } } },
    undefined,
    ["spec.replicaOf.endpoints: its first data come from there. Remove the other beginning."],
  ],
  [
    "any certificate",
    { replicaOf: { ...OLD, tls: { verify: "ca" } } },
    undefined,
    ["spec.replicaOf.tls.verify: needs caSecretName; got ca. Name the Secret with ca.crt."],
  ],
  [
    "an address",
    { replicaOf: BY_ADDRESS },
    undefined,
    ["spec.replicaOf.tls.verify: checks names, not addresses; got 10.0.0.7. Use its name, or ca."],
  ],
  [
    "a Secret for a cluster",
    { replicaOf: { cluster: "west", secretName: "db" } },
    undefined,
    ["spec.replicaOf.secretName: belongs to endpoints. Remove it."],
  ],
  [
    "a cluster in its place",
    { replicaOf: { cluster: "west" } },
    shop({ replicaOf: OLD }),
    ["spec.replicaOf.cluster: it has the data of a server outside. Promote it first."],
  ],
])("%s", (_, spec, previous, says) => {
  const change = { next: shop(spec), facts: {}, ...(previous && { previous }) };
  expect(validateOutside(change).map(formatProblem)).toEqual(says);
});
