/** Verifies the data after an incident (I1, I10) by reading every mysqld over its socket. */
import { containsGtidSet, parseGtidSet } from "../../../api/mysql/gtid";
import type { FaultTestCluster } from "./cluster";
import { waitUntil } from "../../kit/faults/command";
import { sleep } from "../../kit/waits";
import type { FaultTestMember } from "./member";

export interface MemberDataSnapshot {
  readonly name: string;
  readonly executed: string;
  readonly received: string;
  /** The CHECKSUM TABLE result of each application and Porpoise table. */
  readonly checksums: Readonly<Record<string, string>>;
  /** IDs in the form "incident/writer/seq". */
  readonly ids: ReadonlySet<string>;
}

/** The IDs acknowledged to one writer during one incident. */
export interface AcknowledgedWrites {
  readonly incident: number;
  readonly writer: number;
  readonly seqs: readonly number[];
}

/** Returns the failed checks. The primary's snapshot must come first. Pure. */
export function checkDataConsistency(
  snapshots: readonly MemberDataSnapshot[],
  acknowledged: readonly AcknowledgedWrites[],
): string[] {
  const [primary, ...replicas] = snapshots;
  if (primary === undefined) return ["there is no member to verify"];
  const problems: string[] = [];
  for (const { name, ids } of snapshots) {
    const lost = acknowledged.flatMap(({ incident, writer, seqs }) =>
      seqs.map((seq) => `${incident}/${writer}/${seq}`).filter((id) => !ids.has(id)),
    );
    if (lost.length > 0)
      problems.push(`${name} is missing acknowledged IDs (${lost.length}): ${lost.slice(0, 5).join(", ")}`);
  }
  const primaryGtids = parseGtidSet(primary.executed);
  for (const replica of replicas) {
    if (!containsGtidSet(primaryGtids, parseGtidSet(replica.executed)))
      problems.push(
        `${replica.name} executed errant GTIDs: it has ${replica.executed}, but ${primary.name} has ${primary.executed}`,
      );
    if (!containsGtidSet(parseGtidSet(replica.executed), primaryGtids))
      problems.push(`${replica.name} is missing GTIDs from ${primary.name}`);
    if (!containsGtidSet(primaryGtids, parseGtidSet(replica.received)))
      problems.push(
        `${replica.name} received errant GTIDs that ${primary.name} does not have: ${replica.received}`,
      );
    for (const table of new Set([...Object.keys(primary.checksums), ...Object.keys(replica.checksums)]))
      if (primary.checksums[table] !== replica.checksums[table])
        problems.push(
          `${table} has checksum ${replica.checksums[table] ?? "none"} on ${replica.name}, ${primary.checksums[table] ?? "none"} on ${primary.name}`,
        );
  }
  return problems;
}

/**
 * Reads all members after the clients have stopped. The leader's agent may still write, so a reading is valid
 * only if the primary's GTID set is unchanged and no commit is in progress: replicas apply a commit while it
 * still awaits acknowledgement. Throws if no reading is valid.
 */
export async function readMemberSnapshots(
  cluster: FaultTestCluster,
  primary: FaultTestMember,
  since: number,
): Promise<MemberDataSnapshot[]> {
  const members = [primary, ...cluster.dataMembers.filter((member) => member !== primary)];
  for (let tries = 0; tries < 40; tries++) {
    const before = await readExecutedGtids(primary);
    for (const replica of members.slice(1)) await waitForCatchUp(replica, primary, before);
    const snapshots = await Promise.all(members.map((member) => readSnapshot(member, since)));
    const [inProgress] = await primary.sql("SELECT @@global.gtid_owned owned");
    if (inProgress?.["owned"] === "" && before === (await readExecutedGtids(primary))) return snapshots;
    await sleep(100);
  }
  throw new Error(`${primary.name} never stopped committing`);
}

async function waitForCatchUp(
  replica: FaultTestMember,
  primary: FaultTestMember,
  wanted: string,
): Promise<void> {
  const set = parseGtidSet(wanted);
  const holds = async (): Promise<boolean> =>
    containsGtidSet(parseGtidSet(await readExecutedGtids(replica)), set);
  await waitUntil(`${replica.name} to catch up with ${primary.name}`, holds, {
    limitMs: 120_000,
    intervalMs: 30,
  });
}

async function readExecutedGtids(member: FaultTestMember): Promise<string> {
  return String((await member.sql("SELECT @@global.gtid_executed e"))[0]?.["e"]).replace(/\s/g, "");
}

const GTID_SETS_QUERY = `SELECT @@global.gtid_executed executed, (SELECT GROUP_CONCAT(received_transaction_set)
  FROM performance_schema.replication_connection_status WHERE channel_name = '') received`;
const TABLES_QUERY = `SELECT CONCAT('\`', table_schema, '\`.\`', table_name, '\`') t FROM information_schema.tables
  WHERE table_schema IN ('app', 'porpoise') AND table_type = 'BASE TABLE' ORDER BY 1`;

/** Skips the IDs of incidents before `since`. */
async function readSnapshot(member: FaultTestMember, since: number): Promise<MemberDataSnapshot> {
  const sets = (await member.sql(GTID_SETS_QUERY))[0];
  const text = (value: unknown): string => String(value ?? "").replace(/\s/g, "");
  const tables = (await member.sql(TABLES_QUERY)).map((row) => String(row["t"]));
  const sums = tables.length === 0 ? [] : await member.sql(`CHECKSUM TABLE ${tables.join(", ")}`);
  const rows = await member.sql(`SELECT incident, writer, seq FROM app.ids WHERE incident >= ${since}`);
  return {
    name: member.name,
    executed: text(sets?.["executed"]),
    received: text(sets?.["received"]),
    checksums: Object.fromEntries(sums.map((row) => [String(row["Table"]), String(row["Checksum"])])),
    ids: new Set(
      rows.map((row) => `${String(row["incident"])}/${String(row["writer"])}/${String(row["seq"])}`),
    ),
  };
}
