import { expect, test } from "vitest";
import { LABEL } from "../../api/kinds/labels";
import { KubeInformer } from "./informer";
import type { KubeObject } from "./objects";
import {
  WatchRejectedError,
  type KubeListPage,
  type KubeWatchSource,
  type KubeWatchEvent,
  type KubeWatchListener,
} from "./port";

const pod = (name: string, version: number): KubeObject => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name, namespace: "n", resourceVersion: String(version), labels: { [LABEL.cluster]: "shop" } },
});

/** A fake API server whose lists and watches the test controls. */
class Server implements KubeWatchSource {
  items: KubeObject[] = [];
  listCount = 0;
  readonly watchedVersions: string[] = [];
  listener?: KubeWatchListener;
  private watchEnd: { resolve: () => void; reject: (error: Error) => void } | undefined;

  async page(): Promise<KubeListPage> {
    this.listCount += 1;
    return { items: this.items, resourceVersion: "10" };
  }

  watch(_query: object, from: string, listener: KubeWatchListener): Promise<void> {
    this.watchedVersions.push(from);
    this.listener = listener;
    listener.onOpen();
    return new Promise((resolve, reject) => (this.watchEnd = { resolve, reject }));
  }

  emit(type: KubeWatchEvent["type"], object: KubeObject): void {
    this.listener?.onEvent({ type, object });
  }

  closeWatch(): void {
    this.watchEnd?.resolve();
  }

  failWatch(error: Error): void {
    this.watchEnd?.reject(error);
  }
}

const until = async (condition: () => boolean) => {
  for (let tries = 0; !condition() && tries < 200; tries++) await new Promise((wake) => setTimeout(wake, 10));
  expect(condition()).toBe(true);
};

async function startInformer(items: KubeObject[]) {
  const server = new Server();
  server.items = items;
  const changed: string[] = [];
  const failed: unknown[] = [];
  const informer = new KubeInformer(
    server,
    { apiVersion: "v1", kind: "Pod" },
    {
      onChange: ({ metadata }) => void changed.push(metadata.name),
      onError: (_query, error) => void failed.push(error),
    },
  );
  informer.start();
  await until(() => informer.synced);
  return { server, informer, changed, failed };
}

const names = (objects: readonly KubeObject[]) => objects.map(({ metadata }) => metadata.name).sort();

test("an informer caches the initial list and applies watch events", async () => {
  const { server, informer, changed } = await startInformer([pod("a", 1), pod("b", 2)]);
  expect(changed).toEqual([]);
  server.emit("ADDED", pod("c", 11));
  server.emit("DELETED", pod("a", 12));
  server.emit("MODIFIED", pod("b", 13));
  expect(names(informer.listByCluster("n", "shop"))).toEqual(["b", "c"]);
  expect(informer.get("n", "b")?.metadata.resourceVersion).toBe("13");
  expect(changed).toEqual(["c", "a", "b"]);
  informer.stop();
});

test("an informer resumes a broken watch at the last version and is not synced meanwhile", async () => {
  const { server, informer, failed } = await startInformer([pod("a", 1)]);
  server.emit("BOOKMARK", { ...pod("", 20) });
  server.failWatch(new Error("cut"));
  await until(() => !informer.synced);
  await until(() => informer.synced);
  expect(server.watchedVersions).toEqual(["10", "20"]);
  expect(server.listCount).toBe(1);
  expect(failed).toHaveLength(1);
  informer.stop();
});

test("an informer stays synced while it reopens a watch that the server closed normally", async () => {
  const { server, informer, failed } = await startInformer([pod("a", 1)]);
  await new Promise((wake) => setTimeout(wake, 1_050));
  const seen: boolean[] = [];
  server.closeWatch();
  await until(() => seen.push(informer.synced) > 0 && server.watchedVersions.length === 2);
  expect(seen).not.toContain(false);
  expect(failed).toEqual([]);
  informer.stop();
});

test("an informer relists after a 410 and reports the changes that it missed", async () => {
  const { server, informer, changed } = await startInformer([pod("a", 1), pod("b", 2)]);
  server.items = [pod("b", 2), pod("c", 3)];
  server.failWatch(new WatchRejectedError(410, "watch Pod"));
  await until(() => server.listCount === 2 && informer.synced);
  expect(names(informer.all())).toEqual(["b", "c"]);
  expect(changed.sort()).toEqual(["a", "c"]);
  informer.stop();
});

test("an informer reindexes an object whose cluster label changes", async () => {
  const { server, informer } = await startInformer([pod("a", 1)]);
  const other = pod("a", 11);
  server.emit("MODIFIED", { ...other, metadata: { ...other.metadata, labels: { [LABEL.cluster]: "web" } } });
  expect(informer.listByCluster("n", "shop")).toEqual([]);
  expect(names(informer.listByCluster("n", "web"))).toEqual(["a"]);
  informer.stop();
});
