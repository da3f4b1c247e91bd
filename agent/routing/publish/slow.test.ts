/**
 * Publishing when the API server is slow or unreachable from the leader. Every second of delay is downtime.
 */
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { startPublishTarget } from "../../../test/samples/publishTargets";
import type { ClusterIntent } from "../../../api/wire/intent";
import type { PublishEndpointsRequest } from "../../../api/wire/publish";
import type { FakeApiServer } from "../../../test/samples/apiServer";
import { sampleLeaderState } from "../../../test/samples/raft";
import { createFakeRaftTopology } from "../../../test/samples/topology";
import { silentLog } from "../../runtime/log";
import type { EndpointPublishTarget } from "./target";
import { ConditionalSliceWriter, type EndpointPublishOutcome } from "./conditionalWrite";
import { createEndpointPublisher, type EndpointPublisher } from ".";

const self = { instance: "shop-0", pod: "shop-0-0", ip: "10.0.0.1" };
const TIMEOUT_MS = 250;

let api: FakeApiServer;
let target: EndpointPublishTarget;
let publisher: EndpointPublisher | undefined;

beforeEach(async () => {
  ({ api, target } = await startPublishTarget(TIMEOUT_MS));
});
afterEach(() => publisher?.close());

test("raises the timeout for a slow API server until the slice is written", async () => {
  api.delayMs = 3 * TIMEOUT_MS;
  const request: PublishEndpointsRequest = {
    service: "primary",
    term: 3,
    leader: "shop-0.a",
    endpoints: [self],
  };
  const writer = new ConditionalSliceWriter(target.slices);
  const results: string[] = [];
  while (results.length < 6 && results.at(-1) !== "written" && results.at(-1) !== "same")
    results.push((await writer.write(request)).result);
  expect(results[0]).toBe("unreachable");
  expect(results.at(-1)).toMatch(/written|same/);
  expect(api.slices.get("shop-primary")).toBeDefined();
});

test("does not duplicate an event that is retried after a timeout", async () => {
  const event = { type: "Warning", reason: "FailedOver", message: "shop-0 took over" } as const;
  await target.recordEvent(event, "a0");
  api.delayMs = 1.5 * TIMEOUT_MS;
  await expect(target.recordEvent(event, "a1")).rejects.toThrow();
  while (await target.recordEvent(event, "a1").catch(() => true));
  expect(api.requests.filter((line) => line === "POST events").length).toBeGreaterThan(2);
  expect(api.events.map(({ metadata }) => metadata.name)).toEqual(["shop.a0", "shop.a1"]);
});

/** Publishes, and waits until it is done. */
async function publish(publishViaPeer: (instance: string) => Promise<EndpointPublishOutcome>): Promise<void> {
  const state = sampleLeaderState();
  const published: string[] = [];
  const info = (_fields: object, text: string): void => void published.push(text);
  const now = (): number => performance.now();
  publisher = createEndpointPublisher({
    self,
    target,
    log: { ...silentLog, info },
    now,
    refreshIntervalMs: 60_000,
    topology: createFakeRaftTopology(() => state, { now }),
    intent: () =>
      ({ members: ["shop-0", "shop-1", "shop-2"].map((name) => ({ name })) }) as unknown as ClusterIntent,
    publishViaPeer,
  });
  publisher.publishPrimary(state.durable.term);
  await vi.waitFor(() => expect(published).toEqual(["published as primary"]), 10_000);
}
const never = new Promise<EndpointPublishOutcome>(() => undefined);

test("publishes through a peer that reaches the API server, without waiting for dead members", async () => {
  api.errorStatus = 0;
  await publish((instance) => (instance === "shop-1" ? never : Promise.resolve({ result: "written" })));
});

test("retries a failed write without waiting for a dead member's response", async () => {
  api.errorStatus = 503;
  const contactedPeers: string[] = [];
  await publish((instance) => {
    contactedPeers.push(instance);
    api.errorStatus = undefined;
    return instance === "shop-1" ? never : Promise.reject(new Error("no route"));
  });
  expect(api.slices.get("shop-primary")).toBeDefined();
  expect(contactedPeers).toEqual(["shop-1", "shop-2"]); // Each peer gets only one request.
});
