/** Runs three agents against fake mysqlds and checks their actions and reports. */
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import {
  FAKE_GROUP_CLUSTER_ID,
  createFakeMemberClock,
  FakeGroupMember,
  FakeReplicationGroup,
} from "../../../test/samples/fakeGroup";
import { waitUntil } from "../../../test/kit/waits";
import type { ClusterIntent } from "../../../api/wire/intent";
import { MAX_GROUP_REPORT_AGE_MS } from "../core/reports";
import type { GroupMysqldPort } from "../mysqld/port";
import { silentLog } from "../../runtime/log";
import {
  buildRecordAfterDataSwap,
  INITIAL_HOST_BOOT_RECORD,
  createAgentStateRecord,
} from "../../store/record";
import { createGroupTopology } from "./topology";

const NAMES = ["shop-0", "shop-1", "shop-2"];
const NEXT = "1b5f8f3c-9f5e-4d5e-8a53-0c8a3b7d9f10";

let intent: ClusterIntent;
const all = new Map<string, FakeGroupMember>();
// Time is simulated, so that a busy machine cannot make an agent miss a deadline.
beforeEach(() => void vi.useFakeTimers().setTimerTickMode("nextTimerAsync"));
afterEach(() => {
  for (const played of all.values()) played.hasAgentExited = true;
  all.clear();
  vi.useRealTimers();
});

async function start(): Promise<FakeGroupMember[]> {
  const members = NAMES.map((name) => ({ name, role: "voter" as const }));
  intent = {
    epoch: 1,
    generation: 1,
    clusterId: FAKE_GROUP_CLUSTER_ID,
    formerClusterIds: [],
    members,
    initialised: false,
    timing: { heartbeatMs: 150, electionTimeoutMs: 1_000 },
    autoFailover: true,
    maxLagMs: 10_000,
    usePrimary: "fallback",
    onlineConfig: {},
  };
  const group = new FakeReplicationGroup();
  for (const name of NAMES) all.set(name, new FakeGroupMember(name, group));
  await Promise.all([...all.values()].map(startAgent));
  return [...all.values()];
}

/** Each member's persistent state, which survives an agent restart. */
const records = new Map<FakeGroupMember, ReturnType<typeof createAgentStateRecord>["durable"]>();
async function startAgent(played: FakeGroupMember): Promise<void> {
  const { name, port, events, publishedTerms } = played;
  const store = {
    durable: records.get(played) ?? createAgentStateRecord(name, "00000001").durable,
    isRestored: false,
    save(durable: typeof store.durable) {
      records.set(played, (store.durable = durable));
      return Promise.resolve();
    },
  };
  const topology = createGroupTopology({
    instance: name,
    store,
    mysqld: port as GroupMysqldPort,
    intent: () => intent,
    clock: createFakeMemberClock(played),
    log: silentLog,
    deletionGraceMs: () => Promise.resolve(played.graceMs),
    shutdownLeftMs: () => Infinity,
    peers: {
      sendByName: (to, message) => {
        const other = all.get(to);
        const body: unknown = JSON.parse(JSON.stringify(message));
        if (to === name || played.hasAgentExited || other?.hasAgentExited !== false) return;
        // Only messages from another cluster are rejected.
        expect(other.topology.receiveMessage(body, { address: name })?.status ?? 409).toBe(409);
      },
      recordSender: () => undefined,
    },
    topologyPublisher: {
      publishPrimary: (epoch) => void publishedTerms.push(epoch),
      publishBeforeSwitchover: () => undefined,
      announce: (event) => void events.push(event),
      getProxyDelayMs: () => 0,
      onMemberChange: () => undefined,
    },
    metricsRecorder: { recordMessage: () => undefined, recordAction: () => undefined },
    getMysqldAddress: (instance: string) => `${instance}:3306`,
    ip: name,
    node: `node-of-${name}`,
    podUid: `uid-of-${name}`,
    exit: () => Promise.resolve(void (played.hasAgentExited = true)),
    onFatalError: (error) => {
      throw error;
    },
  });
  played.topology = topology;
  await topology.start();
}

