/** Tests the controller and its probes while the API server or a watched namespace is unavailable. */
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { LABEL } from "../../../api/kinds/labels";
import { ClusterController } from "./controller";
import { checkControllerLiveness, checkControllerReadiness } from "../startup/health";
import { WatchHealthTracker } from "../../../lib/kube/watchHealth";
import type { KubeObject } from "../../../lib/kube/objects";
import type { MySQLOperation } from "../../../api/kinds/mysqloperation";
import { OPERATION_RECORD_KIND } from "../../operations/store";
import { NamespaceAccessTracker } from "../../../lib/kube/namespaceAccess";
import { CachedReconcileRunner } from "./cachedRun";
import { limitKubeToNamespaces } from "../../../lib/kube/scope";
import { FakeAgents, FakeKube, buildSampleCluster } from "../../../test/kit/controller/fakes";
import { createFakeControllerDependencies } from "../../../test/kit/controller/clusterHarness";
import { describeWatches } from "../../permissions";
import { createWatchCache, watchResource, type Watch } from "../../watching";
import {
  KubeError,
  WatchRejectedError,
  type KubeListPage,
  type KubeListQuery,
  type KubeWatchSource,
  type KubeWatchListener,
} from "../../../lib/kube/port";

const MINUTE = 60_000;
const NAMESPACES = ["retail", "lost"];

/** An API server that can deny access to namespaces, fail or hang. */
class FaultyApiServer extends FakeKube implements KubeWatchSource {
  readonly forbiddenNamespaces = new Set<string>();
  /** The kinds whose CRDs are not installed. */
  readonly missingKinds = new Set<string>();
  /** The HTTP status with which lists fail, or "hangs" if they never return. */
  listFailure: number | "hangs" | undefined;
  readonly requestedNamespaces: string[] = [];
  private readonly streams: {
    query: KubeListQuery;
    listener: KubeWatchListener;
    end: (error: Error) => void;
  }[] = [];

  override async list<T extends KubeObject>(query: KubeListQuery): Promise<T[]> {
    await this.injectFaults(query, `list ${query.kind}`);
    return super.list<T>(query);
  }

  async page(query: KubeListQuery): Promise<KubeListPage> {
    await this.injectFaults(query, `list ${query.kind}`);
    return { items: await super.list(query), resourceVersion: "1" };
  }

  async watch(query: KubeListQuery, _from: string, listener: KubeWatchListener): Promise<void> {
    this.requestedNamespaces.push(query.namespace ?? "");
    if (this.forbiddenNamespaces.has(query.namespace ?? ""))
      throw new WatchRejectedError(403, `watch ${query.kind}`);
    listener.onOpen();
    const bookmark = { apiVersion: "v1", kind: query.kind, metadata: { name: "", resourceVersion: "2" } };
    const timer = setInterval(() => listener.onEvent({ type: "BOOKMARK", object: bookmark }), MINUTE);
    try {
      await new Promise<void>((resolve, reject) => {
        this.streams.push({ query, listener, end: reject });
        listener.signal.addEventListener("abort", () => resolve());
      });
    } finally {
      clearInterval(timer);
    }
  }

  /** Stores an object and notifies the matching watches. */
  createAndNotify(object: KubeObject): void {
    this.put(object);
    const stored = this.all(object.kind).at(-1) ?? object;
    const { namespace, labels = {} } = object.metadata;
    for (const { query, listener } of this.streams) {
      const isSelected = (query.requiredLabels ?? []).every((label) => label in labels);
      if (isSelected && query.kind === object.kind && (query.namespace ?? namespace) === namespace)
        listener.onEvent({ type: "ADDED", object: stored });
    }
  }

  /** Open watches continue until they are cut, because permissions are checked only when a watch starts. */
  revokeAccess(namespace: string): void {
    this.forbiddenNamespaces.add(namespace);
  }

  cutWatches(namespace: string): void {
    this.streams
      .filter(({ query }) => query.namespace === namespace)
      .forEach(({ end }) => end(new Error("cut")));
  }

  private async injectFaults({ namespace = "", kind }: KubeListQuery, what: string): Promise<void> {
    this.requestedNamespaces.push(namespace);
    if (this.missingKinds.has(kind)) throw new KubeError(404, what, "not found");
    if (this.listFailure === "hangs") await new Promise(() => undefined);
    if (typeof this.listFailure === "number") throw new KubeError(this.listFailure, what, "trouble");
    if (this.forbiddenNamespaces.has(namespace)) throw new KubeError(403, what, "forbidden");
  }
}

let api: FaultyApiServer;
let stop: () => void;
beforeEach(() => {
  vi.useFakeTimers();
  api = new FaultyApiServer();
});
afterEach(() => {
  stop();
  vi.useRealTimers();
});

