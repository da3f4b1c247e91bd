/**
 * Reads credentials as the kubelet mounts them: one directory per Secret and one file per key. They can be
 * rotated.
 *
 * The root and application passwords are used byte for byte, because an application that reads the same
 * Secret also gets any trailing newline from `echo`. Names and the agents' own passwords are trimmed, in
 * every release.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { MysqlCredentials, AccountSecrets } from "../options";
import { trackPreviousPasswords } from "./passwordHistory";

/** @throws Error if the `system` Secret is missing. The root and application Secrets are optional. */
export async function readAccountSecrets(directory: string): Promise<AccountSecrets> {
  const system = readAccount(join(directory, "system"));
  const replication = readAccount(join(directory, "system"), "repl-");
  const root = readAccount(join(directory, "root"), "", readRawKey);
  const app = readAccount(join(directory, "app"), "", readRawKey);
  const database = readTrimmedKey(join(directory, "app"), "database");
  if (system === undefined)
    throw new Error(
      `the system Secret is not mounted at ${join(directory, "system")}, or has no username or password`,
    );
  return {
    system,
    replication,
    root,
    app: app === undefined || database === undefined ? undefined : { ...app, database },
  };
}

/** For a caller without the agent's server, such as a command that runs in the pod. @throws as `readAccountSecrets` */
export const readSecretsWithHistory = (paths: {
  readonly secrets: string;
  readonly runDirectory: string;
}): Promise<AccountSecrets> =>
  trackPreviousPasswords(() => readAccountSecrets(paths.secrets), paths.runDirectory)();

const REFRESH_INTERVAL_MS = 5_000;

/**
 * Caches the Secrets, because an election would otherwise read nine files six times on busy CPUs. The first
 * call reads them. If a refresh fails, the cached values are kept. @throws as `readAccountSecrets`
 */
export function createCachedSecretsReader(
  directory: string,
  intervalMs = REFRESH_INTERVAL_MS,
): () => Promise<AccountSecrets> {
  let cached: Promise<AccountSecrets> | undefined;
  const read = async (): Promise<AccountSecrets> => {
    const secrets = await readAccountSecrets(directory);
    if (isDeepStrictEqual(secrets, await cached)) return secrets;
    // A read during an update can mix old and new files. The next refresh sees only the new ones.
    if (isDeepStrictEqual(secrets, await readAccountSecrets(directory))) cached = Promise.resolve(secrets);
    return secrets;
  };
  setInterval(() => void read().catch(() => undefined), intervalMs).unref();
  return () => cached ?? read();
}

function readAccount(
  directory: string,
  prefix = "",
  readPassword = readTrimmedKey,
): MysqlCredentials | undefined {
  const username = readTrimmedKey(directory, `${prefix}username`);
  const password = readPassword(directory, `${prefix}password`);
  return username === undefined || password === undefined ? undefined : { username, password };
}

/** A Secret volume is in memory, so the read cannot block, and it costs much less than one on the thread pool. */
function readRawKey(directory: string, name: string): string | undefined {
  try {
    return readFileSync(join(directory, name), "utf8");
  } catch {
    return undefined;
  }
}

const readTrimmedKey = (directory: string, name: string): string | undefined =>
  readRawKey(directory, name)?.trim();
