/**
 * Temporary files on the data volume are limited, so an oversized sort or transaction fails without affecting
 * other writers. The volume is a small tmpfs.
 */
import { execFileSync } from "node:child_process";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import type { Connection } from "mysql2/promise";
import { afterAll, beforeAll, expect, test } from "vitest";
import { MysqldLab, LAB_SECRETS, type LabMember } from "../../../kit/lab/mysqldLab";
import { waitUntil } from "../../../kit/waits";
import { promoteAlone } from "../../../kit/lab/firstTerm";

const VOLUME_MIB = 900;
/** The size of the table, and of each copy of it in a sort or transaction. */
const TABLE_MIB = 64;

let lab: MysqldLab;
let leader: LabMember;
let volume: string;

beforeAll(async () => {
  lab = await MysqldLab.open();
  volume = join(lab.directory, "m1");
  mkdirSync(volume);
  execFileSync("mount", ["-t", "tmpfs", "-o", `size=${VOLUME_MIB}m`, "none", volume]);
  leader = await lab.memberWithData(1);
  await leader.startMysqld(0);
  await promoteAlone(leader, 1);
  await waitUntil("the application's account", () =>
    leader.logLines.some((line) => /^provisioned the account .*app:/.test(line)),
  );
  const app = await client();
  await app.query("CREATE TABLE pads (id INT AUTO_INCREMENT PRIMARY KEY, pad VARCHAR(1024) NOT NULL)");
  await app.query("SET SESSION cte_max_recursion_depth=100000");
  const rows = TABLE_MIB * 1_024;
  const numbers = `WITH RECURSIVE n AS (SELECT 1 i UNION ALL SELECT i + 1 FROM n WHERE i < ${rows}) SELECT`;
  await app.query(`INSERT INTO pads (pad) ${numbers} RPAD(SHA2(i, 256), 1000, 'x') FROM n`);
  await app.query("CREATE TABLE seen (id INT AUTO_INCREMENT PRIMARY KEY)");
  await app.query("CREATE TABLE other LIKE pads");
  app.destroy();
}, 300_000);

afterAll(async () => {
  await lab.close().catch(() => undefined); // A mount cannot be removed as a directory.
  execFileSync("umount", ["-l", volume]);
  await lab.close();
});

async function client(): Promise<Connection> {
  const app = await leader.connect(LAB_SECRETS.app);
  await app.query(`USE ${LAB_SECRETS.app.database}`);
  return app;
}

/** Runs the statement alongside small commits. Returns its error and the slowest commit's duration. */
async function runAlongsideCommits(
  statement: string,
): Promise<{ readonly errorText: string; readonly slowestMs: number }> {
  const [large, small] = [await client(), await client()];
  let isFinished = false;
  let slowestMs = 0;
  const writes = (async () => {
    while (!isFinished) {
      const from = performance.now();
      await small.query("INSERT INTO seen () VALUES ()");
      slowestMs = Math.max(slowestMs, performance.now() - from);
    }
  })();
  const errorText = await large.query(statement).then(() => "the statement succeeded", String);
  isFinished = true;
  await writes;
  large.destroy();
  small.destroy();
  return { errorText, slowestMs };
}

const copies = Array.from({ length: 40 }, (_, at) => `SELECT ${at} n`).join(" UNION ALL ");

test.each([
  [
    "sort",
    `SELECT SUM(r) FROM (SELECT ROW_NUMBER() OVER (ORDER BY CONCAT(pad, n)) r FROM pads, (${copies}) c) s`,
  ],
  ["transaction", `INSERT INTO other (pad) SELECT pad FROM pads, (${copies}) c`],
  ["temporary table", `INSERT INTO pads (pad) SELECT pad FROM pads, (${copies}) c`],
])("a %s larger than the volume fails without affecting other writers", async (_, statement) => {
  const pid = await leader.pid();
  const earlierLines = leader.logLines.length;
  const { errorText, slowestMs } = await runAlongsideCommits(statement);
  expect(errorText).toMatch(/interrupted|Connection lost/);
  const listKilledIds = () =>
    leader.logLines
      .slice(earlierLines)
      .flatMap((line) => /^killed a .*"connection":(\d+)/.exec(line)?.[1] ?? []);
  await expect.poll(() => new Set(listKilledIds()).size).toBe(1);
  expect(slowestMs).toBeLessThan(5_000);
  expect(leader.events.filter(({ type }) => type === "stalled" || type === "mysqldExited")).toEqual([]);
  expect(await leader.pid()).toBe(pid);
});

test("a sort within the temporary file limit succeeds", async () => {
  await (await client()).query("DROP TABLE other");
  await waitUntil("the killed sessions to release their temporary tablespaces", async () => {
    const [row] = await leader.sql(
      "SELECT SUM(size) bytes FROM information_schema.innodb_session_temp_tablespaces",
    );
    return Number(row["bytes"]) < 2 ** 24;
  });
  const app = await client();
  // The sort holds several copies of its rows, which for the whole table would come close to the limit.
  const count = (TABLE_MIB * 1_024) / 2;
  const sort = `SELECT COUNT(r) n FROM (SELECT ROW_NUMBER() OVER (ORDER BY pad) r FROM pads WHERE id <= ${count}) s`;
  const [rows] = await app.query(sort);
  expect(Number((rows as { n: unknown }[])[0]?.n)).toBe(count);
  app.destroy();
});
