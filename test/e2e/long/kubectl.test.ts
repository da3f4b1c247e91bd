/**
 * Runs each `kubectl porpoise` command on a real cluster, from creation through daily tasks to quorum
 * recovery.
 */
import { afterAll, beforeAll, expect } from "vitest";
import { names } from "../../../api/kinds/names";
import { admin, kubectl } from "../../../sandbox/kube";
import { deleteCluster, ensureNamespace } from "../../../testkit/cluster/create";
import { awaitHealthy, kube, readCluster, type ClusterRef } from "../../../testkit/cluster/read";
import { pluginOf, type Type } from "../../../testkit/plugin/program";
import { makeClaim } from "../backups";
import { instancesOf, patchSpec } from "../members";
import { NAMESPACE, scenario, WHOLE_MS } from "../shop";

const DESK: ClusterRef = { namespace: NAMESPACE, name: "desk" };
const ACT_MS = 400_000;
let type: Type;

/** Returns the command's stdout, or throws if the command fails. */
async function done(...line: readonly string[]): Promise<string> {
  const end = line.indexOf("--");
  const [own, rest] = end < 0 ? [line, []] : [line.slice(0, end), line.slice(end)];
  const startedAt = Date.now();
  const { out, err, code } = await type(...own, "-n", NAMESPACE, ...rest);
  console.log(`${line.join(" ")}: ${((Date.now() - startedAt) / 1_000).toFixed(1)} s\n${err}${out}`);
  if (code !== 0) throw new Error(`kubectl porpoise ${line.join(" ")} exited with code ${code}: ${err}`);
  return out;
}

const sql = (text: string): Promise<string> => done("sql", "desk", "--", "-N", "-e", text);
const primary = async (): Promise<string> => (await readCluster(DESK))?.status?.primary ?? "";
const replicas = async (): Promise<string[]> => {
  const leads = await primary();
  return instancesOf(DESK, 3).filter((instance) => instance !== leads);
};

beforeAll(async () => {
  await ensureNamespace(NAMESPACE);
  await makeClaim("desk-backups");
  type = await pluginOf(admin(), ACT_MS);
}, 60_000);

afterAll(async () => {
  const { apiVersion, kind } = { apiVersion: "porpoise.dev/v1", kind: "MySQLBackup" } as const;
  for (const { metadata } of await kube().list({ apiVersion, kind, namespace: NAMESPACE }))
    await kube().delete({ apiVersion, kind, namespace: NAMESPACE, name: metadata.name });
  await deleteCluster(DESK);
}, 300_000);

scenario(
  "the plugin creates a cluster, manages users, switches over, restarts and rebuilds",
  async () => {
    expect(await done("create", "desk", "--storage=2Gi", "--timeout=5m")).toContain(
      "desk is accepting writes",
    );
    await sql("CREATE TABLE notes (id INT PRIMARY KEY); INSERT INTO notes VALUES (1), (2)");
    expect(await done("status", "desk")).toMatch(/^Status +Ready/m);
    expect(await done("logs", "desk", "--tail=2")).toContain("desk-0");
    expect(await done("version", "desk")).toContain("MySQL");

    await done("users", "create", "clerk", "--on=desk", "--database=app");
    expect(await done("users", "secret", "clerk")).toBe("clerk-mysql\n");
    expect(await done("users", "rotate", "clerk")).not.toBe("");
    expect(await done("users")).toContain("readWrite on app.*");
    const dump = ["--", "mysqldump", "app", "notes"];
    // The cluster's image is already on the nodes and includes mysqldump.
    const image = (await readCluster(DESK))?.status?.image ?? "";
    const inToolbox = await done("toolbox", "desk", `--image=${image}`, "--account=clerk", ...dump);
    expect(inToolbox).toContain("INSERT INTO `notes` VALUES (1),(2)");
    await done("users", "drop", "clerk");

    const [next = "", other = ""] = await replicas();
    await done("switchover", "desk", `--to=${next}`);
    expect(await primary()).toBe(next);
    await done("restart", other);
    await done("rebuild", other);
    expect(await sql("SELECT COUNT(*) FROM notes")).toBe("2\n");
  },
  DESK,
);

scenario(
  "the plugin takes a backup, restores one database and reverts the restore",
  async () => {
    await patchSpec(DESK, { backup: { stores: [{ name: "disk", pvc: { claimName: "desk-backups" } }] } });
    expect(await done("backup", "desk")).toContain("desk-");
    await sql("DELETE FROM notes WHERE id = 2");
    await done("restore", "desk", "--database=app", "--yes");
    expect(await sql("SELECT COUNT(*) FROM notes")).toBe("2\n");
    await done("restore", "desk", "--conclude=revert", "--yes");
    expect(await sql("SELECT COUNT(*) FROM notes")).toBe("1\n");
  },
  DESK,
);

scenario(
  "the plugin stops and starts a cluster, and recovers it after two volumes are lost",
  async () => {
    await done("stop", "desk");
    await done("start", "desk");
    await awaitHealthy(DESK, { deadlineMs: WHOLE_MS });
    expect((await type("recover", "desk", "--dry-run", "-n", NAMESPACE)).out).toContain(
      "has not lost its quorum",
    );
    const lost = await replicas();
    const of = (name: (instance: string) => string): string[] => lost.map(name);
    await kubectl(["-n", NAMESPACE, "delete", "pvc", ...of(names.dataVolume), "--wait=false"]);
    await kubectl(["-n", NAMESPACE, "delete", "pod", ...of(names.pod), "--force", "--grace-period=0"]);
    expect(await done("recover", "desk", "--yes")).toContain(
      "is the primary, and the other members are being cloned from it",
    );
    expect(await sql("SELECT COUNT(*) FROM notes")).toBe("1\n");
  },
  DESK,
);
