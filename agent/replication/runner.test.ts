import { expect, test } from "vitest";
import { KeyringClosed } from "../../keyring/sealed";
import type { Event, Verb } from "../raft/types";
import type { Monitor } from "./monitor";
import { VerbRunner } from "./runner";
import type { Server } from "../mysqld/server";

/**
 * Fakes a responsive mysqld. An undefined pid means that its exit was reported before the response was read.
 */
function serverOf(runningPid: number | undefined): Server {
  const server = {
    runningPid,
    isStartupComplete: true,
    state: () => Promise.resolve({ pid: 7 }),
    withoutExitReports: (work: () => Promise<void>) => work(),
    session: () => ({ row: () => Promise.resolve({ uuid: "u" }) }),
    sets: () => Promise.resolve({ retrieved: "", executed: "" }),
  };
  return server as unknown as Server;
}

test.each([
  { name: "reports a running mysqld as ready", pid: 7, told: ["mysqldReady"] },
  {
    name: "reports the exit of a mysqld that died while it was being reported as ready",
    pid: undefined,
    told: ["mysqldReady", "mysqldExited"],
  },
])("$name", async ({ pid, told }) => {
  const events: Event[] = [];
  const runner = new VerbRunner(serverOf(pid), {} as Monitor, (event) => events.push(event));
  runner.start(0, { verb: "startMysqld" });
  await expect.poll(() => events.map(({ type }) => type), { timeout: 10_000 }).toEqual(told);
});

test("does not cancel a completed action, which would close its session", async () => {
  const aborted: string[] = [];
  const session = (purpose: string) => ({
    batch: () => Promise.resolve([[], []]),
    query: () => Promise.resolve([]),
    abort: () => void aborted.push(purpose),
  });
  const logins = { hold: () => Promise.resolve(), turnAway: () => Promise.reject(new Error("enough")) };
  const options = { secrets: () => Promise.resolve({ system: { username: "u", password: "p" } }) };
  const server = { session, logins, options, limits: {}, settled: () => Promise.resolve() };
  const ends: string[] = [];
  const runner = new VerbRunner(server as unknown as Server, {} as Monitor, ({ type }) => {
    ends.push(type);
    if (type === "closedAhead") runner.start(1, { verb: "follow" } as Verb);
  });
  runner.start(1, { verb: "closeAhead" });
  await expect.poll(() => ends, { timeout: 10_000 }).toEqual(["closedAhead", "failed"]);
  expect(aborted).toEqual([]);
});

test.each([
  { verb: "startMysqld", error: new KeyringClosed("no key"), reason: "KeyringUnavailable" },
  { verb: "rewind", error: new KeyringClosed("no key"), reason: "KeyringUnavailable" },
  { verb: "startMysqld", error: new Error("Secret shop-system is missing"), reason: undefined },
])("classifies a failed $verb as $reason by the error's type", async ({ verb, error, reason }) => {
  const fail = (): Promise<never> => Promise.reject(error);
  const server = Object.assign(serverOf(undefined), {
    state: () => Promise.resolve({}),
    gone: () => Promise.resolve(),
    options: { paths: {}, host: {} },
    userConfig: fail,
    keyring: { logKeys: fail },
  });
  const event = await new Promise((resolve) =>
    new VerbRunner(server, {} as Monitor, resolve).start(0, { verb } as Verb),
  );
  expect(event).toMatchObject({ type: "failed", reason: error.message });
  expect(server.startErrorReason).toBe(reason);
});
