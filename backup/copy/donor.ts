/** Reads the settings of the instance that a backup is cloned from, and monitors its liveness. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { createConnection, type Connection, type RowDataPacket } from "mysql2/promise";
import type { BackupConfig } from "../../api/wire/backups";
import { errorText } from "../../api/kinds/errorText";
import { patchOf } from "../../api/mysql/versions";
import type { DataOption } from "../catalog/options";
import type { Options } from "./mysqld";

const CONNECT_MS = 10_000;
const ASK_MS = 2_000;
/** Long enough for a busy server. A failed server closes the connection or never responds. */
const ANSWER_MS = 15_000;

export interface Account {
  readonly username: string;
  readonly password: string;
}

/** MySQL's defaults for the options that must match the donor's in order to read its data. */
const OF_DATA: Readonly<Record<DataOption, string>> = {
  lower_case_table_names: "0",
  innodb_page_size: "16384",
  innodb_data_file_path: "ibdata1:12M:autoextend",
};

/** CLONE requires these options to match on both servers, although the data does not depend on them. */
const COMPARED = ["character_set_server", "collation_server", "character_set_filesystem"] as const;

export interface Donor {
  readonly version: string;
  readonly options: Options;
  /** Further options that the recipient must share with the donor. */
  readonly compared: Options;
  /** The donor's plugin libraries, all of which CLONE requires on the recipient. */
  readonly plugins: readonly string[];
  /** Rejects as soon as the donor becomes unavailable. */
  readonly gone: Promise<never>;
  close(): void;
}

/** Reads the replication account from a mounted Secret. */
export async function readAccount(folder: string): Promise<Account> {
  const read = async (key: string): Promise<string> => (await readFile(join(folder, key), "utf8")).trim();
  return { username: await read("repl-username"), password: await read("repl-password") };
}

/** @throws Error naming the instance and why it cannot be read */
export async function connectDonor(
  { source, tls }: Pick<BackupConfig, "source" | "tls">,
  account: Account,
): Promise<Donor> {
  const { host, port, instance } = source;
  const ca = await readFile(join(tls, "ca.crt"));
  try {
    const connection = await createConnection({
      host,
      port,
      user: account.username,
      password: account.password,
      ssl: { ca, verifyIdentity: source.isNamed === true },
      connectTimeout: CONNECT_MS,
    });
    const watched = watch(connection);
    try {
      return { ...(await Promise.race([describe(connection), watched.gone])), ...watched };
    } catch (error) {
      watched.close();
      throw error;
    }
  } catch (error) {
    const remedy = "Check that its pod is running. A new backup will choose another member";
    throw new Error(`cannot read from ${instance}: ${errorText(error)}. ${remedy}`, { cause: error });
  }
}

type About = Pick<Donor, "version" | "options" | "compared" | "plugins">;

async function describe(connection: Connection): Promise<About> {
  const names = Object.keys(OF_DATA) as DataOption[];
  const asked = [...names, ...COMPARED].map((name) => `@@GLOBAL.${name} ${name}`).join(", ");
  const [[row]] = await connection.query<RowDataPacket[]>(`SELECT VERSION() version, ${asked}`);
  const [plugins] = await connection.query<RowDataPacket[]>(
    "SELECT DISTINCT plugin_library file FROM information_schema.plugins WHERE plugin_status = 'ACTIVE' AND plugin_library IS NOT NULL",
  );
  const valueOf = (name: string): string => String(row?.[name]);
  const said = (all: readonly string[]): Options =>
    Object.fromEntries(all.map((name) => [name, valueOf(name)]));
  return {
    version: patchOf(String(row?.["version"])) ?? String(row?.["version"]),
    options: said(names.filter((name) => valueOf(name) !== OF_DATA[name])),
    compared: said(COMPARED),
    plugins: plugins.map((plugin) => String(plugin["file"])),
  };
}

/**
 * CLONE waits five minutes for a failed donor, and indefinitely after a network partition. A second
 * connection therefore pings the donor every two seconds.
 */
function watch(connection: Connection): Pick<Donor, "gone" | "close"> {
  const asking = new AbortController();
  const { signal } = asking;
  const gone = new Promise<never>((_, reject) => {
    const tell = (why: string): void => reject(new Error(`the donor became unavailable: ${why}`));
    connection.on("error", (error) => tell(errorText(error)));
    const ask = async (): Promise<void> => {
      while (!signal.aborted) {
        await sleep(ASK_MS, undefined, { signal });
        const late = (async () => {
          // Waits twice, because a Job that was itself suspended sees the response only after the first
          // timer.
          for (const ms of [ANSWER_MS, ASK_MS]) await sleep(ms, undefined, { signal });
          throw new Error(`no response within ${ANSWER_MS / 1_000} s`);
        })();
        late.catch(() => undefined);
        await Promise.race([connection.query("DO 0"), late]);
      }
    };
    ask().catch((error: unknown) => {
      if (!signal.aborted) tell(errorText(error));
    });
  });
  gone.catch(() => undefined);
  return {
    gone,
    close() {
      asking.abort();
      connection.destroy();
    },
  };
}
