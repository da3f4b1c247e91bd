/**
 * When one tenant stores thousands of large objects, the controller's reads and memory stay bounded and other
 * tenants are unaffected.
 */
import { describe, expect, test } from "vitest";
import { LABEL } from "../../api/kinds/labels";
import { KubeObjectCache, type WatchedKubeKind } from "./cache";
import { KubeInformer } from "./informer";
import { readAllPages, readPageWithinSizeLimit, ListTooLargeError } from "./lists";
import { SecretRedactor } from "./log";
import type { KubeObject, Secret } from "./objects";
import { readClusterSecrets } from "../../capabilities/core/cluster/secrets/secrets";
import { FakeKube, buildSampleCluster } from "../../test/kit/controller/fakes";
import { trimToOperationSummary, withoutThirdPartyMetadata } from "./trim";
import type { KubeListPage, KubeListQuery, KubePageRequest, KubeWatchSource } from "./port";

const object = (namespace: string, name: string, size = 0, kind = "Pod"): KubeObject =>
  ({
    apiVersion: "v1",
    kind,
    metadata: { name, namespace, resourceVersion: "1", labels: { [LABEL.cluster]: "shop" } },
    data: "x".repeat(size),
  }) as KubeObject;

/** A fake API server that serves these objects and fails on responses above a size limit. */
class Server implements KubeWatchSource {
  readonly pageRequests: KubePageRequest[] = [];
  constructor(
    private readonly objects: readonly KubeObject[],
    private readonly maxPageBytes = Infinity,
  ) {}

  page(query: KubeListQuery, part: KubePageRequest): Promise<KubeListPage> {
    const all = this.objects.filter(({ kind }) => kind === query.kind);
    const read = async ({ limit, continueToken = "0" }: KubePageRequest): Promise<KubeListPage> => {
      this.pageRequests.push({ limit, continueToken });
      const from = Number(continueToken);
      const items = all.slice(from, from + limit);
      const bytes = JSON.stringify(items).length;
      if (bytes > this.maxPageBytes) throw new Error("too long");
      const more = from + limit < all.length && { continueToken: String(from + limit) };
      return { items, bytes, resourceVersion: "9", ...more };
    };
    return readPageWithinSizeLimit(read, part, (error) => (error as Error).message === "too long");
  }

  async watch(...[, , listener]: Parameters<KubeWatchSource["watch"]>): Promise<void> {
    listener.onOpen();
    await new Promise<void>((end) => listener.signal.addEventListener("abort", () => end()));
  }
}

async function runInformer(objects: readonly KubeObject[], maxPageBytes?: number) {
  const server = new Server(objects, maxPageBytes);
  const listed: string[] = [];
  const informer = new KubeInformer(
    server,
    { apiVersion: "v1", kind: "Pod" },
    {
      onChange: () => undefined,
      onError: (_query, error) => expect(error).toBeUndefined(),
      onInitialObject: ({ metadata }) => void listed.push(metadata.name),
    },
  );
  informer.start();
  for (let i = 0; i < 300 && !informer.synced; i++) await new Promise((next) => setTimeout(next, 10));
  informer.stop();
  return { server, informer, listed };
}

async function syncCache(server: Server, kinds: readonly WatchedKubeKind[] = []): Promise<KubeObjectCache> {
  const hooks = { onChange: () => undefined, onError: () => undefined };
  const cache = new KubeObjectCache(server, [], { hooks, kinds, notifyOnlyQueries: [] });
  cache.start();
  expect(await cache.whenSynced(2_000)).toBe(true);
  cache.stop();
  return cache;
}

const many = (count: number, size: number, namespace = "sales") =>
  Array.from({ length: count }, (_, i) => object(namespace, `p${i}`, size));

describe("a list", () => {
  test("is fetched in pages of 50, or smaller pages if those are too large", async () => {
    const small = await runInformer(many(120, 10));
    expect(small.server.pageRequests.map(({ limit }) => limit)).toEqual([50, 50, 50]);
    const large = await runInformer(many(30, 1_000), 5_000);
    expect(large.listed).toHaveLength(30);
    // Pages of 50 and 13 are too large. The size that worked is then reused.
    expect(large.server.pageRequests.slice(0, 5).map(({ limit }) => limit)).toEqual([50, 13, 4, 4, 4]);
  });

  test("has a size limit unless its objects are trimmed", async () => {
    const huge = many(60, 1_000_000);
    const read = (part: KubePageRequest) =>
      new Server(huge, 8_000_000).page({ kind: "Pod" } as KubeListQuery, part);
    await expect(readAllPages(read, {}, () => false)).rejects.toThrow(ListTooLargeError);
    expect(await readAllPages(read, { maxItems: 5 }, () => false)).toHaveLength(5);
    const trim = ({ apiVersion, kind, metadata }: KubeObject) => ({ apiVersion, kind, metadata });
    expect(await readAllPages(read, { trim }, () => false)).toHaveLength(60);
  });

  test("restarts when its continue token has expired", async () => {
    let expired = 1;
    const read = async ({ continueToken }: { continueToken?: string }): Promise<KubeListPage> => {
      if (continueToken !== undefined && expired-- > 0) throw new Error("expired");
      return {
        items: [object("a", continueToken ?? "first")],
        resourceVersion: "1",
        ...(continueToken === undefined && { continueToken: "rest" }),
      };
    };
    expect(await readAllPages(read, {}, () => true)).toHaveLength(2);
  });
});

