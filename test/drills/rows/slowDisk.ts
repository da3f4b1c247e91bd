/** One slow disk, which Porpoise must leave, and equally slow disks, between which it must not move. */
import { expect } from "vitest";
import { prepareDiskThrottle, type PreparedFault } from "../../../sandbox/faults";
import { readApplicationCredentials } from "../../kit/clients/access";
import { findLongestWriteGap } from "../../kit/clients/outage";
import { installSysbench, runSysbench } from "../../kit/clients/sysbench";
import { WriteLoadGenerator } from "../../kit/clients/writers";
import { readCluster, readClusterEvents, readInstancePods, readMemberStatus } from "../../kit/cluster/read";
import type { InstancePodSnapshot } from "../../kit/cluster/snapshot";
import { readPositiveNumberFromEnv } from "../../kit/command/environment";
import { waitFor } from "../../kit/waits";
import type { DrillContext } from "../context";
import type { Drill } from "../drill";
import { findMember } from "../members";

/** At this rate a commit takes about a second, which is far from the 10 s that count as a stall. */
const DEGRADED_IOPS = 20;
const SATURATED_IOPS = 100;
const ALERT = "PorpoiseCommitsSlow";

/** Each node keeps the volumes of this class on a loop device of its own. */
const ON_OWN_DISKS = {
  instances: [3],
  spec: () => ({ storage: { size: "2Gi", storageClass: "limited" } }),
  measuresNodeDisks: true,
} as const;

async function throttleDisk(
  drill: DrillContext,
  pod: InstancePodSnapshot,
  iops: number,
): Promise<PreparedFault> {
  const throttle = await prepareDiskThrottle(`${drill.namespace}/${pod.name}`, "/data", iops);
  drill.cleanups.push(throttle.revert);
  await throttle.inject();
  drill.log(`limited ${pod.instance} to ${iops} writes per second`);
  return throttle;
}

/** Runs the cleanups early, which lifts the limits and stops the load. */
async function endIncident(drill: DrillContext): Promise<void> {
  for (const cleanup of drill.cleanups.splice(0).reverse()) await cleanup();
}

/** Their rows are verified together with those of the drill's own writer. */
async function startBusyWriters(drill: DrillContext): Promise<WriteLoadGenerator> {
  const writers = await WriteLoadGenerator.start(drill.cluster, { writers: 4, pauseMs: 100 });
  drill.cleanups.push(async () => {
    await writers.stop();
    drill.writerLogs = [...drill.writerLogs, { run: writers.run, entries: writers.entries() }];
    writers.deleteLog();
  });
  return writers;
}

/** Reads the status, and logs it together with the members' measurements. */
async function observe(drill: DrillContext) {
  const { status } = (await readCluster(drill.cluster)) ?? {};
  const { reason, message = "" } = status?.conditions?.find(({ type }) => type === "DiskResponsive") ?? {};
  drill.log(`primary ${status?.primary} in term ${status?.term}; DiskResponsive: ${reason}: ${message}`);
  for (const { instance, ip = "" } of await readInstancePods(drill.cluster)) {
    const { diskProbe, writeProbe, lagMs } = (await readMemberStatus(ip)) ?? {};
    const round = (_: string, value: unknown) => (typeof value === "number" ? Math.round(value) : value);
    drill.log(`  ${instance}: ${JSON.stringify({ diskProbe, writeProbe, lagMs }, round)}`);
  }
  return { ...status, reason, message };
}

function watchUntil(
  drill: DrillContext,
  what: string,
  isDone: (observation: Awaited<ReturnType<typeof observe>>) => boolean,
  deadlineMs = 240_000,
) {
  return waitFor(what, { deadlineMs, intervalMs: 3_000 }, async () => {
    const observation = await observe(drill);
    return isDone(observation) ? { value: observation } : observation.message;
  });
}

