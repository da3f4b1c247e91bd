import { expect, test } from "vitest";
import type { MySQLCluster, MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { formatProblem } from "../../api/kinds/problem";
import { validateClone, validateOutside } from "./outside";
import { shop } from "./sample";

const OLD = { endpoints: [{ host: "db" }], secretName: "db" };
const clusterId = "3e11fa47-71ca-41e1-9e33-c80aa9429562";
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
  [
    "some databases of a cluster",
    { replicaOf: { cluster: "west", databases: ["shop"] } },
    undefined,
    ["spec.replicaOf.databases: belongs to a server outside. Remove it."],
  ],
  [
    "another Kubernetes, and no way to it",
    { replicaOf: { clusterId } },
    undefined,
    ["spec.replicaOf.clusterId: needs endpoints or store. Name one."],
  ],
  [
    "another Kubernetes, whoever answers",
    { replicaOf: { ...OLD, clusterId, tls: { verify: "none" } } },
    undefined,
    ["spec.replicaOf.tls.verify: a cluster has an authority; got none. Use ca."],
  ],
  ["another Kubernetes, for one with data", { replicaOf: { ...OLD, clusterId } }, shop({}), []],
  [
    "the files of a server outside",
    { bootstrap: { clone: { ...OLD, method: "clone" } } },
    undefined,
    ["spec.bootstrap.clone.method: a server outside is copied by dump; got clone. Remove it."],
  ],
])("%s", (_, spec, previous, says) => {
  const change = { next: shop(spec), facts: {}, ...(previous && { previous }) };
  expect([...validateOutside(change), ...validateClone(change)].map(formatProblem)).toEqual(says);
});
