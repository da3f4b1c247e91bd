/** Resources that arrive in quick succession are reconciled together, and none is missed. */
import { expect, test } from "vitest";
import { FakeAgents, FakeKube, sample, settings } from "../../testkit/controller/fakes";
import { LEADER } from "../../testkit/controller/playedAccounts";
import { sleep, waitUntil } from "../../testkit/waits";
import { DeclaredObjects } from "./loop";

const LOOK_MS = 20;
const COUNT = 40;

test("batches changes by pausing for five times the duration of a reconcile", async () => {
  const [kube, agents] = [new FakeKube(), new FakeAgents()];
  let looks = 0;
  const declared = new DeclaredObjects({
    kube,
    agents,
    settings,
    rules: { user: () => [], database: () => [] },
    now: () => new Date(),
    readCluster: async () => {
      looks += 1;
      await sleep(LOOK_MS);
      return sample();
    },
  });
  declared.places.note("retail/shop", { leader: LEADER, authority: "CA", host: "shop", port: 3306 });
  for (let at = 0; at < COUNT; at += 1) {
    const metadata = { name: `d${at}`, namespace: "retail", uid: `u${at}`, generation: 1, finalizers: [] };
    const object = {
      apiVersion: "porpoise.dev/v1",
      kind: "MySQLDatabase",
      metadata,
      spec: { cluster: "shop" },
    };
    kube.put(object);
    declared.note(object);
    await sleep(LOOK_MS / 2);
  }
  await waitUntil(
    "all databases to reach the agent",
    () => agents.wantedAccounts?.databases.length === COUNT,
    30_000,
  );
  // Without the pause there would be one reconcile for every second resource.
  expect(looks).toBeLessThanOrEqual(COUNT / 4);
  await declared.stop();
});