const findLeader = (members: readonly FakeGroupMember[]): FakeGroupMember | undefined =>
  members.find(({ topology, hasAgentExited }) => !hasAgentExited && topology.canCommit());
const isHealthy = (members: readonly FakeGroupMember[]) => () =>
  findLeader(members) !== undefined && members.every(({ topology }) => topology.isReady());
const isMultiPrimary = (member: FakeGroupMember): boolean => member.multiPrimarySettings !== undefined;

/** Returns the primary and the two secondaries of a healthy group. */
async function startHealthyGroup(): Promise<FakeGroupMember[]> {
  const members = await start();
  await waitUntil("the group is healthy", isHealthy(members));
  return members;
}

test("empty members bootstrap one group with one leader", async () => {
  const members = await startHealthyGroup();
  expect(members.flatMap(({ commands }) => commands).sort()).toEqual(["found", "join", "join"]);
  const [first] = members;
  expect(first?.topology.member()).toMatchObject({ role: "primary", leadership: "open", epoch: 2 });
  expect(first?.publishedTerms.at(-1)).toBe(2);
  expect(first?.events[0]).toMatchObject({ reason: "PrimaryElected" });
  expect(first?.topology.history().lastFailover).toMatchObject({
    to: "shop-0.00000001",
    reason: "bootstrap",
  });
  await waitUntil("all members know the epoch", () =>
    members.every(({ topology }) => topology.member().epoch === 2),
  );
  expect(members[1]?.topology.report().phase).toBe("in the group with primary shop-0");
});

test("a crashed group primary is replaced, rejoins, and becomes primary again on request", async () => {
  const members = await startHealthyGroup();
  const [first, second] = members;
  first?.crash();
  await waitUntil("another member is the leader", () => findLeader(members) === second);
  expect(second?.topology.history().lastFailover).toMatchObject({ reason: "leader-silent", term: 3 });
  await waitUntil("all members have rejoined", isHealthy(members));
  expect(second?.topology.selectSwitchoverTarget("shop-0")).toEqual({ to: "shop-0" });
  second?.topology.startSwitchover({ to: "shop-0", reason: "requested by a test" });
  await waitUntil("shop-0 is the leader", () => findLeader(members) === first);
  expect(first?.topology.history().lastFailover?.reason).toBe("transfer");
  expect(first?.commands.filter((order) => order === "found")).toHaveLength(1);
});

test("a primary reopens in the same epoch if MySQL rejects the switchover after it has closed", async () => {
  const members = await startHealthyGroup();
  const primary = findLeader(members)!;
  await new Promise<void>((closed) => {
    primary.port.switchPrimary = () => {
      primary.offline = true;
      closed();
      return Promise.reject(new Error("a member is joining"));
    };
    primary.topology.startSwitchover({ reason: "requested by a test" });
  });
  await waitUntil("the primary has reopened", () => !primary.offline);
  expect(primary.topology.member()).toMatchObject({ leadership: "open", epoch: 2 });
});

test("an expelled primary closes because of its peers' reports, even if its mysqld has not noticed", async () => {
  const members = await startHealthyGroup();
  const [first, ...others] = members;
  first?.freeze();
  await waitUntil("another member is the leader", () => findLeader(others) !== undefined);
  expect(first?.topology.canCommit()).toBe(false);
  await waitUntil("shop-0 is closed", () => first?.offline === true);
  expect(first?.topology.member().role).toBe("replica");
});

test("after all members crash, the one with the most transactions bootstraps the group and the others join", async () => {
  const members = await startHealthyGroup();
  intent = { ...intent, initialised: true };
  const [, , third] = members;
  for (const member of members) member.crash();
  if (third) third.transactionCount += 1;
  await waitUntil("shop-2 is the leader", () => findLeader(members) === third);
  await waitUntil("all members have rejoined", isHealthy(members));
  expect(third?.commands).toEqual(["join", "found"]);
});

test("a group that fails during a scale-in bootstraps with the votes of the members being removed", async () => {
  const members = await startHealthyGroup();
  for (const member of members) member.crash();
  intent = { ...intent, initialised: true, members: intent.members.slice(0, 1) };
  const [first] = members;
  await waitUntil("shop-0 has bootstrapped again", () => first?.commands.length === 2);
  await waitUntil("shop-0 is the leader", () => findLeader(members) === first);
  expect(first?.commands).toEqual(["found", "found"]);
});

