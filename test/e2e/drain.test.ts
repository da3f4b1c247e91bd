/** Tests `kubectl drain` of the primary's node. */
import { expect } from "vitest";
import { FAULTS, incident } from "../../testkit/faults/incident";
import { primaryOf } from "../../testkit/cluster/view";
import { waitFor } from "../../testkit/waits";
import { firstTakeover } from "./members";
import { expectFailover, lookAt, SHOP, scenario, underWriters, UNHURRIED, WHOLE_MS, wholeShop } from "./shop";

/** Returns the phase that the primary reports while it keeps serving in a terminating pod. */
const evictedPrimary = (): Promise<string> =>
  waitFor(
    "the evicted primary to report that it is still serving",
    { deadlineMs: WHOLE_MS, everyMs: 1_000 },
    async () => {
      const { phase = "there is no primary" } = primaryOf(await lookAt()) ?? {};
      return phase.includes("evicted") ? { value: phase } : phase;
    },
  );

scenario("draining the primary's node causes a switchover, and the member returns to that node", () =>
  underWriters(UNHURRIED, async (writers) => {
    const { pods } = await wholeShop();
    const at = Date.now();
    const [one, said] = await Promise.all([
      incident(SHOP, writers, FAULTS["node-drained"]),
      evictedPrimary(),
    ]);
    expect(said).toContain("the switchover is delayed by 15 s (failover.drainDelay)");
    await expectFailover("node-drained", one);
    expect(await firstTakeover(SHOP, at)).toBe("SwitchedOver");
    // Writes were blocked first, so there were no unacknowledged transactions to discard.
    expect(one.comeback.how).toBe("kept");
    const now = await lookAt();
    const anew = now.pods.filter(({ uid }) => !pods.some((pod) => pod.uid === uid));
    expect(anew.map(({ instance }) => instance)).toEqual([one.before.primary]);
    const nodeOf = new Map(pods.map(({ instance, node }) => [instance, node]));
    expect(anew.map(({ node }) => node)).toEqual([nodeOf.get(one.before.primary)]);
  }),
);
