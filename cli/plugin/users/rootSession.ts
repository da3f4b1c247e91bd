/** Runs queries and scripts as root in the primary's pod. */
import { buffer } from "node:stream/consumers";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { decodeBackslashEscapes } from "../../../api/mysql/quote";
import { VERBATIM_FLAGS } from "../../../lib/sqlDump/client";
import {
  createPrimaryClientStarter,
  QUERY_CLIENT_FLAGS,
  QueryClient,
  type PodClientStarter,
  type ResultRow,
} from "../dumps/podClient";
import { throwPlainError } from "../dumps/progress";
import type { CommandInvocation } from "../framework/command";

/** Overrides the settings that a cluster may have for its application. */
export const NEUTRAL_SETTINGS =
  "SET character_set_client=utf8mb4, collation_connection=utf8mb4_bin, character_set_results=binary, sql_mode='', sql_quote_show_create=1, time_zone='+00:00', autocommit=1, max_execution_time=0, sql_select_limit=18446744073709551615, sql_big_selects=1";
/** MySQL omits the default database from the definition of a view, so none of the user's is selected. */
const QUERY_SETUP = `USE information_schema; ${NEUTRAL_SETTINGS}, wait_timeout=28800, lock_wait_timeout=5; `;

export class RootSession {
  private reader: QueryClient | undefined;

  constructor(private readonly startClient: PodClientStarter) {}

  /** The mysql client exits after an error, so the next query starts another one. */
  async query(sql: string, decode?: (cell: string) => string): Promise<ResultRow[]> {
    const setup = this.reader ? "" : QUERY_SETUP;
    this.reader ??= new QueryClient(await this.start());
    return this.reader.query(setup + sql, decode).catch((error: unknown) => {
      this.disconnect();
      throw error;
    });
  }

  /** Like `query`, but each character of a value is one byte. */
  queryBytes(sql: string): Promise<ResultRow[]> {
    return this.query(sql, decodeBackslashEscapes);
  }

  /** Runs a script in a session of its own, and returns the cells of the lines that it prints. Both are bytes. */
  async runScript(script: string): Promise<string[][]> {
    const client = await this.start();
    await client.send(Buffer.from(script, "latin1"));
    client.end();
    const lines = (await buffer(client.output)).toString("latin1").split("\n").slice(0, -1);
    return lines.map((line) => line.split("\t").map(decodeBackslashEscapes));
  }

  disconnect(): void {
    this.reader?.client.end();
    this.reader = undefined;
  }

  private start(): ReturnType<PodClientStarter> {
    return this.startClient("mysql", [...QUERY_CLIENT_FLAGS, ...VERBATIM_FLAGS]);
  }
}

/** Ctrl-C does not abort `work`, which must be able to finish or repair its current step. */
export async function withRootSession<T>(
  call: Pick<CommandInvocation, "globalFlags" | "connect">,
  cluster: MySQLCluster,
  work: (session: RootSession) => Promise<T>,
): Promise<T> {
  const { signal } = new AbortController();
  const session = new RootSession(
    await createPrimaryClientStarter(call, cluster, {
      account: "root",
      signal,
      sendsWhole: true,
      mayUseRelay: true,
    }),
  );
  return work(session)
    .catch(throwPlainError)
    .finally(() => session.disconnect());
}