test("a scale-in must be reverted if only a member that is being removed has the last commit", async () => {
  const members = await startHealthyGroup();
  for (const member of members) member.crash();
  members[2].transactionCount += 1;
  const original = { ...intent, initialised: true };
  intent = { ...original, members: intent.members.slice(0, 1) };
  const isAdvised = () => members[0].topology.report().phase.includes("restore the previous spec.instances");
  await waitUntil("shop-0 names the remedy", isAdvised);
  expect(findLeader(members)).toBeUndefined();
  intent = original;
  await waitUntil("shop-2 is the leader", () => findLeader(members) === members[2]);
});

test("a terminating primary switches over before it leaves the group", async () => {
  const members = await startHealthyGroup();
  const [first, ...others] = members;
  first?.topology.close();
  await waitUntil("the agent has exited", () => first?.hasAgentExited === true);
  await waitUntil("another member is the leader", () => findLeader(others) !== undefined);
  expect(findLeader(others)?.topology.history().lastFailover?.reason).toBe("transfer");
});

test("a removed member leaves the group and reports that it is no longer a voter", async () => {
  const members = await startHealthyGroup();
  intent = { ...intent, members: intent.members.slice(0, 2) };
  const voters = (): unknown[] =>
    members.map(({ topology }) => topology.member().configuration?.voters.length);
  await waitUntil("all members report two voters", () => voters().join() === "2,2,2");
  expect(members[0]?.topology.report().peers?.map(({ name }) => name)).toEqual(["shop-1"]);
});

test("restarting the agent leaves the group primary open in the same epoch", async () => {
  const members = await startHealthyGroup();
  const [first] = members;
  if (first) await startAgent(first);
  expect(first?.topology.member()).toMatchObject({ leadership: "open", epoch: 2 });
  expect(first?.offline).toBe(false);
});

test("after a replication password rotation, the members rejoin one at a time and the group has a leader", async () => {
  const members = await startHealthyGroup();
  for (const member of members) member.isPasswordOutdated = true;
  const isRotated = (): boolean => members.every(({ isPasswordOutdated }) => !isPasswordOutdated);
  await waitUntil("all members have the new password", isRotated);
  await waitUntil("all members have rejoined", isHealthy(members));
  expect(members.map(({ commands }) => commands)).toEqual([
    ["found", "join"],
    ["join", "join"],
    ["join", "join"],
  ]);
});

test("after quorum loss recovery, returning members discard their data and join under the new cluster ID", async () => {
  const members = await startHealthyGroup();
  intent = { ...intent, initialised: true };
  const [first, second, third] = members;
  for (const member of members) member.crash();
  for (const member of [second, third]) if (member) member.hasAgentExited = true;
  const { recovery } = first?.topology ?? {};
  const isRecoverable = (): boolean => recovery?.getSurvivorState().blocker === undefined;
  await waitUntil("shop-0 can be recovered", isRecoverable);
  const clusterId = NEXT;
  recovery?.becomeSoleMember(clusterId);
  await waitUntil("shop-0 is the leader", () => findLeader(members) === first);
  expect(first?.rejectsWrites).toBe(false);
  intent = { ...intent, clusterId, formerClusterIds: [FAKE_GROUP_CLUSTER_ID] };
  for (const member of [second, third])
    if (member) {
      member.hasAgentExited = false;
      await startAgent(member);
    }
  await waitUntil("all members have rejoined", isHealthy(members));
  expect(second?.topology.member()).toMatchObject({ clusterId, formerClusterIds: [FAKE_GROUP_CLUSTER_ID] });
  expect(second?.commands).toEqual(["join", "empty", "copy"]);
});

