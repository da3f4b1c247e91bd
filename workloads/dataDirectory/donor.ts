/** Reads the settings of the instance that a backup is cloned from, and monitors its liveness. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { createConnection, type Connection, type RowDataPacket } from "mysql2/promise";
import type { BackupJobConfig } from "../../api/wire/backups";
import { getErrorMessage } from "../../utils/errorMessage";
import { extractPatchVersion } from "../../api/mysql/versions";
import type { JobMysqldOptions } from "../job/mysqld";
import type { ReplicationCredentials } from "../job/credentials";
import {
  LIFT_SELECT_LIMITS,
  DATA_FORMAT_DEFAULTS,
  parseDataOptions,
  SHOW_DATA_OPTIONS,
  type DataOptions,
} from "../../api/mysql/dataOptions";

const CONNECT_TIMEOUT_MS = 10_000;
const PING_INTERVAL_MS = 2_000;
/** Long enough for a busy server. A failed server closes the connection or never responds. */
const PING_TIMEOUT_MS = 15_000;

/** CLONE requires these options to match on both servers, although the data does not depend on them. */
const MATCHING_OPTIONS = ["character_set_server", "collation_server", "character_set_filesystem"] as const;

export interface CloneDonor {
  /** The port that accepted the login. */
  readonly port: number;
  readonly version: string;
  /** Whether the donor's cluster has `spec.encryption`, without which it cannot encrypt by default. */
  readonly isEncrypted: boolean;
  readonly options: JobMysqldOptions;
  readonly dataOptions: DataOptions;
  /** Further options that the recipient must share with the donor. */
  readonly matchingOptions: JobMysqldOptions;
  /** The donor's plugin libraries, all of which CLONE requires on the recipient. */
  readonly plugins: readonly string[];
  /** Rejects as soon as the donor becomes unavailable. */
  readonly whenUnavailable: Promise<never>;
  connect(): Promise<Connection>;
  close(): void;
}

/** @throws Error naming the instance and why it cannot be read */
export async function connectToCloneDonor(
  { source, tls }: Pick<BackupJobConfig, "source" | "tls">,
  account: ReplicationCredentials,
): Promise<CloneDonor> {
  const { host, instance } = source;
  let port = source.adminPort ?? source.port;
  const ca = await readFile(join(tls, "ca.crt"));
  const connect = (): Promise<Connection> =>
    createConnection({
      host,
      port,
      user: account.username,
      password: account.password,
      ssl: { ca, verifyIdentity: source.isNamed === true },
      connectTimeout: CONNECT_TIMEOUT_MS,
    });
  try {
    // A user's network policy may block the administrative port.
    const connection = await connect().catch((error: unknown) => {
      if (port === source.port) throw error;
      port = source.port;
      return connect();
    });
    const watched = watchLiveness(connection);
    try {
      return {
        ...(await Promise.race([readDonorSettings(connection), watched.whenUnavailable])),
        ...watched,
        port,
        connect,
      };
    } catch (error) {
      watched.close();
      throw error;
    }
  } catch (error) {
    const remedy = "Check that its pod is running. A new backup will choose another member";
    throw new Error(`cannot read from ${instance}: ${getErrorMessage(error)}. ${remedy}`, { cause: error });
  }
}

type DonorSettings = Pick<
  CloneDonor,
  "version" | "isEncrypted" | "options" | "dataOptions" | "matchingOptions" | "plugins"
>;

async function readDonorSettings(connection: Connection): Promise<DonorSettings> {
  await connection.query(LIFT_SELECT_LIMITS);
  const [variables] = await connection.query<RowDataPacket[]>(SHOW_DATA_OPTIONS);
  const dataOptions = parseDataOptions(variables);
  const columns = MATCHING_OPTIONS.map((name) => `@@GLOBAL.${name} ${name}`).join(", ");
  const [[row]] = await connection.query<RowDataPacket[]>(
    `SELECT VERSION() version, @@GLOBAL.default_table_encryption encrypts, ${columns}`,
  );
  const [plugins] = await connection.query<RowDataPacket[]>(
    "SELECT DISTINCT plugin_library file FROM information_schema.plugins WHERE plugin_status = 'ACTIVE' AND plugin_library IS NOT NULL",
  );
  return {
    version: extractPatchVersion(String(row?.["version"])) ?? String(row?.["version"]),
    isEncrypted: Number(row?.["encrypts"]) === 1,
    options: Object.fromEntries(Object.entries(dataOptions).filter(([name]) => name in DATA_FORMAT_DEFAULTS)),
    dataOptions,
    matchingOptions: Object.fromEntries(MATCHING_OPTIONS.map((name) => [name, String(row?.[name])])),
    plugins: plugins.map((plugin) => String(plugin["file"])),
  };
}

/**
 * CLONE waits five minutes for a failed donor, and indefinitely after a network partition. A second
 * connection therefore pings the donor every two seconds.
 */
export function watchLiveness(connection: Connection): Pick<CloneDonor, "whenUnavailable" | "close"> {
  const pinging = new AbortController();
  const { signal } = pinging;
  const whenUnavailable = new Promise<never>((_, reject) => {
    const fail = (reason: string): void => reject(new Error(`the donor became unavailable: ${reason}`));
    connection.on("error", (error) => fail(getErrorMessage(error)));
    const ping = async (): Promise<void> => {
      while (!signal.aborted) {
        await sleep(PING_INTERVAL_MS, undefined, { signal });
        const timeout = (async () => {
          // Waits twice, because a Job that was itself suspended sees the response only after the first
          // timer.
          for (const ms of [PING_TIMEOUT_MS, PING_INTERVAL_MS]) await sleep(ms, undefined, { signal });
          throw new Error(`no response within ${PING_TIMEOUT_MS / 1_000} s`);
        })();
        timeout.catch(() => undefined);
        await Promise.race([connection.query("DO 0"), timeout]);
      }
    };
    ping().catch((error: unknown) => {
      if (!signal.aborted) fail(getErrorMessage(error));
    });
  });
  whenUnavailable.catch(() => undefined);
  return {
    whenUnavailable,
    close() {
      pinging.abort();
      connection.destroy();
    },
  };
}
