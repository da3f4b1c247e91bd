/**
 * The agent names the statement that makes mysqld grow, and the recommended connection_memory_limit stops
 * it. No memory limit applies here, so every statement is bounded and the test sends the SIGKILL itself.
 */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Connection } from "mysql2/promise";
import { afterAll, beforeAll, expect, test } from "vitest";
import { recommendMemoryOptions } from "../../../../api/plan/connectionMemoryLimit";
import { computeDefaultOptions, toSetGlobalValue } from "../../../../api/plan/effectiveOptions";
import { createMemoryHungryTable, MEMORY_HUNGRY_QUERY } from "../../../kit/clients/memoryHungryQuery";
import { waitUntil } from "../../../kit/waits";
import { LAB_SECRETS, MysqldLab, type LabMember } from "../../../kit/lab/mysqldLab";
import { promoteAlone } from "../../../kit/lab/firstTerm";

const MIB = 2 ** 20;
/** This needs about 800 MiB. */
const BOUNDED_QUERY = `${MEMORY_HUNGRY_QUERY} WHERE b.id < 250 AND a.v <> 'a literal'`;

let lab: MysqldLab;
let member: LabMember;

async function connect(): Promise<Connection> {
  const app = await member.connect(LAB_SECRETS.app);
  await app.query(`USE ${LAB_SECRETS.app.database}`);
  return app;
}

beforeAll(async () => {
  lab = await MysqldLab.open();
  member = await lab.memberWithData(1);
  await member.startMysqld(0);
  await promoteAlone(member, 1);
  await waitUntil("the application's account", () =>
    member.logLines.some((line) => /^provisioned the account .*app:/.test(line)),
  );
  await createMemoryHungryTable(await connect());
}, 300_000);
afterAll(() => lab.close());

async function connectWithRecommendedOptions(): Promise<Connection> {
  const options = recommendMemoryOptions(1_024 * MIB, computeDefaultOptions(1_024 * MIB));
  for (const [name, value] of Object.entries(options))
    await member.sql(`SET GLOBAL ${name} = ${toSetGlobalValue(value)}`);
  return connect();
}

test("with the options recommended for 1Gi, a large temporary table moves to disk", async () => {
  const app = await connectWithRecommendedOptions();
  const [rows] = await app.query(
    "SELECT COUNT(*) n FROM (SELECT DISTINCT a.id x, b.id y, LEFT(a.v, 200) FROM o a, o b WHERE b.id < 30) d",
  );
  expect(rows).toEqual([{ n: 90_000 }]);
});

test.each([
  ["JSON_ARRAYAGG", [BOUNDED_QUERY]],
  [
    "a sort",
    [
      "SET sort_buffer_size = 500000000",
      "SELECT CONCAT(a.v, b.id) x FROM o a, o b WHERE b.id < 100 ORDER BY x LIMIT 290000, 1",
    ],
  ],
])("the limit recommended for 1Gi stops %s before mysqld has grown by 256 MiB", async (_, statements) => {
  const [app, pid] = [await connectWithRecommendedOptions(), await member.pid()];
  const readPeakMib = (): number =>
    Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1]) / 1_024;
  writeFileSync(`/proc/${pid}/clear_refs`, "5"); // Resets the peak.
  const beforeMib = readPeakMib();
  const run = async (): Promise<void> => {
    for (const statement of statements) await app.query(statement);
  };
  await expect(run()).rejects.toMatchObject({ errno: 4082 });
  expect(readPeakMib() - beforeMib).toBeLessThan(256);
});

test("a new agent names the account and the digest, without literals, after mysqld was killed", async () => {
  await member.sql("SET GLOBAL connection_memory_limit = DEFAULT");
  const [app, pid, exited] = [await connect(), await member.pid(), member.waitForExit()];
  const [rows] = await app.query("SELECT STATEMENT_DIGEST(?) digest", [BOUNDED_QUERY]);
  const [{ digest }] = rows as [{ digest: string }];
  const file = join(member.directory, "memory-suspect.json");
  const failure = app.query(BOUNDED_QUERY).catch(String);
  await waitUntil("the record", () => existsSync(file) && readFileSync(file, "utf8").includes(digest));
  process.kill(pid, "SIGKILL");
  await Promise.all([failure, exited]);
  await member.attach();
  expect(member.mysql.snapshot().lastCrash?.suspect).toEqual({
    account: "app",
    digest,
    statement: expect.stringMatching(/JSON_ARRAYAGG.* \?\s*$/),
  });
});