test("after an in-place restore, the old group never reopens and its members clone the restored data", async () => {
  const members = await startHealthyGroup();
  const [first, ...others] = members as [FakeGroupMember, ...FakeGroupMember[]];
  expect(first.topology.getSwapReadiness().blockedReason).toMatch(/has not closed to clients yet/);
  intent = { ...intent, initialised: true, stopped: true };
  await waitUntil("all members are closed", () => members.every(({ topology }) => topology.report().closed));
  const getReadiness = ({ topology }: FakeGroupMember) => topology.getSwapReadiness();
  await waitUntil("shop-0 has stepped down", () => getReadiness(first).blockedReason === undefined);
  expect(members.map((one) => getReadiness(one).wasLastLeader)).toEqual([true, false, false]);

  first.topology.close();
  await waitUntil("the agent has exited", () => first.hasAgentExited);
  const durable = records.get(first) ?? createAgentStateRecord("", "").durable;
  const restored = new FakeGroupMember(first.name, new FakeReplicationGroup());
  restored.transactionCount = 1;
  const swapped = buildRecordAfterDataSwap({ format: 1, durable, host: INITIAL_HOST_BOOT_RECORD }, NEXT);
  records.set(restored, swapped.durable);
  all.set(first.name, restored);
  await startAgent(restored);
  await waitUntil("the restored member waits for the commit", () =>
    restored.topology.report().phase.includes("the cluster is stopped"),
  );

  intent = { ...intent, stopped: false, clusterId: NEXT, formerClusterIds: [FAKE_GROUP_CLUSTER_ID] };
  await waitUntil("the old group has dissolved", () => first.group.members.length === 0);
  await waitUntil("the restored member accepts writes alone", () => acceptsWrites(restored));
  for (const other of others) other.group = restored.group;
  await waitUntil("all members have rejoined", isHealthy([restored, ...others]));
  for (const { commands, publishedTerms } of others)
    expect([commands, publishedTerms]).toEqual([["join", "empty", "copy"], []]);
});

test("multi-primary mode gives each member its own AUTO_INCREMENT offset, keeps one leader and can be reverted", async () => {
  const members = await startHealthyGroup();
  const [first, second] = members;
  const writers = (): readonly string[] => findLeader(members)?.topology.report().group?.writers ?? [];
  intent = { ...intent, initialised: true, writers: "all" };
  await waitUntil("three writers", () => writers().length === 3 && members.every(isMultiPrimary));
  expect(members.flatMap(({ commands }) => commands)).toEqual(["found", "join", "join"]);
  expect(members.map((one) => one.multiPrimarySettings?.autoIncrementOffset)).toEqual([1, 2, 3]);
  expect(first?.topology.member()).toMatchObject({ leadership: "open", epoch: 2 });
  expect(second?.topology.report().phase).toBe("in the group with primary shop-0, accepting writes");

  first?.crash();
  await waitUntil("shop-1 is the leader", () => findLeader(members) === second);
  const hasRejoined = (): boolean => isHealthy(members)() && writers().length === 3;
  await waitUntil("all members have rejoined", hasRejoined);
  expect(findLeader(members)).toBe(second);
  second?.topology.startSwitchover({ to: "shop-0", reason: "requested by a test" });
  await waitUntil("shop-0 is the leader", () => findLeader(members) === first);
  expect(first?.topology.history().lastFailover?.reason).toBe("transfer");

  intent = { ...intent, readOnly: true };
  await waitUntil("the others refuse writes", () =>
    members.slice(1).every(({ multiPrimarySettings }) => multiPrimarySettings?.readOnly),
  );
  intent = { ...intent, readOnly: false, writers: undefined };
  await waitUntil("one writer", () => !members.some(isMultiPrimary) && writers().join() === "shop-0");
});

test("a group keeps a single primary for as long as it replicates from another site", async () => {
  const members = await startHealthyGroup();
  const { port } = members[0];
  const site = { phase: "follows", epoch: 0 };
  const { observeGroup, snapshot } = port as GroupMysqldPort;
  let polls = 0;
  Object.assign(port, {
    snapshot: () => ({ ...snapshot(), site }),
    observeGroup(...args: Parameters<typeof observeGroup>) {
      polls += 1;
      return observeGroup(...args);
    },
  });
  intent = { ...intent, initialised: true, writers: "all" };
  await waitUntil("twenty polls", () => polls >= 20);
  expect(members.filter(isMultiPrimary).length).toBe(0);
  site.phase = "writes";
  await waitUntil("three writers", () => members.every(isMultiPrimary));
});

