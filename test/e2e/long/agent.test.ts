/** Kills an agent while its mysqld is running. */
import { describe, expect } from "vitest";
import { longestSilence } from "../../../testkit/clients/outage";
import { leadershipOf } from "../../../testkit/faults/incident";
import { readView } from "../../../testkit/cluster/read";
import { sleep } from "../../../testkit/waits";
import { killInPod, podProcesses } from "../../../sandbox/faults";
import { OUTAGE_MAX_MS, podOf, SHOP, scenario, underWriters, wholeAgain, wholeShop } from "../shop";
import { recordGap } from "../gaps";

/** Several election timeouts, so that any election would have started. */
const WATCH_MS = 6000;

const mysqldPid = async (instance: string): Promise<number | undefined> =>
  (await podProcesses(podOf(instance))).find(({ comm }) => comm === "mysqld")?.pid;

describe("agent crash", () => {
  scenario("killing a replica's agent causes no failover and no mysqld restart", () =>
    underWriters({}, async (writers) => {
      const before = await wholeShop();
      const { primary, term } = leadershipOf(before);
      const follower = [...before.members.keys()].find((name) => name !== primary) ?? "";
      const pid = await mysqldPid(follower);
      const { at } = await killInPod(podOf(follower), "agent");
      await sleep(WATCH_MS);
      await wholeAgain(before, { sameTerm: true });
      expect(leadershipOf(await readView(SHOP))).toEqual({ primary, term });
      expect(await mysqldPid(follower)).toBe(pid);
      const silence = longestSilence(writers.entries(), { from: at, to: Date.now() });
      recordGap("agent killed, follower", silence?.ms ?? NaN);
      expect(silence?.ms).toBeLessThan(OUTAGE_MAX_MS);
    }),
  );

  scenario("killing the primary's agent loses no row, with or without a failover", () =>
    underWriters({}, async (writers) => {
      const before = await wholeShop();
      const { primary } = leadershipOf(before);
      const { at } = await killInPod(podOf(primary), "agent");
      await sleep(WATCH_MS);
      await writers.awaitOk(Date.now(), 30_000);
      await wholeAgain(before, { sameTerm: true });
      const silence = longestSilence(writers.entries(), { from: at, to: Date.now() });
      recordGap("agent killed, leader", silence?.ms ?? NaN);
      expect(silence?.ms).toBeLessThan(OUTAGE_MAX_MS);
    }),
  );
});
