/** Runs the cases on MySQL without Porpoise, and measures how MySQL's own replica differs from its source. */
import { existsSync } from "node:fs";
import { cp, rm } from "node:fs/promises";
import { join } from "node:path";
import type { ConnectionOptions } from "mysql2/promise";
import { buildTimeZoneStatements } from "../../api/mysql/timeZones";
import { ExternalTestServer } from "../kit/migration/externalServer";
import { TESTED_MYSQL_SERIES } from "../kit/process/mysqlPackage";
import { queryOnNewConnection } from "../kit/process/query";
import { WaitAbandonedError, waitFor } from "../kit/waits";
import type { Stage } from "./generator/features";
import { SIZE_OPTIONS } from "./generator/serverOptions";
import type { Expectation, Expectations, GroupRun } from "./groupRun";
import { findDifferences, formatDifference } from "./oracle/facts";
import { REPLICA_DIFFERENCES } from "./oracle/verdict";

const PORTS = { source: 29_931, replica: 29_932 };
export const COPY_LOGIN = { username: "mover", password: "Mover-1" };

export interface PlainServer {
  readonly server: ExternalTestServer;
  readonly login: ConnectionOptions;
  readonly port: number;
  readonly directory: string;
}

/** Returns an initialised data directory with time zones, which the groups of a lane share. */
async function ensureTemplate({ directory: groupDirectory, group, offset }: GroupRun): Promise<string> {
  const nameCase = group.options.initial["lower_case_table_names"] ?? "0";
  const directory = join(groupDirectory, `../template-${offset}-${nameCase}`);
  const datadir = join(directory, "data");
  if (existsSync(datadir)) return datadir;
  const server = await ExternalTestServer.start(TESTED_MYSQL_SERIES, {
    directory,
    port: offset + PORTS.source,
    initialOptions: [`--lower-case-table-names=${nameCase}`],
  });
  await server
    .run([
      "SET sql_log_bin = OFF",
      ...buildTimeZoneStatements(),
      `CREATE USER ${COPY_LOGIN.username} IDENTIFIED BY '${COPY_LOGIN.password}'`,
      `GRANT REPLICATION SLAVE, REPLICATION CLIENT, SELECT, LOCK TABLES, SHOW VIEW, TRIGGER, EVENT ON *.* TO ${COPY_LOGIN.username}`,
    ])
    .finally(() => server.close("SIGTERM"));
  await rm(join(datadir, "auto.cnf"));
  return datadir;
}

export async function startPlainServer(run: GroupRun, role: keyof typeof PORTS): Promise<PlainServer> {
  const [directory, port] = [run.createDirectory(role), run.offset + PORTS[role]];
  await cp(await ensureTemplate(run), join(directory, "data"), { recursive: true });
  const settings = {
    ...run.group.options.initial,
    ...SIZE_OPTIONS,
    server_id: port,
    gtid_mode: "ON",
    enforce_gtid_consistency: "ON",
  };
  const options = Object.entries(settings).map(([name, value]) => `--${name}=${value}`);
  const server = await ExternalTestServer.start(TESTED_MYSQL_SERIES, { directory, port, options });
  return { server, port, directory, login: { socketPath: join(directory, "s"), user: "root" } };
}

export const buildOptionChanges = ({ group }: GroupRun): string[] =>
  Object.entries(group.options.changed).map(([name, value]) => `SET GLOBAL ${name} = ${value}`);

export const readExecutedGtids = async (login: ConnectionOptions): Promise<string> =>
  String((await queryOnNewConnection(login, "SELECT @@global.gtid_executed gtids"))[0]?.["gtids"]);

/** @throws Error as soon as an applier fails */
export async function waitForReplica(source: ConnectionOptions, replica: ConnectionOptions): Promise<void> {
  const sql = `SELECT GTID_SUBTRACT('${await readExecutedGtids(source)}', @@global.gtid_executed) missing,
    MAX(last_error_message) error FROM performance_schema.replication_applier_status_by_worker`;
  await waitFor("the replica to catch up", { deadlineMs: 180_000, intervalMs: 250 }, async () => {
    const [{ missing, error } = {}] = await queryOnNewConnection(replica, sql);
    if (error) throw new WaitAbandonedError(String(error));
    return missing === "" ? { value: undefined } : `it lacks ${missing}`;
  });
}

/** The mistakes do not run here, so the last stage is also what a restore that skips them must return. */
export async function runOnPlainMysql(run: GroupRun): Promise<Expectations> {
  const source = await startPlainServer(run, "source");
  try {
    const replica = await startPlainServer(run, "replica");
    const expectations = await replicateStages(run, source, replica).finally(() => replica.server.close());
    await run.requirePlainRows(source.directory, /\.\d{6}$/);
    return expectations;
  } finally {
    await source.server.close();
  }
}

async function replicateStages(
  run: GroupRun,
  source: PlainServer,
  replica: PlainServer,
): Promise<Expectations> {
  await replica.server.run([
    `CHANGE REPLICATION SOURCE TO SOURCE_HOST='127.0.0.1', SOURCE_PORT=${source.port}, SOURCE_USER='${COPY_LOGIN.username}', SOURCE_PASSWORD='${COPY_LOGIN.password}', SOURCE_SSL=1, SOURCE_AUTO_POSITION=1`,
    "START REPLICA",
  ]);
  const replicate = async (...stages: Stage[]): Promise<Expectation> => {
    for (const stage of stages) await run.runStage(source.login, stage);
    const facts = await run.observeSource(source.login);
    await waitForReplica(source.login, replica.login);
    const replicaDifferences = findDifferences(facts, await run.observe(replica.login));
    for (const difference of replicaDifferences.filter(({ kind }) => !(kind in REPLICA_DIFFERENCES)))
      run.addFault("plain replica", `the manual does not list ${formatDifference(difference)}`);
    return { facts, replicaDifferences };
  };
  const initial = await replicate("initial");
  await source.server.run(buildOptionChanges(run));
  await replica.server.run(["STOP REPLICA", ...buildOptionChanges(run), "START REPLICA"]);
  return { initial, history: await replicate("prepared", "history"), later: await replicate("later") };
}
