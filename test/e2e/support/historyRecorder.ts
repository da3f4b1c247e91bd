/**
 * Runs the history-recording clients of test/faults in the control plane's network namespace, where Services
 * are reachable. As a program, it reads its settings from stdin, stops when stdin closes, and prints one JSON
 * line per operation.
 */
import type { ChildProcess } from "node:child_process";
import { join } from "node:path";
import { resourceNames } from "../../../api/kinds/names";
import {
  readApplicationCredentials,
  connectWithCredentials,
  type ApplicationCredentials,
} from "../../kit/clients/access";
import { readServiceIp, type ClusterRef } from "../../kit/cluster/read";
import { createSeededRandom } from "../../kit/random";
import { waitFor } from "../../kit/waits";
import { SANDBOX_CONTROL_PLANE } from "../../../sandbox/config";
import { spawnInNetns } from "../../../sandbox/kube";
import { appendFinalReads, startHistoryClients, CLIENT_SCHEMA_SQL } from "../../faults/members/clients";
import type { HistoryOperation } from "../../faults/members/history";

interface RecorderSettings extends ApplicationCredentials {
  /** The address of the primary Service, which is the only one that the clients use. */
  readonly host: string;
  /** Makes the keys unique to this run. */
  readonly incidentNumber: number;
  readonly seed: number;
}

/** The timeout is short because a lost node never responds. */
const CONNECT_MS = 500;
/** How long to wait for a primary, because the clients may start or stop during a failover. */
const PRIMARY_MS = 60_000;
/** The first line of output, printed once the clients are running. */
const READY = "ready";

async function main(): Promise<void> {
  const [first, ended] = readStdin();
  const { host, incidentNumber, seed, ...access } = await first;
  const connect = () => connectWithCredentials(access, host, CONNECT_MS);
  const queryWithRetry = (statement: string): Promise<Record<string, unknown>[]> =>
    waitFor(
      `a response to ${statement.slice(0, 40)}`,
      { deadlineMs: PRIMARY_MS, intervalMs: 200 },
      async () => {
        const connection = await connect();
        const [rows] = await connection.query(statement).finally(() => connection.destroy());
        return { value: rows as Record<string, unknown>[] };
      },
    );
  for (const statement of CLIENT_SCHEMA_SQL) await queryWithRetry(statement);
  const history: HistoryOperation[] = [];
  const clients = startHistoryClients({
    incident: incidentNumber,
    random: createSeededRandom(seed),
    history,
    connect,
  });
  console.log(READY);
  await ended;
  await clients.stop();
  await appendFinalReads(history, incidentNumber, { sql: queryWithRetry });
  for (const operation of history) console.log(JSON.stringify(operation));
}

/** Returns promises for the settings and for the end of stdin. */
function readStdin(): readonly [Promise<RecorderSettings>, Promise<void>] {
  const { stdin } = process;
  const first = new Promise<RecorderSettings>((done) =>
    stdin.once("data", (line) => done(JSON.parse(String(line)) as RecorderSettings)),
  );
  return [first, new Promise((done) => stdin.once("end", done))];
}

/** Runs this file as a child process. */
export class HistoryRecorderProcess {
  private output = "";
  private stderr = "";
  private readonly exitCode: Promise<number | null>;

  private constructor(private readonly child: ChildProcess) {
    child.stdout?.on("data", (chunk: Buffer) => (this.output += chunk.toString()));
    child.stderr?.on("data", (chunk: Buffer) => (this.stderr += chunk.toString()));
    this.exitCode = new Promise((done) => child.once("close", done));
  }

  static async start(ref: ClusterRef, incidentNumber: number): Promise<HistoryRecorderProcess> {
    const host = await readServiceIp(ref.namespace, resourceNames.primaryService(ref.name));
    const sent: RecorderSettings = {
      ...(await readApplicationCredentials(ref)),
      host,
      incidentNumber,
      seed: incidentNumber,
    };
    const child = spawnInNetns(
      SANDBOX_CONTROL_PLANE.netns,
      [process.execPath, "--import", "tsx", __filename],
      { cwd: join(__dirname, "..", "..", "..") },
    );
    child.stdin?.write(`${JSON.stringify(sent)}\n`);
    const started = new HistoryRecorderProcess(child);
    await waitFor("the recording clients", { deadlineMs: 2 * PRIMARY_MS }, () => {
      if (child.exitCode !== null)
        throw new Error(`the recording clients exited: ${started.stderr.slice(0, 500)}`);
      return started.output.startsWith(READY) ? { value: undefined } : "they are not ready";
    });
    return started;
  }

  /** Stops the clients and returns their history. Throws if they hit an unexpected error. */
  async stop(): Promise<HistoryOperation[]> {
    this.child.stdin?.end();
    if ((await this.exitCode) !== 0)
      throw new Error(`the recording clients failed: ${this.stderr.slice(0, 500)}`);
    return this.output
      .trim()
      .split("\n")
      .slice(1)
      .map((line) => JSON.parse(line) as HistoryOperation);
  }
}

if (require.main === module)
  main().catch((cause: unknown) => {
    console.error(cause);
    process.exit(1);
  });
