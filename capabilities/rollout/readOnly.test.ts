/** `spec.readOnly` takes effect when the primary changes, so the controller requests a switchover. */
import { beforeEach, expect, test } from "vitest";
import { PlayedCluster, VOTERS } from "../../testkit/controller/playedCluster";

let w: PlayedCluster;
beforeEach(() => {
  w = new PlayedCluster();
});

test("spec.readOnly is applied by a switchover without restarts, and is shown in the status", async () => {
  await w.ready();
  w.change({ readOnly: true });
  w.serve(VOTERS, { refusesWrites: false });
  await w.run();
  await w.run();
  expect(new Set(w.agents.asked)).toEqual(new Set(["transfer shop-0"]));
  expect([...w.agents.intents.values()].map((all) => all.at(-1)?.readOnly)).toEqual([true, true, true]);
  w.serve(["shop-1", "shop-0", "shop-2"], { refusesWrites: true });
  await w.run();
  expect(w.cluster().status?.phase).toBe("ReadOnly");
  expect(w.condition("Available")).toEqual({
    status: "False",
    reason: "ReadOnly",
    message:
      "shop-1 is the primary in term 1. It serves reads and rejects client writes. Set spec.readOnly: false to allow writes.",
  });
  w.change({ readOnly: false });
  w.serve(["shop-1", "shop-0", "shop-2"], { refusesWrites: true });
  await w.run();
  expect(w.agents.asked.at(-1)).toBe("transfer shop-1");
  w.serve(VOTERS, { refusesWrites: false });
  await w.run();
  expect(w.cluster().status?.phase).toBe("Ready");
  expect(w.deleted("Pod")).toEqual([]);
});

test("spec.readOnly restarts a single instance, unless its agent does not support the setting", async () => {
  await w.ready({ instances: 1 }, ["shop-0"]);
  w.change({ instances: 1, readOnly: true });
  w.serve(["shop-0"]);
  await w.run();
  expect(w.deleted("Pod")).toEqual([]);
  w.serve(["shop-0"], { refusesWrites: false });
  await w.run();
  expect(w.deleted("Pod")).toEqual(["delete Pod retail/shop-0-0"]);
});
