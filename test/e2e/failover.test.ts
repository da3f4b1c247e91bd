/**
 * Disconnects the primary's node while eight clients write through the Service, with the real kubelet and
 * network.
 */
import { expect } from "vitest";
import { FAULTS, incident } from "../../testkit/faults/incident";
import { expectFailover, SHOP, scenario, underWriters } from "./shop";

scenario("fails over when the primary's node is disconnected, and the old primary rejoins", () =>
  underWriters({}, async (writers) => {
    const one = await incident(SHOP, writers, FAULTS["node-lost"]);
    await expectFailover("node-lost", one);
    expect(one.after.primary).not.toBe(one.before.primary);
  }),
);
