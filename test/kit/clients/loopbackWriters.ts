/** Clients that write unique IDs through the published endpoint, and the check that none was lost. */
import type { Connection } from "mysql2/promise";
import { readStableChecksums, indexChecksumsByTable, waitForCatchUp } from "../process/checksums";
import { connectAsApplication, type LoopbackCluster, type LoopbackInstance } from "../process/cluster";
import { waitUntil } from "../waits";
import { measureLongestGapMs } from "./outage";
import { checkRows } from "./rowChecker";
import { WriteLoop } from "./writeLoop";

const RECONNECT_DELAY_MS = 5;

/** A client that inserts one ID after another and reconnects after every error. */
export class UniqueIdWriter extends WriteLoop<Connection, { readonly id: string }> {
  readonly acks = this.acknowledged;

  /** Without a pause between rows, a joining replica cannot keep up on a busy machine. */
  constructor(cluster: Pick<LoopbackCluster, "endpoint">, label: string, pauseMs = 0) {
    super({
      connect: () => connectToPrimary(cluster),
      async write(connection, { seq }) {
        const id = `${label}-${seq}`;
        await connection.query({ sql: "INSERT INTO app.ids VALUES (?)", values: [id], timeout: 10_000 });
        return { id };
      },
      getPauseMs: ({ outcome }) => (outcome === "acknowledged" ? pauseMs : RECONNECT_DELAY_MS),
    });
  }

  get errors(): string[] {
    return this.unacknowledged.map(({ message }) => message);
  }
}

async function connectToPrimary(cluster: Pick<LoopbackCluster, "endpoint">): Promise<Connection> {
  const endpoint = await cluster.endpoint();
  if (!endpoint) throw new Error("no primary endpoint is published");
  return connectAsApplication(endpoint.ip);
}

/** Creates the writers' table as soon as the application account exists. */
export async function createWriterTable(cluster: LoopbackCluster): Promise<void> {
  await waitUntil("the application's table", async () => {
    const connection = await connectToPrimary(cluster);
    await connection.query("CREATE TABLE IF NOT EXISTS app.ids (id VARCHAR(60) PRIMARY KEY)");
    connection.destroy();
    return true;
  });
}

/** Runs `fault` under two writers; returns the longest pause between two OKs, and the writers, stopped. */
export async function runFaultUnderWrites(
  cluster: LoopbackCluster,
  label: string,
  fault: () => Promise<void>,
  { pauseMs = 0 } = {},
): Promise<{ outageMs: number; writers: UniqueIdWriter[] }> {
  const writers = [1, 2].map((each) => new UniqueIdWriter(cluster, `${label}-${each}`, pauseMs));
  const written = () => writers.reduce((sum, { acks }) => sum + acks.length, 0);
  try {
    await waitUntil("the first writes", () => written() > 20);
    const since = performance.now();
    await fault();
    const after = written();
    await waitUntil("writes after the fault", () => written() > after + 20);
    return { outageMs: measureLongestWriteGapMs(writers, since), writers };
  } catch (error) {
    const last = writers.map(({ errors }) => String(errors.at(-1)));
    throw new Error([String(error), ...last, ...(await cluster.logTails(30))].join("\n"), { cause: error });
  } finally {
    await Promise.all(writers.map((writer) => writer.stop()));
  }
}

/** Returns the longest period in which none of the writers had a commit acknowledged. */
export function measureLongestWriteGapMs(writers: readonly UniqueIdWriter[], since: number): number {
  const commits = writers.flatMap(({ acks }) => acks);
  return measureLongestGapMs(commits, since) ?? 0;
}

export interface DataIntegrityReport {
  /** Acknowledged ids that are missing, by instance. */
  readonly lostByInstance: Readonly<Record<string, number>>;
  /** Instances whose checksums differ from the primary's. */
  readonly divergentInstances: readonly string[];
}

/** The expected report for a healthy cluster with its three original instances. */
export const NO_DATA_LOSS: DataIntegrityReport = {
  lostByInstance: { "shop-0": 0, "shop-1": 0, "shop-2": 0 },
  divergentInstances: [],
};

/** Waits for replication and compares the members (I1, I10). Call it after the writers have stopped. */
export async function checkDataIntegrity(
  cluster: LoopbackCluster,
  primary: LoopbackInstance,
  writers: readonly UniqueIdWriter[],
): Promise<DataIntegrityReport> {
  await waitForCatchUp(primary, cluster.instances);
  const acknowledged = writers.flatMap(({ acks }) => acks.map(({ id }) => id));
  const checksums = await readStableChecksums(cluster.instances);
  const snapshots = await Promise.all(
    cluster.instances.map(async (instance, at) => ({
      instance: instance.name,
      rows: new Set((await instance.sql("SELECT id FROM app.ids")).map(({ id }) => String(id))),
      checksums: indexChecksumsByTable(checksums[at] ?? []),
    })),
  );
  const reference = snapshots.find(({ instance }) => instance === primary.name);
  if (!reference) throw new Error(`${primary.name} is not an instance of the cluster`);
  const findings = snapshots.map((one) => ({ ...one, ...checkRows(one, { acknowledged }, reference) }));
  return {
    lostByInstance: Object.fromEntries(findings.map(({ instance, lost }) => [instance, lost.length])),
    divergentInstances: findings.filter((one) => one.divergences.length > 0).map(({ instance }) => instance),
  };
}
