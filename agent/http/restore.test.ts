/** A member swaps its data only while no member can accept writes, and only for a complete data directory. */
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { beforeEach, describe, expect, test } from "vitest";
import { createTemporaryDirectory } from "../../test/kit/temporaryDirectory";
import { silentLog } from "../runtime/log";
import { createDurableRaftState, createInitialRaftState } from "../raft/core/state";
import type { RaftEvent, RaftState } from "../raft/core/types";
import { getDataSwapReadiness } from "../raft/loop/swapReadiness";
import { createFakeRaftTopology } from "../../test/samples/topology";
import {
  createInPlaceRestoreHandler,
  findDataSwapBlocker,
  type InactiveDataDirectories,
  type InPlaceRestoreHandler,
} from "./restore";

const ID = "22222222-0000-4000-8000-000000000000";
const MEMBERS = ["shop-0.a", "shop-1.b", "shop-2.c"];
const config = { term: 4, version: 1, voters: MEMBERS, witnesses: [], k: 1 };
const intent = { clusterId: "c", members: [], initialised: true, stopped: true };

/** The last primary of a cluster that is closed to writes. */
const closed: RaftState = {
  ...createInitialRaftState(
    { ...createDurableRaftState("shop-0.a"), clusterId: "c", term: 4, lastWonTerm: 4, config },
    undefined as never,
  ),
  mysqld: "running",
  intent,
};
const preparedOnly = { hasPrepared: true, hasFormer: false };
const findBlocker = (
  state: RaftState,
  take: "prepared" | "former",
  directories: InactiveDataDirectories,
): string | undefined =>
  findDataSwapBlocker("shop-0", getDataSwapReadiness(state), { take }, directories)?.reason;

describe("rejects a data swap", () => {
  const cases: {
    state?: Partial<RaftState>;
    take?: "former";
    directories?: Partial<typeof preparedOnly>;
    reason: string;
  }[] = [
    { state: { dataless: true }, reason: "shop-0 is a witness and has no data" },
    { state: { shuttingDown: true }, reason: "shop-0 is shutting down" },
    {
      state: { intent: { ...intent, stopped: false } },
      reason: "shop-0 has not been notified yet that the cluster is closed to clients",
    },
    { state: { writable: true }, reason: "shop-0 has not closed to clients yet" },
    { state: { fencing: true }, reason: "shop-0 has not closed to clients yet" },
    { directories: { hasPrepared: false }, reason: "shop-0 has no restored data to swap in" },
    {
      directories: { hasFormer: true },
      reason: "shop-0 still has the pre-restore data of an earlier restore",
    },
    { take: "former", reason: "shop-0 has no pre-restore data to roll back to" },
    {
      state: { durable: { ...closed.durable, term: 5 } },
      reason: "shop-0 was not the last primary and may be missing commits",
    },
  ];
  test.each(cases)("$reason", ({ state, take = "prepared", directories, reason }) => {
    expect(findBlocker({ ...closed, ...state }, take, { ...preparedOnly, ...directories })).toBe(reason);
  });
});

test("the last primary may swap in restored data, and any member with pre-restore data may roll back", () => {
  expect(findBlocker(closed, "prepared", preparedOnly)).toBeUndefined();
  const follower = { ...closed, durable: { ...closed.durable, term: 5 } };
  expect(findBlocker(follower, "former", { hasPrepared: false, hasFormer: true })).toBeUndefined();
});

test("the sole member of a cluster that fails to start may roll back without an intent", () => {
  const alone = { ...closed.durable, config: { ...config, voters: ["shop-0.a"] } };
  const state = { ...closed, durable: alone, intent: undefined };
  expect(findBlocker(state, "former", { hasPrepared: false, hasFormer: true })).toBeUndefined();
});

