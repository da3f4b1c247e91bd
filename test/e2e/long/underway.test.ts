/** Kills the primary's mysqld on Kubernetes during each workload of test/faults/loads.ts. */
import { createConnection, type RowDataPacket } from "mysql2/promise";
import { afterAll, beforeAll, describe, expect } from "vitest";
import { names } from "../../../api/kinds/names";
import { POD_PATHS } from "../../../api/wire/paths";
import { appAccess, connectTo } from "../../../testkit/clients/access";
import { readPods, readSecret } from "../../../testkit/cluster/read";
import { TABLE } from "../../../testkit/clients/client";
import { FAULTS, incident } from "../../../testkit/faults/incident";
import type { PodView } from "../../../testkit/cluster/view";
import { sleep, waitFor } from "../../../testkit/waits";
import { isProcess, podProcesses } from "../../../sandbox/faults";
import { LOAD_TABLES, LOADS, type Load, type LoadName, type Server } from "../../faults/loads";
import { leaderOf, patchSpec } from "../members";
import { noteGap } from "../silence";
import { NAMESPACE, SHOP, scenario, underWriters, WHOLE_MS, wholeShop } from "../shop";

const IDLE_CONNECTIONS = 1_000;
const LARGE_MEGABYTES = 64;

const UNDER_WAY: readonly (readonly [what: string, load: LoadName])[] = [
  ["replicas that lag by a thousand transactions", "backlog"],
  ["an open transaction", "long-transaction"],
  [`a transaction of ${LARGE_MEGABYTES} MB`, "large-transaction"],
  ["ALTER TABLE, CREATE and DROP", "ddl"],
  ["a prepared XA transaction", "xa"],
  [`${IDLE_CONNECTIONS} idle connections`, "idle-connections"],
];

/** `connect` uses the pod IP as an application does. `sql` uses the socket and the system account. */
function serverOf({ name, ip = "" }: PodView): Server {
  return {
    connect: async (connectTimeout) => connectTo(await appAccess(SHOP), ip, connectTimeout),
    async sql(statement) {
      const mysqld = (await podProcesses(`${NAMESPACE}/${name}`)).find((each) => isProcess(each, "mysqld"));
      const { username: user, password } = await readSecret(NAMESPACE, names.systemSecret(SHOP.name));
      const socketPath = `/proc/${mysqld?.pid}/root${POD_PATHS.mysqlSocket}`;
      const connection = await createConnection({ socketPath, user, password });
      try {
        const [rows] = await connection.query(statement);
        return Array.isArray(rows) ? (rows as RowDataPacket[]) : [];
      } finally {
        connection.destroy();
      }
    },
  };
}

async function primaryFirst(): Promise<readonly [Server, ...Server[]]> {
  const { name } = await leaderOf(SHOP);
  const pods = await readPods(SHOP);
  const primary = pods.find(({ instance }) => instance === name);
  if (!primary) throw new Error(`${name} has no pod`);
  return [serverOf(primary), ...pods.filter((pod) => pod !== primary).map(serverOf)];
}

async function allow(connections: number | null): Promise<void> {
  await patchSpec(SHOP, { config: { max_connections: connections } });
  if (connections === null) return;
  await waitFor(`${connections} connections`, { deadlineMs: WHOLE_MS, everyMs: 500 }, async () => {
    const asked = (await primaryFirst()).map((server) => server.sql("SELECT @@max_connections n"));
    const found = (await Promise.all(asked)).map(([row]) => Number(row?.["n"]));
    return found.every((n) => n === connections) ? { value: undefined } : `there are ${found.join(", ")}`;
  });
}

describe("killing the primary's mysqld leaves no partial transaction with", () => {
  beforeAll(async () => {
    await wholeShop();
    await allow(IDLE_CONNECTIONS + 100);
    const [primary] = await primaryFirst();
    for (const statement of LOAD_TABLES) await primary.sql(statement);
  }, 2 * WHOLE_MS);
  afterAll(() => allow(null));

  for (const [number, [what, name]] of UNDER_WAY.entries())
    scenario(what, () =>
      underWriters({}, async (writers) => {
        const { database } = await appAccess(SHOP);
        const at = Date.now();
        let load: Load | undefined;
        const { before, after } = await incident(SHOP, writers, async (pod, ref) => {
          const [leader, ...replicas] = await primaryFirst();
          const begun = await LOADS[name]({
            leader,
            replicas,
            table: `${database}.${TABLE}`,
            incident: number,
            largeMegabytes: LARGE_MEGABYTES,
            idleConnections: IDLE_CONNECTIONS,
          });
          load = begun;
          await sleep(200);
          return { ...(await FAULTS["mysqld-sigkill"](pod, ref)), undo: () => begun.release() };
        });
        expect(after.term).toBeGreaterThan(before.term);
        const [primary] = await primaryFirst();
        expect(await load?.inspect(primary)).toEqual([]);
        noteGap(`failover with ${what}`, writers, at);
      }),
    );
});
