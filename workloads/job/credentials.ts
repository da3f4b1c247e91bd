/** The account with which a Job logs in to a cluster's instances. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";

export interface ReplicationCredentials {
  readonly username: string;
  readonly password: string;
}

/** Reads the replication account from a mounted Secret. */
export async function readReplicationCredentials(folder: string): Promise<ReplicationCredentials> {
  const read = async (key: string): Promise<string> => (await readFile(join(folder, key), "utf8")).trim();
  return { username: await read("repl-username"), password: await read("repl-password") };
}
