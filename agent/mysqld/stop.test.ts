/**
 * In which order mysqld ends and its data are brought to the disk. On real ones:
 * test/process/long/ending.test.ts.
 */
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import type { Server } from "./server";
import { stopMysqld } from "./stop";

let datadir: string;
beforeEach(async () => {
  datadir = await mkdtemp(join(tmpdir(), "stop-"));
  await mkdir(join(datadir, "#innodb_redo"));
  await writeFile(join(datadir, "binlog.000001"), "");
});
afterEach(() => rm(datadir, { recursive: true }));

const CLOSED = { ro: 1, offline: 1 };
const HOST = { bootId: "boot", relaxed: true, running: true };

interface Mysqld {
  /** What it answers to the question whether it is closed. */
  readonly look?: () => Promise<object>;
  /** How long it takes to stop. */
  readonly stopMs?: number;
  readonly stopApplying?: (did: string[]) => Promise<unknown>;
  readonly host?: typeof HOST;
  /** It has ended already. */
  readonly isGone?: true;
}

/** What was done to it, and what is on record afterwards. */
async function stop({ look, stopMs = 0, host = HOST, isGone, stopApplying }: Mysqld, limitMs = 2_000) {
  const did: string[] = [];
  const ended: (() => void)[] = [];
  const end = (how: string): void => {
    did.push(how);
    for (const each of ended.splice(0)) each();
  };
  const store = {
    host,
    mustHaveData: true,
    saveHost(next: typeof HOST) {
      did.push(`noted: ${["relaxed", "running"].filter((flag) => next[flag as "running"]).join(" ") || "-"}`);
      store.host = next;
      return Promise.resolve();
    },
  };
  const server = {
    options: { host: store, bootId: "boot", paths: { datadir }, log: () => undefined },
    limits: { readOnlyMs: 200 },
    hasServed: true,
    runningPid: isGone ? undefined : 7,
    state: () => Promise.resolve({ pid: isGone ? undefined : 7 }),
    nextExit: () => ({ exit: new Promise<void>((resolve) => ended.push(resolve)), forget: () => undefined }),
    kill: () => Promise.resolve(end("killed")),
    gone: () => Promise.resolve(),
    settled: () => Promise.resolve(),
    closeSessions: () => undefined,
    processlist: () => Promise.resolve([]),
    session: () => ({
      row: look ?? (() => Promise.resolve(CLOSED)),
      batch: (statements: readonly string[]) => {
        did.push(...statements.filter((sql) => sql.startsWith("FLUSH")));
        return Promise.resolve([]);
      },
    }),
    supervisor: {
      request: () => {
        did.push("SIGTERM");
        setTimeout(() => end("ended"), stopMs).unref();
        return Promise.resolve();
      },
    },
  };
  const endFollow = () => Promise.resolve();
  const stopped = stopMysqld(server as unknown as Server, {
    clean: true,
    limitMs,
    endFollow,
    stopApplying: async () => void (await stopApplying?.(did)),
  });
  return { did, end, stopped };
}

const FLUSHES = ["FLUSH BINARY LOGS", "FLUSH LOCAL ENGINE LOGS"];

test("a replica's data are on disk before its mysqld is asked to stop", async () => {
  const { did, stopped } = await stop({});
  await stopped;
  expect(did).toEqual([...FLUSHES, "noted: running", "SIGTERM", "ended", "noted: -"]);
});

test.each([
  ["does", () => Promise.resolve()],
  ["fails", () => Promise.reject(new Error("lost"))],
  ["hangs", () => new Promise(() => undefined)],
])("its applier is to stop last, and %s: mysqld is asked", async (_, outcome) => {
  const stopApplying = (did: string[]) => {
    did.push("STOP REPLICA");
    return outcome();
  };
  const { did, stopped } = await stop({ stopApplying }, 4_000);
  await stopped;
  expect(did).toEqual([...FLUSHES, "noted: running", "STOP REPLICA", "SIGTERM", "ended", "noted: -"]);
});

test("a former primary's are, without a word", async () => {
  const { did, stopped } = await stop({ host: { ...HOST, relaxed: false } });
  await stopped;
  expect(did).toEqual(["SIGTERM", "ended", "noted: -"]);
});

test("one that does not stop is killed within its time; what it wrote is kept", async () => {
  const { did, stopped } = await stop({ stopMs: 60_000 }, 500);
  await stopped;
  expect(did).toEqual([...FLUSHES, "noted: running", "SIGTERM", "killed", "noted: -"]);
});

test("one that somebody else has told to stop is neither killed nor told again", async () => {
  const refused = Object.assign(new Error("connect ECONNREFUSED"), { code: "ECONNREFUSED" });
  const { did, end, stopped } = await stop({ look: () => Promise.reject(refused) });
  setTimeout(() => end("ended"), 100);
  await stopped;
  expect(did).toEqual(["ended", "noted: relaxed"]);
});

test("one that may be written to is killed at once, and so is one that does not answer", async () => {
  const open = await stop({ look: () => Promise.resolve({ ro: 0, offline: 0 }) });
  await open.stopped;
  expect(open.did).toEqual(["killed", "noted: relaxed"]);
  const silent = await stop({ look: () => Promise.reject(new Error("no answer within 1000 ms")) });
  await silent.stopped;
  expect(silent.did).toEqual(["killed", "noted: relaxed"]);
});

test("what a mysqld wrote on another machine, or before a reboot, is not taken for kept", async () => {
  const { did, stopped } = await stop({ host: { ...HOST, bootId: "another" }, isGone: true });
  await stopped;
  expect(did).toEqual([]);
  const here = await stop({ isGone: true });
  await here.stopped;
  expect(here.did).toEqual(["noted: relaxed"]);
});
