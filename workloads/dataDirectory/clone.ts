/** Copies a donor's data into a folder of the Job with remote CLONE. */
import { copyFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { quoteAccount, quoteString } from "../../api/mysql/quote";
import type { BackupJobConfig } from "../../api/wire/backups";
import { CLONE_MIB_PER_S } from "../../api/mysql/clone";
import { getErrorMessage } from "../../utils/errorMessage";
import { SEALED_KEYRING_FILE } from "../../lib/keyring/volume";
import { describeCloneFailure } from "./cloneErrors";
import { adaptCloneLimit } from "./cloneRate";
import { retryInterruptedClone } from "./cloneRetry";
import type { CloneDonor } from "./donor";
import {
  JobMysqld,
  NON_DURABLE_MYSQLD_OPTIONS,
  type JobMysqldConfig,
  type JobMysqldOptions,
} from "../job/mysqld";
import type { JobProgressTracker } from "../job/progress";
import type { ReplicationCredentials } from "../job/credentials";

const MIB = 2 ** 20;
const PROGRESS_POLL_MS = 500;
/** A waiting commit on the donor blocks a clone indefinitely (docs/design/mysql.md, Clone). */
const STALL_MS = 60_000;
/** Each thread counts towards the donor's `max_connections`. */
const THREADS = 4;
/** Buffered writes reach the disk in bursts that ignore the limit, and stall the instances that share it. */
const DIRECT_IO_OPTIONS = { innodb_flush_method: "O_DIRECT_NO_FSYNC" };
/** Direct I/O fails if a compressed table's pages are smaller than the disk's sectors. */
const UNALIGNED_WRITE = /errno:? 22\b/;

/** No data is counted while the recipient creates or syncs its files, so file operations are progress too. */
export const CLONE_PROGRESS_QUERY = `SELECT SUM(estimate) estimate, SUM(data) data, GROUP_CONCAT(state) states,
  (SELECT SUM(count_star) FROM performance_schema.file_summary_by_event_name
   WHERE event_name IN ('wait/io/file/innodb/innodb_clone_file', 'wait/io/file/innodb/innodb_data_file')) fileOperations
  FROM performance_schema.clone_progress`;

export interface RemoteCloneRequest {
  readonly mysqld: JobMysqldConfig;
  readonly config: Pick<BackupJobConfig, "source" | "tls" | "scratch" | "bytesPerSecond">;
  readonly account: ReplicationCredentials;
  readonly donor: CloneDonor;
  readonly progress: JobProgressTracker;
}

/**
 * Clones into `target`, replacing its contents. @throws Error if the donor or the recipient fails, or the clone
 * stalls
 */
export async function cloneIntoDirectory(target: string, input: RemoteCloneRequest): Promise<void> {
  const { mysqld, donor, progress } = input;
  const config = { ...input.config, source: { ...input.config.source, port: donor.port } };
  const cloneWith = (writeOptions: JobMysqldOptions): Promise<void> =>
    retryInterruptedClone({ donor, progress, signal: mysqld.signal }, (interrupted) =>
      cloneOnce(target, { ...input, config }, writeOptions, interrupted),
    );
  try {
    await cloneWith(DIRECT_IO_OPTIONS).catch((error: unknown) => {
      if (!UNALIGNED_WRITE.test(getErrorMessage(error))) throw error;
      return cloneWith({});
    });
  } catch (error) {
    throw new Error(describeCloneFailure(config.source.instance, getErrorMessage(error)), { cause: error });
  }
}

async function cloneOnce(
  target: string,
  input: RemoteCloneRequest,
  writeOptions: JobMysqldOptions,
  interrupted: Promise<never>,
): Promise<void> {
  const { mysqld, config, donor } = input;
  const recipientDatadir = join(config.scratch, "recipient");
  const options = { ...donor.options, ...donor.matchingOptions, ...NON_DURABLE_MYSQLD_OPTIONS };
  const plugins = [...new Set([...donor.plugins, "mysql_clone.so"])].join(";");
  let server: JobMysqld | undefined;
  try {
    // An earlier attempt may have left these.
    for (const folder of [recipientDatadir, target]) await rm(folder, { recursive: true, force: true });
    await JobMysqld.initialise(mysqld, recipientDatadir, options);
    server = await JobMysqld.start(mysqld, recipientDatadir, {
      ...options,
      plugin_load_add: plugins,
      ...writeOptions,
    });
    for (const [name, value] of Object.entries(buildCloneSettings(config)))
      await server.query(`SET GLOBAL ${name}=${typeof value === "number" ? value : quoteString(value)}`);
    const ended = new AbortController();
    const copying = server.query(buildCloneStatement(target, input));
    copying.catch(() => undefined);
    try {
      await Promise.race([
        copying,
        donor.whenUnavailable,
        interrupted,
        watchProgress(server, input.progress, ended.signal),
        ...(config.bytesPerSecond === undefined
          ? [adaptCloneLimit(server, config.source, ended.signal)]
          : []),
      ]);
      // The copy is encrypted with the recipient's keys, not the donor's.
      if (mysqld.encryption)
        await copyFile(join(recipientDatadir, SEALED_KEYRING_FILE), join(target, SEALED_KEYRING_FILE));
    } finally {
      ended.abort();
    }
  } finally {
    await server?.kill();
    await rm(recipientDatadir, { recursive: true, force: true });
  }
}

function buildCloneSettings({
  source,
  tls,
  bytesPerSecond,
}: RemoteCloneRequest["config"]): Readonly<Record<string, string | number>> {
  const requestedMibPerSecond =
    bytesPerSecond === undefined ? undefined : Math.max(1, Math.floor(bytesPerSecond / MIB));
  return {
    clone_valid_donor_list: `${source.host}:${source.port}`,
    clone_ssl_ca: join(tls, "ca.crt"),
    clone_max_data_bandwidth: requestedMibPerSecond ?? CLONE_MIB_PER_S[source.serves],
    clone_max_concurrency: THREADS,
  };
}

function buildCloneStatement(target: string, { account, config }: RemoteCloneRequest): string {
  const { host, port } = config.source;
  const from = `${quoteAccount(account.username, host)}:${port} IDENTIFIED BY ${quoteString(account.password)}`;
  return `CLONE INSTANCE FROM ${from} DATA DIRECTORY = ${quoteString(target)} REQUIRE SSL`;
}

/** Reports progress, and rejects if the clone stalls. */
async function watchProgress(
  server: JobMysqld,
  progress: JobProgressTracker,
  signal: AbortSignal,
): Promise<never> {
  let last = "";
  let movedAt = performance.now();
  for (;;) {
    await sleep(PROGRESS_POLL_MS, undefined, { signal });
    const [row] = await server.query(CLONE_PROGRESS_QUERY);
    progress.setBytes(Number(row?.["data"] ?? 0), Number(row?.["estimate"] ?? 0));
    const now = JSON.stringify(row);
    if (now !== last) [last, movedAt] = [now, performance.now()];
    if (performance.now() - movedAt > STALL_MS)
      throw new Error(
        `the clone made no progress for ${STALL_MS / 1_000} s. A waiting commit on the donor may be blocking it. Check that the donor's cluster is healthy`,
      );
  }
}
