/** A Service must not route to the address of a deleted pod, because any other pod may have reused it. */
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { KubeObject } from "../../../lib/kube/objects";
import { FakeKube, buildSamplePrimarySlice, buildSampleCluster } from "../../../test/kit/controller/fakes";
import { StaleEndpointRemover } from "./staleEndpointRemover";
import type { EndpointSlice } from "./staleEndpoint";
import type { KubeListQuery } from "../../../lib/kube/port";

const SHOP = "retail/shop";
const SLICE = "EndpointSlice retail/shop-primary";
const labels = { "porpoise.dev/cluster": "shop" };

let kube: FakeKube;
let remover: StaleEndpointRemover;
let logged: string[];
/** If set, the outdated objects that the cache returns. */
let staleCache: readonly KubeObject[] | undefined;
/** Whether the cache has all of the cluster's objects. */
let isCached: boolean;

interface PodState {
  readonly node?: string;
  readonly ip?: string;
  readonly phase?: string;
}

const pod = (name: string, { node = "node1", ip, phase = "Running" }: PodState): void =>
  kube.put({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name, namespace: "retail", labels },
    spec: { ...(node !== "" && { nodeName: node }) },
    status: { phase, ...(ip !== undefined && { podIP: ip, podIPs: [{ ip }] }) },
  });
const remove = (what: string): unknown => kube.objects.delete(what);
const ips = (what = SLICE) =>
  kube.find<EndpointSlice>(what)?.endpoints?.flatMap(({ addresses }) => addresses);

beforeEach(() => {
  vi.useFakeTimers();
  kube = new FakeKube();
  logged = [];
  staleCache = undefined;
  isCached = true;
  const log = (_details: object, message: string) => void logged.push(message);
  const list = ({ kind, namespace, labels: wanted = {} }: KubeListQuery) =>
    (staleCache ?? [...kube.objects.values()]).filter(
      ({ kind: own, metadata }) =>
        own === kind &&
        (namespace === undefined || metadata.namespace === namespace) &&
        Object.entries(wanted).every(([key, value]) => metadata.labels?.[key] === value),
    );
  remover = new StaleEndpointRemover({
    cache: { list: (query) => (isCached ? list(query) : undefined) },
    kube,
    log: { info: log, warn: log, error: log },
  });
  kube.put(buildSampleCluster());
  pod("shop-0-0", { ip: "10.0.0.1" });
  kube.put(buildSamplePrimarySlice("10.0.0.1"));
});
afterEach(() => {
  remover.stop();
  vi.useRealTimers();
});

/** Simulates a watch event for the cluster, then advances the clock. */
async function notifyAndWait(ms: number): Promise<void> {
  void remover.checkCluster(SHOP);
  await vi.advanceTimersByTimeAsync(ms);
}

test("keeps the endpoint of a running pod, ready or not, without any API request", async () => {
  pod("shop-0-0", { ip: "10.0.0.1", phase: "Running" });
  const get = vi.spyOn(kube, "get");
  await notifyAndWait(60_000);
  expect(ips()).toEqual(["10.0.0.1"]);
  expect(get).not.toHaveBeenCalled();
});

test.each<{ name: string; changePod: () => unknown; afterMs: number }>([
  { name: "is deleted", changePod: () => remove("Pod retail/shop-0-0"), afterMs: 3_000 },
  {
    name: "has terminated",
    changePod: () => pod("shop-0-0", { ip: "10.0.0.1", phase: "Failed" }),
    afterMs: 3_000,
  },
  {
    name: "is unscheduled",
    changePod: () => pod("shop-0-0", { node: "", phase: "Pending" }),
    afterMs: 3_000,
  },
  { name: "has another address", changePod: () => pod("shop-0-0", { ip: "10.0.0.7" }), afterMs: 10_000 },
])("removes the endpoint after $afterMs ms when its pod $name", async ({ changePod, afterMs }) => {
  changePod();
  await notifyAndWait(afterMs - 1);
  expect(ips()).toEqual(["10.0.0.1"]);
  await vi.advanceTimersByTimeAsync(1);
  expect(ips()).toEqual([]);
  expect(kube.find(SLICE)?.metadata.annotations).toEqual({ "porpoise.dev/term": "1" });
  expect(logged).toEqual(["removed stale endpoints from the Service"]);
});

test("a recreated pod without an address does not delay the removal", async () => {
  remove("Pod retail/shop-0-0");
  await notifyAndWait(1_000);
  pod("shop-0-0", { phase: "Pending" });
  await notifyAndWait(2_000);
  expect(ips()).toEqual([]);
});

test("does not patch the slice if a new leader publishes within the grace period", async () => {
  remove("Pod retail/shop-0-0");
  await notifyAndWait(2_000);
  pod("shop-1-0", { ip: "10.0.0.2" });
  kube.put(buildSamplePrimarySlice("10.0.0.2", "shop-1-0"));
  const patch = vi.spyOn(kube, "patch");
  await notifyAndWait(60_000);
  expect(ips()).toEqual(["10.0.0.2"]);
  expect(patch).not.toHaveBeenCalled();
});

test("does not overwrite a leader that publishes between the read and the patch", async () => {
  remove("Pod retail/shop-0-0");
  const get = kube.get.bind(kube);
  vi.spyOn(kube, "get").mockImplementation(async (ref) => {
    const found = await get(ref);
    if (ref.kind !== "Pod") return found;
    pod("shop-1-0", { ip: "10.0.0.2" });
    kube.put(buildSamplePrimarySlice("10.0.0.2", "shop-1-0"));
    return found;
  });
  await notifyAndWait(60_000);
  expect(ips()).toEqual(["10.0.0.2"]);
  expect(logged).toEqual([]);
});

test("confirms a stale endpoint with the API server before removing it", async () => {
  staleCache = [buildSamplePrimarySlice("10.0.0.1")];
  await notifyAndWait(60_000);
  expect(ips()).toEqual(["10.0.0.1"]);
});

test("removes only the stale endpoints of a slice", async () => {
  const slice = buildSamplePrimarySlice("10.0.0.1");
  const [first] = slice.endpoints;
  const targetRef = { kind: "Pod", name: "shop-1-0" };
  kube.update(slice, { endpoints: [first, { addresses: ["10.0.0.2"], targetRef }] });
  await notifyAndWait(3_000);
  expect(ips()).toEqual(["10.0.0.1"]);
});

test("ignores slices that Kubernetes manages through a selector", async () => {
  const { metadata, ...slice } = buildSamplePrimarySlice("10.0.0.9", "shop-9-0");
  const name = "shop-instances-x7k2p";
  kube.put({ ...slice, metadata: { ...metadata, name, annotations: {} } });
  await notifyAndWait(60_000);
  expect(ips(`EndpointSlice retail/${name}`)).toEqual(["10.0.0.9"]);
});

test("removes stale endpoints in a namespace that is too large for the cache", async () => {
  isCached = false;
  await notifyAndWait(3_000);
  expect(ips()).toEqual(["10.0.0.1"]);
  remove("Pod retail/shop-0-0");
  await notifyAndWait(3_000);
  expect(ips()).toEqual([]);
});

test("retries after an API server error", async () => {
  remove("Pod retail/shop-0-0");
  const patch = vi.spyOn(kube, "patch").mockRejectedValueOnce(new Error("no answer"));
  await notifyAndWait(3_000);
  expect(logged).toEqual(["failed to remove stale endpoints from the Service"]);
  await vi.advanceTimersByTimeAsync(5_000);
  expect(patch).toHaveBeenCalledTimes(2);
  expect(ips()).toEqual([]);
});
