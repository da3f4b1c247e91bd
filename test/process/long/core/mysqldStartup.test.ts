/** Tests that mysqld starts fenced, regardless of user configuration and persisted variables. */
import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { MYSQLD_BOOT_TIMEOUT_MS, MysqldLab, type LabMember } from "../../../kit/lab/mysqldLab";
import { waitUntil } from "../../../kit/waits";

let lab: MysqldLab;
let member: LabMember;
const USER_CONFIG =
  "[mysqld]\noffline-mode=OFF\nloose_super_read_only=0\nrelay-log-recovery=ON\nskip-log-bin\nmax_connections=77\n";
const FENCED_SETTINGS = { ro: 1, offline: 1, recovery: 0, bin: 1, semi: 0 };
const SELECT_SETTINGS =
  "SELECT @@super_read_only ro, @@offline_mode offline, @@relay_log_recovery recovery, @@log_bin bin, @@rpl_semi_sync_source_enabled semi";

beforeAll(async () => {
  lab = await MysqldLab.open();
  member = await lab.memberWithData(1, { userConfig: USER_CONFIG });
}, 300_000);
afterAll(() => lab.close());

test("operator-managed options override the user's configuration", async () => {
  await member.startMysqld(0);
  expect((await member.sql(SELECT_SETTINGS))[0]).toEqual(FENCED_SETTINGS);
});

test("SET PERSIST does not unfence the next start, and a clean shutdown is recorded", async () => {
  await member.sql("SET PERSIST offline_mode=OFF");
  await member.sql("SET PERSIST super_read_only=OFF");
  await member.sql("SET GLOBAL super_read_only=ON");
  expect(member.store.bootRecord).toMatchObject({ mayBeRunning: true });
  await member.mysql.stop({ clean: true, limitMs: MYSQLD_BOOT_TIMEOUT_MS });
  expect(member.store.bootRecord).toMatchObject({ mayBeRunning: false });
  await member.startMysqld(0);
  expect((await member.sql(SELECT_SETTINGS))[0]).toEqual(FENCED_SETTINGS);
});

test("applies interdependent dynamic options and reports a rejected option", async () => {
  const desired = {
    innodb_commit_concurrency: "4",
    innodb_io_capacity: "20000",
    innodb_io_capacity_max: "40000",
  };
  member.mysql.applyOnlineConfig(desired);
  await waitUntil("the options", () => member.mysql.snapshot().options?.refused !== undefined);
  const { options } = member.mysql.snapshot();
  expect(Object.keys(options?.refused ?? {})).toEqual(["innodb_commit_concurrency"]);
  expect(options?.refused?.["innodb_commit_concurrency"]).toContain("can't be set to the value of '4'");
  expect((await member.sql("SELECT @@innodb_io_capacity capacity"))[0]).toEqual({ capacity: 20_000 });
});

test("restarts an interrupted initialisation", async () => {
  const fresh = await lab.member(2);
  const from = fresh.logLines.length;
  fresh.mysql.start(0, { name: "startMysqld" });
  const pid = (): string | undefined =>
    /mysqld started, pid (\d+) \(initialise\)/.exec(fresh.logLines.slice(from).join("\n"))?.[1];
  await waitUntil("initialisation to start", () => pid() !== undefined, MYSQLD_BOOT_TIMEOUT_MS);
  const partialFile = join(fresh.directory, "mysql.init", "ibdata1");
  await waitUntil("a part of the data", () => existsSync(partialFile), MYSQLD_BOOT_TIMEOUT_MS);
  process.kill(Number(pid()), "SIGKILL");
  await fresh.waitForEvent("the failure", (event): event is typeof event => event.type === "failed", {
    from: 0,
  });
  expect(await fresh.startMysqld(0)).toMatchObject({ type: "mysqldReady", received: "" });
});

test("an existing member does not reinitialise a missing data directory unless it is about to be cloned", async () => {
  await member.mysql.stop({ clean: true, limitMs: MYSQLD_BOOT_TIMEOUT_MS });
  const config = { term: 1, version: 1, voters: [member.id], witnesses: [], k: 0 };
  await member.store.save({ ...member.store.durable, config });
  await rm(join(member.directory, "mysql"), { recursive: true });
  expect(await member.tryRun(1, { name: "startMysqld" }, MYSQLD_BOOT_TIMEOUT_MS)).toMatchObject({
    type: "failed",
    reason: expect.stringMatching(/mysql is missing or empty/),
    dataLost: true,
  });
  await member.store.save({ ...member.store.durable, abstain: true, cloning: true });
  expect(await member.startMysqld(1)).toMatchObject({ received: "" });
});
