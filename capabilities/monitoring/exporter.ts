/** Builds the command line of mysqld_exporter. */
import { chosenCollectors } from "../../api/kinds/collectors";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { EXPORTER_PORT, LOGIN_FILE } from "../../api/wire/metrics";

export type Monitoring = NonNullable<MySQLClusterSpec["monitoring"]>;
export type Exporter = NonNullable<Monitoring["exporter"]>;

interface Place {
  readonly address: string;
  readonly login: string;
}

const IN_POD: Place = { address: `127.0.0.1:${EXPORTER_PORT}`, login: LOGIN_FILE };

/**
 * The exporter serves only Porpoise's metrics server, which names the target in each request. The placeholder
 * user name lets it start before the login file exists.
 */
export function exporterArguments(
  { collectors, args = [] }: Exporter,
  { address, login }: Place = IN_POD,
): string[] {
  const { each, once } = chosenCollectors(collectors, args);
  return [
    `--web.listen-address=${address}`,
    `--config.my-cnf=${login}`,
    "--mysqld.username=nobody",
    ...[...each, ...once].map((one) => `--collect.${one}`),
    ...args.filter((one) => ![...each, ...once].some((known) => one === `--collect.${known}`)),
  ];
}
