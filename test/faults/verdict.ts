/** Verifies the data after an incident (I1, I10) by reading every mysqld over its socket. */
import { containsGtid, parseGtidSet } from "../../api/mysql/gtid";
import type { Cluster } from "./cluster";
import { waitUntil } from "./command";
import { sleep } from "../../testkit/waits";
import type { Member } from "./member";

export interface DataCopy {
  readonly name: string;
  readonly executed: string;
  readonly received: string;
  /** The CHECKSUM TABLE result of each application and Porpoise table. */
  readonly checksums: Readonly<Record<string, string>>;
  /** IDs in the form "incident/writer/seq". */
  readonly ids: ReadonlySet<string>;
}

/** The IDs acknowledged to one writer during one incident. */
export interface Acknowledged {
  readonly incident: number;
  readonly writer: number;
  readonly seqs: readonly number[];
}

/** Returns the failed checks. The primary's snapshot must come first. Pure. */
export function judge(copies: readonly DataCopy[], acknowledged: readonly Acknowledged[]): string[] {
  const [primary, ...replicas] = copies;
  if (primary === undefined) return ["there is no member to verify"];
  const wrong: string[] = [];
  for (const { name, ids } of copies) {
    const lost = acknowledged.flatMap(({ incident, writer, seqs }) =>
      seqs.map((seq) => `${incident}/${writer}/${seq}`).filter((id) => !ids.has(id)),
    );
    if (lost.length > 0)
      wrong.push(`${name} is missing acknowledged IDs (${lost.length}): ${lost.slice(0, 5).join(", ")}`);
  }
  const leading = parseGtidSet(primary.executed);
  for (const replica of replicas) {
    if (!containsGtid(leading, parseGtidSet(replica.executed)))
      wrong.push(
        `${replica.name} executed errant GTIDs: it has ${replica.executed}, but ${primary.name} has ${primary.executed}`,
      );
    if (!containsGtid(parseGtidSet(replica.executed), leading))
      wrong.push(`${replica.name} is missing GTIDs from ${primary.name}`);
    if (!containsGtid(leading, parseGtidSet(replica.received)))
      wrong.push(
        `${replica.name} received errant GTIDs that ${primary.name} does not have: ${replica.received}`,
      );
    for (const table of new Set([...Object.keys(primary.checksums), ...Object.keys(replica.checksums)]))
      if (primary.checksums[table] !== replica.checksums[table])
        wrong.push(
          `${table} has checksum ${replica.checksums[table] ?? "none"} on ${replica.name}, ${primary.checksums[table] ?? "none"} on ${primary.name}`,
        );
  }
  return wrong;
}

/**
 * Reads all members after the clients have stopped. The leader's agent may still write, so a reading is valid
 * only if the primary's GTID set is unchanged and no commit is in progress: replicas apply a commit while it
 * still awaits acknowledgement. Throws if no reading is valid.
 */
export async function copiesOf(cluster: Cluster, primary: Member, since: number): Promise<DataCopy[]> {
  const members = [primary, ...cluster.data.filter((member) => member !== primary)];
  for (let tries = 0; tries < 40; tries++) {
    const before = await executedOf(primary);
    for (const replica of members.slice(1)) await caughtUp(replica, primary, before);
    const copies = await Promise.all(members.map((member) => copyOf(member, since)));
    const [under] = await primary.sql("SELECT @@global.gtid_owned way");
    if (under?.["way"] === "" && before === (await executedOf(primary))) return copies;
    await sleep(100);
  }
  throw new Error(`${primary.name} never stopped committing`);
}

async function caughtUp(replica: Member, primary: Member, wanted: string): Promise<void> {
  const set = parseGtidSet(wanted);
  const holds = async (): Promise<boolean> => containsGtid(parseGtidSet(await executedOf(replica)), set);
  await waitUntil(`${replica.name} to catch up with ${primary.name}`, holds, {
    limitMs: 120_000,
    everyMs: 30,
  });
}

async function executedOf(member: Member): Promise<string> {
  return String((await member.sql("SELECT @@global.gtid_executed e"))[0]?.["e"]).replace(/\s/g, "");
}

const SETS = `SELECT @@global.gtid_executed executed, (SELECT GROUP_CONCAT(received_transaction_set)
  FROM performance_schema.replication_connection_status WHERE channel_name = '') received`;
const OURS = `SELECT CONCAT('\`', table_schema, '\`.\`', table_name, '\`') t FROM information_schema.tables
  WHERE table_schema IN ('app', 'porpoise') AND table_type = 'BASE TABLE' ORDER BY 1`;

/** Skips the IDs of incidents before `since`. */
async function copyOf(member: Member, since: number): Promise<DataCopy> {
  const sets = (await member.sql(SETS))[0];
  const text = (value: unknown): string => String(value ?? "").replace(/\s/g, "");
  const tables = (await member.sql(OURS)).map((row) => String(row["t"]));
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
