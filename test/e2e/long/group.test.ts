/**
 * Tests `topology: group` under load: failures, planned changes, a full outage and multi-primary mode.
 * `TOPOLOGY=group` also runs the backup, account and certificate tests with Group Replication.
 */
import { afterAll, expect } from "vitest";
import { applyCluster, deleteCluster } from "../../../testkit/cluster/create";
import { awaitHealthy, readCluster, readPods, type ClusterRef } from "../../../testkit/cluster/read";
import { FAULTS, incident, leadershipOf } from "../../../testkit/faults/incident";
import { appAccess, connectTo } from "../../../testkit/clients/access";
import type { Writers } from "../../../testkit/clients/writers";
import { waitFor } from "../../../testkit/waits";
import { deletePod } from "../../../sandbox/faults";
import { query } from "../backups";
import { awaitMembers, instancesOf, patchSpec, switchTo } from "../members";
import { noteGap } from "../silence";
import { NAMESPACE, OUTAGE_MAX_MS, scenario, UNHURRIED, WHOLE_MS, writingTo } from "../shop";

const TRIO: ClusterRef = { namespace: NAMESPACE, name: "trio" };
const whole = () => awaitHealthy(TRIO, { deadlineMs: WHOLE_MS });

/** Uses a light load, because on two cores a rejoining member barely catches up with eight busy clients. */
const underWriters = (run: (writers: Writers) => Promise<void>): Promise<void> =>
  writingTo({ ref: TRIO, copies: 3, settled: whole }, run, UNHURRIED);

afterAll(() => deleteCluster(TRIO));

scenario(
  "a group survives a failover, a switchover and a full outage without data loss",
  async () => {
    await applyCluster(TRIO, { topology: "group", deletion: { volumes: "delete" } });
    const first = leadershipOf(await whole());
    await underWriters(async (writers) => {
      const killed = await incident(TRIO, writers, FAULTS["mysqld-sigkill"]);
      expect(killed.after.term).toBeGreaterThan(first.term);
      expect(killed.outage.ms).toBeLessThan(OUTAGE_MAX_MS);

      const planned = Date.now();
      const next = instancesOf(TRIO, 3).find((name) => name !== killed.after.primary) ?? "";
      await switchTo(TRIO, next);
      await whole();
      noteGap("switchover in a group", writers, planned);

      const off = Date.now();
      const pods = await readPods(TRIO);
      await Promise.all(pods.map(({ name }) => deletePod(`${NAMESPACE}/${name}`, { graceSeconds: 0 })));
      await whole();
      noteGap("all pods of a group killed", writers, off);
    });
    const found = (await readCluster(TRIO))?.status?.conditions ?? [];
    expect(found.find(({ type }) => type === "FaultTolerant")).toMatchObject({ status: "True" });
  },
  TRIO,
);

const awaitCommits = (wanted: string): Promise<unknown> =>
  waitFor(`commits ${wanted}`, { deadlineMs: WHOLE_MS, everyMs: 500 }, async () => {
    const { commits = "" } = (await readCluster(TRIO))?.status ?? {};
    return commits === wanted ? { value: commits } : commits;
  });

/** Inserts five rows on all members concurrently. Returns "ok" or the MySQL error number for each. */
async function insertAtEach(): Promise<unknown[]> {
  const access = await appAccess(TRIO);
  const answers = (await readPods(TRIO)).map(async ({ ip = "" }) => {
    const connection = await connectTo(access, ip, 5_000);
    const answer = await connection.query("INSERT INTO numbered VALUES (), (), (), (), ()").then(
      () => "ok",
      ({ errno }) => errno,
    );
    connection.destroy();
    return answer;
  });
  return (await Promise.all(answers)).sort();
}

scenario(
  "a group switches to multi-primary mode, survives a failover and returns to a single primary",
  async () => {
    await query(TRIO, "CREATE TABLE numbered (id INT AUTO_INCREMENT PRIMARY KEY)");
    await underWriters(async (writers) => {
      const asked = Date.now();
      await patchSpec(TRIO, { group: { multiPrimary: true, writers: "all" } });
      await awaitCommits("certified by the group, 3 writers");
      await whole();
      noteGap("a group gets three writers", writers, asked);
      expect(await insertAtEach()).toEqual(["ok", "ok", "ok"]);
      expect(await query(TRIO, "SELECT @@auto_increment_increment step")).toEqual([{ step: 9 }]);

      const killed = await incident(TRIO, writers, FAULTS["mysqld-sigkill"]);
      expect(killed.after.term).toBeGreaterThan(killed.before.term);

      const back = Date.now();
      await patchSpec(TRIO, { group: null });
      await awaitCommits("certified by the group");
      await whole();
      noteGap("a group has one writer again", writers, back);
      expect(await insertAtEach()).toEqual([1290, 1290, "ok"]);
      expect(await query(TRIO, "SELECT @@auto_increment_increment step")).toEqual([{ step: 1 }]);
    });
  },
  TRIO,
);

scenario(
  "a group completes a rolling restart, a scale-out and a scale-in under load",
  async () => {
    const before = (await readPods(TRIO)).map(({ uid }) => uid);
    const changes = async (writers: Writers): Promise<void> => {
      const asked = Date.now();
      await patchSpec(TRIO, { config: { innodb_read_io_threads: 2 } });
      await waitFor("new pods", { deadlineMs: 3 * WHOLE_MS, everyMs: 1_000 }, async () => {
        const old = (await readPods(TRIO)).filter(({ uid }) => before.includes(uid));
        return old.length === 0 ? { value: undefined } : `old pods remaining: ${old.length}`;
      });
      await whole();
      noteGap("rolling restart of a group", writers, asked);
      expect(await query(TRIO, "SELECT @@innodb_read_io_threads threads")).toEqual([{ threads: 2 }]);

      for (const instances of [4, 3]) {
        const scaled = Date.now();
        await patchSpec(TRIO, { instances });
        await awaitMembers(TRIO, { members: instancesOf(TRIO, instances) }, 2 * WHOLE_MS);
        noteGap(`a group scaled to ${instances}`, writers, scaled);
      }
    };
    await underWriters(changes);
  },
  TRIO,
);
