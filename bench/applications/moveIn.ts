/**
 * `make bench-migration`: migrates MediaWiki from an external MySQL 8.0 server into a cluster while users
 * edit pages, following docs/migration.md. MediaWiki uses a single address that routes to the writable
 * server.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readSiteAnswer } from "../../agentClient/agentAnswers";
import type { FromOutside } from "../../api/wire/link";
import { OUTSIDE_ID } from "../../api/wire/outside";
import type { VerifyReport } from "../../api/wire/verification";
import { bundle } from "../../images/bundle";
import { clientPrograms } from "../../test/dumps/clients";
import { OutsideMysql } from "../../test/process/outsideServer";
import { Service } from "../../testkit/applications/service";
import type { Target } from "../../testkit/applications/target";
import { done, fail, note, seconds, step } from "../../testkit/command/terminal";
import { mysqldScript, startJob } from "../../testkit/process/backupJob";
import { Cluster, PORTS, type Instance } from "../../testkit/process/cluster";
import { mysqlPackage, TESTED_SERIES } from "../../testkit/process/mysqlPackage";
import { PATIENT } from "../../testkit/process/options";
import { startLinkOf } from "../../testkit/process/siteLink";
import { sleep, waitUntil } from "../../testkit/waits";
import { mediawiki } from "./mediawiki";
import { compare, experience, Users } from "./users";

const [OLD_PORT, LINK_PORT, USERS] = [29_591, 29_592, 2];
const LOGIN = { username: "wiki", password: "Wiki-old-1", database: "wiki" };

const PREPARED = [
  "SET GLOBAL binlog_transaction_dependency_tracking=WRITESET",
  "SET GLOBAL enforce_gtid_consistency=ON",
  ...["OFF_PERMISSIVE", "ON_PERMISSIVE", "ON"].map((mode) => `SET GLOBAL gtid_mode=${mode}`),
  ...[
    "CREATE DATABASE wiki",
    `CREATE USER wiki IDENTIFIED BY '${LOGIN.password}'`,
    "GRANT ALL ON wiki.* TO wiki",
  ],
  "CREATE USER mover IDENTIFIED BY 'Mover-1'",
  "GRANT REPLICATION SLAVE, SELECT, LOCK TABLES, SHOW VIEW, TRIGGER, EVENT, RELOAD ON *.* TO mover",
];

const directory = mkdtempSync(join(tmpdir(), "wiki-"));
const ends: (() => unknown)[] = [() => rmSync(directory, { recursive: true, force: true })];

async function main(): Promise<void> {
  await bundle();
  const old = await step("starting the MySQL 8.0 source server", () =>
    OutsideMysql.start("8.0", { directory: join(directory, "old"), port: OLD_PORT }),
  );
  ends.push(() => old.close());
  await old.run(PREPARED);
  let endpoint = { host: "127.0.0.1", port: OLD_PORT };
  const name = await Service.open(async () => endpoint);
  ends.push(() => name.close());
  const target = targetAt(name.port);
  await step("installing MediaWiki", () => mediawiki.install(target));
  // The installer creates this table with MyISAM, and the migration check requires InnoDB.
  await old.run(["ALTER TABLE wiki.searchindex ENGINE=InnoDB ROW_FORMAT=DYNAMIC"]);
  const site = await mediawiki.start(target, "as installed");
  ends.push(() => site.stop());
  const users = new Users(USERS, site);
  const from = Date.now();
  await waitUntil(
    "the first edits",
    () => users.presses.filter(({ error }) => !error).length > USERS,
    120_000,
  );
  const primary = await step("copying the data and starting replication", () => follow(old));
  const { tables, rows, different, skipped } = await step("verifying the data", () => verify(primary));
  note(`${tables} tables, ${rows} rows; different: ${different.length}; not compared: ${skipped.length}`);
  const closedAt = Date.now();
  await step("cutting over", () => cutOver(old, primary));
  endpoint = { host: primary.host, port: PORTS.mysql };
  await sleep(10_000);
  await users.stop();
  const windows = {
    before: { from, to: closedAt },
    "during the cutover": { from: closedAt, to: Date.now() },
  };
  for (const [when, window] of Object.entries(windows)) {
    const { silenceMs, errors } = experience(users.presses, window);
    note(`${when}: write downtime ${seconds(silenceMs)}; errors shown: ${JSON.stringify(errors)}`);
  }
  const { posted, lost, doubled } = compare(users.presses, await site.posts(USERS));
  if (lost.length + different.length > 0) throw new Error(JSON.stringify({ lost, different }));
  done(`posts accepted: ${posted}; lost: ${lost.length}; duplicated: ${doubled.length}`);
}

/** Builds a target with only the members that MediaWiki uses. */
const targetAt = (port: number): Target =>
  ({
    login: { ...LOGIN, host: "db", ip: "127.0.0.1", port, ca: "" },
    listen: "127.0.0.1",
    beside: (command) => [...command],
    mount: async () => () => undefined,
  }) as Pick<Target, "login" | "listen" | "beside" | "mount"> as Target;

async function follow(old: OutsideMysql): Promise<Instance> {
  const [account, data] = [join(directory, "account"), join(directory, "volume")];
  for (const folder of [account, data]) mkdirSync(folder);
  writeFileSync(join(account, "username"), "mover");
  writeFileSync(join(account, "password"), "Mover-1");
  const source: FromOutside = {
    outside: { endpoints: [{ host: "localhost", port: OLD_PORT }], account, verify: "identity", ca: old.ca },
    destination: { series: TESTED_SERIES, lowerCaseTableNames: "0", owner: "app", users: ["wiki@%"] },
  };
  const programs = { mysqld: [mysqldScript(directory, mysqlPackage())], clients: await clientPrograms() };
  const { result } = await startJob(directory, "move-in", { ...source, ...programs, data, options: {} })
    .ended;
  if ("error" in result) throw new Error(result.error);
  const site = { clusterId: OUTSIDE_ID, host: "127.0.0.1", port: LINK_PORT, begins: true };
  const cluster = await Cluster.start({ members: 1, restored: data, net: 73, site, ...PATIENT });
  const link = startLinkOf(cluster, LINK_PORT, source);
  ends.push(
    () => cluster.close(),
    () => link.child.kill("SIGKILL"),
  );
  const primary = await cluster.settled({ limitMs: 120_000 });
  await waitUntil(
    "the cluster to catch up with the source",
    async () => (await primary.status()).site?.isCurrent === true,
    300_000,
  );
  return primary;
}

async function verify(primary: Instance): Promise<VerifyReport> {
  for (; ; await sleep(500)) {
    const { body } = await primary.ask("POST", "/v1/verify", { id: "wiki", outside: true });
    const report = JSON.parse(body) as VerifyReport;
    if (report.failure !== undefined) throw new Error(report.failure);
    if (report.done) return report;
  }
}

async function cutOver(old: OutsideMysql, primary: Instance): Promise<void> {
  const order = async () =>
    readSiteAnswer((await primary.ask("POST", "/v1/site", { do: "cutOver", forMs: 60_000 })).body);
  await order();
  await old.run(["SET GLOBAL super_read_only=ON"]);
  await waitUntil(
    "the cluster to accept writes",
    async () => (await primary.status()).site?.phase === "writes",
  );
}

main()
  .finally(async () => {
    for (const end of ends.reverse()) await end();
  })
  .catch((cause: unknown) => fail(cause, ["out/applications-*.log"]));
