/** Tests `topology: async` under load. Planned changes lose nothing, and a failover reports what it loses. */
import { afterAll, describe, expect } from "vitest";
import { countGtid, parseGtidSet } from "../../../api/mysql/gtid";
import { verdict } from "../../../testkit/clients/verdict";
import { Writers } from "../../../testkit/clients/writers";
import { readCluster } from "../../../testkit/cluster/read";
import { leadershipOf } from "../../../testkit/faults/incident";
import { sleep, waitFor } from "../../../testkit/waits";
import { cutPod, healPod, killInPod } from "../../../sandbox/faults";
import { instancesOf, leaderOf, patchSpec, switchTo } from "../members";
import { noteGap } from "../silence";
import { podOf, SHOP, scenario, underWriters, WHOLE_MS, wholeAgain, wholeShop } from "../shop";

/** Changes the topology and waits until the FaultTolerant condition reflects it. */
const becomes = async (topology: "raft" | "async"): Promise<void> => {
  await patchSpec(SHOP, { topology });
  const wanted = topology === "async" ? "LossyAsync" : "AsExpected";
  await waitFor(`topology ${topology} to take effect`, { deadlineMs: WHOLE_MS, everyMs: 250 }, async () => {
    const { status, metadata } = (await readCluster(SHOP)) ?? {};
    const found = status?.conditions?.find(({ type }) => type === "FaultTolerant")?.reason;
    const isNew = status?.observedGeneration === metadata?.generation;
    return isNew && found === wanted ? { value: undefined } : `the reason is ${found}`;
  });
};

describe("asynchronous replication", () => {
  afterAll(() => becomes("raft"));

  scenario("is enabled and disabled under load, with a lossless switchover in each topology", () =>
    underWriters({ writers: 8 }, async (writers) => {
      const { primary, term } = leadershipOf(await wholeShop());
      const [one = "", other = ""] = instancesOf(SHOP, 3).filter((name) => name !== primary);
      const changed = Date.now();
      await becomes("async");
      noteGap("raft to async", writers, changed);
      expect(leadershipOf(await wholeShop()).term).toBe(term);

      const planned = Date.now();
      await switchTo(SHOP, one);
      await wholeShop();
      noteGap("switchover with async", writers, planned);

      const back = Date.now();
      await becomes("raft");
      noteGap("async to raft", writers, back);

      const beside = Date.now();
      await switchTo(SHOP, other);
      await wholeShop();
      noteGap("baseline switchover with raft", writers, beside);
    }),
  );

  scenario("reports the commits that are lost in a failover", async () => {
    await wholeShop();
    await becomes("async");
    const writers = await Writers.start(SHOP, { writers: 8 });
    try {
      const before = await wholeShop();
      const { primary } = leadershipOf(before);
      const replicas = instancesOf(SHOP, 3).filter((name) => name !== primary);
      for (const name of replicas) await cutPod(podOf(primary), { direction: "out", peer: podOf(name) });
      await sleep(200);
      const { at } = await killInPod(podOf(primary), "mysqld");
      // Keep the partition until the failover, or buffered packets would still arrive.
      await waitFor("another primary", { deadlineMs: WHOLE_MS, everyMs: 250 }, async () => {
        const { name } = await leaderOf(SHOP);
        return name === primary ? "the primary has not changed" : { value: undefined };
      }).finally(() => healPod(podOf(primary)));
      await wholeAgain(before, { sameTerm: false });
      noteGap("mysqld killed with async", writers, at);
    } finally {
      await writers.stop();
    }
    await wholeShop();
    const { lost, divergent, acknowledged } = await verdict(SHOP, [
      { run: writers.run, entries: writers.entries() },
    ]);
    const rows = new Set(lost.map((row) => row.replace(/ on .*/, "")));
    const named = (await readCluster(SHOP))?.status?.lastFailover?.discarded ?? "";
    console.log(`lost ${rows.size} of ${acknowledged} acknowledged rows; reported: ${named}`);
    expect(divergent).toEqual([]);
    expect(rows.size).toBeGreaterThan(0);
    expect(rows.size).toBeLessThanOrEqual(countGtid(parseGtidSet(named)));
  });
});