async function slowDownPrimary(drill: DrillContext): Promise<void> {
  const writers = await startBusyWriters(drill);
  const countCommits = (from: number, to: number): number =>
    writers.entries().filter(({ outcome, at }) => outcome === "ok" && at > from && at <= to).length;
  await watchUntil(drill, "a responsive disk", ({ reason }) => reason === "AsExpected");
  const slow = await findMember(drill, "primary");
  const throttle = await throttleDisk(drill, slow, DEGRADED_IOPS);
  const slowAt = Date.now();
  const { message } = await watchUntil(drill, "the condition", ({ reason }) => reason === "SlowDisk");
  const reportedAt = Date.now();
  expect(message).toContain(slow.instance);
  const after = await watchUntil(
    drill,
    "the switchover",
    ({ primary = slow.instance, lastFailover }) => primary !== slow.instance && lastFailover?.to === primary,
  );
  const switchedAt = Date.now();
  drill.log(`reported after ${reportedAt - slowAt} ms, and switched over after ${switchedAt - slowAt} ms`);
  expect(after.lastFailover).toMatchObject({ from: slow.instance, reason: "transfer" });
  expect(after.slowDisks).toMatchObject([{ instance: slow.instance }]);
  const events = await readClusterEvents(drill.cluster, slowAt);
  expect(events.map((event) => event.message).join()).toContain(`the disk of ${slow.instance} is slow`);

  // Clients must recover although the former primary's disk is still slow.
  const slowCommits = countCommits(slowAt, reportedAt);
  await drill.waitUntil("clients to commit again", async () => countCommits(switchedAt, Infinity) > 200);
  const slowRate = (1_000 * slowCommits) / (reportedAt - slowAt);
  const recoveredRate = (1_000 * countCommits(switchedAt, Infinity)) / (Date.now() - switchedAt);
  const gap = findLongestWriteGap(writers.entries(), { from: slowAt, to: Date.now() });
  drill.log(
    `commits per second: ${slowRate} before, ${recoveredRate} after; longest gap: ${gap?.durationMs} ms`,
  );
  expect(recoveredRate).toBeGreaterThan(slowRate);
  await throttle.revert();
  await drill.waitUntilHealthy();
}

/** The other disks are fast, so only the rate limit keeps the primary where it is. */
async function slowDownNextPrimary(drill: DrillContext): Promise<void> {
  await throttleDisk(drill, await findMember(drill, "primary"), DEGRADED_IOPS);
  await watchUntil(drill, "the rate limit", ({ message }) => message.includes("at most one attempt"));
}

/** Set SATURATION_MINUTES for a shorter run. */
async function saturateEqualDisks(drill: DrillContext): Promise<void> {
  const seconds = Math.ceil(60 * readPositiveNumberFromEnv("SATURATION_MINUTES", 20));
  const { ip: host = "" } = await findMember(drill, "primary");
  const target = { ...(await readApplicationCredentials(drill.cluster)), host };
  await runSysbench(target, ["prepare"]);
  await drill.waitUntilHealthy();
  const before = await observe(drill);
  for (const pod of await readInstancePods(drill.cluster)) await throttleDisk(drill, pod, SATURATED_IOPS);
  const stopping = new AbortController();
  drill.cleanups.push(() => stopping.abort());
  let isRunning = true;
  let wasSlow = false;
  // Point selects and ranges would only use up the CPU.
  const load = ["--threads=8", "--point-selects=0", "--range-selects=off", `--time=${seconds}`, "run"];
  const [report] = await Promise.all([
    runSysbench(target, load, stopping.signal).finally(() => (isRunning = false)),
    watchUntil(
      drill,
      "sysbench to finish",
      ({ reason }) => {
        wasSlow ||= reason === "SlowDisk";
        return !isRunning;
      },
      1_000 * seconds + 120_000,
    ),
  ]);
  drill.log(report);
  // The end of the load must not cause a switchover either.
  const after = await watchUntil(drill, "the disk to be idle", ({ reason }) => reason === "AsExpected");
  await endIncident(drill);
  expect(wasSlow, "the load saturated the primary's disk").toBe(true);
  expect([after.primary, after.term, after.slowDisks]).toEqual([before.primary, before.term, undefined]);
}

export const SLOW_DISK_DRILLS: readonly Drill[] = [
  {
    ...ON_OWN_DISKS,
    name: "slow-disk",
    stages: [
      { act: slowDownPrimary, expectedAlerts: [] },
      { act: slowDownNextPrimary, expectedAlerts: [ALERT] },
    ],
    async recover(drill) {
      expect((await observe(drill)).slowDisks).toHaveLength(1);
      await endIncident(drill);
      await watchUntil(drill, "the condition to clear", ({ reason }) => reason === "AsExpected");
    },
  },
  {
    ...ON_OWN_DISKS,
    name: "saturated-disks",
    prepare: installSysbench,
    stages: [{ act: saturateEqualDisks, expectedAlerts: [] }],
    // The cluster really is overloaded.
    possibleAlerts: [ALERT, "PorpoiseReplicaBehind"],
  },
];