async function setLag(
  primary: FakeGroupMember,
  members: readonly FakeGroupMember[],
  lag: { readonly lagMs: number; readonly isApplierBlocked?: boolean },
): Promise<void> {
  for (const member of members) Object.assign(member, lag);
  const isKnown = ({ name }: FakeGroupMember): boolean =>
    primary.topology.readers().some(({ instance, lagMs }) => instance === name && lagMs === lag.lagMs);
  await waitUntil("the primary to know the lag", () => members.every(isKnown));
}

const waitForGroupTime = (member: FakeGroupMember, ms: number): Promise<void> =>
  new Promise((done) => createFakeMemberClock(member).runAfter(ms, done));

test("after a crash, only the elected member disconnects the reader that blocks its applier", async () => {
  const [first, second, third] = await startHealthyGroup();
  await setLag(first, [second, third], { lagMs: 6_000, isApplierBlocked: true });
  expect(second.topology.report().phase).toBe(
    "in the group with primary shop-0, 6.0 s behind; is waiting for a lock",
  );
  first.crash();
  await waitUntil("shop-1 is the leader", () => second.topology.canCommit());
  expect([second.disconnections, third.disconnections]).toEqual([1, 0]);
});

test("a member that has caught up is promoted without disconnecting its readers", async () => {
  const [first, second] = await startHealthyGroup();
  first.topology.startSwitchover({ to: "shop-1", reason: "requested by a test" });
  await waitUntil("shop-1 is the leader", () => second.topology.canCommit());
  expect(second.disconnections).toBe(0);
});

test("a switchover to a lagging member is refused with the reason", async () => {
  const [first, second, third] = await startHealthyGroup();
  await setLag(first, [second], { lagMs: 2_500 });
  expect(first.topology.selectSwitchoverTarget("shop-1")).toEqual({
    reason:
      "shop-1 has 2.5 s of replication lag, and writes would be blocked for as long (the limit is 2.0 s)",
  });
  expect(first.topology.selectSwitchoverTarget()).toEqual({ to: "shop-2" });
  expect(first.topology.selectSwitchoverTarget("shop-7")).toEqual({
    reason: "shop-7 is not online in the group",
  });
  await setLag(first, [third], { lagMs: 4_000 });
  expect(first.topology.selectSwitchoverTarget()).toEqual({
    reason: expect.stringMatching(/^shop-1 has 2.5 s .*; shop-2 has 4.0 s /) as string,
  });
});

test("a switchover is recorded as one even if the new primary needs a long time for its backlog", async () => {
  const [first, second, third] = await startHealthyGroup();
  await setLag(first, [second], { lagMs: 30_000 });
  await setLag(first, [third], { lagMs: 40_000 });
  first.topology.close();
  await waitUntil("shop-1 is applying its backlog", () => second.disconnections > 0);
  expect(second.topology.report().phase).toBe(
    "elected by the group; applying its backlog before it accepts clients, 30.0 s behind",
  );
  await waitForGroupTime(second, 20_000);
  second.lagMs = 0;
  await waitUntil("shop-1 is the leader", () => second.topology.canCommit());
  expect(second.topology.history().lastFailover?.reason).toBe("transfer");
});

test("a terminating primary keeps serving until a secondary has caught up, and switches over to it", async () => {
  const [first, second, third] = await startHealthyGroup();
  await setLag(first, [second, third], { lagMs: 30_000 });
  first.terminate(3_600_000);
  await waitForGroupTime(second, 5_000);
  expect(first.topology.member().leadership).toBe("open");
  expect(first.topology.report().phase).toMatch(/serving until another member has caught up/);
  third.lagMs = 0;
  await waitUntil("shop-2 is the leader", () => third.topology.canCommit());
  expect(third.topology.history().lastFailover?.reason).toBe("transfer");
});

test.each([
  { name: "it needs the rest of its grace period to shut down", graceMs: 63_000 },
  { name: "failover.drainDelay is zero", drainDelayMs: 0 },
  { name: "a client's lock prevents them from catching up", isApplierBlocked: true },
])(
  "a terminating primary stops waiting for its secondaries if $name",
  async ({ graceMs = 3_600_000, isApplierBlocked = false, drainDelayMs }) => {
    const [first, ...others] = await startHealthyGroup();
    await setLag(first, others, { lagMs: 30_000, isApplierBlocked });
    intent = { ...intent, drainDelayMs };
    first.terminate(graceMs);
    await waitUntil("the agent has exited", () => first.hasAgentExited);
  },
);

