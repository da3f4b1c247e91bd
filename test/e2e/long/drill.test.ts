/** Runs the drill of docs/disaster-recovery.md, then loses a site that has unreplicated commits. */
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect } from "vitest";
import { CHECKOUT } from "../../../scripts/lib/directories";
import { admin, kubectl } from "../../../sandbox/kube";
import { applyCluster, deleteNamespace, ensureNamespace } from "../../../testkit/cluster/create";
import { awaitHealthy, readSecret, type ClusterRef } from "../../../testkit/cluster/read";
import { buildPlugin } from "../../../testkit/plugin/program";
import { waitFor } from "../../../testkit/waits";
import { query } from "../backups";
import { scenario, WHOLE_MS } from "../shop";
import { awaitFollowing, done, lose, replicaOf, siteOf } from "../sites";

const EAST: ClusterRef = { namespace: "east", name: "shop" };
const WEST: ClusterRef = { namespace: "west", name: "shop" };

const notes = async (ref: ClusterRef): Promise<string> =>
  (await query(ref, "SELECT * FROM notes ORDER BY 1")).map((row) => Object.values(row).join(":")).join(" ");

const hasNotes = (ref: ClusterRef, wanted: string): Promise<void> =>
  waitFor(`${ref.namespace} to have ${wanted}`, { deadlineMs: 30_000 }, async () => {
    const has = await notes(ref);
    return has === wanted ? { value: undefined } : has;
  });

beforeAll(async () => {
  await ensureNamespace("apps");
  await applyCluster(EAST, { instances: 1, allowedNamespaces: ["west"] });
  await applyCluster(WEST, { instances: 1, allowedNamespaces: ["east"], replicaOf: replicaOf(EAST) });
  await awaitHealthy(EAST, { deadlineMs: WHOLE_MS, instances: 1 });
  await query(EAST, "CREATE TABLE notes (id INT PRIMARY KEY)");
  await query(EAST, "INSERT INTO notes VALUES (1)");
  await awaitFollowing(WEST);
}, 600_000);
afterAll(() => Promise.all(["east", "west", "apps"].map((name) => deleteNamespace(name))), 300_000);

scenario(
  "the documented disaster recovery drill switches sites and fails back",
  async () => {
    const [east, west] = await Promise.all(
      [EAST, WEST].map(({ namespace }) => readSecret(namespace, "shop-app")),
    );
    expect(west["password"]).toBe(east["password"]);
    const page = readFileSync(join(CHECKOUT, "docs/disaster-recovery.md"), "utf8");
    const [, script = ""] = /## Disaster recovery drill\n[^]*?```sh\n([^]*?)```/.exec(page) ?? [];
    const { kubeconfig, kubectl: program } = admin();
    const PATH = [await buildPlugin(), dirname(program), process.env["PATH"]].join(":");
    const env = { ...process.env, KUBECONFIG: kubeconfig, PATH };
    const { stdout } = await promisify(execFile)("bash", ["-e", "-o", "pipefail", "-c", script], { env });
    console.log(stdout);
    const name = await kubectl(["-n", "apps", "get", "service", "db", "-o", "jsonpath={.spec.externalName}"]);
    expect(name).toBe("shop.east.svc.cluster.local");
    await query(EAST, "INSERT INTO notes VALUES (2)");
    await hasNotes(WEST, "1 2");
  },
  WEST,
);

scenario(
  "a returning site discards and reports its unreplicated rows",
  async () => {
    await awaitFollowing(WEST);
    await lose(EAST, WEST, () => query(EAST, "INSERT INTO notes VALUES (3)"));
    await query(WEST, "INSERT INTO notes VALUES (4)");
    await done(EAST, "start");
    await awaitFollowing(EAST);
    await hasNotes(EAST, "1 2 4");
    expect((await siteOf(EAST))?.givenUp).toMatch(/^1 transaction .+ kept in discarded/);
  },
  EAST,
);

scenario(
  "a returning site with unreplicated DDL is cloned again, keeps its old data and can be promoted",
  async () => {
    await lose(WEST, EAST, () => query(WEST, "ALTER TABLE notes ADD COLUMN more INT DEFAULT 7"));
    await query(EAST, "INSERT INTO notes VALUES (5)");
    await done(WEST, "start");
    await awaitFollowing(WEST, 2 * WHOLE_MS);
    await hasNotes(WEST, "1 2 4 5");
    expect((await siteOf(WEST))?.givenUp).toContain("ALTER TABLE");
    const phases = await kubectl([
      "-n",
      "west",
      "get",
      "mysqlrestore",
      "-o",
      "jsonpath={.items[*].status.phase}",
    ]);
    expect(phases).toBe("AwaitingConclusion");
    await done(WEST, "promote");
    await query(WEST, "INSERT INTO notes VALUES (6)");
    await hasNotes(EAST, "1 2 4 5 6");
  },
  WEST,
);
