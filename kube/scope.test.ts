import { expect, test } from "vitest";
import { gathered, limitedTo, queriesIn, watchedNamespaces } from "./scope";
import { KubeError, type Query } from "./port";

test("watches all namespaces unless PORPOISE_NAMESPACES lists some", () => {
  expect(watchedNamespaces({})).toEqual([]);
  expect(watchedNamespaces({ PORPOISE_NAMESPACES: "retail, shop," })).toEqual(["retail", "shop"]);
});

test("expands an all-namespaces query to each watched namespace and leaves a namespaced query unchanged", () => {
  const query: Query = { apiVersion: "v1", kind: "Pod" };
  expect(queriesIn(query, [])).toEqual([query]);
  expect(queriesIn(query, ["a", "b"])).toEqual([
    { ...query, namespace: "a" },
    { ...query, namespace: "b" },
  ]);
  expect(queriesIn({ ...query, namespace: "c" }, ["a"])).toEqual([{ ...query, namespace: "c" }]);
});

test("a limited client merges the watched namespaces' lists and delegates other methods", async () => {
  class Door {
    readonly asked: (string | undefined)[] = [];
    list({ namespace }: Query): Promise<never[]> {
      this.asked.push(namespace);
      return Promise.resolve([{ metadata: { name: namespace ?? "all" } }] as never[]);
    }
    count(): number {
      return this.asked.length;
    }
  }
  const limited = limitedTo(new Door(), ["a", "b"], { refused: () => undefined, granted: () => undefined });
  const found = await limited.list({ apiVersion: "v1", kind: "Pod" });
  expect(found).toEqual([{ metadata: { name: "a" } }, { metadata: { name: "b" } }]);
  expect(limited.count()).toBe(2);
});

const answered = (...value: string[]) => ({ status: "fulfilled", value }) as const;
const failed = (status: number) =>
  ({ status: "rejected", reason: new KubeError(status, "list MySQLCluster", `HTTP ${status}`) }) as const;

const lists: readonly (readonly [
  string,
  Parameters<typeof gathered<string>>[0],
  readonly string[] | RegExp,
])[] = [
  ["all succeed", [answered("x"), answered("y")], ["x", "y"]],
  ["one is forbidden", [failed(403), answered("y")], ["y"]],
  ["one is forbidden and the other is empty", [failed(403), answered()], []],
  ["all are forbidden", [failed(403), failed(403)], /HTTP 403/],
  ["one does not respond", [answered("x"), failed(0)], /HTTP 0/],
  ["a 503 takes precedence over a 403", [failed(403), failed(503)], /HTTP 503/],
  ["one is unauthorised", [answered("x"), failed(401)], /HTTP 401/],
];
test.each(lists)("merges lists across namespaces: %s", (_name, answers, outcome) => {
  if (outcome instanceof RegExp) expect(() => gathered(answers)).toThrow(outcome);
  else expect(gathered(answers)).toEqual(outcome);
});

test("reports when a namespace denies a list and when it allows it again", async () => {
  const told: string[] = [];
  const lost = new Set(["retail"]);
  const door = {
    list: async ({ namespace = "" }: Query) => {
      if (lost.has(namespace)) throw new KubeError(403, "list Pod", "forbidden");
      return [{ metadata: { name: namespace } }] as never[];
    },
  };
  const limited = limitedTo(door, ["retail", "shop"], {
    refused: (namespace, what) => void told.push(`${namespace} refused ${what}`),
    granted: (namespace, what) => void told.push(`${namespace} granted ${what}`),
  });
  const pods = { apiVersion: "v1", kind: "Pod" };
  expect(await limited.list(pods)).toHaveLength(1);
  expect(told.sort()).toEqual(["retail refused list Pod", "shop granted list Pod"]);
  lost.clear();
  expect(await limited.list(pods)).toHaveLength(2);
  expect(told).toContain("retail granted list Pod");
  lost.add("retail");
  await expect(limited.list({ ...pods, namespace: "retail" })).rejects.toThrow("forbidden");
});
