/**
 * Tests stalls and partitions during an upgrade from 0.4.0, whose supervisors cannot suspend mysqld and whose
 * agents do not wait for a stalled leader. A short stall may then cause a failover, but must lose nothing.
 */
import { expect } from "vitest";
import type { LoopbackCluster } from "../../../kit/process/cluster";
import { isProcessStopped } from "../../../kit/faults/freeze";
import { RELEASE_0_4_0, buildReleasedPrograms } from "../../../kit/process/releasedAgents";
import { waitUntil } from "../../../kit/waits";
import { createMemberNetworks, testInNamespace } from "../../../kit/faults/namespaces";
import {
  SHORT_STALL_MS,
  connectReader,
  cutAllMembersFor,
  expectNoDataLoss,
  freezePodFor,
  healNetwork,
  partitionPrimary,
  startWritableCluster,
  switchOverTo,
  waitForSuccessor,
  type ClusterRoles,
} from "../../../kit/faults/stalls";

/** The programs of a pod that come from the release. */
const RELEASED_FILES = {
  new: [],
  released: ["supervisor.js", "agent.js"],
  "new agent": ["supervisor.js"],
} satisfies Record<string, string[]>;

/** The first member is the leader. */
const CLUSTERS: Readonly<Record<string, readonly (keyof typeof RELEASED_FILES)[]>> = {
  "a new leader with released followers": ["new", "released", "released"],
  "a new leader with one released follower": ["new", "new", "released"],
  "a released leader with new followers": ["released", "new", "new"],
  "a cluster of new agents under released supervisors": ["new agent", "new agent", "new agent"],
};

/** Isolates the primary until it is replaced. Returns whether its mysqld was suspended in the meantime. */
async function isolateUntilReplaced(cluster: LoopbackCluster, roles: ClusterRoles): Promise<boolean> {
  const [watch, read] = [await roles.primary.connect(), await connectReader(roles.primary)];
  let isDisconnected = false;
  let wasSuspended = false;
  watch.query("DO SLEEP(600)").catch(() => (isDisconnected = true));
  await partitionPrimary(roles);
  const readAfterFailover = async (): Promise<string> => {
    await (await waitForSuccessor(roles)).sql("INSERT INTO app.ids VALUES ('successor')");
    return read();
  };
  const [outcome] = await Promise.all([
    readAfterFailover(),
    waitUntil("the primary to disconnect its clients", () => {
      wasSuspended ||= isProcessStopped(roles.mysqldPid);
      return isDisconnected;
    }),
  ]);
  expect(outcome, "a read from the previous primary (I7)").toBe("failed");
  await healNetwork(cluster);
  return wasSuspended;
}

for (const [title, pods] of Object.entries(CLUSTERS))
  testInNamespace(`${title} loses no row and serves no stale read in stalls and partitions`, async () => {
    const releasedPrograms = await buildReleasedPrograms(RELEASE_0_4_0);
    const cluster = await startWritableCluster({
      ...(await createMemberNetworks()),
      programs: (ordinal, file) => {
        const files: readonly string[] = RELEASED_FILES[pods[ordinal] ?? "new"];
        return files.includes(file) ? releasedPrograms : undefined;
      },
    });
    const faults: readonly ((roles: ClusterRoles) => Promise<void>)[] = [
      async (roles) =>
        expect(await isolateUntilReplaced(cluster, roles), "mysqld was suspended").toBe(pods[0] === "new"),
      ({ primary }) => freezePodFor(primary, SHORT_STALL_MS),
      () => cutAllMembersFor(cluster, SHORT_STALL_MS),
    ];
    for (const fault of faults) {
      await switchOverTo(cluster, cluster.instances[0]);
      await expectNoDataLoss(cluster, fault);
    }
  });
