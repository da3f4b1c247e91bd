/**
 * A client for the cluster's replication link (api/wire/link.ts), the only component that can reach the
 * source.
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Connection } from "mysql2/promise";
import { ASK, type LinkQuestion } from "../../api/wire/link";
import { messageInText, type GenericSchema, type MessageOf } from "../../api/wire/schema";
import { connect } from "../mysqld/connect";
import type { Server } from "../mysqld/server";
import { errorNumber } from "../mysqld/session";
import { replicationAccount } from "../mysqld/sql";
import { withTimeout } from "../timeout";

const ANSWER_MS = 12_000;

type Asking = Pick<Server, "followedSite" | "options">;

export class LinkSession {
  private constructor(private readonly connection: Connection) {}

  /** @throws if the link does not respond. */
  static async open({ followedSite, options }: Asking): Promise<LinkSession> {
    const { host, port } = followedSite ?? {};
    if (host === undefined) throw new Error("the cluster has no replication link");
    const { username: user, password } = replicationAccount(await options.secrets());
    const [ca, cert, key] = await Promise.all(
      ["ca.crt", "tls.crt", "tls.key"].map((name) => readFile(join(options.paths.agentTls ?? "", name))),
    );
    const connection = await connect({ host, port, user, password, ssl: { ca, cert, key } });
    return new LinkSession(connection);
  }

  /** @throws the source's error, or an error that also closes the session if the link does not respond. */
  async ask<Schema extends GenericSchema>(
    question: LinkQuestion,
    schema: Schema,
    limitMs = ANSWER_MS,
  ): Promise<MessageOf<Schema>> {
    const asked = this.connection.query(`${ASK}${JSON.stringify(question)}`);
    const late = (): Error => new Error(`the replication link did not respond within ${limitMs / 1_000} s`);
    const [rows] = await withTimeout(asked, limitMs, late).catch((error: unknown) => {
      if (errorNumber(error) === undefined) this.connection.destroy();
      throw error;
    });
    const answer = messageInText(schema, String((rows as { answer: string }[])[0]?.answer));
    if (typeof answer === "string") throw new Error(`invalid response from the replication link: ${answer}`);
    return answer;
  }

  close(): void {
    this.connection.end().catch(() => this.connection.destroy());
  }
}

/** Sends one request on a new connection. @throws as `ReplicationLinkSession.query` does. */
export async function askLink<Schema extends GenericSchema>(
  server: Asking,
  question: LinkQuestion,
  schema: Schema,
): Promise<MessageOf<Schema>> {
  const session = await LinkSession.open(server);
  return session.ask(question, schema).finally(() => session.close());
}