test("in multi-primary mode, a member whose backlog contains the row that names it disconnects its clients", async () => {
  const members = await startHealthyGroup();
  const [first, second, third] = members;
  intent = { ...intent, initialised: true, writers: "all" };
  await waitUntil("three writers", () => members.every(isMultiPrimary));
  const { leaderRow } = first.group;
  const { observeGroup } = second.port as GroupMysqldPort;
  second.port.observeGroup = async () => ({
    ...(await observeGroup()),
    ...(second.isApplierBlocked && { leaderRow }),
  });
  await setLag(first, [second], { lagMs: 1_500, isApplierBlocked: true });
  first.topology.startSwitchover({ to: "shop-1", reason: "requested by a test" });
  await waitUntil("shop-1 is the leader", () => second.topology.canCommit());
  expect([second.disconnections, third.disconnections]).toEqual([1, 0]);
});

test("a former primary rejoins the group but rejects clients while writers are routed to it", async () => {
  const members = await startHealthyGroup();
  const [first, second] = members;
  first.admission = "reject";
  first.crash();
  await waitUntil("shop-0 has rejoined", () => first.topology.report().phase.includes("primary shop-1"));
  await waitForGroupTime(second, 2_000);
  expect(first.offline).toBe(true);
  first.admission = "admit";
  await waitUntil("the group is healthy", isHealthy(members));
});

test("an open secondary closes once it knows that writers are routed to it", async () => {
  const [, second, third] = await startHealthyGroup();
  second.admission = "reject";
  third.admission = "unknown";
  await waitUntil("shop-1 is closed", () => second.offline);
  await waitForGroupTime(third, 1_000);
  expect([second.offline, third.offline]).toEqual([true, false]);
});

test.each([
  { writers: "all", offline: false },
  { writers: "one", offline: true },
] as const)(
  "with writers: $writers, a restarted member that the primary Service names has offline: $offline",
  async ({ writers, offline }) => {
    const members = await startHealthyGroup();
    const [, second] = members;
    intent = { ...intent, initialised: true, writers };
    await waitUntil("three writers", () => members.every(isMultiPrimary));
    second.admission = "reject";
    second.crash();
    await waitUntil("shop-1 has rejoined", () => second.topology.report().phase.includes("primary shop-0"));
    await waitForGroupTime(second, 2_000);
    await expect.poll(() => second.offline).toBe(offline);
  },
);

test("the members of a group learn each other's nodes and pod UIDs for the EndpointSlices", async () => {
  const [first] = await start();
  const listNodes = () => first?.topology.readers().map(({ node }) => node) ?? [];
  await waitUntil("the other members' reports", () => listNodes().length === 2);
  expect(listNodes().sort()).toEqual(["node-of-shop-1", "node-of-shop-2"]);
  expect(
    first?.topology
      .readers()
      .map(({ podUid }) => podUid)
      .sort(),
  ).toEqual(["uid-of-shop-1", "uid-of-shop-2"]);
});

test("a relay log delays a recovery until it has failed, and is discarded only by that recovery", async () => {
  const members = await startHealthyGroup();
  const survivor = all.get("shop-1")!;
  const { port, topology, commands } = survivor;
  const observe = port.observeGroup!;
  const fail = await new Promise<(errno: number) => void>((started) => {
    port.observeGroup = async () => ({ ...(await observe()), received: survivor.group.formatGtids(99) });
    port.applyBacklog = () => new Promise(started);
    port.discardBacklog = () => {
      commands.push("discard");
      return Promise.resolve(void (port.observeGroup = observe));
    };
    for (const member of members) member.hasAgentExited = member !== survivor;
    for (const member of members) member.crash();
  });
  expect(topology.recovery.getSurvivorState().blocker?.reason).toBe("shop-1 is still applying its relay log");

  await new Promise<void>((retried) => {
    port.applyBacklog = () => Promise.resolve(1594).finally(retried);
    fail(1594);
  });
  expect(topology.report().applierError).toBe("the applier failed with error 1594");
  expect(topology.recovery.getSurvivorState().blocker).toBeUndefined();
  expect(commands).toEqual(["join"]);

  topology.recovery.becomeSoleMember(NEXT);
  await waitUntil("the survivor is the leader", () => topology.canCommit());
  expect(commands).toEqual(["join", "discard", "found"]);
  expect(topology.report().applierError).toBeUndefined();
});

