import { describe, expect, test } from "vitest";
import { createAgentStateRecord } from "../../../store/record";
import type { DumpThreadVerdict, RegisteredReplica } from "./classify";
import type { DumpThreadPort } from "./dumpThreads";
import { ExternalSemiSyncGuard } from "./guard";
import { isMemberId } from "./memberAccount";

/** A client of the members' account. They all share one address, as they do behind a service mesh. */
interface Client extends DumpThreadVerdict {
  readonly registersAs?: RegisteredReplica["memberRole"] | "external";
}

const voter = (uuid: string): Client => ({
  mode: "semiSync",
  uuid,
  resemblesMember: true,
  registersAs: "voter",
});
const VOTERS = [voter("one"), voter("two")];
const POOL: Client = { ...voter("pool"), mode: "async", registersAs: "learner" };
const ARCHIVER: Client = { mode: "async", uuid: "archiver", resemblesMember: false };
const OUTSIDER: Client = { ...voter("outsider"), registersAs: "external" };
const READER: Client = { ...OUTSIDER, mode: "async", uuid: "reader" };

function setUp(hasPerformanceSchema: boolean) {
  const calls: string[] = [];
  const ids = new Map<Client, number>();
  const getId = (client: Client): number => ids.get(client) ?? ids.set(client, ids.size + 1).size;
  let clients: readonly Client[] = [];
  const mysqld: DumpThreadPort = {
    sample: async () => ({
      semiSyncClients: clients.filter(({ mode }) => mode === "semiSync").length,
      threads: clients.map((client) => ({
        id: getId(client),
        user: "porpoise_repl",
        host: "127.0.0.6",
        isExternal: false,
        phase: "streaming",
      })),
      replicas: clients.flatMap(({ uuid = "", registersAs }, serverId) =>
        registersAs
          ? [{ serverId, uuid, memberRole: registersAs === "external" ? undefined : registersAs }]
          : [],
      ),
    }),
    readVerdicts: async () =>
      new Map(hasPerformanceSchema ? clients.map((client) => [getId(client), client]) : []),
    disconnect: async (id) => void calls.push(`disconnect ${id}`),
    stopReplica: async (uuid) => void calls.push(`stop ${uuid}`),
    delayLogins: async () => void calls.push("delay"),
  };
  const guard = new ExternalSemiSyncGuard(mysqld, () => undefined);
  let polls = 0;
  const poll = (connected: readonly Client[], isEnforced = true): Promise<void> => {
    clients = connected;
    return guard.check({ fingerprint: String((polls += 1)), isEnforced });
  };
  return { guard, calls, poll };
}

describe.each([true, false])("with the Performance Schema: %s", (hasPerformanceSchema) => {
  test("stops only the semi-synchronous replica among the clients of the members' account", async () => {
    const { guard, calls, poll } = setUp(hasPerformanceSchema);
    await poll([...VOTERS, POOL, ARCHIVER, READER]);
    await poll([...VOTERS, POOL, ARCHIVER, READER, OUTSIDER], false);
    expect(calls).toEqual([]);
    await poll([...VOTERS, POOL, ARCHIVER, READER, OUTSIDER]);
    await poll([...VOTERS, POOL, ARCHIVER, READER]);
    expect(calls).toEqual(["stop outsider"]);
    expect(guard.report).toMatchObject([{ user: "porpoise_repl" }]);
    await poll([...VOTERS, POOL, ARCHIVER, READER, { ...OUTSIDER, mode: "async" }]);
    expect(guard.report).toBeUndefined();
  });

  test.each<[string, Client[]]>([
    ["joins with a new server UUID", [voter("three")]],
    ["has lost its row to its replacement", [{ ...voter("old"), registersAs: undefined }, voter("new")]],
    ["acknowledges although it belongs to a read pool", [{ ...POOL, mode: "semiSync" }]],
    ["shares its server UUID with an external replica", [{ ...OUTSIDER, uuid: "one" }]],
  ])("never disconnects a member that %s", async (_, others) => {
    const { calls, poll } = setUp(hasPerformanceSchema);
    await poll([...VOTERS, ARCHIVER]);
    await poll([...VOTERS, ARCHIVER, ...others]);
    expect(calls).toEqual([]);
  });
});

test.each([
  ["does not register", "outsider", ["stop outsider", "disconnect 3"]],
  ["has no UUID", undefined, ["disconnect 3", "disconnect 3"]],
])("disconnects a semi-synchronous client that %s, and delays no login", async (_, uuid, expected) => {
  const { calls, poll } = setUp(true);
  const clients = [...VOTERS, { mode: "semiSync", uuid, resemblesMember: false } as const];
  await poll(clients);
  await poll(clients);
  expect(calls).toEqual(expected);
});

test("recognises a member by the ID that it reports", () => {
  expect(isMemberId(createAgentStateRecord("shop-reports-0", "0123abcd").durable.memberId)).toBe(true);
  expect(["", "porpoise_repl", "db.example.com"].filter(isMemberId)).toEqual([]);
});