describe("restore request", () => {
  let volume: string;
  let handler: InPlaceRestoreHandler;
  let posted: RaftEvent[];
  let keep: () => Promise<void>;
  beforeEach(() => {
    keep = () => Promise.resolve();
    volume = createTemporaryDirectory();
    posted = [];
    const at = (name: string): string => join(volume, name);
    for (const name of ["mysql/ibdata1", "restore/prepared/ibdata1", "restore/prepared.json"]) {
      mkdirSync(dirname(at(name)), { recursive: true });
      writeFileSync(at(name), "");
    }
    const paths = {
      datadir: at("mysql"),
      agentState: at("agent"),
      formerDatadir: at("restore/former"),
      preparedDatadir: at("restore/prepared"),
      preparedMarker: at("restore/prepared.json"),
      mysqlSocket: at("mysqld.sock"),
      secrets: at("secrets"),
    };
    const post = (event: RaftEvent): void => void posted.push(event);
    handler = createInPlaceRestoreHandler({
      topology: createFakeRaftTopology(() => closed, { now: () => 0, post }),
      getPendingClusterId: () => ID,
      paths,
      preserveAccounts: () => keep(),
      log: silentLog,
    });
  });

  test.each([
    [undefined, "the message is not a JSON object"],
    [{ step: "undo" }, 'step must be swap or discard; got "undo"'],
    [{ step: "swap", take: "all", clusterId: ID }, 'take must be prepared or former; got "all"'],
    [{ step: "swap", take: "prepared", clusterId: "../x" }, 'clusterId must be a UUID; got "../x"'],
    [{ step: "discard", what: "../replication" }, 'what must be prepared or former; got "../replication"'],
  ])("rejects %j with: %s", async (body, reason) => {
    expect(await handler.handle(body)).toEqual({ status: 400, reason });
    expect(posted).toEqual([]);
  });

  test("tells the controller by a code that the data to swap in is missing", async () => {
    const response = await handler.handle({ step: "swap", take: "former", clusterId: ID });
    expect(response).toMatchObject({ status: 409, code: "DataMissing" });
  });

  test("rejects delayed requests from another swap", async () => {
    const clusterId = ID.replace("2", "3");
    expect(await handler.handle({ step: "swap", take: "prepared", clusterId })).toEqual({
      status: 409,
      reason: "shop-0 was not closed for this data swap",
    });
    expect(await handler.handle({ step: "discard", what: "former" })).toMatchObject({ status: 409 });
    expect(posted).toEqual([]);
  });

  test("keeps the restored data once its swap is ordered", async () => {
    await handler.handle({ step: "swap", take: "prepared", clusterId: ID });
    expect(await handler.handle({ step: "discard", what: "prepared" })).toMatchObject({ status: 409 });
    expect(existsSync(join(volume, "restore/prepared/ibdata1"))).toBe(true);
  });

  test("shuts down the agent and mysqld only once when it is sent twice", async () => {
    const wanted = { step: "swap", take: "prepared", clusterId: ID };
    expect(await handler.handle(wanted)).toEqual({ done: false });
    expect(await handler.handle(wanted)).toEqual({ done: false });
    expect(posted).toEqual([{ type: "shutdown" }]);
  });

  test("is rejected if the accounts cannot be read, except for a revert, which locks the accounts", async () => {
    keep = () => Promise.reject(new Error("no answer"));
    const swap = (take: string) => handler.handle({ step: "swap", take, clusterId: ID });
    const reason = "failed to read the current accounts: no answer";
    expect(await swap("prepared")).toEqual({ status: 409, reason });
    mkdirSync(join(volume, "restore/former"));
    expect(await swap("former")).toEqual({ done: false, locksAccounts: true });
    expect(await swap("former")).toEqual({ done: false, locksAccounts: true });
    expect(existsSync(join(volume, "restore/accounts-outdated"))).toBe(true);
  });

  test("leaves the previous accounts alone if the restored data never served", async () => {
    mkdirSync(join(volume, "restore/former"));
    await handler.handle({ step: "swap", take: "former", clusterId: ID, isRollback: true });
    expect([posted.length, existsSync(join(volume, "restore/accounts-outdated"))]).toEqual([1, false]);
  });
});