describe("a namespace's cache", () => {
  test("falls back to the API server above its quota, without affecting other namespaces", async () => {
    const { informer } = await runInformer([...many(200, 90_000), object("retail", "shop-0-0", 10_000)]);
    expect(informer.size).toBe(201);
    expect(informer.get("sales", "p0")).toBeDefined();
    expect(informer.get("sales", "p199")).toBeUndefined();
    expect(informer.get("sales", "none")).toBeNull();
    expect(informer.listByCluster("sales", "shop")).toBeUndefined();
    expect(informer.listByCluster("retail", "shop")).toHaveLength(1);
  });

  test("keeps the name of an oversized object and still serves the others", async () => {
    const cluster = (name: string, size: number) => ({
      ...object("sales", name, size, "MySQLCluster"),
      apiVersion: "porpoise.dev/v1",
    });
    const cache = await syncCache(new Server([cluster("large", 200_000), cluster("shop", 10)]));
    const all = { apiVersion: "porpoise.dev/v1", kind: "MySQLCluster" };
    expect(cache.list(all)).toBeUndefined();
    const named = cache.list({ ...all, metadataOnly: true }) ?? [];
    expect(named.map(({ metadata }) => metadata.name)).toEqual(["large", "shop"]);
    expect(cache.get({ ...all, namespace: "sales", name: "shop" })).toBeDefined();
    expect(cache.get({ ...all, namespace: "sales", name: "none" })).toBeNull();
  });

  test("does not store an oversized object", async () => {
    const { informer } = await runInformer([object("sales", "large", 1_000_000)]);
    expect(informer.get("sales", "large")).toBeUndefined();
  });
});

const base64 = (value: string) => Buffer.from(value).toString("base64");
const secret = (
  name: string,
  value: string,
  { namespace = "retail", labels = true, version = "1" } = {},
): Secret => ({
  apiVersion: "v1",
  kind: "Secret",
  metadata: {
    name,
    namespace,
    resourceVersion: version,
    ...(labels && { labels: { [LABEL.cluster]: "shop" } }),
  },
  data: { password: base64(value) },
});

describe("Secrets", () => {
  const secretQuery = {
    apiVersion: "v1",
    kind: "Secret",
    namespace: "retail",
    labels: { [LABEL.cluster]: "shop" },
  };

  async function startCache(...secrets: readonly Secret[]) {
    const queries: KubeListQuery[] = [];
    const server = new Server(secrets);
    const page = server.page.bind(server);
    server.page = (query, part) => (queries.push(query), page(query, part));
    return { cache: await syncCache(server, [{ apiVersion: "v1", kind: "Secret" }]), queries };
  }

  test("are watched by metadata only, and cached from a read until they change", async () => {
    const app = secret("shop-app", "Tr0ub4dor");
    const { cache, queries } = await startCache(app);
    expect(queries.filter(({ kind }) => kind === "Secret").every((query) => query.metadataOnly)).toBe(true);
    expect(cache.list(secretQuery)).toBeUndefined();
    expect(cache.get({ ...secretQuery, name: "shop-app" })).toBeUndefined();
    cache.cacheSecret(app);
    expect(cache.list(secretQuery)).toEqual([app]);
    expect(cache.get({ ...secretQuery, name: "shop-app" })).toEqual(app);
    cache.cacheSecret(secret("shop-app", "another", { version: "2" }));
    expect(cache.list(secretQuery)).toBeUndefined();
  });

  test("are not fetched or cached merely because they have a cluster's label", async () => {
    const own = secret("shop-app", "Tr0ub4dor");
    const { cache } = await startCache(own, ...Array.from({ length: 300 }, (_, i) => secret(`a${i}`, "x")));
    cache.cacheSecret(own);
    cache.cacheSecret(secret("a1", "x"));
    expect(cache.list(secretQuery)).toEqual([own]);
    expect(cache.get({ ...secretQuery, name: "a1" })).toBeUndefined();
  });

  test("of a cluster are found among a thousand others with its label", async () => {
    const kube = new FakeKube();
    for (let i = 0; i < 1_000; i++) kube.put(secret(`a${i}`, "x"));
    kube.put(secret("shop-app", "own"));
    kube.put(secret("shop-root", "a person's", { labels: false }));
    const list = kube.list.bind(kube);
    kube.list = async (query) => (await list(query)).slice(0, query.maxItems) as never;
    const found = await readClusterSecrets(kube, buildSampleCluster());
    expect([...found.keys()]).toEqual(["shop-app"]);
  });

  test("in other namespaces cannot evict a password from log redaction", () => {
    const redactor = new SecretRedactor();
    redactor.addSecret(secret("shop-app", "Tr0ub4dor&3"));
    for (let i = 0; i < 30_000; i++)
      redactor.addSecret(secret(`a${i}`, `value-${i}`, { namespace: "sales" }));
    expect(redactor.redact("refused: Tr0ub4dor&3")).toBe("refused: [hidden]");
    expect(redactor.redact("refused: value-29999")).toBe("refused: [hidden]");
    redactor.addSecret(secret("shop-app", "changed-since"));
    expect(redactor.redact("Tr0ub4dor&3, changed-since")).toBe("[hidden], [hidden]");
  });
});

test("trimming keeps only Porpoise's annotations", () => {
  const annotations = { note: "x".repeat(200_000), "porpoise.dev/cluster-id": "id" };
  const { metadata, ...rest } = buildSampleCluster();
  const cluster = { ...rest, metadata: { ...metadata, annotations } };
  expect(withoutThirdPartyMetadata(cluster)).toEqual({
    ...rest,
    metadata: { ...metadata, annotations: { "porpoise.dev/cluster-id": "id" } },
  });
  const operation = {
    ...cluster,
    spec: { cluster: "shop", type: "stop", ttl: "7d", reconfigure: annotations },
  };
  expect(JSON.stringify(trimToOperationSummary(operation as KubeObject)).length).toBeLessThan(400);
});
