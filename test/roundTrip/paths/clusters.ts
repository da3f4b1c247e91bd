/** Runs the product's Jobs and agents for a group, in the role of the controller. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ConnectionOptions } from "mysql2/promise";
import { BOOTSTRAP_HOLD } from "../../../api/kinds/eventHolds";
import type { CommonJobConfig } from "../../../api/wire/backups";
import { parseMigrationReportLine } from "../../../api/wire/migrationReport";
import { startBackupJobProcess, writeMysqldWrapperScript } from "../../kit/backup/backupJob";
import { resolveMysqlClientCommands } from "../../kit/dumps/clients";
import { initialiseCluster, startRelaxedCluster } from "../../kit/loopback/steps";
import type { LoopbackCluster, LoopbackClusterOptions, LoopbackInstance } from "../../kit/process/cluster";
import { prepareMysqlPackage } from "../../kit/process/mysqlPackage";
import { getAgentLogin } from "../../kit/process/podSetup";
import { awaitWithTimeout, waitUntil } from "../../kit/waits";
import { SIZE_OPTIONS, type ServerOptions } from "../generator/serverOptions";
import type { Expectation, GroupRun } from "../groupRun";
import type { Fact } from "../oracle/facts";

export const STEP_TIMEOUT_MS = 300_000;
const EVENT_TIMEOUT_MS = 20_000;
/** Leaves out the databases that an import has added. */
const ENABLED_EVENTS =
  "SELECT event_schema db FROM information_schema.events WHERE status = 'ENABLED' AND event_schema LIKE 'case%'";
/** The two sites use two subnets. */
export const SUBNETS = { source: 150, restored: 151, migrated: 152, sites: 153 };

export const getLogin = ({ directory }: LoopbackInstance): ConnectionOptions => getAgentLogin(directory);

export const ENCRYPTION_KEY = "a key that nobody guesses";

export const buildClusterOptions = (options: ServerOptions): LoopbackClusterOptions => ({
  members: 1,
  config: { ...options, ...SIZE_OPTIONS },
  usesCachedData: options["lower_case_table_names"] === undefined,
});

/** Starts a cluster that is encrypted if the group is. */
export async function startGroupCluster(
  run: GroupRun,
  options: LoopbackClusterOptions,
): Promise<LoopbackCluster> {
  const encryption = run.group.isEncrypted && { encryptionKey: ENCRYPTION_KEY };
  const cluster = await startRelaxedCluster({ ...encryption, ...options });
  if (encryption) run.forbidPlainRows(cluster.directory);
  return cluster;
}

/** Mounts the keys that the controller gives to the pods of an encrypted cluster. */
export function mountKeys(run: GroupRun, directory: string): Pick<CommonJobConfig, "key" | "encryption"> {
  if (!run.group.isEncrypted) return {};
  const key = { secretName: "shop-keyring", key: "key", secret: run.createDirectory("keyring") };
  writeFileSync(join(key.secret, "current"), ENCRYPTION_KEY);
  return { key, encryption: { ...key, folder: join(directory, "memory") } };
}

export interface JobOutcome {
  readonly warnings: readonly string[];
  /** The differences for which the Job stopped, and which the cases then accepted. */
  readonly accepted: readonly string[];
}

function assertNoFallback(result: object): void {
  if ("fullBecause" in result)
    throw new Error(`the backup is not differential: ${JSON.stringify(result.fullBecause)}`);
  if ("retry" in result) throw new Error(`the restore is not selective: ${JSON.stringify(result.retry)}`);
}

