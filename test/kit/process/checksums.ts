/** Compares the members' data (I10) while none of them is writing. */
import { waitUntil } from "../waits";
import { containsGtidSet, parseGtidSet } from "../../../api/mysql/gtid";

type Rows = readonly Record<string, unknown>[];

/** A member of a lab or an instance of a cluster. */
export interface QueryableServer {
  sql(statement: string): Promise<Rows>;
}

interface ChecksumRound {
  /** The GTID set of all servers before and after the checksums, or undefined if the sets differed. */
  readonly executedGtids: string | undefined;
  readonly checksums: readonly Rows[];
}

/**
 * Returns each server's checksums of the tables in `app` and `porpoise`, taken while all servers had the
 * same, unchanging GTID set. The primary's agent may write at any time (a nudge, a probe, an account), and
 * with AFTER_SYNC a replica shows such a row before the primary commits it. A difference therefore counts
 * only if two consecutive rounds find it.
 * @throws Error if the servers do not become stable within `limitMs`.
 */
export async function readStableChecksums(
  servers: readonly QueryableServer[],
  limitMs = 60_000,
): Promise<readonly Rows[]> {
  let before: ChecksumRound | undefined;
  let now: ChecksumRound = { executedGtids: undefined, checksums: [] };
  const atRest = async (): Promise<boolean> => {
    [before, now] = [now, await readChecksumRound(servers)];
    return isChecksumRoundConclusive(before, now);
  };
  await waitUntil("stable checksums on all members", atRest, limitMs);
  return now.checksums;
}

/** A round is conclusive if all checksums are equal, or differ exactly as in the previous round. */
export function isChecksumRoundConclusive(before: ChecksumRound, now: ChecksumRound): boolean {
  if (now.executedGtids === undefined) return false;
  const texts = new Set(now.checksums.map((sums) => JSON.stringify(sums)));
  return texts.size === 1 || JSON.stringify(before) === JSON.stringify(now);
}

async function readChecksumRound(servers: readonly QueryableServer[]): Promise<ChecksumRound> {
  const before = await Promise.all(servers.map(queryExecutedGtidText));
  const sums = await Promise.all(servers.map(readChecksums));
  const all = new Set([...before, ...(await Promise.all(servers.map(queryExecutedGtidText)))]);
  return { executedGtids: all.size === 1 ? before[0] : undefined, checksums: sums };
}

/** Returns gtid_executed without whitespace, so that equal sets have equal text. */
export async function queryExecutedGtidText(server: QueryableServer): Promise<string> {
  const [row] = await server.sql("SELECT @@global.gtid_executed e");
  return String(row?.["e"]).replace(/\s/g, "");
}

/** Waits until each server has executed what the primary has executed now. */
export async function waitForCatchUp(
  primary: QueryableServer,
  servers: readonly (QueryableServer & { readonly name?: string })[],
  timeoutMs = 60_000,
): Promise<void> {
  const wanted = parseGtidSet(await queryExecutedGtidText(primary));
  for (const server of servers) {
    // A fenced or starting member drops connections, so the query is retried.
    const hasApplied = async () => containsGtidSet(parseGtidSet(await queryExecutedGtidText(server)), wanted);
    await waitUntil(`${server.name ?? "a replica"} to catch up with the primary`, hasApplied, timeoutMs);
  }
}

/** Converts the result of CHECKSUM TABLE. */
export const indexChecksumsByTable = (rows: Rows): Record<string, string> =>
  Object.fromEntries(rows.map((row) => [String(row["Table"]), String(row["Checksum"])]));

async function readChecksums(server: QueryableServer): Promise<Rows> {
  const tables = await server.sql(
    "SELECT CONCAT('`', table_schema, '`.`', table_name, '`') t FROM information_schema.tables WHERE table_schema IN ('app', 'porpoise') ORDER BY 1",
  );
  return server.sql(`CHECKSUM TABLE ${tables.map((row) => String(row["t"])).join(", ")}`);
}
