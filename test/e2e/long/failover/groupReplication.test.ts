/**
 * Tests `topology: group` under load: failures, planned changes, a full outage and multi-primary mode.
 * `TOPOLOGY=group` also runs the backup, account and certificate tests with Group Replication.
 */
import { afterAll, expect } from "vitest";
import { applyCluster, deleteCluster } from "../../../kit/cluster/create";
import {
  waitForHealthyCluster,
  readCluster,
  readInstancePods,
  type ClusterRef,
} from "../../../kit/cluster/read";
import { PRIMARY_FAULT_INJECTORS, measureFaultImpact, getPrimaryAndTerm } from "../../../kit/faults/incident";
import { readApplicationCredentials, connectWithCredentials } from "../../../kit/clients/access";
import type { WriteLoadGenerator } from "../../../kit/clients/writers";
import { waitFor } from "../../../kit/waits";
import { deletePod } from "../../../../sandbox/faults";
import { queryPrimary } from "../../support/backups";
import {
  waitForClusterMembers,
  listInstanceNames,
  patchClusterSpec,
  switchPrimaryTo,
} from "../../support/members";
import { checkWriteGap } from "../../support/writeGap";
import {
  E2E_NAMESPACE,
  MAX_WRITE_OUTAGE_MS,
  clusterTest,
  LIGHT_WRITE_LOAD,
  HEALTHY_TIMEOUT_MS,
  runWithWriters,
} from "../../support/sharedCluster";

const TRIO: ClusterRef = { namespace: E2E_NAMESPACE, name: "trio" };
const waitUntilUp = () => waitForHealthyCluster(TRIO, { deadlineMs: HEALTHY_TIMEOUT_MS });

/** Uses a light load, because on two cores a rejoining member barely catches up with eight busy clients. */
const runUnderLightLoad = (run: (writers: WriteLoadGenerator) => Promise<void>): Promise<void> =>
  runWithWriters({ ref: TRIO, instanceCount: 3, waitUntilSettled: waitUntilUp }, run, LIGHT_WRITE_LOAD);

afterAll(() => deleteCluster(TRIO));

clusterTest(
  "a group survives a failover, a switchover and a full outage without data loss",
  async () => {
    await applyCluster(TRIO, { topology: "group", deletion: { volumes: "delete" } });
    const first = getPrimaryAndTerm(await waitUntilUp());
    await runUnderLightLoad(async (writers) => {
      const killed = await measureFaultImpact(TRIO, writers, PRIMARY_FAULT_INJECTORS["mysqld-sigkill"]);
      expect(killed.after.term).toBeGreaterThan(first.term);
      expect(killed.outage.durationMs).toBeLessThan(MAX_WRITE_OUTAGE_MS);

      const planned = Date.now();
      const next = listInstanceNames(TRIO, 3).find((name) => name !== killed.after.primary) ?? "";
      await switchPrimaryTo(TRIO, next);
      await waitUntilUp();
      checkWriteGap("switchover in a group", writers, planned);

      const startedAt = Date.now();
      const pods = await readInstancePods(TRIO);
      await Promise.all(pods.map(({ name }) => deletePod(`${E2E_NAMESPACE}/${name}`, { graceSeconds: 0 })));
      await waitUntilUp();
      checkWriteGap("all pods of a group killed", writers, startedAt);
    });
    const found = (await readCluster(TRIO))?.status?.conditions ?? [];
    expect(found.find(({ type }) => type === "FaultTolerant")).toMatchObject({ status: "True" });
  },
  TRIO,
);

const waitForCommitMode = (expected: string): Promise<unknown> =>
  waitFor(`commits ${expected}`, { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 500 }, async () => {
    const { commits = "" } = (await readCluster(TRIO))?.status ?? {};
    return commits === expected ? { value: commits } : commits;
  });

/** Inserts five rows on all members concurrently. Returns "ok" or the MySQL error number for each. */
async function insertAtEach(): Promise<unknown[]> {
  const access = await readApplicationCredentials(TRIO);
  const responses = (await readInstancePods(TRIO)).map(async ({ ip = "" }) => {
    const connection = await connectWithCredentials(access, ip, 5_000);
    const response = await connection.query("INSERT INTO numbered VALUES (), (), (), (), ()").then(
      () => "ok",
      ({ errno }) => errno,
    );
    connection.destroy();
    return response;
  });
  return (await Promise.all(responses)).sort();
}

clusterTest(
  "a group switches to multi-primary mode, survives a failover and returns to a single primary",
  async () => {
    await queryPrimary(TRIO, "CREATE TABLE numbered (id INT AUTO_INCREMENT PRIMARY KEY)");
    await runUnderLightLoad(async (writers) => {
      const changedAt = Date.now();
      await patchClusterSpec(TRIO, { group: { multiPrimary: true, writers: "all" } });
      await waitForCommitMode("certified by the group, 3 writers");
      await waitUntilUp();
      checkWriteGap("a group gets three writers", writers, changedAt);
      expect(await insertAtEach()).toEqual(["ok", "ok", "ok"]);
      expect(await queryPrimary(TRIO, "SELECT @@auto_increment_increment step")).toEqual([{ step: 9 }]);

      const killed = await measureFaultImpact(TRIO, writers, PRIMARY_FAULT_INJECTORS["mysqld-sigkill"]);
      expect(killed.after.term).toBeGreaterThan(killed.before.term);

      const back = Date.now();
      await patchClusterSpec(TRIO, { group: null });
      await waitForCommitMode("certified by the group");
      await waitUntilUp();
      checkWriteGap("a group has one writer again", writers, back);
      expect(await insertAtEach()).toEqual([1290, 1290, "ok"]);
      expect(await queryPrimary(TRIO, "SELECT @@auto_increment_increment step")).toEqual([{ step: 1 }]);
    });
  },
  TRIO,
);

clusterTest(
  "a group completes a rolling restart, a scale-out and a scale-in under load",
  async () => {
    const before = (await readInstancePods(TRIO)).map(({ uid }) => uid);
    const changes = async (writers: WriteLoadGenerator): Promise<void> => {
      const changedAt = Date.now();
      await patchClusterSpec(TRIO, { config: { innodb_read_io_threads: 2 } });
      await waitFor("new pods", { deadlineMs: 3 * HEALTHY_TIMEOUT_MS, intervalMs: 1_000 }, async () => {
        const old = (await readInstancePods(TRIO)).filter(({ uid }) => before.includes(uid));
        return old.length === 0 ? { value: undefined } : `old pods remaining: ${old.length}`;
      });
      await waitUntilUp();
      checkWriteGap("rolling restart of a group", writers, changedAt);
      expect(await queryPrimary(TRIO, "SELECT @@innodb_read_io_threads threads")).toEqual([{ threads: 2 }]);

      for (const instances of [4, 3]) {
        const scaled = Date.now();
        await patchClusterSpec(TRIO, { instances });
        await waitForClusterMembers(
          TRIO,
          { members: listInstanceNames(TRIO, instances) },
          2 * HEALTHY_TIMEOUT_MS,
        );
        checkWriteGap(`a group scaled to ${instances}`, writers, scaled);
      }
    };
    await runUnderLightLoad(changes);
  },
  TRIO,
);
