/**
 * Detects and remembers corrupt pages in a member's data, in any topology (docs/storage.md, Corrupt pages).
 *
 * The evidence is performance_schema.error_log, whose rows a client cannot forge. A crash empties that table,
 * so InnoDB is asked to read the pages that its last lines named once more, in the background.
 * A member is also marked if it was cloned from a marked one, or stores a page that failed a backup (ADR 0101).
 */
import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { Corruption, CorruptionRecord, SuspectPage } from "../../../api/wire/corruption";
import { getErrorMessage } from "../../../utils/errorMessage";
import { hashFileRange } from "../../../utils/hashFileRange";
import type { SqlRow } from "../connections/session";
import { createSerialQueue } from "../../runtime/serialQueue";
import { listPagesInErrorLines, parseCorruptionMessage, toTableName } from "./corruptionMessages";
import {
  buildInheritedRecord,
  readCorruptionRecord,
  saveCorruptionRecord,
  summariseCorruption,
} from "./corruptionRecord";
import { buildGlobalStatusQuery } from "../sql";

export const CORRUPTION_POLL_INTERVAL_MS = 1_000;
export const CORRUPTION_QUERY_TIMEOUT_MS = 5_000;

/** This is cheaper than scanning the log. */
const LAST_LOG_WRITE_QUERY = buildGlobalStatusQuery("Error_log_latest_write");
const INNODB_ERRORS_QUERY = `SELECT DISTINCT LEFT(data, 250) message FROM performance_schema.error_log
  WHERE prio = 'Error' AND subsystem = 'InnoDB'`;
const TABLESPACES_QUERY = "SELECT space id, name name FROM information_schema.innodb_tablespaces_brief";

/** The list of tablespaces is long in a large database, so a repair is looked for less often. */
const POLLS_PER_REPAIR_CHECK = 5;

export interface CorruptionMonitorDependencies {
  readonly datadir: string;
  /** @throws the server's error, also after a timeout */
  readonly query: (sql: string) => Promise<readonly SqlRow[]>;
  /** Runs a quick query on a session that is open anyway, so that a healthy member needs no other. */
  readonly queryShared: (sql: string) => Promise<readonly SqlRow[]>;
  readonly lastCrash: () => { readonly at: string; readonly errors: readonly string[] } | undefined;
  /** By server UUID. */
  readonly suspectPages?: () => Readonly<Record<string, SuspectPage>> | undefined;
  readonly log: (text: string, fields?: Record<string, unknown>) => void;
}

export class CorruptionMonitor {
  private record: CorruptionRecord | undefined;
  private isSaved = true;
  private readonly enqueue = createSerialQueue();
  private isPolling = false;
  private pollCount = 0;
  private lastLogWrite: unknown;
  /** The time of the crash whose pages have been read again. */
  private checkedCrashAt: string | undefined;
  private checkedSuspects: unknown;

  constructor(private readonly dependencies: CorruptionMonitorDependencies) {
    this.record = readCorruptionRecord(dependencies.datadir);
  }

  get status(): Corruption | undefined {
    return summariseCorruption(this.record);
  }

  /** Call this while mysqld is running. Never rejects: the next call repeats what has failed. */
  async poll(): Promise<void> {
    if (this.isPolling) return;
    this.isPolling = true;
    await this.enqueue(() => this.readErrorLog()).catch(() => undefined);
    await this.enqueue(() => this.lookUpInheritedTables()).catch(() => undefined);
    await this.enqueue(() => this.compareSuspectPage()).catch(() => undefined);
    await this.rereadPagesOfLastCrash().catch(() => undefined);
    this.isPolling = false;
  }

  /** Takes the errors of a mysqld that failed to start. No client has logged in, so they are InnoDB's own. */
  recordFailedStart(lines: readonly string[]): Promise<void> {
    const spaces = listPagesInErrorLines(lines).map(({ space }) => space);
    return this.enqueue(() => this.update(this.addTablespaces(spaces)));
  }

  /** Call this before every clone. @throws the file system's error */
  saveDonorMark(mark: Corruption | undefined): Promise<void> {
    const record = mark && buildInheritedRecord(mark, new Date().toISOString());
    return saveCorruptionRecord(this.dependencies.datadir, record, "donor");
  }

  /** Call this when a clone has replaced the data, before mysqld starts. It can be repeated after a crash. */
  adoptDonorMark(): Promise<void> {
    return this.enqueue(() => this.store(readCorruptionRecord(this.dependencies.datadir, "donor")));
  }

  private async lookUpInheritedTables(): Promise<void> {
    const tables = this.record?.inheritedTables ?? [];
    if (tables.length === 0) return;
    const inherited = (await this.dependencies.query(TABLESPACES_QUERY))
      .map(({ id, name }) => ({ space: Number(id), table: toTableName(String(name)) }))
      .filter(({ table }) => tables.includes(table));
    const own = this.record?.tablespaces.filter((one) => !inherited.some(({ space }) => space === one.space));
    await this.update([...(own ?? []), ...inherited], {});
  }

