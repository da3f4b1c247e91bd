/**
 * Applies ten changes together and injects a crash at one of the controller's writes. The result must equal
 * that of an undisturbed run. The crash hits the controller, which restarts without its memory, or the node
 * of the primary or of a replica. By default every twelfth write is tried; `KILLS=all` tries them all.
 */
import { expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { CrashInjectingCluster, type CrashAtWrite } from "./crashingController";
import { chooseTestSize } from "../../kit/variants";

const BEFORE: MySQLClusterSpec = {
  instances: 3,
  storage: { size: "10Gi" },
  config: { max_connections: 200, sql_mode: "ANSI" },
  readReplicas: [{ name: "reports" }],
};
const AFTER: MySQLClusterSpec = {
  instances: 5,
  storage: { size: "20Gi" },
  image: "mirror/mysql:9.7",
  config: { max_connections: 300, innodb_page_cleaners: 2 },
  resources: { requests: { memory: "2Gi" } },
  pod: { labels: { team: "a" }, terminationGracePeriodSeconds: 60 },
  readReplicas: [{ name: "hourago", delay: "1h" }],
  services: { replicas: { maxLag: "5s" } },
  failover: { electionTimeout: "2s" },
  pdb: { maxUnavailable: 2 },
};

async function simulateChange(fault?: CrashAtWrite): Promise<CrashInjectingCluster> {
  const cluster = new CrashInjectingCluster([1, 0, 2]);
  await cluster.createAndSettle(BEFORE);
  await cluster.applyWithCrash(AFTER, fault);
  return cluster;
}

const CRASH_TARGETS = ["controller", "primary's node", "replica's node"] as const;
const CRASH_TIMINGS = ["before", "after"] as const;
/** The distance between the writes that are tried. */
const STEP = process.env["KILLS"] === "all" ? 1 : chooseTestSize({ quick: 36, full: 12 });

test("a change converges to the same state after a crash at any write", { timeout: 600_000 }, async () => {
  const undisturbed = await simulateChange();
  const expected = undisturbed.snapshotOutcome();
  expect(undisturbed.writeCount).toBeGreaterThan(50);
  let tried = 0;
  for (const [i, victim] of CRASH_TARGETS.entries())
    for (const [j, timing] of CRASH_TIMINGS.entries())
      for (let writeIndex = (2 * i + j) % STEP; writeIndex < undisturbed.writeCount; writeIndex += STEP) {
        const fault = { writeIndex, victim, timing };
        const cluster = await simulateChange(fault);
        expect(cluster.hasInjectedCrash, JSON.stringify(fault)).toBe(true);
        expect(cluster.snapshotOutcome(), JSON.stringify(fault)).toEqual(expected);
        tried += 1;
      }
  expect(tried).toBeGreaterThan(10);
});
