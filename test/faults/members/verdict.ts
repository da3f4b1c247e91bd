/** Verifies the data after an incident (I1, I10) by reading every mysqld over its socket. */
import type { FaultTestCluster } from "./cluster";
import { sleep } from "../../kit/waits";
import type { FaultTestMember } from "./member";
import { checkRows, type Divergence, type RowSnapshot } from "../../kit/clients/rowChecker";
import { indexChecksumsByTable, queryExecutedGtidText, waitForCatchUp } from "../../kit/process/checksums";

/** The IDs acknowledged during one incident, in the form "incident/writer/seq". */
export interface AcknowledgedWrites {
  readonly incident: number;
  readonly ids: readonly string[];
}

/** Returns the failed checks. The primary's snapshot must come first. Pure. */
export function checkDataConsistency(
  snapshots: readonly RowSnapshot[],
  writes: readonly AcknowledgedWrites[],
): string[] {
  const [primary] = snapshots;
  if (primary === undefined) return ["there is no member to verify"];
  const acknowledged = writes.flatMap(({ ids }) => ids);
  return snapshots.flatMap((member) => {
    const { lost, divergences } = checkRows(member, { acknowledged }, primary);
    const loss = `${member.instance} is missing acknowledged IDs (${lost.length}): ${lost.slice(0, 5).join(", ")}`;
    return [
      ...(lost.length > 0 ? [loss] : []),
      ...divergences.map((one) => describeDivergence(one, member, primary)),
    ];
  });
}

function describeDivergence(divergence: Divergence, replica: RowSnapshot, primary: RowSnapshot): string {
  switch (divergence.kind) {
    case "errantGtids":
      return `${replica.instance} executed errant GTIDs: it has ${replica.executedGtids}, but ${primary.instance} has ${primary.executedGtids}`;
    case "missingGtids":
      return `${replica.instance} is missing GTIDs from ${primary.instance}`;
    case "receivedErrantGtids":
      return `${replica.instance} received errant GTIDs that ${primary.instance} does not have: ${replica.receivedGtids}`;
    case "checksum":
      return `${divergence.table} has checksum ${divergence.actual} on ${replica.instance}, ${divergence.expected} on ${primary.instance}`;
  }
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
): Promise<RowSnapshot[]> {
  const members = [primary, ...cluster.dataMembers.filter((member) => member !== primary)];
  for (let tries = 0; tries < 40; tries++) {
    const before = await queryExecutedGtidText(primary);
    await waitForCatchUp(primary, members.slice(1), 120_000);
    const snapshots = await Promise.all(members.map((member) => readSnapshot(member, since)));
    const [inProgress] = await primary.sql("SELECT @@global.gtid_owned owned");
    if (inProgress?.["owned"] === "" && before === (await queryExecutedGtidText(primary))) return snapshots;
    await sleep(100);
  }
  throw new Error(`${primary.name} never stopped committing`);
}

const GTID_SETS_QUERY = `SELECT @@global.gtid_executed executed, (SELECT GROUP_CONCAT(received_transaction_set)
  FROM performance_schema.replication_connection_status WHERE channel_name = '') received`;
const TABLES_QUERY = `SELECT CONCAT('\`', table_schema, '\`.\`', table_name, '\`') t FROM information_schema.tables
  WHERE table_schema IN ('app', 'porpoise') AND table_type = 'BASE TABLE' ORDER BY 1`;

/** Skips the IDs of incidents before `since`. */
async function readSnapshot(member: FaultTestMember, since: number): Promise<RowSnapshot> {
  const sets = (await member.sql(GTID_SETS_QUERY))[0];
  const text = (value: unknown): string => String(value ?? "").replace(/\s/g, "");
  const tables = (await member.sql(TABLES_QUERY)).map((row) => String(row["t"]));
  const sums = tables.length === 0 ? [] : await member.sql(`CHECKSUM TABLE ${tables.join(", ")}`);
  const rows = await member.sql(`SELECT incident, writer, seq FROM app.ids WHERE incident >= ${since}`);
  return {
    instance: member.name,
    executedGtids: text(sets?.["executed"]),
    receivedGtids: text(sets?.["received"]),
    checksums: indexChecksumsByTable(sums),
    rows: new Set(rows.map(({ incident, writer, seq }) => [incident, writer, seq].join("/"))),
  };
}
