/** Tests that a short stall is only a pause for clients, also when the members are far apart. */
import { tmpdir } from "node:os";
import { expect } from "vitest";
import { delayPeerTraffic } from "../../../faults/members/delay";
import { setLinkDown, setLinkUp } from "../../../kit/faults/network";
import { freezeInCgroup } from "../../../kit/faults/cgroupFreezer";
import type { LoopbackCluster } from "../../../kit/process/cluster";
import { waitUntilStopped } from "../../../kit/faults/freeze";
import { sleep } from "../../../kit/waits";
import { createMemberNetworks, getInstanceLink, testInNamespace } from "../../../kit/faults/namespaces";
import {
  SHORT_STALL_MS,
  cutAllMembersFor,
  expectNoDataLoss,
  expectOnlyAPause,
  freezePodFor,
  startWritableCluster,
  switchOverTo,
  waitForSuccessor,
} from "../../../kit/faults/stalls";

const ROUND_TRIP_MS = 160;
const QUIET_MS = 20_000;

// Each stall gets a new cluster, because followers lengthen their timeout after late heartbeats.
const startCluster = async (): Promise<LoopbackCluster> => startWritableCluster(await createMemberNetworks());

async function startDistantCluster(): Promise<LoopbackCluster> {
  const networks = await createMemberNetworks();
  const cluster = await startWritableCluster(networks);
  await delayPeerTraffic(cluster.instances.map(getInstanceLink), ROUND_TRIP_MS, tmpdir());
  return cluster;
}

testInNamespace("freezing the primary's pod for 1.5 s causes no kill, election or client error", async () => {
  await expectOnlyAPause(await startCluster(), ({ primary }) => freezePodFor(primary, SHORT_STALL_MS));
});

testInNamespace("freezing the primary's agent for 1.5 s suspends mysqld and then resumes it", async () => {
  await expectOnlyAPause(await startCluster(), async ({ primary, mysqldPid }) => {
    const thaw = freezeInCgroup([await primary.agentPid()]);
    await Promise.all([waitUntilStopped(mysqldPid), sleep(SHORT_STALL_MS)]).finally(thaw);
  });
});

testInNamespace("cutting all members off for 1.5 s suspends mysqld and then resumes it", async () => {
  const cluster = await startCluster();
  await expectOnlyAPause(cluster, async ({ mysqldPid }) => {
    await Promise.all([waitUntilStopped(mysqldPid), cutAllMembersFor(cluster, SHORT_STALL_MS)]);
  });
});

testInNamespace("round trips of 160 ms cause no election, even with a stall of 1.5 s", async () => {
  const cluster = await startDistantCluster();
  await expectOnlyAPause(cluster, async ({ primary }) => {
    const startedAt = performance.now();
    await primary.sql("INSERT INTO app.ids VALUES ('distant')");
    expect(performance.now() - startedAt, "the delay of a commit").toBeGreaterThan(ROUND_TRIP_MS - 5);
    await sleep(QUIET_MS);
  });
  await expectOnlyAPause(cluster, ({ primary }) => freezePodFor(primary, SHORT_STALL_MS));
});

testInNamespace(
  "round trips of 160 ms allow a switchover, and failovers after a crash and a lost node",
  async () => {
    const cluster = await startDistantCluster();
    const { before, after } = await expectNoDataLoss(cluster, ({ replicas }) =>
      switchOverTo(cluster, replicas[0]),
    );
    expect(after.term).toBe(before.term + 1);
    await expectNoDataLoss(cluster, async (roles) => {
      process.kill(roles.mysqldPid, "SIGKILL");
      await waitForSuccessor(roles);
    });
    await expectNoDataLoss(cluster, async (roles) => {
      await setLinkDown(getInstanceLink(roles.primary));
      await waitForSuccessor(roles);
      await setLinkUp(getInstanceLink(roles.primary));
    });
  },
);
