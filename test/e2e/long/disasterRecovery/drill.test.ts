/** Runs the drill of docs/disaster-recovery.md, then loses a site that has unreplicated commits. */
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect } from "vitest";
import { CHECKOUT_ROOT } from "../../../../scripts/lib/directories";
import { getKubectlTarget, kubectl } from "../../../../sandbox/kube";
import { applyCluster, deleteNamespace, ensureNamespace } from "../../../kit/cluster/create";
import { waitForHealthyCluster, readSecret, type ClusterRef } from "../../../kit/cluster/read";
import { buildKubectlPlugin } from "../../../kit/plugin/program";
import { waitFor } from "../../../kit/waits";
import { queryPrimary } from "../../support/backups";
import { clusterTest, HEALTHY_TIMEOUT_MS } from "../../support/sharedCluster";
import {
  waitUntilReplicating,
  runPluginCommand,
  forcePromotionWithDataLoss,
  buildSourceReference,
  readReplicaClusterStatus,
} from "../../support/replicaClusters";

const EAST: ClusterRef = { namespace: "east", name: "shop" };
const WEST: ClusterRef = { namespace: "west", name: "shop" };

const readNotes = async (ref: ClusterRef): Promise<string> =>
  (await queryPrimary(ref, "SELECT * FROM notes ORDER BY 1"))
    .map((row) => Object.values(row).join(":"))
    .join(" ");

const waitForNotes = (ref: ClusterRef, expected: string): Promise<void> =>
  waitFor(`${ref.namespace} to have ${expected}`, { deadlineMs: 30_000 }, async () => {
    const actual = await readNotes(ref);
    return actual === expected ? { value: undefined } : actual;
  });

beforeAll(async () => {
  await ensureNamespace("apps");
  await applyCluster(EAST, { instances: 1, allowedNamespaces: ["west"] });
  await applyCluster(WEST, {
    instances: 1,
    allowedNamespaces: ["east"],
    replicaOf: buildSourceReference(EAST),
  });
  await waitForHealthyCluster(EAST, { deadlineMs: HEALTHY_TIMEOUT_MS, instances: 1 });
  await queryPrimary(EAST, "CREATE TABLE notes (id INT PRIMARY KEY)");
  await queryPrimary(EAST, "INSERT INTO notes VALUES (1)");
  await waitUntilReplicating(WEST);
}, 600_000);
afterAll(() => Promise.all(["east", "west", "apps"].map((name) => deleteNamespace(name))), 300_000);

clusterTest(
  "the documented disaster recovery drill switches sites and fails back",
  async () => {
    const [east, west] = await Promise.all(
      [EAST, WEST].map(({ namespace }) => readSecret(namespace, "shop-app")),
    );
    expect(west["password"]).toBe(east["password"]);
    const page = readFileSync(join(CHECKOUT_ROOT, "docs/disaster-recovery.md"), "utf8");
    const [, script = ""] = /## Disaster recovery drill\n[^]*?```sh\n([^]*?)```/.exec(page) ?? [];
    const { kubeconfig, kubectl: program } = getKubectlTarget();
    const PATH = [await buildKubectlPlugin(), dirname(program), process.env["PATH"]].join(":");
    const env = { ...process.env, KUBECONFIG: kubeconfig, PATH };
    const { stdout } = await promisify(execFile)("bash", ["-e", "-o", "pipefail", "-c", script], { env });
    console.log(stdout);
    const name = await kubectl(["-n", "apps", "get", "service", "db", "-o", "jsonpath={.spec.externalName}"]);
    expect(name).toBe("shop.east.svc.cluster.local");
    await queryPrimary(EAST, "INSERT INTO notes VALUES (2)");
    await waitForNotes(WEST, "1 2");
  },
  WEST,
);

clusterTest(
  "a returning site discards and reports its unreplicated rows",
  async () => {
    await waitUntilReplicating(WEST);
    await forcePromotionWithDataLoss(EAST, WEST, () => queryPrimary(EAST, "INSERT INTO notes VALUES (3)"));
    await queryPrimary(WEST, "INSERT INTO notes VALUES (4)");
    await runPluginCommand(EAST, "start");
    await waitUntilReplicating(EAST);
    await waitForNotes(EAST, "1 2 4");
    expect((await readReplicaClusterStatus(EAST))?.givenUp).toMatch(/^1 transaction .+ kept in discarded/);
  },
  EAST,
);

clusterTest(
  "a returning site with unreplicated DDL is cloned again, keeps its old data and can be promoted",
  async () => {
    await forcePromotionWithDataLoss(WEST, EAST, () =>
      queryPrimary(WEST, "ALTER TABLE notes ADD COLUMN more INT DEFAULT 7"),
    );
    await queryPrimary(EAST, "INSERT INTO notes VALUES (5)");
    await runPluginCommand(WEST, "start");
    await waitUntilReplicating(WEST, 2 * HEALTHY_TIMEOUT_MS);
    await waitForNotes(WEST, "1 2 4 5");
    expect((await readReplicaClusterStatus(WEST))?.givenUp).toContain("ALTER TABLE");
    const phases = await kubectl([
      "-n",
      "west",
      "get",
      "mysqlrestore",
      "-o",
      "jsonpath={.items[*].status.phase}",
    ]);
    expect(phases).toBe("AwaitingConclusion");
    await runPluginCommand(WEST, "promote");
    await queryPrimary(WEST, "INSERT INTO notes VALUES (6)");
    await waitForNotes(EAST, "1 2 4 5 6");
  },
  WEST,
);
