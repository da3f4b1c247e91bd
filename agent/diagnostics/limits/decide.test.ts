import { describe, expect, test } from "vitest";
import { getStreamingUsername } from "../../../api/mysql/binlogAccount";
import type { AccountSessionLimits, ClusterSessionLimits } from "../../../api/wire/sessionLimits";
import { decideLimitActions, type LimitedSession, type LimitHistory } from "./decide";
import { describeLimitAction, EventRateLimiter } from "./events";

const TABLE_LOCK = "a metadata lock on table app.t";

const running = (id: number, more: Partial<LimitedSession> = {}): LimitedSession => ({
  id,
  user: "app",
  host: "10.0.0.1",
  command: "Query",
  state: "executing",
  seconds: 60,
  depth: 0,
  isProtected: false,
  isSpared: false,
  isInTransaction: true,
  threadId: id + 100,
  statementStart: 1n,
  statementKind: "statement/sql/select",
  ...more,
});
const idle = (id: number, more: Partial<LimitedSession> = {}) => running(id, { command: "Sleep", ...more });
const ddl = (id: number, lockHolders: number[], more: Partial<LimitedSession> = {}) =>
  running(id, {
    waitsFor: TABLE_LOCK,
    blockedBy: lockHolders[0],
    lockHolders,
    ddlTarget: "TABLE app.t",
    ...more,
  });
const queued = (id: number, blockedBy: number) =>
  running(id, { waitsFor: TABLE_LOCK, blockedBy, seconds: 0 });
const APPLIER = { user: "system user", isProtected: true };

interface Settings {
  readonly accounts?: Record<string, AccountSessionLimits>;
  readonly isVoter?: boolean;
  /** The times of the decisions, in seconds. */
  readonly at?: readonly number[];
}

function decide(sessions: LimitedSession[], cluster: ClusterSessionLimits, settings: Settings = {}) {
  const { accounts = {}, isVoter = true, at = [0, 60] } = settings;
  const limits = { cluster, accounts: new Map(Object.entries(accounts)), isVoter };
  let history: LimitHistory = { waitsSinceMs: new Map(), handled: new Set() };
  const decisions = at.map((seconds) => {
    const decision = decideLimitActions(sessions, limits, history, seconds * 1_000);
    history = {
      waitsSinceMs: decision.waitsSinceMs,
      handled: new Set(decision.actions.map(({ key }) => key)),
    };
    return decision;
  });
  return decisions.at(-1)!;
}

const summarise = (...args: Parameters<typeof decide>): string[] =>
  decide(...args).actions.map((one) => `${one.isReportOnly ? "report" : one.effect} ${one.session.id}`);

describe("time limits", () => {
  const cluster = { statementTime: 30, idleTransaction: 30 };

  test("nothing is ended or scheduled by default", () => {
    expect(decide([running(1), idle(2)], {})).toMatchObject({ actions: [], nextDueSeconds: Infinity });
  });

  test("a statement is cancelled and an idle transaction is closed, waiters first", () => {
    expect(summarise([idle(1), running(2), running(3, { seconds: 29 })], cluster)).toEqual([
      "cancel 2",
      "disconnect 1",
    ]);
  });

  test.each<[string, LimitedSession]>([
    ["an idle connection without a transaction", idle(1, { isInTransaction: false })],
    ["a protected session", running(1, { isProtected: true })],
    ["a prepared XA transaction or an import", idle(1, { isSpared: true })],
    ["a session that is already rolling back", running(1, { command: "Killed" })],
    [
      "a commit that waits for an acknowledgement",
      running(1, { state: "Waiting for semi-sync ACK from replica" }),
    ],
    ["a commit that is queued behind it", running(1, { state: "waiting for handler commit" })],
    ["a ROLLBACK", running(1, { statementKind: "statement/sql/rollback" })],
    ["a scheduled event", running(1, { statementKind: "statement/scheduler/event" })],
    ["a statement that the Performance Schema does not time", running(1, { statementKind: undefined })],
    ["an account that the cluster exempts", running(1, { user: "root" })],
    ["an account that is exempt itself", running(1, { user: "dumper" })],
  ])("%s is spared", (_, session) => {
    const accounts = { dumper: { exempt: true as const } };
    expect(summarise([session], { ...cluster, exemptAccounts: ["root"] }, { accounts })).toEqual([]);
  });

  test.each<[AccountSessionLimits, string[]]>([
    [{ statementTime: 120 }, []],
    [{ statementTime: 0 }, []],
    [{ idleTransaction: 120 }, ["cancel 1"]],
    [{ statementTime: 0, isTenant: true }, ["cancel 1"]],
    [{ statementTime: 10, reportOnly: ["statementTime"] }, ["report 1", "cancel 1"]],
  ])("the account's limits %j combine with the cluster's", (app, expected) => {
    expect(summarise([running(1)], cluster, { accounts: { app } }).sort()).toEqual(expected.sort());
  });

  test.each(["cdc", "change-data-capture-of-orders"])(
    "a session of %s through the gateway has the user's exemption and limits",
    (user) => {
      const sessions = [running(1, { user: getStreamingUsername(user) })];
      expect(summarise(sessions, cluster)).toEqual(["cancel 1"]);
      expect(summarise(sessions, { ...cluster, exemptAccounts: [user] })).toEqual([]);
      expect(summarise(sessions, cluster, { accounts: { [user]: { exempt: true } } })).toEqual([]);
      expect(summarise(sessions, {}, { accounts: { [user]: { statementTime: 10 } } })).toEqual(["cancel 1"]);
    },
  );

  test("a cancelled statement that still waits for its client loses its connection", () => {
    const sessions = [running(1, { state: "Sending to client" })];
    expect(summarise(sessions, cluster, { at: [0] })).toEqual(["cancel 1"]);
    expect(summarise(sessions, cluster)).toEqual(["disconnect 1"]);
  });

  test("an overdue statement that is committing is checked again at once", () => {
    const committing = running(1, { state: "waiting for handler commit" });
    expect(decide([committing], cluster)).toMatchObject({ actions: [], nextDueSeconds: 0 });
  });

  test("the next check is due when a present or new statement could first reach its limit", () => {
    expect(decide([running(1, { seconds: 26 })], cluster).nextDueSeconds).toBe(4);
    expect(decide([], cluster, { accounts: { api: { statementTime: 7 } } }).nextDueSeconds).toBe(7);
  });
});

