/**
 * Kubernetes guarantees no bookmark interval. If etcd reports progress every ten minutes, a watch of an
 * unchanged kind is idle for that long. That is not a failure, and the cache remains valid.
 */
import https from "node:https";
import type { AddressInfo } from "node:net";
import { afterAll, beforeAll, expect, test } from "vitest";
import { KubeInformer } from "../../../lib/kube/informer";
import { streamWatchEvents } from "../../../lib/kube/stream";
import { createTestCa } from "../../kit/certificates";
import { sleep } from "../../kit/waits";
import type { KubeListPage, KubeListQuery, KubeWatchSource, KubeWatchListener } from "../../../lib/kube/port";

/** Replaces the production value of 90 s. */
const SILENCE_MS = 1_200;

let server: https.Server;
let answers = true;
let options: https.RequestOptions;
let base: string;

beforeAll(async () => {
  const authority = await createTestCa();
  const { certificate: cert, key } = await authority.issue(["localhost"]);
  server = https.createServer({ cert, key }, (_request, response) => {
    if (answers) response.writeHead(200, { "content-type": "application/json" }).flushHeaders();
  });
  await new Promise<void>((up) => server.listen(0, "127.0.0.1", up));
  base = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  options = { ca: authority.certificate, servername: "localhost" };
});
afterAll(() => {
  server.closeAllConnections();
  server.close();
});

class IdleWatchSource implements KubeWatchSource {
  readonly resourceVersions: string[] = [];

  async page(): Promise<KubeListPage> {
    return { items: [], resourceVersion: "10" };
  }

  watch(_query: KubeListQuery, from: string, listener: KubeWatchListener): Promise<void> {
    this.resourceVersions.push(from);
    const stream = { action: "watch Pod", listener, idleTimeoutMs: SILENCE_MS };
    return streamWatchEvents(new URL("/pods?watch=true", base), options, stream);
  }
}

async function watchUntilReopened() {
  const quiet = new IdleWatchSource();
  const failed: string[] = [];
  const hooks = {
    onChange: () => undefined,
    onError: (_query: KubeListQuery, error: unknown) => void failed.push((error as Error).message),
  };
  const informer = new KubeInformer(quiet, { apiVersion: "v1", kind: "Pod" }, hooks);
  informer.start();
  const synced: boolean[] = [];
  for (let polls = 0; quiet.resourceVersions.length < 2 && polls < 750; polls += 1) {
    await sleep(20);
    if (synced.length > 0 || informer.synced) synced.push(informer.synced);
  }
  informer.stop();
  return { from: quiet.resourceVersions, failed, synced };
}

test("an idle watch is reopened from the same resource version", async () => {
  const { from, failed, synced } = await watchUntilReopened();
  expect(from.length).toBeGreaterThanOrEqual(2);
  expect(new Set(from)).toEqual(new Set(["10"]));
  expect(failed).toEqual([]);
  expect(synced).not.toContain(false);
});

test("a watch reports a server that accepts the connection but never responds", async () => {
  answers = false;
  const { failed } = await watchUntilReopened();
  expect(failed[0]).toMatch(/^watch Pod: no response within /);
});