  /** Damage that arose in the Job's own copy is not in the member's file, so it marks nobody. */
  private async compareSuspectPage(): Promise<void> {
    const { datadir, queryShared, suspectPages, log } = this.dependencies;
    const suspects = suspectPages?.();
    if (suspects === undefined || isDeepStrictEqual(suspects, this.checkedSuspects)) return;
    const [row] = await queryShared("SELECT @@server_uuid uuid");
    const page = suspects[String(row?.["uuid"])];
    const [tablespace] = page ? await this.filterExistingTablespaces([{ space: page.space }]) : [];
    if (page && tablespace) {
      const { file, offset, length, sha256 } = page;
      const path = resolve(datadir, file);
      const isStored =
        path.startsWith(`${resolve(datadir)}/`) &&
        existsSync(path) &&
        (await hashFileRange(path, offset, length)) === sha256;
      if (isStored)
        await this.update(await this.filterExistingTablespaces(this.addTablespaces([page.space])));
      else log("this member does not store the damaged page that a backup found", { file, offset });
    }
    this.checkedSuspects = suspects;
  }

  private async readErrorLog(): Promise<void> {
    const { query, queryShared } = this.dependencies;
    const lastWrite = (await queryShared(LAST_LOG_WRITE_QUERY))[0]?.["Value"];
    const rows = lastWrite === this.lastLogWrite ? [] : await query(INNODB_ERRORS_QUERY);
    this.lastLogWrite = lastWrite;
    const spaces = rows.flatMap(({ message }) => parseCorruptionMessage(String(message))?.space ?? []);
    const suspects = this.addTablespaces(spaces);
    this.pollCount += 1;
    const isNew = suspects.length > (this.record?.tablespaces.length ?? 0);
    const isDue = isNew || (suspects.length > 0 && this.pollCount % POLLS_PER_REPAIR_CHECK === 0);
    await this.update(
      isDue ? await this.filterExistingTablespaces(suspects).catch(() => suspects) : suspects,
    );
  }

  private addTablespaces(spaces: readonly number[]): CorruptionRecord["tablespaces"] {
    const known = this.record?.tablespaces ?? [];
    const added = [...new Set(spaces)].filter((space) => !known.some((one) => one.space === space));
    return [...known, ...added.map((space) => ({ space }))];
  }

  /** A table that is dropped, truncated or rebuilt gives up its tablespace, and IDs are never reused. */
  private async filterExistingTablespaces(
    suspects: CorruptionRecord["tablespaces"],
  ): Promise<CorruptionRecord["tablespaces"]> {
    const rows = await this.dependencies.query(
      `${TABLESPACES_QUERY} WHERE space IN (${suspects.map(({ space }) => space).join(", ")})`,
    );
    return suspects.flatMap(({ space }) => {
      const row = rows.find(({ id }) => Number(id) === space);
      return row === undefined ? [] : [{ space, table: toTableName(String(row["name"])) }];
    });
  }

  private update(
    tablespaces: CorruptionRecord["tablespaces"],
    { inheritedTables }: Pick<CorruptionRecord, "inheritedTables"> = this.record ?? {},
  ): Promise<void> {
    const since = this.record?.since ?? new Date().toISOString();
    if (inheritedTables) return this.store({ since, tablespaces, inheritedTables });
    return this.store(tablespaces.length === 0 ? undefined : { since, tablespaces });
  }

  /** The member counts as corrupt even if its failing disk does not store the record. */
  private async store(record: CorruptionRecord | undefined): Promise<void> {
    const { datadir, log } = this.dependencies;
    const isChanged = !isDeepStrictEqual(record, this.record);
    if (!isChanged && this.isSaved) return;
    this.record = record;
    if (isChanged) log(record ? "the data has corrupt pages" : "the corrupt data is gone", { ...record });
    try {
      await saveCorruptionRecord(datadir, record);
      this.isSaved = true;
    } catch (error) {
      if (isChanged) log("failed to store the record of corrupt pages", { error: getErrorMessage(error) });
      this.isSaved = false;
    }
  }

  /** A buffer pool load logs a damaged page without crashing, and skips one that does not exist. */
  private async rereadPagesOfLastCrash(): Promise<void> {
    const { datadir, query, lastCrash } = this.dependencies;
    const crash = lastCrash();
    if (crash === undefined || crash.at === this.checkedCrashAt) return;
    const pages = listPagesInErrorLines(crash.errors).filter(
      ({ space }) => this.record?.tablespaces.some((known) => known.space === space) !== true,
    );
    if (pages.length > 0) {
      const [row] = await query("SELECT @@global.innodb_buffer_pool_filename file");
      const list = pages.map(({ space, page }) => `${space},${page}\n`).join("");
      await writeFile(resolve(datadir, String(row?.["file"])), list, { mode: 0o640 });
      await query("SET GLOBAL innodb_buffer_pool_load_now=ON");
    }
    this.checkedCrashAt = crash.at;
  }
}
