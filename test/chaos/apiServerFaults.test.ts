/**
 * Tests the controller against an API server that returns errors, responds slowly, drops watches and goes
 * down. The controller must converge, lose nothing and limit its request rate. Set OUTAGE_S to change the
 * length of the outage (default: 60), and SEED to inject different faults.
 */
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { API_VERSION, resourceNames } from "../../api/kinds/names";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import {
  buildNumberedCluster,
  isReadyAtCurrentGeneration,
  getNumberedClusterName,
  TestInstallation,
} from "../kit/apiserver/installation";
import { createSeededRandom } from "../kit/random";
import { sleep, waitUntil } from "../kit/waits";
import { ChaosProxy, type ProxiedRequest, type ApiRequestFault } from "./chaosProxy";

const CLUSTERS = 5;
const OUTAGE_MS = Number(process.env["OUTAGE_S"] || 60) * 1_000;
const NAMESPACE = "bench-0";
/** This timeout is generous: it detects a hang, not slowness. */
const CONVERGE_MS = 180_000;

let proxy: ChaosProxy;
let installation: TestInstallation;
let clusterIds: Map<string, string | undefined>;
let openWatchCount: number;

beforeAll(async () => {
  installation = await TestInstallation.start(CLUSTERS, {
    startProxy: async (api) => {
      proxy = await ChaosProxy.start(api);
      return proxy.url;
    },
  });
}, 180_000);

afterAll(async () => {
  await installation?.stop();
  proxy?.close();
});

beforeEach(() => {
  proxy.chooseFault = () => undefined;
  proxy.setOffline(false);
});

const ref = (index: number) => ({
  apiVersion: API_VERSION,
  kind: "MySQLCluster",
  namespace: NAMESPACE,
  name: getNumberedClusterName(index),
});
const patchClusterSpec = (index: number, spec: object) => installation.kube.patch(ref(index), { spec });
const readCluster = async (index: number) => (await installation.kube.get<MySQLCluster>(ref(index)))!;
const countObjects = async (kind: string, apiVersion: string, index: number) =>
  (
    await installation.kube.list({
      apiVersion,
      kind,
      namespace: NAMESPACE,
      labels: { "porpoise.dev/cluster": getNumberedClusterName(index) },
    })
  ).length;

const waitForAllReady = () =>
  waitUntil(
    "every cluster to be Ready at its current generation",
    async () => (await installation.listClusters()).filter(isReadyAtCurrentGeneration).length === CLUSTERS,
    CONVERGE_MS,
  );

test("creates clusters while one in eight API requests fails", async () => {
  const next = createSeededRandom(Number(process.env["SEED"] || 7));
  const faults: readonly ApiRequestFault[] = [
    { status: 409 },
    { status: 500 },
    { status: 429, retryAfterSeconds: 1 },
    { delayMs: 1_500 },
    { cut: true },
  ];
  proxy.chooseFault = ({ isFromController, isWatch }) => {
    if (!isFromController || isWatch || next() > 0.125) return undefined;
    return faults[Math.floor(next() * faults.length)];
  };
  for (let index = 0; index < CLUSTERS; index++) await installation.kube.create(buildNumberedCluster(index));
  await waitForAllReady();
  const faulted = proxy.requests.filter(({ fault }) => fault !== undefined);
  expect(faulted.length).toBeGreaterThan(CLUSTERS * 5);
  proxy.chooseFault = () => undefined;
  await waitForAllReady();
  openWatchCount = proxy.controllerWatchCount;
  expect(openWatchCount).toBeGreaterThan(10);
  clusterIds = new Map(
    (await installation.listClusters()).map((one) => [one.metadata.name, one.status?.clusterId]),
  );
  expect(new Set(clusterIds.values()).size).toBe(CLUSTERS);
  for (let index = 0; index < CLUSTERS; index++) {
    expect(await countObjects("StatefulSet", "apps/v1", index)).toBe(3);
    expect(await countObjects("Secret", "v1", index)).toBe(6);
  }
});

test("reopens dropped watches and sees a change made in the meantime", async () => {
  await sleep(2_000);
  const since = Date.now();
  // The periodic resync would also find the change, but not within this deadline.
  expect(proxy.dropWatches()).toBeGreaterThan(10);
  await patchClusterSpec(0, { instances: 5 });
  await waitUntil(
    "five StatefulSets",
    async () => (await countObjects("StatefulSet", "apps/v1", 0)) === 5,
    25_000,
  );
  await waitForAllReady();
  const opened = proxy.listControllerRequests(since).filter(({ isWatch }) => isWatch);
  expect(opened.length).toBeLessThan(60);
});

