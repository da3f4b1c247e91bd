/** Tests a new primary that has a large relay log to apply before it can accept writes. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { containsGtidSet, parseGtidSet } from "../../../../api/mysql/gtid";
import { MysqldLab, LAB_SECRETS, type LabMember } from "../../../kit/lab/mysqldLab";
import { waitUntil } from "../../../kit/waits";
import { startFirstTerm } from "../../../kit/lab/firstTerm";

const STALL_MS = 500;

let lab: MysqldLab;
let a: LabMember;
let b: LabMember;

beforeAll(async () => {
  lab = await MysqldLab.open();
  a = await lab.memberWithData(1, { graceMs: 600_000 });
  b = await lab.memberWithData(2, { limits: { drainStallMs: STALL_MS } });
  await startFirstTerm(a, [b]);
}, 300_000);
afterAll(() => lab.close());

test("draining applies one long transaction to completion without treating it as a stall", async () => {
  const app = await a.connect(LAB_SECRETS.app);
  await app.query("CREATE TABLE app.big (id INT PRIMARY KEY, v VARCHAR(100))");
  await app.query("SET SESSION cte_max_recursion_depth = 1000000");
  await app.query(
    "INSERT INTO app.big WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 300000) SELECT i, REPEAT('x', 90) FROM n",
  );
  await waitUntil(
    "the replica to catch up",
    async () => (await b.executedGtids()) === (await a.executedGtids()),
    120_000,
  );
  await b.sql("STOP REPLICA SQL_THREAD");
  await app.query("UPDATE app.big SET v = REPEAT('y', 90)"); // Acknowledged: b has received it.
  const executed = await a.executedGtids();
  app.destroy();
  const from = a.events.length;
  process.kill(await a.pid(), "SIGKILL");
  await a.waitForExit(from);
  await b.run(2, { name: "stopReceiver" });
  const startedAt = performance.now();
  await b.run(2, { name: "drain" });
  const took = performance.now() - startedAt;
  expect(took, "the transaction must outlast the stall timeout").toBeGreaterThan(2 * STALL_MS);
  // The agent's write probe may have added later transactions.
  expect(containsGtidSet(parseGtidSet(await b.executedGtids()), parseGtidSet(executed))).toBe(true);
  expect(await b.sql("SELECT COUNT(*) n FROM app.big WHERE v LIKE 'y%'")).toEqual([{ n: 300_000 }]);
});
