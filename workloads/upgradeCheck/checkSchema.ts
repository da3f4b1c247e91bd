/**
 * Creates a cluster's schema, without rows, on an empty mysqld of the series that it is to be upgraded to
 * (ADR 0046).
 */
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { getMysqlSeriesName } from "../../api/mysql/versions";
import type { SchemaCheckJobConfig, SchemaCheckResult } from "../../api/wire/upgradeCheck";
import { withEmptyServer } from "../dump/createDatadir";
import { buildJobMysqldConfig, readMysqldBinaryVersion } from "../job/mysqld";
import { quoteObjectName, readExternalSchema } from "../migration/schema";
import { fixSchema } from "../migration/schemaFixes";
import { ExternalServerSession } from "../migration/server";
import { tryPreparing, type DialectQuery } from "../migration/trial/dialect";
import { runSchemaTrial, type SchemaTrialFailure } from "../migration/trial/schemaTrial";
import type { LoggingDependencies } from "../job/dependencies";
import { buildSchemaCheckResult, truncateSchemaCheckResult, type SourceFacts } from "./report";
import { parseDataOptions, SHOW_DATA_OPTIONS } from "../../api/mysql/dataOptions";

/** Stands in for every definer, because an upgrade does not change what the accounts may do. */
const DEFINER = "porpoise_definer";
const CREATE_DEFINER = [`CREATE USER ${DEFINER} ACCOUNT LOCK`, `GRANT ALL ON *.* TO ${DEFINER}`];

/** An upgrade keeps existing tables without a primary key as they are. */
const KEYLESS_TABLE_OPTIONS = { sql_require_primary_key: "OFF", sql_generate_invisible_primary_key: "OFF" };

/** The Job's account may not have reached MySQL yet, or a failover may be in progress. */
const LOGIN_ATTEMPTS = 60;
const LOGIN_RETRY_MS = 2_000;

/** Logs every finding, and returns as many as fit into a termination message. */
export async function checkSchemaForUpgrade(
  config: SchemaCheckJobConfig,
  { signal, log }: LoggingDependencies,
): Promise<SchemaCheckResult> {
  const { series } = config;
  const mysqld = buildJobMysqldConfig(config, signal);
  const version = await readMysqldBinaryVersion(mysqld);
  if (getMysqlSeriesName(version) !== series)
    throw new Error(
      `the image contains MySQL ${version}, not ${series}. Specify an image of MySQL ${series}`,
    );
  const { options, schema } = await withPrimary(config, signal, async (primary) => {
    const variables = parseDataOptions(await primary.queryRows(SHOW_DATA_OPTIONS));
    const lowerCaseTableNames = variables["lower_case_table_names"] ?? "0";
    return {
      options: { ...variables, ...KEYLESS_TABLE_OPTIONS },
      schema: await readExternalSchema(primary, { series, lowerCaseTableNames, owner: DEFINER }),
    };
  });
  const { objects } = fixSchema(schema, { owner: DEFINER, isLegacySource: false, systemTimeZone: "SYSTEM" });
  const result = await withEmptyServer(
    join(config.data, "mysql"),
    { mysqld, options, initStatements: CREATE_DEFINER },
    async (server) => {
      for (const statement of schema.databases) await server.query(statement);
      const { failures } = await withPrimary(config, signal, (primary) =>
        runSchemaTrial(server, { objects, querySource: (sql) => primary.queryRows(sql) }),
      );
      // A long trial outlasts the wait_timeout of its session.
      const facts = await withPrimary(config, signal, (primary) =>
        readSourceFacts((sql) => primary.queryRows(sql), failures),
      );
      return buildSchemaCheckResult(failures, { ...facts, series, unreadable: schema.unreadable });
    },
  );
  for (const problem of result.problems) log(`Problem: ${problem}`);
  for (const warning of result.warnings) log(`Warning: ${warning}`);
  return truncateSchemaCheckResult(result);
}

async function withPrimary<T>(
  { source }: SchemaCheckJobConfig,
  signal: AbortSignal,
  work: (primary: ExternalServerSession) => Promise<T>,
): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    const primary = await ExternalServerSession.connectToAny(source).catch((error: unknown) => {
      if (attempt === LOGIN_ATTEMPTS) throw error;
      return sleep(LOGIN_RETRY_MS, undefined, { signal });
    });
    if (primary) return work(primary).finally(() => primary.close());
  }
}

async function readSourceFacts(
  source: DialectQuery,
  failures: readonly SchemaTrialFailure[],
): Promise<SourceFacts> {
  const brokenViews = new Set<string>();
  for (const { object } of failures) {
    const name = quoteObjectName(object);
    if (object.kind === "VIEW" && (await tryPreparing(source, `SELECT * FROM ${name}`)) !== undefined)
      brokenViews.add(name);
  }
  const loadable = await source(
    "SELECT name FROM mysql.func UNION SELECT udf_name FROM performance_schema.user_defined_functions",
  );
  return { brokenViews, loadableFunctions: new Set(loadable.map(({ name }) => String(name).toUpperCase())) };
}
