import { describe, expect, test } from "vitest";
import {
  SERVER_UUID_A,
  RAFT_CLUSTER_ID,
  SAMPLE_NOW_MS,
  MEMBER_A,
  MEMBER_B,
  MEMBER_C,
  sampleLeaderState,
  sampleRaftState,
  listSentMessages,
  SAMPLE_RAFT_TUNING,
  summariseRaftActions,
  THREE_VOTER_CONFIG,
} from "../../../test/samples/raft";
import { applyEvent, deliverMessage, receiveHeartbeat } from "../../../test/samples/raftSteps";
import {
  createDurableRaftState,
  createInitialRaftState,
  step,
  type RaftEvent,
  type RaftState,
} from "./index";

describe("cluster bootstrap", () => {
  const emptyMember = (id: string): RaftState => ({
    ...createInitialRaftState(createDurableRaftState(id), SAMPLE_RAFT_TUNING),
    mysqld: "running",
    startedAt: SAMPLE_NOW_MS - 5_000,
  });
  const wanted = ["x-0", "x-1", "x-2"].map((name) => ({ name, role: "voter" as const }));
  const intent: Extract<RaftEvent, { type: "intent" }> = {
    type: "intent",
    clusterId: RAFT_CLUSTER_ID,
    formerClusterIds: [],
    members: wanted,
    initialised: false,
    tuning: SAMPLE_RAFT_TUNING,
  };
  const hello = (from: string, empty = true): RaftEvent => ({
    type: "message",
    message: { type: "hello", clusterId: RAFT_CLUSTER_ID, from, empty, dataless: false },
  });
  const applyEvents = (state: RaftState, ...events: RaftEvent[]) =>
    events.reduce(
      ([current, all], event) => {
        const [next, actions] = applyEvent(current, event);
        return [next, [...all, ...actions]] as const;
      },
      [state, []] as readonly [RaftState, readonly ReturnType<typeof step>[1][number][]],
    );

  test("the first voter bootstraps the cluster once all members are present and empty", () => {
    const [some] = applyEvents(emptyMember(MEMBER_A), intent, hello(MEMBER_B));
    expect(some.durable.config).toBeUndefined();
    const [all, actions] = applyEvents(some, hello(MEMBER_C));
    expect(all.durable).toMatchObject({
      clusterId: RAFT_CLUSTER_ID,
      config: { voters: [MEMBER_A, MEMBER_B, MEMBER_C], k: 1, term: 1, version: 1 },
    });
    expect(summariseRaftActions(actions)).toEqual([
      "persist",
      `send bootstrap ${MEMBER_B}`,
      `send bootstrap ${MEMBER_C}`,
    ]);
  });

  test("does not happen if a member has data, if the cluster was initialised, or on any member but the first", () => {
    expect(
      applyEvents(emptyMember(MEMBER_A), intent, hello(MEMBER_B), hello(MEMBER_C, false))[0].durable.config,
    ).toBeUndefined();
    expect(
      applyEvents(
        emptyMember(MEMBER_A),
        { ...intent, initialised: true },
        hello(MEMBER_B),
        hello(MEMBER_C),
      )[0].durable.config,
    ).toBeUndefined();
    expect(
      applyEvents(emptyMember(MEMBER_B), intent, hello(MEMBER_A), hello(MEMBER_C))[0].durable.config,
    ).toBeUndefined();
  });

  describe("from a backup", () => {
    const restored = (id: string, received = `${SERVER_UUID_A}:1-9`): RaftState => ({
      ...emptyMember(id),
      restored: true,
      received,
    });

    test("the first voter forms the cluster alone, because two empty voters could outvote it", () => {
      const [state, actions] = applyEvents(
        restored(MEMBER_A),
        { ...intent, restored: true },
        hello(MEMBER_B),
        hello(MEMBER_C),
      );
      expect(state.durable.config).toEqual({ term: 1, version: 1, voters: [MEMBER_A], witnesses: [], k: 0 });
      expect(summariseRaftActions(actions)).toContain("persist");
      // The other members have no configuration until the leader adds them.
      expect(
        applyEvents(
          emptyMember(MEMBER_B),
          { ...intent, restored: true },
          hello(MEMBER_A, false),
          hello(MEMBER_C),
        )[0].durable.config,
      ).toBe(undefined);
    });

    test("no cluster is formed if the restored data is missing", () =>
      expect(
        applyEvents(emptyMember(MEMBER_A), { ...intent, restored: true }, hello(MEMBER_B), hello(MEMBER_C))[0]
          .durable.config,
      ).toBeUndefined());

    test("no cluster is formed before mysqld runs, a second time, or with the backup's cluster ID", () => {
      const founded = (state: RaftState, more = {}) =>
        applyEvents(state, { ...intent, ...more })[0].durable.config;
      expect(founded({ ...restored(MEMBER_A), mysqld: "starting" })).toBeUndefined();
      expect(founded(restored(MEMBER_A), { initialised: true })).toBeUndefined();
      expect(founded(restored(MEMBER_A, `${SERVER_UUID_A}:1-9,${RAFT_CLUSTER_ID}:1-3`))).toBeUndefined();
    });
  });

  test("a voter that missed the bootstrap message receives it in response to its hello", () => {
    const [founder] = applyEvents(emptyMember(MEMBER_A), intent, hello(MEMBER_B), hello(MEMBER_C));
    const [, actions] = applyEvent(founder, hello(MEMBER_B));
    const [joined] = applyEvents(emptyMember(MEMBER_B), intent, {
      type: "message",
      message: listSentMessages(actions)[0] as never,
    });
    expect(joined.durable.config?.voters).toEqual([MEMBER_A, MEMBER_B, MEMBER_C]);
  });

  test("a member with a wiped volume becomes a learner of the leader that receives its hello", () => {
    const [state] = applyEvent(sampleLeaderState(), hello("x-1.new"));
    expect(state.nonVoters).toEqual([{ id: "x-1.new", dataless: false }]);
    const [learner, actions] = receiveHeartbeat({
      ...emptyMember("x-1.new"),
      intent: { clusterId: RAFT_CLUSTER_ID, members: wanted, initialised: true },
    });
    expect(learner.durable.clusterId).toBe(RAFT_CLUSTER_ID);
    expect(listSentMessages(actions)).toMatchObject([
      { type: "heartbeatReply", abstain: false, receiving: 0 },
    ]);
  });

  test("messages from another cluster are ignored", () => {
    const state = sampleRaftState();
    expect(receiveHeartbeat(state, { clusterId: SERVER_UUID_A })).toEqual([state, []]);
  });
});

describe.each([
  { name: "a witness", witnesses: [MEMBER_C], state: { dataless: true } },
  { name: "a voter whose mysqld is down", witnesses: [], state: { mysqld: "down" as const } },
])("a voter has missed the addition of $name", ({ witnesses, state }) => {
  const before = { ...THREE_VOTER_CONFIG, voters: [MEMBER_A, MEMBER_B] };
  const after = { ...THREE_VOTER_CONFIG, version: before.version + 1, witnesses };
  const voter = sampleRaftState({ durable: { config: before } });
  const added = sampleRaftState({
    durable: { memberId: MEMBER_C, config: after },
    state: { ...state, deadlines: { election: SAMPLE_NOW_MS } },
  });
  const announce = () => listSentMessages(applyEvent(added, { type: "timer" })[1])[0] as never;

  test("it learns of the addition after the leader is lost", () => {
    expect(deliverMessage(voter, announce())[0].durable.config).toEqual(after);
  });

  test("it leaves the matter to a leader that is alive", () => {
    const [following] = receiveHeartbeat(voter, { config: before });
    expect(deliverMessage(following, announce())[0].durable.config).toEqual(before);
  });
});
