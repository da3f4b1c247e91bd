/**
 * Records which client is using up mysqld's memory, while mysqld can still be asked. The record is a file in
 * the pod's emptyDir, because with cgroup v2 the kernel kills the agent too (docs/adr/0087).
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { resolveSessionUser } from "../../../api/mysql/binlogAccount";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { MEMORY_SUSPECT_SCHEMA, type MemorySuspect } from "../../../api/wire/memorySuspect";
import {
  numberSchema,
  objectSchema,
  parseWireMessageJson,
  type InferMessage,
} from "../../../api/wire/schema";
import { getErrorMessage } from "../../../utils/errorMessage";
import { readPrivateMemoryBytes } from "../../runtime/hostStats";
import { readAgentUsernames } from "../../mysqld/clients/gate";
import { NON_CLIENT_USERNAMES } from "../../mysqld/clients/processlist";
import type { MysqldServer } from "../../mysqld/server";
import { pollOnSharedTimer } from "../../runtime/pollTimer";
import { BackgroundJsonWriter } from "../../supervisor/savedFile";
import {
  assessMemory,
  getMemoryStepBytes,
  isSameSuspect,
  type MemoryAssessment,
  type MemorySample,
} from "./memorySuspect";

/** DIGEST_TEXT has no literals. The statement must be running, because an idle session's last one is arbitrary. */
const LARGEST_SESSIONS_QUERY = `SELECT t.account, t.bytes, s.DIGEST digest, LEFT(s.DIGEST_TEXT, 200) statement
  FROM (SELECT THREAD_ID id, PROCESSLIST_USER account, TOTAL_MEMORY bytes FROM performance_schema.threads
    WHERE TYPE = 'FOREGROUND' ORDER BY TOTAL_MEMORY DESC LIMIT 20) t
  LEFT JOIN performance_schema.events_statements_current s
    ON s.THREAD_ID = t.id AND s.END_EVENT_ID IS NULL AND s.NESTING_EVENT_LEVEL = 0
  ORDER BY t.bytes DESC`;
const BUFFER_POOL_QUERY = "SHOW GLOBAL STATUS LIKE 'Innodb_buffer_pool_bytes_data'";
/** By default, `connection_memory_limit` ignores JSON values. The statement is not replicated. */
const COUNT_JSON_SQL =
  "UPDATE performance_schema.setup_instruments SET FLAGS = 'controlled' WHERE NAME = 'memory/sql/JSON'";
const COUNT_JSON_RETRY_MS = 30_000;
const QUERY_TIMEOUT_MS = 2_000;
/** A suspect is confirmed or cleared at this interval, even if mysqld does not grow. */
const RECHECK_MS = 2_000;

const RECORD_SCHEMA = objectSchema({
  /** When the suspect was first seen, in Unix milliseconds. */
  sinceMs: numberSchema,
  suspect: MEMORY_SUSPECT_SCHEMA,
});
type SuspectRecord = InferMessage<typeof RECORD_SCHEMA>;

export interface MemoryWatcherPorts {
  readonly suspectFile: string;
  readonly server: Pick<MysqldServer, "runningPid" | "hasAgentLoggedIn" | "lastCrash">;
  readResidentBytes(pid: number): number | undefined;
  querySample(): Promise<Omit<MemorySample, "residentBytes">>;
  /** Makes `connection_memory_limit` count JSON values. @throws the server's error */
  countJsonValues(): Promise<unknown>;
  log(text: string, fields: Record<string, unknown>): void;
  /** Monotonic milliseconds. */
  now(): number;
}

export function watchMysqldMemory(server: MysqldServer): MemoryWatcher {
  const watcher = new MemoryWatcher({
    suspectFile: join(server.options.paths.runDirectory, "memory-suspect.json"),
    server,
    readResidentBytes: readPrivateMemoryBytes,
    querySample: () => queryMemorySample(server),
    // FLUSH TABLES WITH READ LOCK blocks this statement, so it must not hold up the observer's session.
    countJsonValues: () => server.session("about").query(COUNT_JSON_SQL, QUERY_TIMEOUT_MS),
    log: server.options.log,
    now: () => performance.now(),
  });
  pollOnSharedTimer(() => void watcher.poll());
  return watcher;
}

export class MemoryWatcher {
  private readonly writer: BackgroundJsonWriter;
  private suspectRecord: SuspectRecord | undefined;
  private lastExit: { readonly at: string; readonly suspect: MemorySuspect } | undefined;
  private pid: number | undefined;
  private assessment: MemoryAssessment | undefined;
  private sampledBytes = 0;
  private sampledAt = -Infinity;
  private isSampling = false;
  /** When to try next to have JSON values counted. Infinite during an attempt and after a success. */
  private nextJsonAttemptAt = -Infinity;

