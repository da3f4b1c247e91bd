/**
 * Checks with dry runs that the installed schemas and webhooks respond for every kind.
 * test/process/core/admission.test.ts checks each rule of docs/admission.md against a real API server.
 */
import { beforeAll, describe, expect, test } from "vitest";
import { MYSQLCLUSTER_KIND } from "../../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../../api/kinds/names";
import { kubectl } from "../../../sandbox/kube";
import { patchClusterSpec } from "../support/members";
import {
  kubectlInNamespace,
  E2E_NAMESPACE,
  SHOP_CLUSTER,
  ensureHealthyCluster,
} from "../support/sharedCluster";

const captureRejection = async (work: Promise<string>): Promise<string> =>
  work.then(
    (output) => `not rejected: ${output}`,
    (cause: unknown) => String(cause),
  );

/** Builds a resource named `trial`, which does not exist. The cluster `shop` does. */
const buildManifest = (kind: string, spec: object): object => ({
  apiVersion: API_VERSION,
  kind,
  metadata: { name: "trial", namespace: E2E_NAMESPACE },
  spec,
});

const INVALID_RESOURCES: readonly {
  readonly kind: string;
  readonly spec: object;
  readonly expectedMessages: readonly string[];
}[] = [
  {
    kind: MYSQLCLUSTER_KIND,
    spec: { instances: 0 },
    expectedMessages: ["spec.instances: must be 1 to 9; got 0. Set stopped: true to keep data without pods."],
  },
  {
    kind: MYSQLCLUSTER_KIND,
    spec: { version: "9.8", config: { log_bin: "OFF" } },
    // One response reports all problems.
    expectedMessages: [
      "denied the request",
      "spec.version: is not a supported MySQL version; got 9.8. Supported versions: 8.0, 8.4, 9.7.",
      "spec.config.log_bin: is managed by Porpoise; got OFF. Remove it.",
    ],
  },
  {
    kind: "MySQLUser",
    spec: { cluster: "shop", grants: [{ scope: "*.*", privileges: ["SUPER"] }] },
    expectedMessages: [
      "spec.grants[0].privileges: is not allowed, because it can bypass the fencing that prevents split brain; got SUPER. Use preset: admin.",
    ],
  },
  {
    kind: "MySQLDatabase",
    spec: { cluster: "shop", name: "mysql" },
    expectedMessages: [
      "spec.name: the name is reserved; got mysql. Avoid mysql, sys, information_schema, performance_schema and porpoise*.",
    ],
  },
  {
    kind: "MySQLBackup",
    spec: { cluster: "shop", databases: ["app"] },
    expectedMessages: ["spec.databases: requires method dump; got clone. Remove it, or set method: dump."],
  },
  {
    kind: "MySQLBackupSchedule",
    spec: { cluster: "shop", schedule: "30 2 * * *", timeZone: "Europe/Berlim" },
    expectedMessages: [
      "spec.timeZone: unknown time zone; got Europe/Berlim. Use a value such as Europe/Berlin.",
    ],
  },
  {
    kind: "MySQLRestore",
    spec: { cluster: "shop", backup: "nightly" },
    expectedMessages: [
      'spec.confirm: confirmation is required to replace the data of running cluster shop; got "". Set confirm: shop.',
    ],
  },
  {
    kind: "MySQLOperation",
    spec: { cluster: "shop", type: "promote" },
    expectedMessages: [
      "spec.type: shop is not a replica cluster; got promote. Choose a cluster that has spec.replicaOf.",
    ],
  },
];

beforeAll(async () => {
  await ensureHealthyCluster();
});

describe("admission rejects an invalid resource", () => {
  test.each(INVALID_RESOURCES.map((one) => ({ ...one, title: `${one.kind} ${JSON.stringify(one.spec)}` })))(
    "$title",
    async ({ kind, spec, expectedMessages }) => {
      const input = JSON.stringify(buildManifest(kind, spec));
      const text = await captureRejection(kubectl(["apply", "--dry-run=server", "-f", "-"], { input }));
      for (const line of expectedMessages) expect(text).toContain(line);
    },
  );
});

test("kubectl lists the Porpoise kinds and explains their fields", async () => {
  const others = new Set(
    INVALID_RESOURCES.map(({ kind }) => kind).filter((kind) => kind !== MYSQLCLUSTER_KIND),
  );
  const explained = [...others].map((kind) => kubectl(["explain", `${kind.toLowerCase()}.spec.cluster`]));
  for (const text of await Promise.all(explained)) expect(text).toContain("Name of the MySQLCluster");
  const listed = await kubectlInNamespace("get", "porpoise", "-o", "name");
  expect(listed).toContain("mysqlcluster.porpoise.dev/shop");
});

test("the schema rejects an invalid kubectl scale, which bypasses the webhooks", async () => {
  const text = await captureRejection(kubectlInNamespace("scale", "mysqlcluster", "shop", "--replicas=10"));
  expect(text).toContain(
    "spec.instances: must be 1 to 9; got 10. Set stopped: true to keep data without pods.",
  );
});

test("a cluster with deletion protection cannot be deleted", async () => {
  await patchClusterSpec(SHOP_CLUSTER, { deletion: { protect: true } });
  try {
    const text = await captureRejection(
      kubectlInNamespace("delete", "mysqlcluster", "shop", "--wait=false", "--dry-run=server"),
    );
    expect(text).toContain("shop has deletion protection enabled. Set spec.deletion.protect: false first.");
  } finally {
    await patchClusterSpec(SHOP_CLUSTER, { deletion: { protect: false } });
  }
});

test("an empty spec receives defaults, the cluster label and the finalizer", async () => {
  const input = JSON.stringify(buildManifest(MYSQLCLUSTER_KIND, {}));
  const text = await kubectl(["apply", "--dry-run=server", "-o", "json", "-f", "-"], { input });
  const defaulted = JSON.parse(text) as {
    metadata: { finalizers?: string[]; labels?: Record<string, string> };
    spec: object;
  };
  expect(defaulted.metadata.finalizers).toContain("porpoise.dev/cleanup");
  expect(defaulted.metadata.labels).toMatchObject({ "porpoise.dev/cluster": "trial" });
  expect(defaulted.spec).toMatchObject({ instances: 3, topology: "raft", version: "9.7" });
});
