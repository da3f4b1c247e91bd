/** The signs by which a Job tells a working mysqld from a hung one. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { createIoActivityProbe } from "../../../../workloads/job/activity";
import { CLONE_PROGRESS_QUERY } from "../../../../workloads/dataDirectory/clone";
import {
  JobMysqld,
  NON_DURABLE_MYSQLD_OPTIONS,
  buildJobMysqldConfig,
} from "../../../../workloads/job/mysqld";
import { verifyCopiedData } from "../../../../workloads/dataDirectory/verify";
import { writeMysqldWrapperScript } from "../../../kit/backup/backupJob";
import { prepareMysqlPackage } from "../../../kit/process/mysqlPackage";
import { sleep, waitUntil } from "../../../kit/waits";

const directory = mkdtempSync(join(tmpdir(), "job-mysqld-"));
const config = { mysqld: [writeMysqldWrapperScript(directory, prepareMysqlPackage())] };
const { signal } = new AbortController();
const options = NON_DURABLE_MYSQLD_OPTIONS;
const copy = join(directory, "copy");
let server: JobMysqld;

beforeAll(async () => {
  const [program, datadir] = [buildJobMysqldConfig(config, signal), join(directory, "data")];
  await JobMysqld.initialise(program, datadir, options);
  server = await JobMysqld.start(program, datadir, { ...options, plugin_load_add: "mysql_clone.so" });
}, 300_000);
afterAll(async () => {
  await server.kill();
  rmSync(directory, { recursive: true });
});

const readCloneProgress = async (): Promise<string> =>
  JSON.stringify(await server.query(CLONE_PROGRESS_QUERY));

test("creating files counts as progress, but an idle server shows none", async () => {
  const isActive = createIoActivityProbe(process.pid);
  const before = await readCloneProgress();
  await server.query("CREATE DATABASE shop");
  await server.query("CREATE TABLE shop.orders (id INT PRIMARY KEY)");
  expect(await readCloneProgress()).not.toBe(before);
  await server.query(`CLONE LOCAL DATA DIRECTORY = '${copy}'`);
  expect(isActive()).toBe(true);
  await waitUntil(
    "ten seconds without any sign of progress",
    async () => {
      const earlier = await readCloneProgress();
      await sleep(10_000);
      return !isActive() && (await readCloneProgress()) === earlier;
    },
    60_000,
  );
}, 180_000);

test("the check of a copy reports its tables, and then its bytes up to their total", async () => {
  const seen = { parts: [] as string[], bytes: 0, totalBytes: 0 };
  const mysqld = buildJobMysqldConfig(config, signal, {
    startPhase: (_, totalBytes = 0) => (seen.totalBytes = totalBytes),
    addBytes: (bytes) => (seen.bytes += bytes),
    setBytes: (bytes) => (seen.bytes = bytes),
    describeStep: (part) => seen.parts.push(part),
  });
  await verifyCopiedData({ mysqld, datadir: copy, options }, "shop-0");
  expect(seen.totalBytes).toBeGreaterThan(0);
  expect(seen).toMatchObject({ parts: ["table 1 of 1"], bytes: seen.totalBytes });
}, 180_000);
