/** Builds the command line of mysqld_exporter. */
import { selectExporterCollectors } from "../../api/kinds/collectors";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { EXPORTER_PORT, EXPORTER_LOGIN_FILE } from "../../api/wire/metrics";

export type MonitoringSpec = NonNullable<MySQLClusterSpec["monitoring"]>;
export type ExporterSpec = NonNullable<MonitoringSpec["exporter"]>;

interface ExporterEnvironment {
  readonly listenAddress: string;
  readonly loginFile: string;
}

const POD_ENVIRONMENT: ExporterEnvironment = {
  listenAddress: `127.0.0.1:${EXPORTER_PORT}`,
  loginFile: EXPORTER_LOGIN_FILE,
};

/**
 * The exporter serves only Porpoise's metrics server, which names the target in each request. The placeholder
 * user name lets it start before the login file exists.
 */
export function buildExporterArguments(
  { collectors, args = [] }: ExporterSpec,
  { listenAddress, loginFile }: ExporterEnvironment = POD_ENVIRONMENT,
): string[] {
  const { each, once } = selectExporterCollectors(collectors, args);
  return [
    `--web.listen-address=${listenAddress}`,
    `--config.my-cnf=${loginFile}`,
    "--mysqld.username=nobody",
    ...[...each, ...once].map((one) => `--collect.${one}`),
    ...args.filter((one) => ![...each, ...once].some((known) => one === `--collect.${known}`)),
  ];
}