/** Starts a controller with watches, whose reconciles are only recorded. */
function startController(namespaces: readonly string[], extraWatches: readonly Watch[] = []) {
  const lines: { message: string; namespace?: string }[] = [];
  const line = (details: object, message: string) => void lines.push({ ...details, message });
  const log = { info: line, warn: line, error: line };
  const watchHealth = new WatchHealthTracker(() => Date.now());
  const namespaceAccess = new NamespaceAccessTracker(namespaces, log, () => Date.now());
  const ran: string[] = [];
  const operations: string[] = [];
  const cache = createWatchCache(api, {
    namespaces,
    namespaceAccess,
    log,
    watchHealth,
    enqueue: (key, urgency) => controller.enqueue(key, urgency),
    watches: [
      ...describeWatches().filter(({ isOwned, query }) => isOwned || query.kind === "MySQLCluster"),
      watchResource<MySQLOperation>(OPERATION_RECORD_KIND, ({ metadata }) => {
        operations.push(`${metadata.namespace}/${metadata.name}`);
      }),
      ...extraWatches,
    ],
  });
  const dependencies = createFakeControllerDependencies(
    limitKubeToNamespaces(api, namespaces, namespaceAccess),
    new FakeAgents(),
    () => Date.now(),
  );
  const run = async (_ports: object, key: string) => void ran.push(key);
  const controller = new ClusterController(dependencies, log, {
    cachedRuns: new CachedReconcileRunner(cache, run),
  });
  cache.start();
  controller.start();
  stop = () => {
    cache.stop();
    void controller.stop();
  };
  return {
    lines,
    ran,
    operations,
    cache,
    dead: () =>
      checkControllerLiveness({ watches: watchHealth.statuses(), resyncs: controller.resyncHealth }),
    unready: () => checkControllerReadiness(controller.hasResynced, controller.resyncHealth),
    refused: () => namespaceAccess.states.filter((one) => one.isDenied).map(({ namespace }) => namespace),
  };
}

const advance = (ms: number) => vi.advanceTimersByTimeAsync(ms);
const clusterIn = (namespace: string) => buildSampleCluster({}, { namespace });
const operationIn = (namespace: string): KubeObject => ({
  apiVersion: "porpoise.dev/v1",
  kind: "MySQLOperation",
  metadata: { name: "again", namespace },
});

describe("the controller", () => {
  test("stays live during an hour-long API server outage, and resumes afterwards", async () => {
    const { dead, unready, ran } = startController([]);
    await advance(MINUTE);
    api.put(clusterIn("retail"));
    for (const listFailure of [0, 503, 429]) {
      api.listFailure = listFailure;
      await advance(20 * MINUTE);
      expect(dead()).toEqual([]);
      expect(unready()).toEqual([]);
    }
    expect(ran).toEqual([]);
    api.listFailure = undefined;
    await advance(MINUTE);
    expect(ran).toContain("retail/shop");
    expect(dead()).toEqual([]);
  });

  test("is live but not ready if the API server is unavailable at startup", async () => {
    api.listFailure = 0;
    const { dead, unready } = startController([]);
    await advance(20 * MINUTE);
    expect(dead()).toEqual([]);
    expect(unready()).toEqual(["no resync has succeeded yet"]);
  });

  test("fails its liveness probe if resyncs keep failing although the API server responds", async () => {
    const { dead } = startController([]);
    await advance(MINUTE);
    api.listFailure = 422;
    await advance(4 * MINUTE);
    expect(dead()).toEqual([]);
    await advance(2 * MINUTE);
    expect(dead()).toEqual([expect.stringMatching(/^no resync has succeeded for 3\d\d s, although/)]);
  });

  test("fails its liveness probe if resyncs hang", async () => {
    api.listFailure = "hangs";
    const { dead } = startController([]);
    await advance(6 * MINUTE);
    expect(dead()).toEqual(["no resync has finished for 360 s"]);
  });

  test("is live but not ready without any permissions", async () => {
    NAMESPACES.forEach((namespace) => api.revokeAccess(namespace));
    const { dead, unready } = startController(NAMESPACES);
    await advance(20 * MINUTE);
    expect(dead()).toEqual([]);
    expect(unready()).toEqual([expect.stringContaining("403")]);
  });
});

test("watches the Secret of a MySQLUser although no cluster owns it", async () => {
  const noted: string[] = [];
  const note = ({ metadata: { name } }: KubeObject): void => void noted.push(name);
  const secrets = { apiVersion: "v1", kind: "Secret", requiredLabels: [LABEL.user], metadataOnly: true };
  startController([], [{ query: secrets, onChanged: note }]);
  await advance(MINUTE);
  const metadata = { name: "orders-api", namespace: "retail", labels: { [LABEL.user]: "orders-api" } };
  api.createAndNotify({ apiVersion: "v1", kind: "Secret", metadata });
  await advance(MINUTE);
  expect(noted).toEqual(["orders-api"]);
});

