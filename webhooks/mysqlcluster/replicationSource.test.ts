import { expect, test } from "vitest";
import type { MySQLCluster, MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { formatValidationProblem } from "../../api/kinds/problem";
import { validateCloneSource, validateReplicationSource } from "./replicationSource";
import { buildShopCluster } from "../../test/samples/webhookCluster";

const EXTERNAL_SERVER = { endpoints: [{ host: "db" }], secretName: "db" };
const clusterId = "3e11fa47-71ca-41e1-9e33-c80aa9429562";
const BY_ADDRESS = { ...EXTERNAL_SERVER, endpoints: [{ host: "10.0.0.7" }] };

test.each<[string, MySQLClusterSpec, MySQLCluster | undefined, string[]]>([
  ["accepts an external source for a new cluster", { replicaOf: EXTERNAL_SERVER }, undefined, []],
  [
    "accepts changing the endpoint",
    { replicaOf: { ...BY_ADDRESS, tls: { verify: "none" } } },
    buildShopCluster({ replicaOf: EXTERNAL_SERVER }),
    [],
  ],
  [
    "accepts restoring a removed external source",
    { replicaOf: EXTERNAL_SERVER },
    { ...buildShopCluster({}), status: { replicaOf: { source: "db:3306" } } },
    [],
  ],
  [
    "rejects an external source for an existing cluster",
    { replicaOf: EXTERNAL_SERVER },
    buildShopCluster({}),
    [
      "spec.replicaOf.endpoints: only a new cluster can replicate from an external server. Remove it, or create a new cluster.",
    ],
  ],
  [
    "rejects two sources of initial data",
    { replicaOf: EXTERNAL_SERVER, bootstrap: { restore: { backup: "nightly" } } },
    undefined,
    [
      "spec.replicaOf.endpoints: conflicts with another source of initial data. Remove the other source from spec.bootstrap or spec.storage.dataSource.",
    ],
  ],
  [
    "rejects CA verification without a CA",
    { replicaOf: { ...EXTERNAL_SERVER, tls: { verify: "ca" } } },
    undefined,
    ["spec.replicaOf.tls.verify: requires caSecretName; got ca. Set it to a Secret that contains ca.crt."],
  ],
  [
    "rejects identity verification of an IP address",
    { replicaOf: BY_ADDRESS },
    undefined,
    [
      "spec.replicaOf.tls.verify: identity verification requires a host name instead of an IP address; got 10.0.0.7. Use the host name, or set verify: ca.",
    ],
  ],
  [
    "warns about a source without TLS, whose address is not verified",
    { replicaOf: { ...BY_ADDRESS, tls: { mode: "disabled", verify: "identity" } } },
    undefined,
    [
      "advice: spec.replicaOf.tls.mode is disabled, so anyone on the network path can read and alter the migrated data and obtain the password. Use it only on a trusted network or through a tunnel.",
    ],
  ],
  [
    "warns about legacy TLS and still validates the verification",
    { bootstrap: { clone: { ...EXTERNAL_SERVER, tls: { mode: "legacy", verify: "ca" } } } },
    undefined,
    [
      "advice: spec.bootstrap.clone.tls.mode is legacy, so TLS 1.0, TLS 1.1 and weak keys are accepted. Use it only on a trusted network or through a tunnel.",
      "spec.bootstrap.clone.tls.verify: requires caSecretName; got ca. Set it to a Secret that contains ca.crt.",
    ],
  ],
  [
    "rejects a remote cluster without TLS",
    { replicaOf: { ...EXTERNAL_SERVER, clusterId, tls: { mode: "disabled" } } },
    undefined,
    ["spec.replicaOf.tls.mode: applies only when the source is an external server. Remove it."],
  ],
  [
    "rejects a Secret without endpoints",
    { replicaOf: { cluster: "west", secretName: "db" } },
    undefined,
    ["spec.replicaOf.secretName: applies only together with endpoints. Remove it."],
  ],
  [
    "rejects switching from an external server to a cluster",
    { replicaOf: { cluster: "west" } },
    buildShopCluster({ replicaOf: EXTERNAL_SERVER }),
    [
      "spec.replicaOf.cluster: cannot be set while this cluster is migrating from an external server. Promote this cluster first.",
    ],
  ],
  [
    "rejects replicating selected databases from a cluster",
    { replicaOf: { cluster: "west", databases: ["shop"] } },
    undefined,
    ["spec.replicaOf.databases: applies only when the source is an external server. Remove it."],
  ],
  [
    "rejects a remote cluster without endpoints or a store",
    { replicaOf: { clusterId } },
    undefined,
    ["spec.replicaOf.clusterId: requires endpoints or store. Set one of them."],
  ],
  [
    "rejects a remote cluster without certificate verification",
    { replicaOf: { ...EXTERNAL_SERVER, clusterId, tls: { verify: "none" } } },
    undefined,
    ["spec.replicaOf.tls.verify: the certificate of a source cluster must be verified; got none. Use ca."],
  ],
  [
    "accepts a remote source cluster for an existing cluster",
    { replicaOf: { ...EXTERNAL_SERVER, clusterId } },
    buildShopCluster({}),
    [],
  ],
  [
    "rejects a physical clone of an external server",
    { bootstrap: { clone: { ...EXTERNAL_SERVER, method: "clone" } } },
    undefined,
    [
      "spec.bootstrap.clone.method: an external server can be copied only with method dump; got clone. Remove it.",
    ],
  ],
  [
    "rejects an exclusion without a database",
    { replicaOf: { ...EXTERNAL_SERVER, exclude: { views: ["shop.old", "older"] } } },
    undefined,
    [
      "spec.replicaOf.exclude.views: each entry must name its database; got older. Use the form database.name.",
    ],
  ],
  [
    "rejects changing the exclusions after the copy",
    { replicaOf: { ...EXTERNAL_SERVER, exclude: { tables: ["shop.a"] } } },
    {
      ...buildShopCluster({ replicaOf: { ...EXTERNAL_SERVER, exclude: { tables: ["shop.b"] } } }),
      status: { term: 1 },
    },
    ["spec.replicaOf.exclude: cannot be changed after the initial data copy. Revert the change."],
  ],
])("%s", (_, spec, previous, expected) => {
  const change = { next: buildShopCluster(spec), facts: {}, ...(previous && { previous }) };
  expect(
    [...validateReplicationSource(change), ...validateCloneSource(change)].map(formatValidationProblem),
  ).toEqual(expected);
});
