/** Builds the command line of mysqld_exporter. */
import { selectExporterCollectors } from "../../api/kinds/collectors";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { EXPORTER_PORT, EXPORTER_LOGIN_FILE } from "../../api/wire/metrics";

export type MonitoringSpec = NonNullable<MySQLClusterSpec["monitoring"]>;
export type ExporterSpec = NonNullable<MonitoringSpec["exporter"]>;

interface ExporterEnvironment {
  readonly address: string;
  readonly login: string;
}

const POD_ENVIRONMENT: ExporterEnvironment = {
  address: `127.0.0.1:${EXPORTER_PORT}`,
  login: EXPORTER_LOGIN_FILE,
};

/**
 * The exporter serves only Porpoise's metrics server, which names the target in each request. The placeholder
 * user name lets it start before the login file exists.
 */
export function buildExporterArguments(
  { collectors, args = [] }: ExporterSpec,
  { address, login }: ExporterEnvironment = POD_ENVIRONMENT,
): string[] {
  const { each, once } = selectExporterCollectors(collectors, args);
  return [
    `--web.listen-address=${address}`,
    `--config.my-cnf=${login}`,
    "--mysqld.username=nobody",
    ...[...each, ...once].map((one) => `--collect.${one}`),
    ...args.filter((one) => ![...each, ...once].some((known) => one === `--collect.${known}`)),
  ];
}