test("sends no request before the Retry-After delay has passed", async () => {
  const from = Date.now();
  proxy.chooseFault = ({ isFromController, isWatch }) =>
    isFromController && !isWatch && Date.now() < from + 6_000
      ? { status: 429, retryAfterSeconds: 3 }
      : undefined;
  for (let index = 0; index < CLUSTERS; index++)
    await patchClusterSpec(index, { failover: { electionTimeout: "3s" } });
  await sleep(6_000);
  const refused = proxy.listControllerRequests(from).filter(({ fault }) => fault !== undefined);
  expect(refused.length).toBeGreaterThan(0);
  // Concurrent requests are tried at most three times in six seconds. A busy loop would send hundreds.
  expect(refused.length).toBeLessThan(100);
  const first = refused[0].receivedAt;
  const early = refused.filter(({ receivedAt }) => receivedAt > first + 1_000 && receivedAt < first + 2_900);
  expect(early).toEqual([]);
  await waitForAllReady();
  proxy.chooseFault = () => undefined;
});

test("backs off during an API server outage and catches up afterwards", async () => {
  const pid = installation.operator.controller?.pid;
  const before = proxy.refusedConnections;
  proxy.setOffline(true);
  await patchClusterSpec(1, { failover: { electionTimeout: "4s" } });
  await patchClusterSpec(2, { instances: 5 });
  await installation.kube.delete({
    apiVersion: "v1",
    kind: "Service",
    namespace: NAMESPACE,
    name: resourceNames.replicasService(getNumberedClusterName(3)),
  });
  await sleep(OUTAGE_MS);
  expect((proxy.refusedConnections - before) / (OUTAGE_MS / 1_000)).toBeLessThan(20);
  expect((await readCluster(1)).status?.observedGeneration).not.toBe(
    (await readCluster(1)).metadata.generation,
  );
  proxy.setOffline(false);
  const back = Date.now();
  await waitForAllReady();
  await waitUntil(
    "the deleted Service to be recreated",
    async () => (await countObjects("Service", "v1", 3)) === 4,
  );
  expect(await countObjects("StatefulSet", "apps/v1", 2)).toBe(5);
  expect(installation.operator.controller?.getExitStatus()).toBeUndefined();
  expect(installation.operator.controller?.pid).toBe(pid);
  // Failed reconciles are retried within a minute, or by the next resync, which visits every cluster within
  // 24 s.
  const isSweep = ({ path }: ProxiedRequest): boolean =>
    path.startsWith(`/apis/${API_VERSION}/mysqlclusters?`);
  await waitUntil("the next resync", async () => proxy.listControllerRequests(back).some(isSweep));
  await sleep(25_000);
});

test("becomes idle after the faults, with no object lost or duplicated", async () => {
  // The controller bypasses its cache until the last watch has reconnected, up to 15 s after an outage.
  await waitUntil("every watch to reconnect", async () => proxy.controllerWatchCount >= openWatchCount);
  await sleep(6_000);
  const since = Date.now();
  await sleep(10_000);
  // Each cluster writes its constantly changing status values every five minutes, so one write may fall into
  // these ten seconds, but never two.
  const requests = proxy.listControllerRequests(since);
  const calls = requests.map(({ method, path }) => `${method} ${path}`);
  const twice = calls.filter((call, index) => calls.indexOf(call) !== index);
  expect(
    twice,
    requests.map(({ receivedAt }, index) => `${receivedAt - since} ms: ${calls[index]}`).join("\n"),
  ).toEqual([]);
  const after = new Map(
    (await installation.listClusters()).map((one) => [one.metadata.name, one.status?.clusterId]),
  );
  expect(after).toEqual(clusterIds);
  for (const [index, sets] of [5, 3, 5, 3, 3].entries()) {
    expect(await countObjects("StatefulSet", "apps/v1", index)).toBe(sets);
    expect(await countObjects("Secret", "v1", index)).toBe(6);
    expect(await countObjects("Service", "v1", index)).toBe(4);
  }
});
