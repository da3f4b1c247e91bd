/** Runs the primary's data verification queries (agent/diagnostics/verify) in one session on the external server. */
import { formatGtidSet } from "../../api/mysql/gtid";
import { SELECT_GTID_EXECUTED, type ExternalServerConfig } from "../../api/wire/externalServer";
import { ExternalServerSession, type CommittedGtidReader } from "./server";
import type { TextRow } from "./sourceAccounts";

/** The timeout releases the session's locks if the primary stops responding while it holds them. */
const SESSION = "SET SESSION wait_timeout=60, time_zone='+00:00', sql_mode=''";
/** Prevents the queries from changing anything on the source. */
const READ_ONLY_SESSION = "SET SESSION TRANSACTION READ ONLY";

export class ExternalReadOnlySession {
  private readonly session: Promise<ExternalServerSession>;

  constructor(
    outside: ExternalServerConfig,
    private readonly readCommittedGtids: CommittedGtidReader,
  ) {
    this.session = ExternalServerSession.connectToAny(outside).then(async (server) => {
      for (const statement of [SESSION, READ_ONLY_SESSION]) await server.queryRows(statement);
      return server;
    });
  }

  /** @throws the server's error */
  async read(statements: readonly string[]): Promise<readonly (readonly TextRow[])[]> {
    const server = await this.session;
    const results: (readonly TextRow[])[] = [];
    for (const statement of statements)
      results.push(
        statement === SELECT_GTID_EXECUTED
          ? [{ gtids: formatGtidSet(await this.readCommittedGtids(server)) }]
          : await server.queryTextRows(statement),
      );
    return results;
  }

  close(): void {
    this.session.then((server) => server.close()).catch(() => undefined);
  }
}
