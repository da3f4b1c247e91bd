/**
 * The leader repairs its slices after they are deleted or changed, or after etcd is restored from a backup.
 */
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { createFakePublishTarget } from "../../../test/samples/publishTargets";
import type { ClusterIntent } from "../../../api/wire/intent";
import type { PublishEndpointsRequest } from "../../../api/wire/publish";
import { MEMBER_A, MEMBER_B, sampleLeaderState, samplePeerState } from "../../../test/samples/raft";
import { createFakeRaftTopology } from "../../../test/samples/topology";
import { silentLog } from "../../runtime/log";
import type { StoredEndpointSlice } from "./conditionalWrite";
import { createEndpointPublisher, type EndpointPublisher } from "./publisher";

const self = { instance: "x-0", pod: "x-0-0", ip: "10.0.0.1" };
const REFRESH_INTERVAL_MS = 15_000;
const members = [
  { name: "x-0", role: "voter" },
  { name: "x-1", role: "voter" },
  { name: "x-eu-0", role: "learner", pool: "eu" },
];

let stored: Map<string, StoredEndpointSlice>;
let written: string[];
let desiredMembers: object[];
/** What the publisher has told the watcher of the primary Service. */
let reports: string[];
let publisher: EndpointPublisher;
/** Simulates a heartbeat response. */
let follow: () => void;

beforeEach(async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "setInterval", "clearInterval", "performance"] });
  [stored, written, reports, desiredMembers] = [new Map(), [], [], members];
  const target = createFakePublishTarget({
    read: (service) => Promise.resolve(stored.get(service)),
    write(request: PublishEndpointsRequest) {
      written.push(request.service);
      const { term, endpoints, clusterId } = request;
      const slice = { term, clusterId, version: String(written.length), ips: endpoints.map(({ ip }) => ip) };
      stored.set(request.service, slice);
      return Promise.resolve(slice);
    },
  });
  const state = sampleLeaderState({
    peers: Object.fromEntries(
      [MEMBER_A, MEMBER_B, "x-eu-0.e"].map((id, n) => {
        const health = { serving: true, lagMs: 0, address: `10.0.0.${n + 1}` };
        return [id, samplePeerState(id, { lastReplyAt: Infinity, health })];
      }),
    ),
  });
  const now = (): number => performance.now();
  publisher = createEndpointPublisher({
    self,
    target,
    log: silentLog,
    refreshIntervalMs: REFRESH_INTERVAL_MS,
    now,
    topology: createFakeRaftTopology(() => state, { now }),
    intent: () =>
      ({ members: desiredMembers, maxLagMs: 1_000, usePrimary: "never" }) as unknown as ClusterIntent,
    primaryService: {
      trackWrite: (write) => (reports.push("write"), write),
      recordRoutesHere: () => void reports.push("seen"),
    },
    publishViaPeer: () => Promise.reject(new Error("not expected")),
  });
  follow = () => publisher.onMemberChange();
  publisher.publishPrimary(state.durable.term);
  follow();
  await vi.advanceTimersByTimeAsync(2_000);
  follow();
  await vi.advanceTimersByTimeAsync(2_000);
  expect(written.splice(0).sort()).toEqual(["eu", "primary", "replicas"]);
});
afterEach(() => {
  publisher.close();
  vi.useRealTimers();
});

const awaitRefresh = (): Promise<unknown> => vi.advanceTimersByTimeAsync(REFRESH_INTERVAL_MS);
const getIps = (service: string): readonly string[] | undefined => stored.get(service)?.ips;

const changes: { name: string; change: (slice: StoredEndpointSlice) => StoredEndpointSlice | undefined }[] = [
  { name: "deleted", change: () => undefined },
  { name: "changed", change: (slice) => ({ ...slice, version: "90", ips: ["10.9.9.9"] }) },
  { name: "reverted to an earlier term", change: (slice) => ({ ...slice, version: "0", term: 1 }) },
];
describe.each(["primary", "replicas", "eu"])("the %s EndpointSlice", (service) => {
  test.each(changes)("is rewritten after it was $name", async ({ change }) => {
    const before = getIps(service);
    const found = change(stored.get(service) as StoredEndpointSlice);
    if (found) stored.set(service, found);
    else stored.delete(service);
    await awaitRefresh();
    follow(); // The desired endpoints are unchanged.
    await vi.advanceTimersByTimeAsync(6_000);
    expect(written).toEqual([service]);
    expect(getIps(service)).toEqual(before);
    await awaitRefresh();
    await awaitRefresh();
    expect(written).toEqual([service]);
  });
});

test("does not recreate the slice of a removed pool, which is deleted before the agents are notified", async () => {
  stored.delete("eu");
  await awaitRefresh();
  desiredMembers = members.slice(0, 2);
  follow();
  await awaitRefresh();
  await awaitRefresh();
  expect(written).not.toContain("eu");
});

test("does not overwrite the slice of a later leader", async () => {
  const theirs = { term: 99, version: "90", ips: ["10.0.0.2"] };
  stored.set("replicas", theirs);
  await awaitRefresh();
  await awaitRefresh();
  expect(getIps("replicas")).toEqual(theirs.ips);
  expect(written).toEqual([]);
});

test("the watcher of the primary Service learns of each write of that slice, and of each read that names this pod", async () => {
  expect(reports.splice(0)).toEqual(["write"]);
  await awaitRefresh();
  expect(reports.splice(0)).toEqual(["seen"]);
  publisher.publishBeforeSwitchover(99);
  expect(reports).toEqual(["write"]);
});
