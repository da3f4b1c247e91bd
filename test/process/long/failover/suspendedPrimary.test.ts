/**
 * Tests stalls and partitions that end in a failover: the suspended mysqld never runs again (I7), and the
 * previous primary rejoins without a clone.
 */
import { expect, onTestFinished } from "vitest";
import { blockMysqlForPeers } from "../../../kit/faults/network";
import { freezeInCgroup } from "../../../kit/faults/cgroupFreezer";
import { LOOPBACK_PORTS, type LoopbackCluster } from "../../../kit/process/cluster";
import { waitUntilStopped } from "../../../kit/faults/freeze";
import { createMemberNetworks, getInstanceLink, testInNamespace } from "../../../kit/faults/namespaces";
import {
  connectReader,
  cutAllMembersFor,
  expectNoDataLoss,
  freezePod,
  healNetwork,
  partitionPrimary,
  startWritableCluster,
  waitForRoles,
  waitForSuccessor,
  type ClusterRoles,
} from "../../../kit/faults/stalls";

const startCluster = async (): Promise<LoopbackCluster> => startWritableCluster(await createMemberNetworks());

/** Resolves when the primary's mysqld is suspended. It may return a function that thaws what it has frozen. */
type Suspend = (roles: ClusterRoles) => Promise<(() => void) | void>;

async function suspendByPartition(roles: ClusterRoles, direction?: "in" | "out"): Promise<void> {
  await partitionPrimary(roles, direction);
  await waitUntilStopped(roles.mysqldPid);
}

const SUSPENSIONS: Readonly<Record<string, Suspend>> = {
  "it receives nothing from its peers": (roles) => suspendByPartition(roles, "in"),
  "its peers receive nothing from it": (roles) => suspendByPartition(roles, "out"),
  "it is isolated, and its pod then freezes": async (roles) => {
    await suspendByPartition(roles);
    return freezePod(roles.primary);
  },
  "it is isolated, and its agent is then killed": async (roles) => {
    const agent = await roles.primary.agentPid();
    await suspendByPartition(roles);
    process.kill(agent, "SIGKILL");
  },
  // The responses to the agent's last heartbeats may still be waiting in its sockets when it is thawed.
  "its agent freezes": async ({ primary, mysqldPid }) => {
    const thaw = freezeInCgroup([await primary.agentPid()]);
    onTestFinished(thaw);
    await waitUntilStopped(mysqldPid);
    return thaw;
  },
};

for (const [cause, suspend] of Object.entries(SUSPENSIONS))
  testInNamespace(`I7: a suspended primary is replaced and never answers again when ${cause}`, async () => {
    const cluster = await startCluster();
    const { before, after } = await expectNoDataLoss(cluster, async (roles) => {
      const [readEarly, readLate] = [await connectReader(roles.primary), await connectReader(roles.primary)];
      const thaw = await suspend(roles);
      // These statements wait in mysqld's sockets, so it would answer them if it ran for even a moment.
      const early = readEarly();
      const successor = await waitForSuccessor(roles);
      await successor.sql("INSERT INTO app.ids VALUES ('successor')");
      const late = readLate();
      await healNetwork(cluster);
      thaw?.();
      expect({ early: await early, late: await late }).toEqual({ early: "failed", late: "failed" });
    });
    expect(after.primary.name).not.toBe(before.primary.name);
    expect(await before.primary.mysqldPid()).not.toBe(before.mysqldPid);
  });

const listClones = async (cluster: LoopbackCluster): Promise<string[]> =>
  (await cluster.events()).filter((event) => event.startsWith("Cloned:"));

async function expectFailoverWithoutClone(
  cluster: LoopbackCluster,
  fault: (roles: ClusterRoles) => Promise<void>,
): Promise<void> {
  await waitForRoles(cluster);
  const earlier = await listClones(cluster);
  const { before, after } = await expectNoDataLoss(cluster, fault);
  expect(after.term).toBeGreaterThan(before.term);
  expect(await listClones(cluster)).toEqual(earlier);
}

testInNamespace(
  "the previous primary is not cloned after all members were cut off for 4 to 5 s",
  async () => {
    const cluster = await startCluster();
    for (const ms of [4_000, 4_500, 5_000])
      await expectFailoverWithoutClone(cluster, () => cutAllMembersFor(cluster, ms));
  },
);

testInNamespace(
  "the previous primary is not cloned after its MySQL port was blocked for the replicas",
  async () => {
    const cluster = await startCluster();
    await expectFailoverWithoutClone(cluster, async (roles) => {
      const { primary, replicas } = roles;
      await blockMysqlForPeers(getInstanceLink(primary), replicas.map(getInstanceLink), LOOPBACK_PORTS.mysql);
      await waitForSuccessor(roles);
      await healNetwork(cluster);
    });
  },
);