test("stays healthy when a CRD is not installed", async () => {
  api.missingKinds.add("MySQLRestore");
  const { dead, unready, cache, lines } = startController([]);
  await advance(20 * MINUTE);
  expect([dead(), unready()]).toEqual([[], []]);
  expect(cache.isNamespaceSynced("retail")).toBe(true);
  expect(lines.length).toBeLessThan(45); // Once in 30 to 60 seconds.
});

test("coalesces the EndpointSlice changes of a failover into one delayed reconcile", async () => {
  const { ran } = startController([]);
  await advance(MINUTE);
  const slice = (name: string, kind = "EndpointSlice"): KubeObject => ({
    apiVersion: "discovery.k8s.io/v1",
    kind,
    metadata: { name, namespace: "retail", labels: { [LABEL.cluster]: "shop" } },
  });
  api.createAndNotify(slice("shop-primary"));
  await advance(400);
  api.createAndNotify(slice("shop-replicas"));
  await advance(400);
  expect(ran).toEqual([]);
  await advance(300);
  expect(ran).toEqual(["retail/shop"]);
  api.createAndNotify({ ...slice("shop-0-0", "Pod"), apiVersion: "v1" });
  await advance(10);
  expect(ran).toEqual(["retail/shop", "retail/shop"]);
});

test("delays reconciles for two seconds after the primary's pod is deleted", async () => {
  const { ran } = startController([]);
  await advance(MINUTE);
  const pod = (role: string): KubeObject => ({
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      name: role,
      namespace: "retail",
      deletionTimestamp: "2026-12-26T20:00:00Z",
      labels: { [LABEL.cluster]: "shop", [LABEL.role]: role },
    },
  });
  for (const role of ["primary", "replica", "primary"]) {
    api.createAndNotify(pod(role));
    await advance(600);
  }
  expect(ran).toEqual([]);
  await advance(300);
  expect(ran).toEqual(["retail/shop"]);
  api.createAndNotify(pod("replica"));
  await advance(10);
  expect(ran).toHaveLength(2);
});

describe("with two watched namespaces", () => {
  test("manages one while the other does not exist, and the other once it appears", async () => {
    api.revokeAccess("lost");
    const { dead, unready, refused, ran, operations, lines, cache } = startController(NAMESPACES);
    await advance(MINUTE);
    api.createAndNotify(clusterIn("retail"));
    await advance(1_000);
    expect(ran).toContain("retail/shop");
    expect(cache.isNamespaceSynced("retail")).toBe(true);
    expect(cache.isNamespaceSynced("lost")).toBe(false);
    await advance(30 * MINUTE);
    expect([dead(), unready(), refused()]).toEqual([[], [], ["lost"]]);
    // Logged at 0, 5 and 15 minutes, regardless of the number of requests.
    expect(lines.filter(({ message }) => message.includes("skipping a namespace"))).toHaveLength(3);
    const before = api.requestedNamespaces.filter((namespace) => namespace === "lost").length;
    await advance(10 * MINUTE);
    const perMinute =
      (api.requestedNamespaces.filter((namespace) => namespace === "lost").length - before) / 10;
    // Seventeen watches each retry every 30 to 60 seconds, and the resync makes two lists.
    expect(perMinute).toBeLessThan(40);

    api.forbiddenNamespaces.clear();
    api.put(clusterIn("lost"));
    await advance(90_000);
    expect([dead(), refused()]).toEqual([[], []]);
    expect(lines.at(-1)).toMatchObject({ namespace: "lost", message: "access to the namespace is restored" });
    expect(cache.isNamespaceSynced("lost")).toBe(true);
    expect(ran).toContain("lost/shop");
    // Changes now arrive through the watch, without waiting for a resync.
    const seen = ran.length;
    api.createAndNotify(buildSampleCluster({}, { namespace: "lost", name: "web" }));
    api.createAndNotify(operationIn("lost"));
    await advance(1_000);
    expect(ran.slice(seen)).toContain("lost/web");
    expect(operations).toEqual(["lost/again"]);
  });

  test("stops trusting the cache of one that denies access, and keeps managing the other", async () => {
    const { dead, unready, refused, ran, cache } = startController(NAMESPACES);
    const pod = { name: "shop-0-0", labels: { [LABEL.cluster]: "shop" } };
    for (const namespace of NAMESPACES) {
      api.createAndNotify(clusterIn(namespace));
      api.createAndNotify({ apiVersion: "v1", kind: "Pod", metadata: { ...pod, namespace } });
    }
    await advance(MINUTE);
    expect([...new Set(ran)].sort()).toEqual(["lost/shop", "retail/shop"]);
    api.revokeAccess("lost");
    await advance(MINUTE);
    expect(refused()).toEqual(["lost"]);
    api.cutWatches("lost");
    await advance(1_000);
    expect([cache.isNamespaceSynced("lost"), cache.isNamespaceSynced("retail")]).toEqual([false, true]);
    ran.length = 0;
    await advance(20 * MINUTE);
    expect([dead(), unready()]).toEqual([[], []]);
    expect([...new Set(ran)]).toEqual(["retail/shop"]);
  });
});
