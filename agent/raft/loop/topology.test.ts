/** Checks that inputs to the topology reach the core's event loop, and in the right order. */
import { expect, test } from "vitest";
import { RAFT_CLUSTER_ID } from "../../../test/samples/raft";
import type { ClusterIntent } from "../../../api/wire/intent";
import { silentLog } from "../../runtime/log";
import { createDurableRaftState } from "../core";
import type { DurableRaftState, RaftEvent } from "../core/types";
import { createRaftTopology, type RaftTopologyOptions } from "./topology";

const TIMING = { heartbeatMs: 150, electionTimeoutMs: 1_000 };
const flushEventLoop = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** Creates a member without a cluster, whose mysqld never completes an action. */
function member(intent?: ClusterIntent) {
  const calls: string[] = [];
  const delays: number[] = [];
  let listener: (event: RaftEvent) => void = () => undefined;
  const quiet = (): void => undefined;
  const mysql = {
    listen: (onEvent: typeof listener) => {
      listener = onEvent;
      calls.push("hears mysqld");
    },
    inspect: () => {
      calls.push("inspects");
      return Promise.resolve({ mysqld: "down", writable: false, unsafeData: false });
    },
    snapshot: () => ({}),
    setDelay: (delayMs: number) => void delays.push(delayMs),
    throttleCommits: quiet,
    setLeaderGtids: quiet,
    expectReceivers: quiet,
    start: (_term: number, { name }: { name: string }) => void calls.push(name),
    supersede: quiet,
    renewLease: quiet,
    setWatchdogArmed: () => Promise.resolve(),
  };
  const saved: DurableRaftState[] = [];
  const topology = createRaftTopology({
    instance: "x-0",
    dataless: false,
    store: {
      durable: createDurableRaftState("x-0.a"),
      isRestored: false,
      save: (durable) => Promise.resolve(void saved.push(durable)),
    },
    mysql: mysql as unknown as RaftTopologyOptions["mysql"],
    peers: {
      send: quiet,
      sendByName: quiet,
      recordSender: quiet,
      learnAddresses: quiet,
      probe: () => Promise.resolve("unreachable"),
    },
    topologyPublisher: {
      publishPrimary: quiet,
      publishBeforeSwitchover: quiet,
      announce: quiet,
      getProxyDelayMs: () => 0,
      onMemberChange: quiet,
    },
    drainGraceMs: () => Promise.resolve(0),
    deletionGraceMs: () => Promise.resolve(undefined),
    shutdownLeftMs: () => Infinity,
    gtidsReader: {
      readLocal: () => Promise.reject(new Error("not expected")),
      readPeer: () => Promise.reject(new Error("not expected")),
    },
    metricsRecorder: { recordMessage: quiet, recordAction: quiet },
    intent: () => intent,
    clock: { now: () => 1_000, random: () => 0.5, runAfter: () => quiet },
    log: silentLog,
    exit: () => Promise.resolve(),
    onFatalError: (error) => {
      throw error;
    },
  });
  return { topology, calls, delays };
}

test("the topology subscribes to mysqld's events and inspects mysqld before anything else", async () => {
  const { topology, calls } = member();
  await topology.start();
  await flushEventLoop();
  expect(calls.slice(0, 2)).toEqual(["hears mysqld", "inspects"]);
  expect(topology.report().phase).toBe("waiting for the initial configuration from the controller");
});

test("the intent sets a read replica's delay, and a message from another cluster is rejected", async () => {
  const members = [
    { name: "x-1", role: "voter" },
    { name: "x-0", role: "learner", delayMs: 60_000 },
  ];
  const intent = {
    clusterId: RAFT_CLUSTER_ID,
    formerClusterIds: [],
    members,
    initialised: true,
    timing: TIMING,
  };
  const { topology, delays } = member(intent as unknown as ClusterIntent);
  await topology.start();
  topology.applyIntent(intent as unknown as ClusterIntent);
  await flushEventLoop();
  expect(delays.at(-1)).toBe(60_000);
  expect(topology.report().delayMs).toBe(60_000);
  expect([topology.canCommit(), topology.isReady()]).toEqual([false, false]);
  const other = { type: "hello", clusterId: "other", from: "x-1.b", empty: true, dataless: false };
  expect(topology.receiveMessage(other, { address: "10.0.0.2" })).toMatchObject({ status: 409 });
  expect(
    topology.receiveMessage({ ...other, clusterId: RAFT_CLUSTER_ID }, { address: "10.0.0.2" }),
  ).toBeUndefined();
});