const waitForPhase = (member: FakeGroupMember, text: string): Promise<void> =>
  waitUntil(`the phase "${text}"`, () => member.topology.report().phase.includes(text));

test.each([
  ["primary", "full", 0],
  ["primary", "hung", 0],
  ["secondary", "full", 1],
] as const)("a group's %s with a %s disk stays out until the disk works", async (_, kind, index) => {
  const members = await startHealthyGroup();
  const victim = members[index];
  victim.diskFault = kind;
  await waitForPhase(victim, `its data volume is ${kind}; staying out of the group`);
  await waitUntil("the others to serve", isHealthy(members.filter((one) => one !== victim)));
  victim.diskFault = undefined;
  await waitUntil("the member to rejoin", isHealthy(members));
});

test("a group whose disks are all full keeps its members, and reports that it cannot commit", async () => {
  const members = await startHealthyGroup();
  for (const member of members) member.diskFault = "full";
  for (const member of members) await waitForPhase(member, "its data volume is full");
  expect(findLeader(members)).toBeUndefined();
  expect(members[0]?.group.members).toHaveLength(3);
  for (const member of members) member.diskFault = undefined;
  await waitUntil("the group is healthy", isHealthy(members));
});

test("a secondary accepts no writes in multi-primary mode until MySQL has made it writable", async () => {
  const [, late, prompt] = await startHealthyGroup();
  late.staysReadOnly = true;
  intent = { ...intent, writers: "all" };
  await waitUntil("the other secondary to accept writes", () => isMultiPrimary(prompt));
  expect(late).toMatchObject({ offline: false, multiPrimarySettings: undefined });
  late.staysReadOnly = false;
  await waitUntil("the late secondary to accept writes", () => isMultiPrimary(late));
});

test("a replaced group member is reported once, and can become the primary", async () => {
  const [first, second, lost] = await startHealthyGroup();
  lost.hasAgentExited = true;
  lost.crash();
  const successor = new FakeGroupMember(lost.name, lost.group, `new-${lost.uuid}`);
  all.set(successor.name, successor);
  records.set(successor, createAgentStateRecord(successor.name, "00000002").durable);
  await startAgent(successor);
  await waitUntil("the new member to join", isHealthy([first, second, successor]));
  await waitUntil("the old member's report to expire", () => first.topology.readers().length === 2);
  const { peers = [] } = first.topology.report();
  expect(peers.map(({ memberId }) => memberId).sort()).toEqual(["shop-1.00000001", "shop-2.00000002"]);
  await waitUntil("a target", () => "to" in first.topology.selectSwitchoverTarget(successor.name));
  first.topology.startSwitchover({ to: successor.name, reason: "a test" });
  await waitUntil("the switchover", () => successor.topology.canCommit());
});

const acceptsWrites = ({ offline, rejectsWrites }: FakeGroupMember): boolean => !offline && !rejectsWrites;

/** Terminates the member, and returns whether `other` was open for writes at the moment when it left. */
async function leaveAndObserve(member: FakeGroupMember, other: FakeGroupMember): Promise<boolean> {
  const { leave } = member.port as GroupMysqldPort;
  let wasWritable: boolean | undefined;
  member.port.leave = () => {
    wasWritable = acceptsWrites(other);
    return leave();
  };
  member.terminate(0);
  await waitUntil(`${member.name} to leave`, () => member.hasAgentExited && wasWritable !== undefined);
  return wasWritable === true;
}

