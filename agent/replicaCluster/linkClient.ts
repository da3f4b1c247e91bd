/**
 * A client for the cluster's replication link (api/wire/link.ts), the only component that can reach the
 * source.
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Connection } from "mysql2/promise";
import { LINK_QUERY_PREFIX, type LinkQuery } from "../../api/wire/link";
import { parseWireMessageJson, type GenericSchema, type InferMessage } from "../../api/wire/schema";
import { connectToMysqld } from "../mysqld/connections/connect";
import type { MysqldServer } from "../mysqld/server";
import { getMysqlErrorNumber } from "../mysqld/connections/session";
import { getReplicationAccount } from "../mysqld/sql";
import { withTimeout } from "../runtime/timeout";

const RESPONSE_TIMEOUT_MS = 12_000;

type LinkContext = Pick<MysqldServer, "sourceCluster" | "options">;

export class ReplicationLinkSession {
  private constructor(private readonly connection: Connection) {}

  /** @throws if the link does not respond. */
  static async open({ sourceCluster, options }: LinkContext): Promise<ReplicationLinkSession> {
    const { host, port } = sourceCluster ?? {};
    if (host === undefined) throw new Error("the cluster has no replication link");
    const { username: user, password } = getReplicationAccount(await options.secrets());
    const [ca, cert, key] = await Promise.all(
      ["ca.crt", "tls.crt", "tls.key"].map((name) => readFile(join(options.paths.agentTls ?? "", name))),
    );
    const connection = await connectToMysqld({ host, port, user, password, ssl: { ca, cert, key } });
    return new ReplicationLinkSession(connection);
  }

  /** @throws the source's error, or an error that also closes the session if the link does not respond. */
  async query<Schema extends GenericSchema>(
    request: LinkQuery,
    schema: Schema,
    limitMs = RESPONSE_TIMEOUT_MS,
  ): Promise<InferMessage<Schema>> {
    const pending = this.connection.query(`${LINK_QUERY_PREFIX}${JSON.stringify(request)}`);
    const createTimeoutError = (): Error =>
      new Error(`the replication link did not respond within ${limitMs / 1_000} s`);
    const [rows] = await withTimeout(pending, limitMs, createTimeoutError).catch((error: unknown) => {
      if (getMysqlErrorNumber(error) === undefined) this.connection.destroy();
      throw error;
    });
    const answer = parseWireMessageJson(schema, String((rows as { answer: string }[])[0]?.answer));
    if (typeof answer === "string") throw new Error(`invalid response from the replication link: ${answer}`);
    return answer;
  }

  close(): void {
    this.connection.end().catch(() => this.connection.destroy());
  }
}

/** Sends one request on a new connection. @throws as `ReplicationLinkSession.query` does. */
export async function queryReplicationLink<Schema extends GenericSchema>(
  server: LinkContext,
  request: LinkQuery,
  schema: Schema,
): Promise<InferMessage<Schema>> {
  const session = await ReplicationLinkSession.open(server);
  return session.query(request, schema).finally(() => session.close());
}