describe("the DDL queue", () => {
  const cluster = { ddlQueue: 5 };

  test.each<[string, LimitedSession[], string[]]>([
    [
      "all blockers are idle",
      [idle(1), idle(2), ddl(3, [1, 2, 3]), queued(4, 3)],
      ["disconnect 1", "disconnect 2"],
    ],
    ["one blocker is running", [idle(1), running(2), ddl(3, [1, 2]), queued(4, 3)], ["cancel 3"]],
    [
      "the blocker is between two statements",
      [idle(1, { seconds: 0 }), ddl(3, [1]), queued(4, 3)],
      ["cancel 3"],
    ],
    ["the blocker is unknown", [ddl(3, [0], { blockedBy: undefined }), queued(4, 3)], ["cancel 3"]],
    ["the blocker is prepared", [idle(1, { isSpared: true }), ddl(3, [1]), queued(4, 3)], ["cancel 3"]],
    [
      "a blocker waits for an idle transaction's row",
      [idle(1), running(2, { waitsFor: "a row lock", blockedBy: 1 }), ddl(3, [2]), queued(4, 3)],
      ["disconnect 1"],
    ],
    [
      "a second DDL statement waits too",
      [running(1), ddl(2, [1]), ddl(3, [1]), queued(4, 2)],
      ["cancel 2", "cancel 3"],
    ],
    [
      "a blocker waits for an idle session's user-level lock",
      [idle(1), running(2, { waitsFor: "a user-level lock", blockedBy: 1 }), ddl(3, [2]), queued(4, 3)],
      ["cancel 3"],
    ],
    [
      "DDL on another object waits without a queue",
      [running(1), ddl(2, [1]), ddl(3, [1], { ddlTarget: "TABLE app.u" }), queued(4, 2)],
      ["cancel 2"],
    ],
    ["nobody is queued", [idle(1), ddl(3, [1])], []],
    ["the statement has only just begun", [idle(1), ddl(3, [1], { seconds: 1 }), queued(4, 3)], []],
    ["the statement already has its lock", [running(3), queued(4, 3)], []],
    ["replicated DDL waits for a running report", [running(1), ddl(3, [1], APPLIER), queued(4, 3)], []],
    [
      "replicated DDL waits for an idle reader",
      [idle(1), ddl(3, [1], APPLIER), queued(4, 3)],
      ["disconnect 1"],
    ],
  ])("if %s", (_, sessions, expected) => {
    expect(summarise(sessions, cluster, { isVoter: false })).toEqual(expected);
  });

  test("the time counts from the first sight of the queue, not from the start of the statement", () => {
    const sessions = [running(1), ddl(2, [1], { seconds: 3_600 }), queued(3, 2)];
    expect(summarise(sessions, cluster, { at: [100, 104] })).toEqual([]);
    expect(summarise(sessions, cluster, { at: [100, 104, 105] })).toEqual(["cancel 2"]);
  });
});

describe("blocked replication", () => {
  const sessions = [running(1), idle(2), ddl(3, [1, 2], APPLIER), queued(4, 3)];

  test("by default, a voter closes every blocker after 30 seconds", () => {
    expect(summarise(sessions, {}, { at: [0, 29] })).toEqual([]);
    expect(summarise(sessions, {}, { at: [0, 30] })).toEqual(["disconnect 1", "disconnect 2"]);
  });

  test("a read replica, and a cluster that has lifted the limit, close none", () => {
    expect(summarise(sessions, {}, { isVoter: false })).toEqual([]);
    expect(summarise(sessions, { replicationBlock: 0 })).toEqual([]);
  });

  test("trying another limit does not turn it off", () => {
    expect(summarise(sessions, { reportOnly: ["ddlQueue"] })).toEqual(["disconnect 1", "disconnect 2"]);
    expect(summarise(sessions, { reportOnly: ["replicationBlock"] })).toEqual(["report 1", "report 2"]);
  });

  test("a clone that blocks the applier is kept", () => {
    expect(summarise([running(1, { isProtected: true }), ddl(2, [1], APPLIER)], {})).toEqual([]);
  });
});

test("an event names the account, the digest and the limit, and not the statement", () => {
  const session = running(7, { lastDigest: "8a2d3739ffff", statement: "SELECT 'secret'" });
  expect(describeLimitAction(decide([session], { statementTime: 60 }).actions[0], "shop-1")).toEqual({
    type: "Warning",
    reason: "SessionLimitEnforced",
    message:
      "shop-1 cancelled the statement of connection 7 (account app, digest 8a2d3739), because it was still running after 1m (limits.statementTime).",
  });
});

test("events are limited to one a minute for each subject, and ten a minute in all", () => {
  const limiter = new EventRateLimiter();
  expect([0, 59_000, 60_000].map((nowMs) => limiter.admit("app", nowMs))).toEqual([true, false, true]);
  const admitted = Array.from({ length: 50 }, (_, at) => limiter.admit(`user${at}`, 61_000));
  expect(admitted.filter(Boolean)).toHaveLength(9);
});
