import { expect, test } from "vitest";
import { waitUntil } from "../../test/kit/waits";
import type { KubeObject } from "./objects";
import type { KubeListPage, KubeListQuery, KubeWatchSource, KubeWatchListener } from "./port";
import { WatchedListCache } from "./watchedLists";

const user = (namespace: string, name: string): KubeObject => ({
  apiVersion: "porpoise.dev/v1",
  kind: "MySQLUser",
  metadata: { name, namespace, resourceVersion: "1" },
});

/** Watches one kind in these namespaces. The namespace "deaf" rejects its watch. */
async function startWatching(namespaces: readonly string[], objects: readonly KubeObject[]) {
  const listeners: KubeWatchListener[] = [];
  const server: KubeWatchSource = {
    page: async ({ namespace }: KubeListQuery): Promise<KubeListPage> => ({
      items: objects.filter(({ metadata }) => namespace === undefined || metadata.namespace === namespace),
      resourceVersion: "10",
    }),
    watch: ({ namespace }, _from, listener) => {
      if (namespace === "deaf") return Promise.reject(new Error("refused"));
      listeners.push(listener);
      listener.onOpen();
      return new Promise(() => undefined);
    },
  };
  const failures: unknown[] = [];
  const query = { apiVersion: "porpoise.dev/v1", kind: "MySQLUser" };
  const lists = new WatchedListCache(server, [query], {
    namespaces,
    onError: (_query: KubeListQuery, error: unknown) => void failures.push(error),
  });
  expect(lists.list("MySQLUser", "retail")).toBeUndefined();
  lists.start();
  await waitUntil("the watches", () => listeners.length + failures.length >= (namespaces.length || 1), 5_000);
  const names = (kind: string, namespace?: string) =>
    lists.list(kind, namespace)?.map(({ metadata }) => metadata.name);
  return { names, listeners, stop: () => lists.stop() };
}

test("lists a watched kind by namespace or in full, and returns undefined for other kinds", async () => {
  const { names, listeners, stop } = await startWatching([], [user("retail", "a"), user("sales", "b")]);
  expect(names("MySQLUser", "retail")).toEqual(["a"]);
  expect(names("MySQLUser")).toEqual(["a", "b"]);
  expect(names("MySQLDatabase")).toBeUndefined();
  listeners[0]?.onEvent({ type: "ADDED", object: user("retail", "c") });
  expect(names("MySQLUser", "retail")).toEqual(["a", "c"]);
  stop();
});

test("returns undefined for a namespace that is not watched or whose watch is rejected", async () => {
  const { names, stop } = await startWatching(["retail", "deaf"], [user("retail", "a")]);
  expect(names("MySQLUser", "retail")).toEqual(["a"]);
  for (const namespace of ["deaf", "elsewhere", undefined])
    expect(names("MySQLUser", namespace)).toBeUndefined();
  stop();
});
