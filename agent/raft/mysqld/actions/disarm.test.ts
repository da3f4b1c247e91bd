import { expect, test } from "vitest";
import type { MysqldActionContext } from "./context";
import { disableSemiSyncSource } from "./disarm";

/** Disables semi-sync on a fake mysqld that has one session in the given state, and returns the outcome. */
async function runDisarm({ semi, State }: { readonly semi: number; readonly State: string }) {
  const set: string[] = [];
  let killed = false;
  const server = {
    requiredAcks: 1,
    limits: { readOnlyTimeoutMs: 1_000 },
    kill: () => Promise.resolve(void (killed = true)),
    processlist: () => Promise.resolve([{ id: 9, user: "root", command: "Query", state: State }]),
    session: () => ({
      row: () => Promise.resolve({ ro: 1, offline: 1 }),
      // Disabling semi-sync takes up to a second, and longer on a busy machine.
      query: (sql: string, limitMs: number) =>
        limitMs < 2_000 ? Promise.reject(new Error("timed out")) : Promise.resolve(set.push(sql)),
    }),
  };
  const query = () => Promise.resolve([{ semi }]);
  const context = { server, query, throwIfSuperseded: () => undefined } as unknown as MysqldActionContext;
  const error = await disableSemiSyncSource(context).then(() => undefined, String);
  return { set, requiredAcks: server.requiredAcks, killed, error };
}

test("disables semi-sync with a timeout that is long enough for a busy machine", async () => {
  const set = ["SET GLOBAL rpl_semi_sync_source_enabled=OFF"];
  expect(await runDisarm({ semi: 1, State: "init" })).toEqual({ set, requiredAcks: -1, killed: false });
});

test("does nothing if semi-sync is already disabled", async () => {
  expect(await runDisarm({ semi: 0, State: "init" })).toMatchObject({ set: [] });
});

test("kills mysqld instead of disabling semi-sync while a commit is waiting", async () => {
  const waits = await runDisarm({ semi: 1, State: "Waiting for semi-sync ACK from replica" });
  expect(waits).toMatchObject({ set: [], killed: true, error: expect.stringContaining("mysqld was killed") });
});
