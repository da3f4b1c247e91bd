/**
 * Applies ten changes together and injects a crash at one of the controller's writes. The result must equal
 * that of an undisturbed run. The crash hits the controller, which restarts without its memory, or the node
 * of the primary or of a replica. By default every twelfth write is tried; `KILLS=all` tries them all.
 */
import { expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { MortalCluster, type Fault } from "./mortal";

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

async function played(fault?: Fault): Promise<MortalCluster> {
  const cluster = new MortalCluster([1, 0, 2]);
  await cluster.settled(BEFORE);
  await cluster.changed(AFTER, fault);
  return cluster;
}

const HITS = ["controller", "primary's node", "replica's node"] as const;
const MOMENTS = ["before", "after"] as const;
/** The distance between the writes that are tried. */
const STEP = process.env["KILLS"] === "all" ? 1 : 12;

test("a change converges to the same state after a crash at any write", { timeout: 600_000 }, async () => {
  const undisturbed = await played();
  const expected = undisturbed.outcome();
  expect(undisturbed.writes).toBeGreaterThan(50);
  let tried = 0;
  for (const [i, hits] of HITS.entries())
    for (const [j, moment] of MOMENTS.entries())
      for (let at = (2 * i + j) % STEP; at < undisturbed.writes; at += STEP) {
        const fault = { at, hits, moment };
        const cluster = await played(fault);
        expect(cluster.struck, JSON.stringify(fault)).toBe(true);
        expect(cluster.outcome(), JSON.stringify(fault)).toEqual(expected);
        tried += 1;
      }
  expect(tried).toBeGreaterThan(10);
});
