/** Applies examples/production.yaml to an enforcing namespace, and follows docs/policy.md. The tests build on each other. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect } from "vitest";
import type { AuditReport } from "../../../../cli/plugin/audit/report";
import { getSandboxBinaryPath } from "../../../../sandbox/binaries";
import { getSandboxPaths } from "../../../../sandbox/config";
import { kubectl } from "../../../../sandbox/kube";
import { deleteNamespace } from "../../../kit/cluster/create";
import { readCluster, type ClusterRef } from "../../../kit/cluster/read";
import { createPluginCommandRunner, type PluginCommandRunner } from "../../../kit/plugin/program";
import { waitFor } from "../../../kit/waits";
import { readDocCodeBlocks } from "../../../samples/docCommands";
import {
  prepareProductionExample,
  replaceOnce,
  type ProductionSandbox,
} from "../../support/productionExample";
import { runInUserShell } from "../../changes/userShell";
import { clusterTest } from "../../support/sharedCluster";

const namespace = "production-policy";
const SHOP: ClusterRef = { namespace, name: "shop" };
/** Time to start three instances, take a backup and test it on two busy cores. */
const AUDIT_TIMEOUT_MS = 900_000;
const directory = mkdtempSync(join(tmpdir(), "porpoise-production-"));

let sandbox: ProductionSandbox | undefined;
let runPlugin: PluginCommandRunner;
let manifest: string;

const run = (...args: string[]) => kubectl(["-n", namespace, ...args]);

function applyText(text: string): Promise<string> {
  writeFileSync(join(directory, "production.yaml"), text);
  return run("apply", "-f", join(directory, "production.yaml"));
}

async function audit(): Promise<{ code: number; rules: string[] }> {
  const { out, err, code } = await runPlugin("audit", "-n", namespace, "-o", "json");
  expect(err).toBe("");
  const { clusters } = JSON.parse(out) as AuditReport;
  return { code, rules: clusters.flatMap(({ violations }) => violations.map(({ rule }) => rule)) };
}

beforeAll(async () => {
  runPlugin = await createPluginCommandRunner({
    kubeconfig: getSandboxPaths().kubeconfig,
    kubectl: getSandboxBinaryPath("kubectl"),
  });
  sandbox = await prepareProductionExample(namespace, "2Gi");
  ({ manifest } = sandbox);
  await run("label", "namespace", namespace, "porpoise.dev/policy=enforce");
}, 900_000);

afterAll(async () => {
  try {
    await deleteNamespace(namespace, 300_000);
  } finally {
    await sandbox?.close();
    rmSync(directory, { recursive: true, force: true });
  }
}, 400_000);

clusterTest(
  "the production example is applied once, becomes Ready, and passes the audit after its first backup and restore test",
  async () => {
    await applyText(manifest);
    expect(await audit()).toEqual({
      code: 1,
      rules: expect.arrayContaining(["recent-backup", "restore-test"]),
    });
    await waitFor("the audit to pass", { deadlineMs: AUDIT_TIMEOUT_MS, intervalMs: 15_000 }, async () => {
      const { code, rules } = await audit();
      return code === 0 ? { value: undefined } : `violations: ${rules.join(", ")}`;
    });
    expect((await readCluster(SHOP))?.status?.phase).toBe("Ready");
    const query = "SELECT @@require_secure_transport, ssl_type FROM mysql.user WHERE user = 'api'";
    const { out, err } = await runPlugin("sql", "shop", "-n", namespace, "--as", "root", "--", "-Ne", query);
    expect(out, err).toMatch(/^1\s+ANY/);
  },
  SHOP,
);

clusterTest(
  "removing a protective field is rejected by name",
  async () => {
    const linesByRule = {
      tls: "  tls:\n    required: true\n",
      "deletion-protection": "  deletion:\n    protect: true\n",
      monitoring: "  monitoring:\n    enabled: true\n",
      "anti-affinity": "    antiAffinity: required\n",
      "maintenance-window": "    restarts: window\n",
    };
    for (const [rule, lines] of Object.entries(linesByRule))
      await expect(applyText(replaceOnce(manifest, lines, ""))).rejects.toThrow(`policy rule ${rule}:`);
    await expect(run("scale", "mysql", "shop", "--replicas=1")).rejects.toThrow("policy rule instances:");
  },
  SHOP,
);

clusterTest(
  "the plugin's restore into a new cluster and its production cluster are accepted",
  async () => {
    for (const line of [
      ["restore", "shop", "--into=shop-restored"],
      ["create", "till", "--production", "--store=s3://till-mysql"],
    ]) {
      const { err, code } = await runPlugin(...line, "-n", namespace, "--dry-run=server");
      expect(code, err).toBe(0);
    }
  },
  SHOP,
);

clusterTest(
  "a missing object fails the audit by name",
  async () => {
    await run("delete", "mysqluser", "shop-api");
    expect(await audit()).toEqual({ code: 1, rules: ["application-account"] });
    await run("delete", "mysqlbackupschedule", "shop-nightly");
    expect(await audit()).toEqual({
      code: 1,
      rules: ["backup-schedule", "restore-test", "application-account"],
    });
  },
  SHOP,
);

clusterTest(
  "the manual's commands delete the protected cluster",
  async () => {
    const commands = readDocCodeBlocks("policy.md").find(({ text }) => text.includes("kubectl delete"));
    await runInUserShell([commands?.text ?? "false"], { namespace, directory });
    expect(await readCluster(SHOP)).toBeUndefined();
  },
  SHOP,
);
