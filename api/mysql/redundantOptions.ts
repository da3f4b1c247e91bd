/** Recognises the lines of a typical my.cnf that Porpoise can skip without the user having to act. */
import { toBareOptionName } from "./options";

/** These describe the host that the file came from. */
const HOST_OPTION =
  /^(basedir|datadir|user|pid_file|log_error|server_id|report_host|(log_bin|relay_log)(_index)?|(mysqlx_)?(socket|bind_address))$/;

const ON = /^(on|1|true)$/i;
/** These values are in effect anyway. */
const VALUES_IN_EFFECT: ReadonlyMap<string, RegExp> = new Map([
  ["port", /^3306$/],
  ["binlog_format", /^row$/i],
  ["gtid_mode", /^on$/i],
  ["enforce_gtid_consistency", ON],
  ["log_replica_updates", ON],
  ["log_slave_updates", ON],
  ["sync_binlog", ON],
  ["innodb_flush_log_at_trx_commit", ON],
  ["skip_external_locking", ON],
  ["skip_symbolic_links", ON],
]);

export function isRedundantOption(key: string, value: unknown): boolean {
  const name = toBareOptionName(key);
  return HOST_OPTION.test(name) || VALUES_IN_EFFECT.get(name)?.test(String(value)) === true;
}
