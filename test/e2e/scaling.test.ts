/** Adds and removes a voter with `kubectl scale` under load. */
import { expect } from "vitest";
import { awaitHealthy, readEvents } from "../../testkit/cluster/read";
import { claimsOf } from "./leftovers";
import { awaitMembers, instancesOf, scale } from "./members";
import { SHOP, scenario, underWriters, UNHURRIED, WHOLE_MS } from "./shop";
import { noteGap } from "./silence";

scenario("scaling from 3 to 4 instances and back loses no row and retains the volume", () =>
  underWriters(UNHURRIED, async (writers) => {
    const out = Date.now();
    await scale(SHOP, 4);
    await awaitMembers(SHOP, { members: instancesOf(SHOP, 4) });
    await awaitHealthy(SHOP, { deadlineMs: WHOLE_MS, instances: 4 });
    noteGap("scale 3 -> 4", writers, out);
    const back = Date.now();
    await scale(SHOP, 3);
    await awaitMembers(SHOP, { members: instancesOf(SHOP, 3) });
    noteGap("scale 4 -> 3", writers, back);
    const told = (await readEvents(SHOP, back - 1_000)).map(({ message }) => message);
    expect(told.filter((message) => message.startsWith("Removed "))).toEqual([
      expect.stringMatching(/^Removed shop-3 from the cluster\./),
    ]);
    expect(await claimsOf(SHOP)).toContain("persistentvolumeclaim/data-shop-3-0");
  }),
);
