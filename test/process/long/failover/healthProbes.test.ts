/** Tests the disk probe and the write probe with real agents and mysqld processes (docs/adr/0083). */
import { expect, onTestFinished, test } from "vitest";
import { DISK_TEST_PATH } from "../../../../api/wire/diskProbe";
import type { MemberStatus } from "../../../../api/wire/memberStatus";
import { LOOPBACK_PORTS, LoopbackCluster, type LoopbackInstance } from "../../../kit/process/cluster";
import { waitUntil } from "../../../kit/waits";
import { startGroupCluster, testInNamespace } from "../../../kit/process/groupCluster";
import { startRelaxedCluster } from "../../../kit/loopback/steps";

const waitForStatus = (
  description: string,
  instance: LoopbackInstance,
  check: (status: MemberStatus) => boolean,
) => waitUntil(`${description} on ${instance.name}`, async () => check(await instance.status()));

const readMetrics = async ({ host }: LoopbackInstance): Promise<string> =>
  (await fetch(`http://${host}:${LOOPBACK_PORTS.health}/metrics`)).text();

async function checkProbes(cluster: LoopbackCluster): Promise<void> {
  const first = await cluster.waitForPrimary();
  const commits = ({ writeProbe }: MemberStatus): boolean => writeProbe?.latencyMs !== undefined;
  await waitForStatus("a commit latency", first, commits);

  await first.sql("RENAME TABLE porpoise.nudge TO porpoise.misplaced");
  await waitForStatus("a failing write probe", first, ({ writeProbe }) => writeProbe?.error !== undefined);
  expect((await first.status()).writeProbe?.error).toContain("'porpoise.nudge' doesn't exist");
  expect(await readMetrics(first)).toContain("porpoise_write_probe_failing 1");
  await first.sql("RENAME TABLE porpoise.misplaced TO porpoise.nudge");
  await waitForStatus("a commit latency", first, commits);

  const { term } = await first.status();
  expect((await first.requestAgent("POST", "/v1/transfer", { reason: "test" })).status).toBe(200);
  const second = await cluster.waitForPrimary({ above: term });
  await waitForStatus("a commit latency", second, commits);
  expect(await readMetrics(second)).toMatch(/^porpoise_commit_latency_seconds \d/m);
  expect(await readMetrics(first)).not.toMatch(/^porpoise_commit_latency_seconds/m);

  await waitForStatus("an fsync latency", first, ({ diskProbe }) => diskProbe !== undefined);
  expect(await readMetrics(first)).toMatch(/^porpoise_disk_fsync_seconds \d/m);
  expect((await first.requestAgent("POST", DISK_TEST_PATH)).status).toBe(204);
  expect(await first.status()).toMatchObject({ errant: "", ready: true });
}

test("the probes report latencies and errors, and the write probe follows the primary", async () => {
  const cluster = await startRelaxedCluster({ subnet: 183 });
  onTestFinished(() => cluster.close());
  await checkProbes(cluster);
});

testInNamespace("the probes work in the same way with Group Replication", async () => {
  await checkProbes((await startGroupCluster()).cluster);
});