  constructor(private readonly ports: MemoryWatcherPorts) {
    this.writer = new BackgroundJsonWriter(ports.suspectFile);
    this.suspectRecord = readRecord(ports.suspectFile);
  }

  /** Queries mysqld only if its size has changed or there is a suspect. Never rejects. */
  async poll(): Promise<void> {
    const { runningPid: pid, hasAgentLoggedIn } = this.ports.server;
    if (pid === undefined || this.isSampling) return;
    if (pid !== this.pid) this.startWatching(pid);
    const residentBytes = hasAgentLoggedIn ? this.ports.readResidentBytes(pid) : undefined;
    if (residentBytes === undefined) return;
    void this.countJsonValuesIfDue();
    const hasChanged = Math.abs(residentBytes - this.sampledBytes) >= getMemoryStepBytes(residentBytes);
    const isFirst = this.assessment === undefined;
    const isRecheckDue =
      (isFirst || this.suspectRecord !== undefined) && this.ports.now() - this.sampledAt >= RECHECK_MS;
    if (!hasChanged && !isRecheckDue) return;
    const sinceMs = Date.now();
    this.sampledBytes = residentBytes;
    this.isSampling = true;
    // A server that is about to be killed may not answer, so a failure keeps the record.
    const sample = await this.ports.querySample().catch(() => undefined);
    this.isSampling = false;
    this.sampledAt = this.ports.now();
    if (sample === undefined) return;
    this.assessment = assessMemory({ ...sample, residentBytes }, this.assessment);
    const { suspect } = this.assessment;
    if (!isSameSuspect(suspect, this.suspectRecord?.suspect)) this.save(suspect && { sinceMs, suspect });
  }

  /** Adds the suspect to any exit that followed it. After a container's restart, only Kubernetes knows the cause. */
  explainLastEnd(): MemberStatus["lastEnd"] {
    const { lastCrash } = this.ports.server;
    if (lastCrash === undefined) return undefined;
    if (this.suspectRecord !== undefined && this.suspectRecord.sinceMs <= Date.parse(lastCrash.at))
      this.lastExit = { at: lastCrash.at, suspect: this.suspectRecord.suspect };
    return this.lastExit?.at === lastCrash.at ? { ...lastCrash, suspect: this.lastExit.suspect } : lastCrash;
  }

  private async countJsonValuesIfDue(): Promise<void> {
    if (this.ports.now() < this.nextJsonAttemptAt) return;
    this.nextJsonAttemptAt = Infinity;
    try {
      await this.ports.countJsonValues();
    } catch (error) {
      this.nextJsonAttemptAt = this.ports.now() + COUNT_JSON_RETRY_MS;
      this.ports.log("failed to make connection_memory_limit count JSON values", {
        error: getErrorMessage(error),
      });
    }
  }

  /** The record may explain the previous mysqld's exit, but never the next one. */
  private startWatching(pid: number): void {
    this.explainLastEnd();
    this.save(undefined);
    this.pid = pid;
    this.assessment = undefined;
    this.sampledBytes = 0;
    this.nextJsonAttemptAt = -Infinity;
  }

  private save(record: SuspectRecord | undefined): void {
    this.suspectRecord = record;
    this.writer.save(record);
  }
}

function readRecord(file: string): SuspectRecord | undefined {
  try {
    const record = parseWireMessageJson(RECORD_SCHEMA, readFileSync(file, "utf8"));
    return typeof record === "string" ? undefined : record;
  } catch {
    return undefined;
  }
}

/** Finds no sessions if the Performance Schema is disabled. @throws the server's error */
async function queryMemorySample(server: MysqldServer): ReturnType<MemoryWatcherPorts["querySample"]> {
  const session = server.session("observe");
  const [rows = [], pool] = await session.batch(
    [LARGEST_SESSIONS_QUERY, BUFFER_POOL_QUERY],
    QUERY_TIMEOUT_MS,
  );
  const nonClients = ["", ...NON_CLIENT_USERNAMES, ...(await readAgentUsernames(server))];
  const toText = (value: unknown): string | undefined =>
    typeof value === "string" ? value.replace(/\p{Cc}/gu, " ") : undefined;
  const sessions = rows.map((row) => {
    const account = toText(row["account"]) ?? "";
    return {
      account: resolveSessionUser(account),
      digest: toText(row["digest"]),
      statement: toText(row["statement"]),
      isClient: !nonClients.includes(account),
      bytes: Number(row["bytes"]),
    };
  });
  return { sessions, bufferPoolBytes: Number(pool?.[0]?.["Value"] ?? 0) };
}
