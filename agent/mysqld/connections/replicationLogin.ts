/** Logs in to a member's mysqld over the network, as the replication account. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Connection } from "mysql2/promise";
import type { ManagedMysqldOptions, MysqlCredentials } from "../options";
import { connectToMysqld } from "./connect";
import { logInWithKnownPassword } from "./session";

export interface ReplicationLogin {
  readonly connection: Connection;
  /** The password that mysqld accepted. */
  readonly password: string;
}

/** Falls back to earlier passwords. @throws the connection's or the server's error */
export async function connectAsReplicationAccount(
  { paths: { agentTls } }: Pick<ManagedMysqldOptions, "paths">,
  address: { readonly host: string; readonly port: number },
  account: MysqlCredentials,
): Promise<ReplicationLogin> {
  const file = (name: string): Promise<Buffer> => readFile(join(agentTls ?? "", name));
  const ssl =
    agentTls === undefined
      ? { rejectUnauthorized: false } // The account requires TLS even without certificates.
      : { ca: await file("ca.crt"), cert: await file("tls.crt"), key: await file("tls.key") };
  const logIn = async (password: string): Promise<ReplicationLogin> => ({
    connection: await connectToMysqld({ ...address, user: account.username, password, ssl }),
    password,
  });
  return logInWithKnownPassword(account, logIn);
}
