/** Incidents and ordinary load that SQL sessions cause. */
import type { Connection } from "mysql2/promise";
import { writeErrantTransaction } from "../../e2e/errantTransaction";
import type { DrillContext } from "../context";
import type { Drill } from "../drill";
import { connectToMember, findMember } from "../members";

const LOCK_ROW = "REPLACE INTO stock VALUES (1)";

async function openSession(drill: DrillContext): Promise<Connection> {
  const connection = await connectToMember(drill, "primary");
  await connection.query("CREATE TABLE IF NOT EXISTS stock (id INT PRIMARY KEY)");
  await connection.query("SET innodb_lock_wait_timeout = 600");
  return connection;
}

/** Three sessions take turns to lock a row, so that one is always waiting, until the drill disconnects them. */
async function contendForRow(drill: DrillContext): Promise<void> {
  const takeTurns = async (session: Connection): Promise<void> => {
    for (let turn = 0; turn < 1_000; turn++)
      for (const statement of ["BEGIN", LOCK_ROW, "DO SLEEP(0.5)", "ROLLBACK"])
        await session.query(statement);
  };
  const first = await openSession(drill);
  await first.query(LOCK_ROW);
  for (const session of [first, await openSession(drill), await openSession(drill)])
    void takeTurns(session).catch((error: unknown) => drill.log(String(error)));
  await drill.waitForSeries(
    `min_over_time(mysql_global_status_innodb_row_lock_current_waits{namespace="${drill.namespace}"}[15s]) > 0`,
  );
}

async function abandonTransaction(drill: DrillContext): Promise<void> {
  const [holder, waiter] = [await openSession(drill), await openSession(drill)];
  await holder.query("BEGIN");
  await holder.query(LOCK_ROW);
  void waiter.query(LOCK_ROW).catch((error: unknown) => drill.log(String(error)));
}

export const SESSION_DRILLS: readonly Drill[] = [
  {
    name: "lock-contention",
    instances: [1, 3],
    stages: [{ act: contendForRow, alerts: [] }],
    isClusterReusable: true,
  },
  {
    name: "abandoned-transaction",
    instances: [1, 3],
    stages: [{ act: abandonTransaction, alerts: ["PorpoiseLocksHoldUp"] }],
    async recover(drill) {
      const waits = await drill.runRunbook("PorpoiseLocksHoldUp", "Diagnosis");
      const [, holder = ""] = /blocking_pid: (\d+)/.exec(waits) ?? [];
      await drill.runRunbook("PorpoiseLocksHoldUp", "Remedy", "kill", (command) =>
        command.replace("42", holder),
      );
    },
    isClusterReusable: true,
  },
  {
    name: "errant-transaction",
    instances: [3],
    stages: [
      {
        act: async (drill) =>
          writeErrantTransaction(drill.namespace, (await findMember(drill, "replica")).instance),
        alerts: ["PorpoiseDiverged"],
      },
    ],
    recover: (drill) => drill.runRunbook("PorpoiseDiverged", "Remedy"),
  },
];
