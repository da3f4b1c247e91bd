/** Migrates a plain server: copies the first stage, replicates the others, and cuts over. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { selectBehaviourOptions } from "../../../api/mysql/behaviourVariables";
import { JOB_COMMAND } from "../../../api/wire/backups";
import { EXTERNAL_SERVER_ID } from "../../../api/wire/externalServer";
import type { ExternalLinkSource } from "../../../api/wire/link";
import { selectDataOptions } from "../../../api/mysql/dataOptions";
import { parseSiteResponse } from "../../../lib/agentClient/parseResponses";
import { TEST_MYSQL_ACCOUNTS, type LoopbackInstance } from "../../kit/process/cluster";
import { TESTED_MYSQL_SERIES } from "../../kit/process/mysqlPackage";
import { startReplicationLinkProcess } from "../../kit/process/siteLink";
import { waitFor } from "../../kit/waits";
import type { Expectations, GroupRun } from "../groupRun";
import {
  buildOptionChanges,
  COPY_LOGIN,
  startPlainServer,
  waitForReplica,
  type PlainServer,
} from "../plainMysql";
import {
  buildClusterOptions,
  getLogin,
  observeNewPrimary,
  runJob,
  startGroupCluster,
  STEP_TIMEOUT_MS,
  SUBNETS,
} from "./clusters";

const LINK_PORT = 29_933;

export async function checkMigration(run: GroupRun, plain: Expectations): Promise<void> {
  const source = await startPlainServer(run, "source");
  await migrate(run, source, plain).finally(() => source.server.close());
}

function prepareSourceConfig(run: GroupRun, { port }: PlainServer): ExternalLinkSource {
  const account = run.createDirectory("account");
  for (const [key, value] of Object.entries(COPY_LOGIN)) writeFileSync(join(account, key), value);
  const options = run.finalOptions;
  return {
    outside: { endpoints: [{ host: "127.0.0.1", port }], account, verify: "none" },
    destination: {
      series: TESTED_MYSQL_SERIES,
      lowerCaseTableNames: options["lower_case_table_names"] ?? "0",
      timeZone: options["default_time_zone"],
      sqlMode: options["sql_mode"],
      options: selectBehaviourOptions(options),
      owner: TEST_MYSQL_ACCOUNTS.app.username,
      users: run.accounts.map((name) => `${name}@%`),
    },
  };
}

async function migrate(run: GroupRun, source: PlainServer, plain: Expectations): Promise<void> {
  // The preflight check asks for this.
  await source.server.run(["SET GLOBAL binlog_transaction_compression = OFF"]);
  await run.runStage(source.login, "initial");
  const config = prepareSourceConfig(run, source);
  const data = run.createDirectory("volume");
  const options = selectDataOptions(run.finalOptions);
  const copy = await runJob(run, JOB_COMMAND.migrate, { ...config, data, options });
  const cluster = await startGroupCluster(run, {
    ...buildClusterOptions(run.finalOptions),
    subnet: run.offset + SUBNETS.migrated,
    restoredVolume: data,
    site: { clusterId: EXTERNAL_SERVER_ID, host: "127.0.0.1", port: run.offset + LINK_PORT, begins: true },
  });
  const link = startReplicationLinkProcess(cluster, run.offset + LINK_PORT, config);
  try {
    const primary = await cluster.waitForPrimary({ limitMs: STEP_TIMEOUT_MS });
    await source.server.run(buildOptionChanges(run));
    for (const stage of ["prepared", "history"] as const) await run.runStage(source.login, stage);
    const expected = { ...plain.history, facts: await run.observeSource(source.login) };
    await source.server.run(["SET GLOBAL super_read_only = ON"]);
    await waitForReplica(source.login, getLogin(primary));
    // The operation refuses to cut over with changed accounts unless the user accepts that. This path has no operation.
    // Every case has a role, which is locked and gets a random password instead of an empty one.
    const outcome = {
      warnings: [...copy.warnings, ...(await cutOver(primary))],
      accepted: [...copy.accepted, ...run.selectAccepted("changesSinceCopy"), "lockedPasswords"],
    };
    run.compare("migration", expected, await observeNewPrimary(run, primary, plain.initial), outcome);
  } finally {
    link.child.kill("SIGKILL");
    await cluster.close();
  }
}

/** Returns the warnings of the cutover check. */
async function cutOver(primary: LoopbackInstance): Promise<readonly string[]> {
  const send = async (request: object) =>
    (await primary.requestAgent("POST", "/v1/site", request, 30_000)).body;
  const { outside } = parseSiteResponse(await send({ do: "ask", check: true }));
  await waitFor("the cutover", { deadlineMs: STEP_TIMEOUT_MS }, async () =>
    (await primary.status()).site?.phase === "writes"
      ? { value: undefined }
      : send({ do: "cutOver", forMs: STEP_TIMEOUT_MS }),
  );
  return [...(outside?.accountChanges ?? []), ...(outside?.notes ?? [])];
}
