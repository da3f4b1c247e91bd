/** The controller and admission wait for an unavailable API server at startup, without restarting. */
import { afterEach, beforeEach, expect, test } from "vitest";
import { startOperatorProcesses, type OperatorProcesses } from "../kit/apiserver/module";
import { startApiServerWithCrds, type TestApiServer } from "../kit/apiserver/start";
import { ChaosProxy } from "./chaosProxy";

/** Longer than the 3 s after which Pepr makes its only attempt to read its store. */
const OUTAGE_MS = 10_000;

let api: TestApiServer;
let proxy: ChaosProxy;
let porpoise: OperatorProcesses | undefined;

beforeEach(async () => {
  api = await startApiServerWithCrds();
  proxy = await ChaosProxy.start(api);
});

afterEach(async () => {
  await porpoise?.stop();
  proxy?.close();
  await api?.stop();
});

test.each([
  ["the controller", { startsController: true }],
  ["admission", { startsWebhooks: true }],
])("%s starts during an API server outage and serves without a restart", async (_which, parts) => {
  proxy.setOffline(true);
  const back = setTimeout(() => proxy.setOffline(false), OUTAGE_MS);
  // This returns once Pepr has read its store. Until then, Pepr's port responds with 404.
  porpoise = await startOperatorProcesses(api.kubeconfig, { ...parts, serverUrl: proxy.url });
  clearTimeout(back);
  expect(proxy.refusedConnections).toBeGreaterThan(0);
  expect((porpoise.controller ?? porpoise.admission)?.getExitStatus()).toBeUndefined();
});
