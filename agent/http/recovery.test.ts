import { isWaitingForOthers } from "../raft/core";
import { buildSampleMemberStatus } from "../../test/kit/controller/fakes";
import { readFile } from "node:fs/promises";
import * as path from "node:path";
import { beforeEach, describe, expect, test } from "vitest";
import { createTemporaryDirectory } from "../../test/kit/temporaryDirectory";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { RECOVERY_PLAN_TTL_MS } from "../../api/wire/recovery";
import {
  MEMBER_A,
  MEMBER_B,
  MEMBER_C,
  THREE_VOTER_CONFIG,
  RAFT_CLUSTER_ID,
  sampleRaftState,
  SAMPLE_NOW_MS,
} from "../../test/samples/raft";
import { createFakeRaftTopology } from "../../test/samples/topology";
import { silentLog } from "../runtime/log";
import type { RaftEvent, RaftState } from "../raft/core/types";
import type { EndpointSliceStore, StoredEndpointSlice } from "../routing/publish/conditionalWrite";
import type { ClusterIntent } from "../../api/wire/intent";
import { QuorumRecoveryHandler } from "./recovery";
import { RecoveryCommitGuard } from "./recoveryCommit";

const OLD_INTENT = { clusterId: RAFT_CLUSTER_ID, formerClusterIds: [] } as unknown as ClusterIntent;
const MEMBERS = ["x-0", "x-1", "x-2"].map((name) => ({ name, role: "voter" as const }));

