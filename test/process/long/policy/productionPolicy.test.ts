/**
 * Tests the production policy on a real API server with the installed webhook configurations and permissions. The
 * installation watches only selected namespaces, so admission has the fewest permissions. The tests build on each other.
 */
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { buildInstallManifests } from "../../../../cli/install/buildManifests";
import { parseInstallOptions } from "../../../../cli/install/options";
import { buildCheckCluster } from "../../../../cli/plugin/preflight/checkCluster";
import { diagnoseWebhooks } from "../../../../cli/porpoise/installation/doctor";
import config from "../../../../package.json";
import { CHECKOUT_ROOT } from "../../../../scripts/lib/directories";
import { startOperatorProcesses, type OperatorProcesses } from "../../../kit/apiserver/module";
import {
  createKubeClientFromFile,
  installCrds,
  runKubectlWithConfig,
  startApiServer,
  type TestApiServer,
} from "../../../kit/apiserver/start";
import { waitUntil } from "../../../kit/waits";
import { readSamplePeprBuild } from "../../../samples/peprBuild";
import { buildProductionCluster, MIGRATION_CHECK_SPEC } from "../../../samples/productionExample";

const TIMEOUT_MS = 120_000;
const ACCEPTED = "accepted";
const TENANT = ["--as=ann", "--as-group=retail-developers", "--as-group=system:authenticated"];
const CONTROLLER = ["--as=system:serviceaccount:pepr-system:pepr-porpoise-watcher"];
const DRY_RUN = "--dry-run=server";

let api: TestApiServer;
let porpoise: OperatorProcesses;

const admin = (args: readonly string[], input?: object): Promise<string> =>
  runKubectlWithConfig(api.kubeconfig, ["-n", "retail", ...args], input && JSON.stringify(input));
/** Returns ACCEPTED or the error. */
const attempt = (args: readonly string[], input?: object, as = TENANT): Promise<string> =>
  admin([...as, ...args], input).then(() => ACCEPTED, String);
const tryCreate = (object: object) => attempt(["create", DRY_RUN, "-f", "-"], object);
const patchArgs = (name: string, change: object) => [
  "patch",
  "mysql",
  name,
  "--type=merge",
  "-p",
  JSON.stringify(change),
];
const tryPatch = (name: string, spec: object, as = TENANT) =>
  attempt([...patchArgs(name, { spec }), DRY_RUN], undefined, as);
const tryScale = (name: string, replicas: number) =>
  attempt([...patchArgs(name, { spec: { replicas } }), "--subresource=scale", DRY_RUN]);

const buildResource = (kind: string, name: string, spec: object) => ({
  apiVersion: "porpoise.dev/v1",
  kind,
  metadata: { name, namespace: "retail" },
  spec,
});
const buildCluster = (name: string, spec: object) => buildResource("MySQLCluster", name, spec);
const buildOperation = (spec: object) =>
  buildResource("MySQLOperation", "change", { cluster: "shop", ...spec });
const { spec: PRODUCTION } = buildProductionCluster();
const PLAINTEXT = { tls: { required: false } };
const check = buildCheckCluster(
  { ...buildProductionCluster(), spec: MIGRATION_CHECK_SPEC },
  { namespace: "retail", suffix: "1" },
);
const applyExample = (file: string) =>
  runKubectlWithConfig(api.kubeconfig, ["apply", "-f", join(CHECKOUT_ROOT, "examples", "policies", file)]);

beforeAll(async () => {
  api = await startApiServer();
  await installCrds(api.kubeconfig);
  await admin(["create", "namespace", "retail"]);
  await applyExample("tenant.yaml");
  // This API server has no quota controller, without which a quota rejects every object.
  await admin(["delete", "resourcequota", "porpoise"]);
  const env = { PORPOISE_NAMESPACES: "default,retail" };
  const options = parseInstallOptions(env);
  const input = { generated: readSamplePeprBuild(), crds: [], rbac: config.pepr, revision: "", options };
  const manifests = buildInstallManifests(input);
  porpoise = await startOperatorProcesses(api.kubeconfig, { startsWebhooks: true, manifests, env });
  await admin(["create", "-f", "-"], buildCluster("legacy", {}));
  await admin(["label", "namespace", "retail", "porpoise.dev/policy=enforce"]);
  for (const name of ["shop", "leaving"]) await admin(["create", "-f", "-"], buildCluster(name, PRODUCTION));
}, 600_000);

afterAll(async () => {
  await porpoise?.stop();
  await api?.stop();
});

/** These requests must succeed whatever the state of the policy. */
async function expectRecoveryToBeAccepted(): Promise<void> {
  for (const cluster of ["shop", "legacy"]) {
    const failover = { type: "failover", failover: { to: `${cluster}-1`, acceptDataLoss: true } };
    for (const spec of [failover, { type: "switchover" }])
      expect(await tryCreate(buildOperation({ cluster, ...spec }))).toBe(ACCEPTED);
    const table = { tables: [{ database: "app", name: "orders" }], into: "recovered" };
    for (const spec of [{ confirm: cluster }, table])
      expect(
        await tryCreate(buildResource("MySQLRestore", "back", { cluster, backup: "monday", ...spec })),
      ).toBe(ACCEPTED);
    expect(await tryPatch(cluster, { config: { max_connections: 200 } })).toBe(ACCEPTED);
    expect(await tryPatch(cluster, { stopped: true, deletion: { protect: false } }, CONTROLLER)).toBe(
      ACCEPTED,
    );
  }
  expect(await tryCreate(check)).toBe(ACCEPTED);
  expect(await attempt(["delete", "mysql", "legacy", DRY_RUN])).toBe(ACCEPTED);
  const declared = {
    metadata: { annotations: { "porpoise.dev/allow": "deletion" } },
    spec: { deletion: { protect: false } },
  };
  expect(await attempt([...patchArgs("shop", declared), DRY_RUN])).toBe(ACCEPTED);
}

