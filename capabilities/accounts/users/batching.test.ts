/** Resources that arrive in quick succession are reconciled together, and none is missed. */
import { expect, test } from "vitest";
import {
  FakeAgents,
  FakeKube,
  buildSampleCluster,
  SAMPLE_CONTROLLER_SETTINGS,
} from "../../../test/kit/controller/fakes";
import { SAMPLE_PRIMARY_AGENT } from "../../../test/kit/controller/accountsHarness";
import { sleep, waitUntil } from "../../../test/kit/waits";
import { AccountController } from "./accountController";

const RECONCILE_MS = 20;
const COUNT = 40;

test("batches changes by pausing for five times the duration of a reconcile", async () => {
  const [kube, agents] = [new FakeKube(), new FakeAgents()];
  let reconciles = 0;
  const declared = new AccountController({
    kube,
    agents,
    settings: SAMPLE_CONTROLLER_SETTINGS,
    validators: { user: () => [], database: () => [] },
    now: () => new Date(),
    readCluster: async () => {
      reconciles += 1;
      await sleep(RECONCILE_MS);
      return buildSampleCluster();
    },
  });
  declared.clusterRegistry.update("retail/shop", {
    leader: SAMPLE_PRIMARY_AGENT,
    caBundle: "CA",
    host: "shop",
    port: 3306,
  });
  for (let at = 0; at < COUNT; at += 1) {
    const metadata = { name: `d${at}`, namespace: "retail", uid: `u${at}`, generation: 1, finalizers: [] };
    const spec = { cluster: "shop" };
    const object = { apiVersion: "porpoise.dev/v1", kind: "MySQLDatabase", metadata, spec };
    kube.put(object);
    declared.onChanged(object);
    await sleep(RECONCILE_MS / 2);
  }
  await waitUntil(
    "all databases to reach the agent",
    () => agents.desiredAccounts?.databases.length === COUNT,
    30_000,
  );
  // Without the pause there would be one reconcile for every second resource.
  expect(reconciles).toBeLessThanOrEqual(COUNT / 4);
  await declared.stop();
});
