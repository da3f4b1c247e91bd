/** The controller and admission wait for an unavailable API server at startup, without restarting. */
import { afterEach, beforeEach, expect, test } from "vitest";
import { startModule, type Module } from "../../testkit/apiserver/module";
import { installCrds, startApiServer, type ApiServer } from "../../testkit/apiserver/start";
import { ChaosProxy } from "./proxy";

/** Longer than the 3 s after which Pepr makes its only attempt to read its store. */
const AWAY_MS = 10_000;

let api: ApiServer;
let proxy: ChaosProxy;
let porpoise: Module | undefined;

beforeEach(async () => {
  api = await startApiServer();
  await installCrds(api.kubeconfig);
  proxy = await ChaosProxy.start(api);
});

afterEach(async () => {
  await porpoise?.stop();
  proxy?.close();
  await api?.stop();
});

test.each([
  ["the controller", { controller: true }],
  ["admission", { webhooks: true }],
])("%s starts during an API server outage and serves without a restart", async (_which, parts) => {
  proxy.setAway(true);
  const back = setTimeout(() => proxy.setAway(false), AWAY_MS);
  // This returns once Pepr has read its store. Until then, Pepr's port responds with 404.
  porpoise = await startModule(api.kubeconfig, { ...parts, server: proxy.url });
  clearTimeout(back);
  expect(proxy.refused).toBeGreaterThan(0);
  expect((porpoise.controller ?? porpoise.admission)?.ended()).toBeUndefined();
});
