/** Clients that write unique IDs through the published endpoint, and the check that none was lost. */
import type { Connection } from "mysql2/promise";
import { parseGtidSet, containsGtidSet } from "../../../api/mysql/gtid";
import { queryExecutedGtidText, readStableChecksums } from "../process/checksums";
import { connectAsApplication, type LoopbackCluster, type LoopbackInstance } from "../process/cluster";
import { sleep, waitUntil } from "../waits";
import { formatThrownValue } from "../errors";

export interface AcknowledgedWrite {
  readonly id: string;
  /** The monotonic time of the OK, in milliseconds. */
  readonly acknowledgedAtMs: number;
}

/** A client that inserts one ID after another and reconnects after every error. */
export class UniqueIdWriter {
  readonly acks: AcknowledgedWrite[] = [];
  readonly errors: string[] = [];
  private running = true;
  private readonly done: Promise<void>;

  constructor(
    private readonly cluster: Pick<LoopbackCluster, "endpoint">,
    private readonly label: string,
    /**
     * The pause between rows. On a busy machine a joining replica cannot keep up with unthrottled writers.
     */
    private readonly pauseMs = 0,
  ) {
    this.done = this.loop();
  }

  async stop(): Promise<void> {
    this.running = false;
    await this.done;
  }

  private async loop(): Promise<void> {
    let connection: Connection | undefined;
    for (let count = 0; this.running; count += 1) {
      const id = `${this.label}-${count}`;
      try {
        connection ??= await this.connect();
        await connection.query({ sql: "INSERT INTO app.ids VALUES (?)", values: [id], timeout: 10_000 });
        this.acks.push({ id, acknowledgedAtMs: performance.now() });
        if (this.pauseMs > 0) await sleep(this.pauseMs);
      } catch (error) {
        this.errors.push(formatThrownValue(error));
        connection?.destroy();
        connection = undefined;
        await sleep(5);
      }
    }
    connection?.destroy();
  }

  private async connect(): Promise<Connection> {
    const endpoint = await this.cluster.endpoint();
    if (!endpoint) throw new Error("no primary endpoint is published");
    return connectAsApplication(endpoint.ip);
  }
}

/** Creates the writers' table as soon as the application account exists. */
export async function createWriterTable(cluster: LoopbackCluster): Promise<void> {
  const create = async (): Promise<boolean> => {
    const endpoint = await cluster.endpoint();
    if (!endpoint) return false;
    const connection = await connectAsApplication(endpoint.ip);
    await connection.query("CREATE TABLE IF NOT EXISTS app.ids (id VARCHAR(60) PRIMARY KEY)");
    connection.destroy();
    return true;
  };
  await waitUntil("the application's table", create);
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

/** Longest pause between two OKs of all writers, in ms: last OK → first OK. */
export function measureLongestWriteGapMs(writers: readonly UniqueIdWriter[], since: number): number {
  const times = writers
    .flatMap(({ acks }) => acks.map(({ acknowledgedAtMs }) => acknowledgedAtMs))
    .sort((a, b) => a - b);
  let longest = 0;
  for (let at = 1; at < times.length; at += 1)
    if ((times[at] ?? 0) >= since) longest = Math.max(longest, (times[at] ?? 0) - (times[at - 1] ?? 0));
  return Math.round(longest);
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
  await waitForCatchUp(cluster, primary);
  const acknowledged = writers.flatMap(({ acks }) => acks.map(({ id }) => id));
  const lostByInstance: Record<string, number> = {};
  for (const instance of cluster.instances) {
    const present = new Set((await instance.sql("SELECT id FROM app.ids")).map((row) => String(row["id"])));
    lostByInstance[instance.name] = acknowledged.filter((id) => !present.has(id)).length;
  }
  return { lostByInstance, divergentInstances: await findDivergentInstances(cluster, primary) };
}

/** Members whose checksums differ from the primary's. */
async function findDivergentInstances(
  cluster: LoopbackCluster,
  primary: LoopbackInstance,
): Promise<string[]> {
  const sums = (await readStableChecksums(cluster.instances)).map((rows) => JSON.stringify(rows));
  const own = sums[cluster.instances.indexOf(primary)];
  return cluster.instances.filter((_, at) => sums[at] !== own).map(({ name }) => name);
}

/** Waits until all members have executed what the primary has. */
async function waitForCatchUp(cluster: LoopbackCluster, primary: LoopbackInstance): Promise<void> {
  const wanted = parseGtidSet(await queryExecutedGtidText(primary));
  for (const instance of cluster.instances) {
    // A fenced or starting member drops connections, so the query is retried.
    const holds = async () => containsGtidSet(parseGtidSet(await queryExecutedGtidText(instance)), wanted);
    await waitUntil(`${instance.name} to catch up with ${primary.name}`, holds);
  }
}