describe("in an enforcing namespace", { timeout: TIMEOUT_MS }, () => {
  test("a tenant can neither violate the policy nor change it", async () => {
    expect(await tryCreate(buildCluster("new", {}))).toMatch(
      /rule backup-store:.*rule tls:.*rule monitoring:/s,
    );
    expect(await tryPatch("shop", { deletion: null })).toContain("rule deletion-protection:");
    expect(await attempt(["label", "namespace", "retail", "porpoise.dev/policy-"])).toContain("Forbidden");
    expect(
      await attempt(["annotate", "namespace", "retail", "porpoise.dev/policy-exemptions=tls"]),
    ).toContain("Forbidden");
  });

  test("an exemption and its removal apply to the very next request", async () => {
    await admin(["annotate", "namespace", "retail", "porpoise.dev/policy-exemptions=shop/tls"]);
    expect(await tryPatch("shop", PLAINTEXT)).toBe(ACCEPTED);
    expect(await tryPatch("leaving", PLAINTEXT)).toContain("rule tls:");
    await admin(["annotate", "namespace", "retail", "porpoise.dev/policy-exemptions-"]);
    expect(await tryPatch("shop", PLAINTEXT)).toContain("rule tls:");
  });

  test("neither the scale subresource nor an operation adds a violation", async () => {
    expect(await attempt(["scale", "mysql", "shop", "--replicas=1"])).toContain("rule instances:");
    expect(await tryScale("legacy", 2)).toContain("rule instances:");
    expect(await tryScale("shop", 5)).toBe(ACCEPTED);
    const reconfigure = { config: { require_secure_transport: false } };
    expect(await tryCreate(buildOperation({ type: "reconfigure", reconfigure }))).toContain("rule tls:");
  });

  test("a cluster whose deletion is pending gains no violation", async () => {
    await admin(["annotate", "mysql", "leaving", "porpoise.dev/allow=deletion"]);
    await admin(patchArgs("leaving", { spec: { deletion: { protect: false, finalBackup: true } } }));
    await admin(["delete", "mysql", "leaving", "--wait=false"]);
    expect(await tryPatch("leaving", PLAINTEXT)).toContain("rule tls:");
    expect(await tryPatch("leaving", { monitoring: null })).toContain("rule monitoring:");
  });

  test("a migration check must comply before it copies data", async () => {
    await admin(["create", "-f", "-"], { ...check, metadata: { name: "check" } });
    expect(await tryPatch("check", { replicaOf: { checkOnly: null } })).toContain("rule backup-store:");
    expect(await tryPatch("check", { ...PRODUCTION, replicaOf: { checkOnly: null } })).toBe(ACCEPTED);
  });

  test(
    "failover, restores, migration checks, deletion and the controller are not blocked",
    expectRecoveryToBeAccepted,
  );

  test("the doctor finds that the webhooks work", async () => {
    expect(await diagnoseWebhooks(createKubeClientFromFile(api.kubeconfig), () => undefined)).toBeUndefined();
  });

  test("the example of a custom rule rejects only new violations", async () => {
    await applyExample("custom-rule.yaml");
    const isRejected = async () =>
      (await tryCreate(buildCluster("new", PRODUCTION))).includes("backups must be encrypted");
    await waitUntil("the ValidatingAdmissionPolicy", isRejected, TIMEOUT_MS);
    const backup = { ...PRODUCTION.backup, encryption: { secretName: "key" } };
    expect(await tryCreate(buildCluster("new", { ...PRODUCTION, backup }))).toBe(ACCEPTED);
    expect(await tryPatch("shop", { instances: 5 })).toBe(ACCEPTED);
    expect(await tryCreate(check)).toBe(ACCEPTED);
  });
});

describe("without permission to read the Namespace", { timeout: TIMEOUT_MS }, () => {
  test("a new violation is rejected with the cause", async () => {
    await admin(["delete", "clusterrolebinding", "pepr-porpoise"]);
    const isRevoked = async () => {
      const result = await tryPatch("shop", PLAINTEXT);
      expect(result).toContain("rule tls:");
      return result.includes('cannot get resource "namespaces"');
    };
    await waitUntil("the permission to be revoked", isRevoked, TIMEOUT_MS);
    expect(await tryScale("shop", 1)).toContain("could not read the label porpoise.dev/policy");
  });

  test(
    "failover, restores, migration checks, deletion and the controller are not blocked",
    expectRecoveryToBeAccepted,
  );
});

test(
  "while the webhooks are down, only scaling in below three instances fails, and a deletion can finish",
  { timeout: TIMEOUT_MS },
  async () => {
    await porpoise.stop();
    expect(await tryScale("shop", 2)).toContain("failed calling webhook");
    expect(await attempt(["scale", "mysql", "shop", "--replicas=5"])).toBe(ACCEPTED);
    expect(await tryScale("shop", 3)).toBe(ACCEPTED);
    expect(await tryPatch("leaving", { deletion: { finalBackup: false } })).toBe(ACCEPTED);
    expect(await attempt(patchArgs("leaving", { metadata: { finalizers: [] } }))).toBe(ACCEPTED);
  },
);
