/** Runs the primary's data verification queries (agent/verify) in one session on the external server. */
import { formatGtidSet } from "../../api/mysql/gtid";
import { READ_EXECUTED, type Outside } from "../../api/wire/outside";
import { OutsideServer, type ReadCommitted } from "./server";

/** The timeout releases the session's locks if the primary stops responding while it holds them. */
const SESSION = "SET SESSION wait_timeout=60, time_zone='+00:00', sql_mode=''";
/** Prevents the queries from changing anything on the source. */
const ONLY_READS = "SET SESSION TRANSACTION READ ONLY";

type Texts = Readonly<Record<string, string>>;

export class OutsideReader {
  private readonly opening: Promise<OutsideServer>;

  constructor(
    outside: Outside,
    private readonly committed: ReadCommitted,
  ) {
    this.opening = OutsideServer.first(outside).then(async (server) => {
      for (const statement of [SESSION, ONLY_READS]) await server.rows(statement);
      return server;
    });
  }

  /** @throws the server's error */
  async read(statements: readonly string[]): Promise<readonly (readonly Texts[])[]> {
    const server = await this.opening;
    const answers: (readonly Texts[])[] = [];
    for (const statement of statements)
      answers.push(
        statement === READ_EXECUTED
          ? [{ gtids: formatGtidSet(await this.committed(server)) }]
          : await server.texts(statement),
      );
    return answers;
  }

  close(): void {
    this.opening.then((server) => server.close()).catch(() => undefined);
  }
}
