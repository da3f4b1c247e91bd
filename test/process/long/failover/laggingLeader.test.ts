/** Tests that a leader which is still applying its relay log hands over to a member that can open at once. */
import { expect } from "vitest";
import { setLinkDown, setLinkUp } from "../../../kit/faults/network";
import {
  expectHandOverToReplica,
  makeReplicasLag,
  waitForHandOver,
  waitForLaggingLeader,
} from "../../../kit/faults/laggingReplicas";
import { createMemberNetworks, getInstanceLink, testInNamespace } from "../../../kit/faults/namespaces";
import { startWritableCluster } from "../../../kit/faults/stalls";

testInNamespace(
  "after the primary's node is lost, a lagging leader hands over to the current replica",
  async () => {
    const cluster = await startWritableCluster(await createMemberNetworks());
    const lag = await makeReplicasLag(cluster);
    await setLinkDown(getInstanceLink(lag.primary));
    await lag.primary.kill();
    await expectHandOverToReplica(cluster, lag);
    await setLinkUp(getInstanceLink(lag.primary));
    await lag.primary.start();
    await lag.expectNoDataLoss();
  },
);

for (const victim of ["mysqld", "pod"])
  testInNamespace(
    `a lagging leader hands over to the previous primary once its killed ${victim} has restarted`,
    async () => {
      const cluster = await startWritableCluster(await createMemberNetworks());
      const lag = await makeReplicasLag(cluster);
      const earlier = (await cluster.events()).length;
      if (victim === "pod") await lag.primary.kill();
      else process.kill(lag.mysqldPid, "SIGKILL");
      const leader = await waitForLaggingLeader(lag);
      if (victim === "pod") await lag.primary.start();
      await waitForHandOver(cluster, leader, lag.primary);
      await lag.expectNoDataLoss();
      expect((await cluster.events()).slice(earlier).filter((event) => event.startsWith("Cloned:"))).toEqual(
        [],
      );
    },
  );
