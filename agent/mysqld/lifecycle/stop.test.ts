/**
 * Tests the order in which mysqld is stopped and its logs are synced.
 * test/process/long/failover/podTermination.test.ts uses real servers.
 */
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { createTemporaryDirectory } from "../../../test/kit/temporaryDirectory";
import type { MysqldServer } from "../server";
import { stopMysqld } from "./stop";

let datadir: string;
beforeEach(async () => {
  datadir = createTemporaryDirectory();
  await mkdir(join(datadir, "#innodb_redo"));
  await writeFile(join(datadir, "binlog.000001"), "");
});

const CLOSED = { ro: 1, offline: 1 };
const HOST = { bootId: "boot", isDurabilityRelaxed: true, mayBeRunning: true };

interface Mysqld {
  readonly queryFenceState?: () => Promise<object>;
  readonly stopMs?: number;
  readonly stopApplying?: (did: string[]) => Promise<unknown>;
  readonly host?: typeof HOST;
  readonly hasExited?: true;
  readonly isNewPod?: boolean;
}

/** Stops a fake mysqld. `did` lists the steps taken and the states saved. */
async function stop(
  { queryFenceState, stopMs = 0, host: bootRecord = HOST, hasExited, isNewPod, stopApplying }: Mysqld,
  limitMs = 2_000,
) {
  const did: string[] = [];
  const cleanups: (() => void)[] = [];
  const end = (how: string): void => {
    did.push(how);
    for (const each of cleanups.splice(0)) each();
  };
  const store = {
    bootRecord,
    mustHaveData: true,
    saveHost(next: typeof HOST) {
      const flags = [next.isDurabilityRelaxed && "relaxed", next.mayBeRunning && "running"];
      did.push(`noted: ${flags.filter(Boolean).join(" ") || "-"}`);
      store.bootRecord = next;
      return Promise.resolve();
    },
  };
  const server = {
    options: { hostState: store, paths: { datadir }, log: () => undefined },
    currentHost: { bootId: "boot", isNewPod },
    limits: { readOnlyTimeoutMs: 200 },
    hasAgentLoggedIn: true,
    runningPid: hasExited ? undefined : 7,
    readProcessState: () => Promise.resolve({ pid: hasExited ? undefined : 7 }),
    nextExit: () => ({
      exit: new Promise<void>((resolve) => cleanups.push(resolve)),
      forget: () => undefined,
    }),
    kill: () => Promise.resolve(end("killed")),
    waitUntilExited: () => Promise.resolve(),
    waitForKilledStatements: () => Promise.resolve(),
    closeSessions: () => undefined,
    processlist: () => Promise.resolve([]),
    session: () => ({
      row: queryFenceState ?? (() => Promise.resolve(CLOSED)),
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
  const waitForFollowAction = () => Promise.resolve();
  const stopped = stopMysqld(server as unknown as MysqldServer, {
    clean: true,
    limitMs,
    waitForFollowAction,
    stopApplying: async () => void (await stopApplying?.(did)),
  });
  return { did, end, stopped };
}

const FLUSHES = ["FLUSH BINARY LOGS", "FLUSH LOCAL ENGINE LOGS"];

test("syncs a replica's logs before asking mysqld to stop", async () => {
  const { did, stopped } = await stop({});
  await stopped;
  expect(did).toEqual([...FLUSHES, "noted: running", "SIGTERM", "ended", "noted: -"]);
});

test.each([
  ["succeeds", () => Promise.resolve()],
  ["fails", () => Promise.reject(new Error("lost"))],
  ["hangs", () => new Promise(() => undefined)],
])("stops the applier last, and sends SIGTERM when that %s", async (_, outcome) => {
  const stopApplying = (did: string[]) => {
    did.push("STOP REPLICA");
    return outcome();
  };
  const { did, stopped } = await stop({ stopApplying }, 4_000);
  await stopped;
  expect(did).toEqual([...FLUSHES, "noted: running", "STOP REPLICA", "SIGTERM", "ended", "noted: -"]);
});

test("stops a former primary without flushing, because it is already durable", async () => {
  const { did, stopped } = await stop({ host: { ...HOST, isDurabilityRelaxed: false } });
  await stopped;
  expect(did).toEqual(["SIGTERM", "ended", "noted: -"]);
});

test("kills a mysqld that does not stop in time, and syncs what it wrote", async () => {
  const { did, stopped } = await stop({ stopMs: 60_000 }, 500);
  await stopped;
  expect(did).toEqual([...FLUSHES, "noted: running", "SIGTERM", "killed", "noted: -"]);
});

test("neither kills nor signals a mysqld that is already shutting down", async () => {
  const refused = Object.assign(new Error("connect ECONNREFUSED"), { code: "ECONNREFUSED" });
  const { did, end, stopped } = await stop({ queryFenceState: () => Promise.reject(refused) });
  setTimeout(() => end("ended"), 100);
  await stopped;
  expect(did).toEqual(["ended", "noted: relaxed"]);
});

test("immediately kills a mysqld that is writable or unresponsive", async () => {
  const open = await stop({ queryFenceState: () => Promise.resolve({ ro: 0, offline: 0 }) });
  await open.stopped;
  expect(open.did).toEqual(["killed", "noted: relaxed"]);
  const silent = await stop({ queryFenceState: () => Promise.reject(new Error("no answer within 1000 ms")) });
  await silent.stopped;
  expect(silent.did).toEqual(["killed", "noted: relaxed"]);
});

test("does not record as durable what mysqld wrote in another pod or before a reboot", async () => {
  const { did, stopped } = await stop({ host: { ...HOST, bootId: "another" }, hasExited: true });
  await stopped;
  expect(did).toEqual([]);
  const newPod = await stop({ isNewPod: true, hasExited: true });
  await newPod.stopped;
  expect(newPod.did).toEqual([]);
  const here = await stop({ hasExited: true });
  await here.stopped;
  expect(here.did).toEqual(["noted: relaxed"]);
});
