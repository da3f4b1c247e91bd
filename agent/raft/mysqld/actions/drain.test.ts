import { expect, test } from "vitest";
import { QueryTimeoutError, type MysqlSession } from "../../../mysqld/connections/session";
import type { MysqldActionContext } from "./context";
import { drainRelayLog } from "./drain";
import { stopReplicationThreads } from "./stopReplica";

const A = "aaaaaaaa-0000-4000-8000-000000000001";

/** Simulates a busy machine on which every response takes two seconds. */
const throwIfTimeoutTooShort = (sql: string, limitMs = Infinity): void => {
  if (limitMs < 2_000) throw new QueryTimeoutError(sql, limitMs);
};

test("a drain tolerates slow responses, and reports that mysqld is closed only once it is", async () => {
  const steps: string[] = [];
  const secrets = { system: { username: "porpoise", password: "" } };
  const session = {
    query: (): Promise<unknown[]> => Promise.resolve([]),
    batch: async ([first = ""]: readonly string[], limitMs?: number): Promise<unknown[]> => {
      throwIfTimeoutTooShort(first, limitMs);
      if (first.startsWith("SET")) steps.push(first);
      return [[{ offline: 0 }], []];
    },
  };
  const server = {
    limits: { readOnlyTimeoutMs: 1_000, drainStallMs: 10_000 },
    options: { secrets: () => Promise.resolve(secrets) },
    session: () => session,
    loginHold: { areHeld: false },
    readGtidSets: () => Promise.resolve({ retrieved: `${A}:1-5`, executed: `${A}:1-5` }),
  };
  const context = {
    server,
    session,
    term: 3,
    emit: ({ type }: { type: string }) => steps.push(type),
    throwIfSuperseded: () => undefined,
  } as unknown as MysqldActionContext;
  expect(await drainRelayLog(context, { name: "drain" })).toEqual({ type: "drained", term: 3 });
  expect(steps).toEqual(["SET GLOBAL offline_mode=ON", "closedForDrain"]);
});

test("retries killing an applier worker after a timeout", async () => {
  const killed: string[] = [];
  let stop: (rows: []) => void = () => undefined;
  const session = { query: () => new Promise<[]>((resolve) => (stop = resolve)) };
  let workerQueries = 0;
  const killer = {
    query: async (sql: string): Promise<unknown[]> => {
      if (!sql.startsWith("KILL")) {
        workerQueries += 1;
        if (workerQueries === 1) throwIfTimeoutTooShort(sql, 1_000);
        return [{ id: 7 }];
      }
      killed.push(sql);
      stop([]);
      return [];
    },
  };
  await stopReplicationThreads(session as unknown as MysqlSession, killer as unknown as MysqlSession);
  expect([workerQueries, killed]).toEqual([2, ["KILL CONNECTION 7"]]);
});
