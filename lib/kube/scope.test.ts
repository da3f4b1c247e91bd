import { expect, test } from "vitest";
import {
  mergeNamespaceLists,
  limitKubeToNamespaces,
  expandQueryToNamespaces,
  parseWatchedNamespaces,
} from "./scope";
import { KubeError, type KubeListQuery } from "./port";

test("watches all namespaces unless PORPOISE_NAMESPACES lists some", () => {
  expect(parseWatchedNamespaces({})).toEqual([]);
  expect(parseWatchedNamespaces({ PORPOISE_NAMESPACES: "retail, shop," })).toEqual(["retail", "shop"]);
});

test("expands an all-namespaces query to each watched namespace and leaves a namespaced query unchanged", () => {
  const query: KubeListQuery = { apiVersion: "v1", kind: "Pod" };
  expect(expandQueryToNamespaces(query, [])).toEqual([query]);
  expect(expandQueryToNamespaces(query, ["a", "b"])).toEqual([
    { ...query, namespace: "a" },
    { ...query, namespace: "b" },
  ]);
  expect(expandQueryToNamespaces({ ...query, namespace: "c" }, ["a"])).toEqual([
    { ...query, namespace: "c" },
  ]);
});

test("a limited client merges the watched namespaces' lists and delegates other methods", async () => {
  class StubClient {
    readonly listedNamespaces: (string | undefined)[] = [];
    list({ namespace }: KubeListQuery): Promise<never[]> {
      this.listedNamespaces.push(namespace);
      return Promise.resolve([{ metadata: { name: namespace ?? "all" } }] as never[]);
    }
    count(): number {
      return this.listedNamespaces.length;
    }
  }
  const limited = limitKubeToNamespaces(new StubClient(), ["a", "b"], {
    onDenied: () => undefined,
    onGranted: () => undefined,
  });
  const found = await limited.list({ apiVersion: "v1", kind: "Pod" });
  expect(found).toEqual([{ metadata: { name: "a" } }, { metadata: { name: "b" } }]);
  expect(limited.count()).toBe(2);
});

const succeeded = (...value: string[]) => ({ status: "fulfilled", value }) as const;
const failed = (status: number) =>
  ({ status: "rejected", reason: new KubeError(status, "list MySQLCluster", `HTTP ${status}`) }) as const;

const lists: readonly (readonly [
  string,
  Parameters<typeof mergeNamespaceLists<string>>[0],
  readonly string[] | RegExp,
])[] = [
  ["all succeed", [succeeded("x"), succeeded("y")], ["x", "y"]],
  ["one is forbidden", [failed(403), succeeded("y")], ["y"]],
  ["one is forbidden and the other is empty", [failed(403), succeeded()], []],
  ["all are forbidden", [failed(403), failed(403)], /HTTP 403/],
  ["one does not respond", [succeeded("x"), failed(0)], /HTTP 0/],
  ["a 503 takes precedence over a 403", [failed(403), failed(503)], /HTTP 503/],
  ["one is unauthorised", [succeeded("x"), failed(401)], /HTTP 401/],
];
test.each(lists)("merges lists across namespaces: %s", (_name, results, outcome) => {
  if (outcome instanceof RegExp) expect(() => mergeNamespaceLists(results)).toThrow(outcome);
  else expect(mergeNamespaceLists(results)).toEqual(outcome);
});

test("reports when a namespace denies a list and when it allows it again", async () => {
  const reported: string[] = [];
  const lost = new Set(["retail"]);
  const client = {
    list: async ({ namespace = "" }: KubeListQuery) => {
      if (lost.has(namespace)) throw new KubeError(403, "list Pod", "forbidden");
      return [{ metadata: { name: namespace } }] as never[];
    },
  };
  const limited = limitKubeToNamespaces(client, ["retail", "shop"], {
    onDenied: (namespace, action) => void reported.push(`${namespace} refused ${action}`),
    onGranted: (namespace, action) => void reported.push(`${namespace} granted ${action}`),
  });
  const pods = { apiVersion: "v1", kind: "Pod" };
  expect(await limited.list(pods)).toHaveLength(1);
  expect(reported.sort()).toEqual(["retail refused list Pod", "shop granted list Pod"]);
  lost.clear();
  expect(await limited.list(pods)).toHaveLength(2);
  expect(reported).toContain("retail granted list Pod");
  lost.add("retail");
  await expect(limited.list({ ...pods, namespace: "retail" })).rejects.toThrow("forbidden");
});