/** Repeats a Job that stops for differences that the cases accept. @throws Error with the message of any other failure */
export async function runJob(
  run: GroupRun,
  command: string,
  config: object,
  accepted: readonly string[] = [],
): Promise<JobOutcome> {
  const directory = run.createDirectory("job");
  const job = startBackupJobProcess(directory, command, {
    ...config,
    ...mountKeys(run, directory),
    acceptDifferences: accepted,
    mysqld: [writeMysqldWrapperScript(directory, prepareMysqlPackage())],
    clients: await resolveMysqlClientCommands(),
  });
  let log = "";
  job.child.stderr?.on("data", (text: string) => (log += text));
  const { code, result } = await awaitWithTimeout(STEP_TIMEOUT_MS, job.exit).catch(() => {
    job.child.kill("SIGTERM");
    return job.exit;
  });
  assertNoFallback(result);
  const differences = ("differences" in result && result.differences) || [];
  if (
    differences.length > accepted.length &&
    run.selectAccepted(...differences).length === differences.length
  ) {
    run.log(`${command}: stopped for ${differences.join(", ")}, which the cases accept`);
    // Each Job of a MySQLRestore has a new scratch volume.
    const scratch = command === "databases" && { data: run.createDirectory("volume") };
    return runJob(run, command, { ...config, ...scratch }, differences);
  }
  if (code !== 0) throw new Error(`the ${command} Job failed: ${result.error ?? log}`);
  const preflight = log.split("\n").flatMap((line) => parseMigrationReportLine(line)?.warnings ?? []);
  return { warnings: [...preflight, ...(("warnings" in result && result.warnings) || [])], accepted };
}

export async function changeOptions(run: GroupRun, cluster: LoopbackCluster): Promise<void> {
  await cluster.writeConfig(buildClusterOptions(run.finalOptions).config ?? {});
  await cluster.putIntent({});
  const primary = await cluster.waitForPrimary();
  for (const [name, value] of Object.entries(run.group.options.changed))
    await waitUntil(
      `the new value of ${name}`,
      async () => (await primary.sql(`SHOW GLOBAL VARIABLES LIKE '${name}'`))[0]?.["Value"] === value,
    );
}

/** A new primary enables events shortly after it opens. If it never does, the comparison names them. */
export async function observeNewPrimary(
  run: GroupRun,
  primary: LoopbackInstance,
  { facts }: Expectation,
): Promise<Fact[]> {
  const enabled = facts.filter(({ kind, value }) => kind === "event status" && value === "ENABLED");
  await waitUntil(
    "the events",
    async () => (await primary.sql(ENABLED_EVENTS)).length >= enabled.length,
    EVENT_TIMEOUT_MS,
  ).catch(() => undefined);
  return run.observe(getLogin(primary));
}

/** No event may be enabled before the release. The comparison then shows whether the right ones are. */
export async function releaseEvents(run: GroupRun, cluster: LoopbackCluster, hold: string): Promise<void> {
  const primary = await cluster.waitForPrimary();
  await waitUntil("the report of held events", async () => (await primary.status()).heldEvents !== undefined);
  for (const { db } of await primary.sql(ENABLED_EVENTS))
    run.addFault(`hold ${hold}`, `an event of ${db} is enabled before its release`);
  await cluster.putIntent({ releasedHolds: [hold] });
}

/** A table may stay unencrypted only if a rebuild could change its generated values or timestamps. */
async function checkEncryption(run: GroupRun, primary: LoopbackInstance): Promise<void> {
  const tables = await primary.sql(
    `SELECT table_name name, MAX(generation_expression <> '') OR MAX(data_type = 'timestamp') mayChange
     FROM information_schema.tables JOIN information_schema.columns USING (table_schema, table_name)
     WHERE table_schema LIKE 'case%' AND create_options NOT LIKE '%ENCRYPTION=_Y%' GROUP BY 1`,
  );
  for (const { name, mayChange } of tables)
    if (mayChange) run.log(`encrypt: refused to rebuild ${name}`);
    else run.addFault("encrypt", `${name} is not encrypted`);
}

/** Starts a new cluster on a volume that a Job has filled, and returns what its clients see. */
export async function observeVolume(
  run: GroupRun,
  volume: string,
  expected: Expectation,
  { isHeld, ...overrides }: LoopbackClusterOptions & { readonly isHeld?: true } = {},
): Promise<Fact[]> {
  const cluster = await startGroupCluster(run, {
    ...buildClusterOptions(run.finalOptions),
    subnet: run.offset + SUBNETS.restored,
    clusterId: "7d3c1a52-0000-4000-8000-000000000151",
    restoredVolume: volume,
    ...overrides,
  });
  try {
    const primary = await initialiseCluster(cluster, STEP_TIMEOUT_MS);
    if (overrides.encryptionKey !== undefined) await checkEncryption(run, primary);
    if (isHeld) await releaseEvents(run, cluster, BOOTSTRAP_HOLD);
    return await observeNewPrimary(run, primary, expected);
  } finally {
    await cluster.close();
  }
}