describe("recovery from quorum loss", () => {
  let directory: string;
  let state: RaftState;
  let posted: RaftEvent[];
  let statuses: Record<string, Partial<MemberStatus>>;
  let wallClockMs: number;
  let recovery: QuorumRecoveryHandler;
  let guard: RecoveryCommitGuard;
  let slice: StoredEndpointSlice | undefined;
  let api: "up" | "down" | "rejectsWrites" | "losesResponses";
  let readyPods: string[] | undefined;
  let onAdopted: () => void;
  const slices: EndpointSliceStore = {
    read: () => (api === "down" ? Promise.reject(new Error("timed out")) : Promise.resolve(slice)),
    async write({ term, clusterId, formerClusterIds }, version) {
      if (api === "down" || api === "rejectsWrites") throw new Error("timed out");
      if (version !== slice?.version) return "conflict";
      slice = { term, clusterId, formerClusterIds, version: `${version}+`, ips: [] };
      if (api === "losesResponses") throw new Error("timed out");
      return slice;
    },
  };
  const createGuard = () =>
    new RecoveryCommitGuard({
      slices,
      sliceName: "x-primary",
      getIds: () => state.durable,
      flushIds: () => Promise.resolve(),
    });
  const electAnotherPrimary = () =>
    void (slice = { term: 8, clusterId: RAFT_CLUSTER_ID, version: "2", ips: ["10.0.0.3"] });
  const records = async (): Promise<Record<string, unknown>[]> => {
    const text = await readFile(path.join(directory, "recoveries.jsonl"), "utf8").catch(() => "");
    const lines = text.split("\n").filter((line) => line !== "");
    return lines.map((line) => JSON.parse(line) as Record<string, unknown>);
  };

  beforeEach(() => {
    directory = createTemporaryDirectory();
    state = sampleRaftState({ durable: { receivedTerm: 7 } });
    posted = [];
    statuses = {};
    wallClockMs = 1_000;
    slice = { term: 7, clusterId: RAFT_CLUSTER_ID, version: "1", ips: ["10.0.0.2"] };
    api = "up";
    readyPods = [];
    onAdopted = () => undefined;
    guard = createGuard();
    const post = (event: RaftEvent): void => {
      posted.push(event);
      if (event.type !== "recover") return;
      const ids = { clusterId: event.clusterId, formerClusterIds: [RAFT_CLUSTER_ID] };
      state = { ...state, durable: { ...state.durable, ...ids } };
      onAdopted();
    };
    recovery = new QuorumRecoveryHandler({
      topology: {
        ...createFakeRaftTopology(() => state, { now: () => SAMPLE_NOW_MS, post }),
        busySince: () => undefined,
      },
      commitGuard: guard,
      isPodReady: (instance) =>
        readyPods ? Promise.resolve(readyPods.includes(instance)) : Promise.reject(new Error("HTTP 429")),
      getStoredClusterId: () => state.durable.clusterId,
      getOwnStatus: () => {
        const { memberId, clusterId, term, config: configuration } = state.durable;
        const deferred = isWaitingForOthers(state) && ({ mysqld: "down", waitsForOthers: true } as const);
        return buildSampleMemberStatus("x-0", { memberId, clusterId, term, configuration, ...deferred });
      },
      getIntent: () => ({ ...OLD_INTENT, members: MEMBERS }),
      fetchStatus: async (instance) => {
        const status = statuses[instance];
        if (status === undefined) throw new Error("no answer");
        return buildSampleMemberStatus(instance, status);
      },
      auditLogFile: path.join(directory, "recoveries.jsonl"),
      log: silentLog,
      wallClock: () => wallClockMs,
    });
  });

  const plan = async (): Promise<{ token: string; clusterId: string; mayBeLost: string }> => {
    const answer = await recovery.handle({ step: "plan" });
    if (!("token" in answer)) throw new Error(JSON.stringify(answer));
    return answer;
  };
  const execute = (token: string): ReturnType<QuorumRecoveryHandler["handle"]> =>
    recovery.handle({ step: "execute", token, acceptDataLoss: true });

  test("plans without changing anything, executes the plan once and logs both steps", async () => {
    const planned = await plan();
    expect(planned).toMatchObject({
      term: 7,
      lastTerm: 7,
      received: `${RAFT_CLUSTER_ID}:1-7`,
      reachable: [MEMBER_A],
    });
    expect(planned).toMatchObject({ missing: [MEMBER_B, MEMBER_C] });
    expect(planned.mayBeLost).toMatch(/exist only on x-1, x-2,.* Make sure that they have stopped/);
    expect(posted).toEqual([]);
    expect(await execute(planned.token)).toEqual({ clusterId: planned.clusterId });
    expect(posted).toEqual([{ type: "recover", clusterId: planned.clusterId }]);
    const logged = (await records()).map(({ step, token, mayBeLost }) => [step, token, mayBeLost]);
    expect(logged).toEqual(
      ["planned", "ordered", "done"].map((step) => [step, undefined, planned.mayBeLost]),
    );
    expect(await execute(planned.token)).toMatchObject({ status: 409 }); // A token is single-use.
  });

  test("is rejected while a majority is reachable, not counting instances with wiped volumes", async () => {
    statuses["x-1"] = { memberId: MEMBER_B, clusterId: RAFT_CLUSTER_ID, received: "" };
    expect(await recovery.handle({ step: "plan" })).toMatchObject({
      status: 409,
      reason: expect.stringMatching(/^a majority of voters is reachable \(x-0, x-1\)/),
    });
    statuses["x-1"] = { memberId: "x-1.new", received: "" };
    expect(await plan()).toMatchObject({ missing: [MEMBER_B, MEMBER_C] });
  });

  test("is rejected in favour of a member that has more transactions", async () => {
    const five = ["x-3.d", "x-4.e"];
    const voters = [...THREE_VOTER_CONFIG.voters, ...five];
    state = sampleRaftState({ durable: { config: { ...THREE_VOTER_CONFIG, voters, k: 2 } } });
    statuses["x-1"] = {
      name: "x-1",
      memberId: MEMBER_B,
      clusterId: RAFT_CLUSTER_ID,
      received: `${RAFT_CLUSTER_ID}:1-8`,
    };
    expect(await recovery.handle({ step: "plan" })).toMatchObject({
      status: 409,
      code: "NotPossible",
      reason: "x-1 has transactions that x-0 is missing: recover from x-1 instead",
    });
  });

  test.each<{ name: string; changedState: Parameters<typeof sampleRaftState>[0]; reason: RegExp }>([
    { name: "witness", changedState: { state: { dataless: true, mysqld: "down" } }, reason: /is a witness/ },
    { name: "mysqld down", changedState: { state: { mysqld: "down" } }, reason: /is not running/ },
    { name: "to be cloned", changedState: { durable: { cloning: true } }, reason: /has no usable data/ },
    {
      name: "diverged",
      changedState: { durable: { errantGtids: `${RAFT_CLUSTER_ID}:9` } },
      reason: /has diverged/,
    },
    {
      name: "no voter",
      changedState: { durable: { config: { ...THREE_VOTER_CONFIG, voters: [MEMBER_B, MEMBER_C] } } },
      reason: /is not a voter/,
    },
  ])("is rejected on an ineligible member: $name", async ({ changedState, reason }) => {
    state = sampleRaftState(changedState);
    expect(await recovery.handle({ step: "plan" })).toMatchObject({
      status: 409,
      reason: expect.stringMatching(reason),
    });
  });

  test("defers to a reachable former primary that has not reported its transactions", async () => {
    state = sampleRaftState({
      durable: {
        config: { ...THREE_VOTER_CONFIG, voters: [...THREE_VOTER_CONFIG.voters, "x-3.d", "x-4.e"], k: 2 },
      },
    });
    const reason =
      "x-1 may have more transactions but cannot report them while its mysqld is down: request a recovery plan there first";
    const x1 = { name: "x-1", memberId: MEMBER_B, clusterId: RAFT_CLUSTER_ID };
    statuses["x-1"] = { ...x1, mysqld: "down", waitsForOthers: true };
    expect(await recovery.handle({ step: "plan" })).toEqual({ status: 409, reason, code: "MysqldStarting" });
    statuses["x-1"] = { ...x1, mysqld: "starting" }; // Its mysqld may never finish starting.
    expect((await plan()).mayBeLost).toMatch(
      /^x-1 may have more transactions: wait until mysqld is running there\. Commits that/,
    );
    statuses["x-1"] = { ...x1, mysqld: "cloning" };
    expect((await plan()).mayBeLost).toMatch(/^Commits that/);
  });

  test("starts the mysqld of a waiting former primary, unless a majority is reachable", async () => {
    state = sampleRaftState({ state: { mysqld: "down" }, durable: { mayHaveTail: true } });
    statuses["x-1"] = { memberId: MEMBER_B, clusterId: RAFT_CLUSTER_ID };
    const reason = async (): Promise<unknown> => recovery.handle({ step: "plan" });
    expect(await reason()).toMatchObject({
      reason: expect.stringMatching(/^a majority of voters is reachable/),
    });
    expect(posted).toEqual([]);
    statuses = {};
    expect(await reason()).toEqual({
      status: 409,
      code: "MysqldStarting",
      reason:
        "mysqld is not running on x-0 (it is down): it was waiting for the other members and is now starting; request the recovery plan again when it runs",
    });
    expect(posted).toEqual([{ type: "recoveryPlanned" }]);
  });

  test.each(["starting", "rewinding"] as const)("reports a %s mysqld with a code", async (mysqld) => {
    state = sampleRaftState({ state: { mysqld } });
    expect(await recovery.handle({ step: "plan" })).toMatchObject({
      code: "MysqldStarting",
      reason: expect.stringContaining(`does not run (${mysqld})`),
    });
  });

  test("does nothing if the state has changed, the plan has expired or the token is wrong", async () => {
    const { token } = await plan();
    state = { ...state, received: `${RAFT_CLUSTER_ID}:1-8` };
    expect(await execute(token)).toMatchObject({
      status: 409,
      reason: expect.stringMatching(/changed \(lastTerm, received\)/),
    });
    const again = await plan();
    expect(await execute("0".repeat(32))).toMatchObject({ status: 409 });
    wallClockMs += RECOVERY_PLAN_TTL_MS + 1;
    expect(await execute(again.token)).toMatchObject({ reason: expect.stringMatching(/too old/) });
    expect(posted).toEqual([]);
  });

  test.each(["up", "losesResponses"] as const)(
    "keeps the survivor closed until the request has committed the new ID (API: %s)",
    async (apiState) => {
      const { token, clusterId } = await plan();
      const reasons: (string | undefined)[] = [];
      onAdopted = () => reasons.push(guard.findClosingReason(OLD_INTENT));
      api = apiState;
      slice = { term: 7, clusterId: RAFT_CLUSTER_ID, version: "2", ips: [] }; // A lost pod's address was removed.
      expect(await execute(token)).toEqual({ clusterId });
      expect(slice).toMatchObject({ clusterId, formerClusterIds: [RAFT_CLUSTER_ID] });
      expect([...reasons, guard.findClosingReason(OLD_INTENT)]).toEqual([
        expect.stringMatching(/not committed/),
        undefined,
      ]);
    },
  );

  test.each<{ name: string; change: () => void; reason: RegExp }>([
    { name: "the API is unreachable", change: () => (api = "down"), reason: /reach the Kubernetes API/ },
    {
      name: "another primary was elected",
      change: electAnotherPrimary,
      reason: /has been the primary since/,
    },
    { name: "a silent voter is Ready", change: () => (readyPods = ["x-2"]), reason: /^x-2 .* pod is Ready/ },
    { name: "a pod cannot be read", change: () => (readyPods = undefined), reason: /API \(HTTP 429\)/ },
    {
      name: "another recovery was committed",
      change: () => (slice = { term: 7, clusterId: "other", version: "2", ips: [] }),
      reason: /belongs to cluster other/,
    },
  ])("leaves the member unchanged if $name", async ({ change, reason }) => {
    const { token } = await plan();
    change();
    expect(await execute(token)).toMatchObject({ status: 409, reason: expect.stringMatching(reason) });
    expect([posted, guard.findClosingReason(OLD_INTENT)]).toEqual([[], undefined]);
  });

  test.each([
    { name: "the write fails", change: () => void (api = "rejectsWrites") },
    { name: "another primary is published first", change: electAnotherPrimary },
  ])("never commits later if $name, and stays closed until an intent names the ID", async ({ change }) => {
    const { token, clusterId } = await plan();
    onAdopted = change;
    expect(await execute(token)).toMatchObject({ status: 503 });
    api = "up";
    const restarted = createGuard();
    await restarted.checkInterruptedRecovery(OLD_INTENT);
    expect((await guard.slices.read("primary"))?.clusterId).toBe(RAFT_CLUSTER_ID);
    for (const one of [guard, restarted]) {
      expect(one.findClosingReason(OLD_INTENT)).toMatch(/not committed/);
      expect(one.findClosingReason({ ...OLD_INTENT, clusterId })).toBeUndefined();
    }
  });

  test("a restarted survivor opens if the slice has its ID, and does not start if that is unknown", async () => {
    await execute((await plan()).token);
    const restarted = createGuard();
    await restarted.checkInterruptedRecovery(OLD_INTENT);
    expect(restarted.findClosingReason(OLD_INTENT)).toBeUndefined();
    api = "down";
    await expect(createGuard().checkInterruptedRecovery(OLD_INTENT)).rejects.toThrow("timed out");
  });

  test("a member stays closed while the slice names a successor of its cluster, but not a stranger", async () => {
    const findReasonWith = async (formerClusterIds: string[]) => {
      slice = { term: 1, clusterId: "new", formerClusterIds, version: "2", ips: [] };
      await guard.slices.read("primary");
      return guard.findClosingReason(OLD_INTENT);
    };
    expect(await findReasonWith([RAFT_CLUSTER_ID])).toMatch(/delete EndpointSlice x-primary$/);
    expect(guard.findClosingReason({ ...OLD_INTENT, clusterId: "new" })).toBeUndefined();
    expect(await findReasonWith(["stranger"])).toBeUndefined();
  });

  test("a member stays closed after a peer has served under a successor ID, until the slice disagrees", async () => {
    const peer = { clusterId: "new", formerClusterIds: [RAFT_CLUSTER_ID], ready: true };
    for (const other of [{ closed: true }, { ready: false }, { formerClusterIds: ["stranger"] }])
      guard.onPeerStatus({ ...peer, ...other });
    expect(guard.findClosingReason(OLD_INTENT)).toBeUndefined();
    guard.onPeerStatus(peer);
    expect(guard.findClosingReason(OLD_INTENT)).toMatch(/replaced its cluster with new/);
    await guard.slices.read("primary");
    expect(guard.findClosingReason(OLD_INTENT)).toBeUndefined();
  });

  test.each([
    [{ step: "go" }, 'step must be plan or execute; got "go"'],
    [{ step: "execute" }, "token must be the token of the plan; got nothing"],
    [
      { step: "execute", token: "x" },
      "acceptDataLoss must be true: the plan says what may be lost; got nothing",
    ],
    ["plan", "the message is not a JSON object"],
  ])("rejects a malformed request: %#", async (body, reason) => {
    expect(await recovery.handle(body)).toEqual({ status: 400, reason });
  });
});