test("the last member of three stops writes before the second leaves, and resumes when one returns", async () => {
  const [first, second, third] = await startHealthyGroup();
  expect(await leaveAndObserve(third, first)).toBe(true);
  expect(await leaveAndObserve(second, first)).toBe(false);
  await waitUntil("shop-0 to be alone", () => first.topology.report().quorum?.voters === 1);
  await waitUntil("shop-0 to serve reads", () => !first.offline);
  expect(first.rejectsWrites).toBe(true);
  expect(first.topology.report()).toMatchObject({
    phase: "primary in term 2, read-only until 2 of shop-0, shop-1, shop-2 are online in the group",
    group: { lacksMajority: true, writers: [] },
    quorum: { voters: 1, alive: 1, needed: 2 },
  });
  second.hasAgentExited = false;
  await startAgent(second);
  await waitUntil("shop-0 to accept writes", () => acceptsWrites(first));
});

test("a secondary disconnects its readers before it takes over without a majority", async () => {
  const [first, second, third] = await startHealthyGroup();
  await leaveAndObserve(third, first);
  const { switchPrimary } = first.port as GroupMysqldPort;
  const wasClosed = new Promise<boolean>((resolve) => {
    first.port.switchPrimary = (uuid) => {
      resolve(second.offline);
      return switchPrimary(uuid);
    };
  });
  first.terminate(0);
  expect(await wasClosed).toBe(true);
  await waitForPhase(second, "read-only until 2 of");
  expect(acceptsWrites(second)).toBe(false);
});

test("a member is killed instead of leaving a silent primary without a majority", async () => {
  const [first, second, third] = await startHealthyGroup();
  await leaveAndObserve(third, first);
  first.hasAgentExited = true;
  second.terminate(0);
  await waitUntil("the agent of shop-1 to exit", () => second.hasAgentExited);
  expect(second.isUp).toBe(false);
});

test("a new agent knows the established members, and resumes the writes that its predecessor stopped", async () => {
  const [first, second, third] = await startHealthyGroup();
  for (const member of [second, third]) await leaveAndObserve(member, first);
  await waitUntil("shop-0 to serve reads", () => !first.offline);
  const replaceAgent = async (): Promise<void> => {
    first.hasAgentExited = true;
    await waitForGroupTime(new FakeGroupMember("", first.group), 1_000);
    first.hasAgentExited = false;
    await startAgent(first);
  };
  await replaceAgent();
  await waitForPhase(first, "read-only until 2 of");
  const replaced = replaceAgent();
  intent = { ...intent, members: intent.members.slice(0, 1) };
  await replaced;
  await waitUntil("shop-0 to accept writes", () => acceptsWrites(first));
});

test("a removed member hears from the primary until it has left, and is new if it is added again at once", async () => {
  const [first, second, third] = await startHealthyGroup();
  const { members } = intent;
  const { leave, observeGroup } = second.port as GroupMysqldPort;
  const hearsPrimary = new Promise<boolean>((resolve) => {
    second.port.leave = async () => {
      const observation = await observeGroup();
      second.port.observeGroup = () => Promise.resolve(observation);
      await leave();
      resolve(second.topology.readers().some(({ instance }) => instance === first.name));
      await new Promise(() => undefined);
    };
  });
  intent = { ...intent, members: members.slice(0, 1) };
  expect(await hearsPrimary).toBe(true);
  await waitUntil("shop-2 to leave", () => !first.group.members.includes(third));
  intent = { ...intent, members: members.slice(0, 2) };
  await waitForGroupTime(first, 2_000);
  expect(acceptsWrites(first)).toBe(true);
});

test.each([2, 3])(
  "a group of two keeps accepting writes while a member restarts, with %i desired",
  async (desired) => {
    const [first, second, third] = await startHealthyGroup();
    const { members } = intent;
    intent = { ...intent, members: members.slice(0, 2) };
    await waitUntil("shop-2 to leave", () => !third.group.members.includes(third));
    third.hasAgentExited = true;
    // Until its last report expires, the others keep counting the members that it named.
    await waitForGroupTime(first, MAX_GROUP_REPORT_AGE_MS);
    intent = { ...intent, members: members.slice(0, desired) };
    expect(await leaveAndObserve(second, first)).toBe(true);
    await waitForGroupTime(first, 5_000);
    expect(acceptsWrites(first)).toBe(true);
  },
);
