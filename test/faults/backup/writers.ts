/** Continuous writers that record the send time, acknowledgement time and GTID of each commit. */
import type { ResultSetHeader } from "mysql2/promise";
import type { RandomNumberSource } from "../../kit/random";
import { sleep } from "../../kit/waits";
import type { FaultTestCluster } from "../members/cluster";
import {
  LazyClientConnection,
  createPrimaryConnector,
  statementHadNoEffect,
  type PrimaryConnector,
} from "../members/endpoint";
import type { WrittenRow } from "./verdict";

/** A trigger counts each row in its writer's total, in the same transaction as the insert. */
export const WRITER_SCHEMA_SQL = [
  "CREATE TABLE app.entries (writer INT, seq INT, pad MEDIUMBLOB, PRIMARY KEY (writer, seq))",
  "CREATE TABLE app.totals (writer INT PRIMARY KEY, n INT NOT NULL)",
  "CREATE TRIGGER app.counted AFTER INSERT ON app.entries FOR EACH ROW INSERT INTO app.totals VALUES (NEW.writer, 1) ON DUPLICATE KEY UPDATE n = n + 1",
];

const WRITERS = 3;
const PAUSE_MS = 200;
const STATEMENT_MS = 3_000;
/** On average, one row in `each` is large. */
const LARGE = { each: 100, bytes: 200_000 };

export class GtidTrackingWriters {
  readonly writtenRows: WrittenRow[] = [];
  private isRunning = true;
  private readonly loops: Promise<unknown>;

  constructor(cluster: FaultTestCluster, random: RandomNumberSource) {
    const connect = createPrimaryConnector(cluster, "published");
    this.loops = Promise.all(
      Array.from({ length: WRITERS }, (_, writer) => this.write(writer, connect, random)),
    );
  }

  async stop(): Promise<void> {
    this.isRunning = false;
    await this.loops;
  }

  private async write(writer: number, connect: PrimaryConnector, random: RandomNumberSource): Promise<void> {
    const toPrimary = new LazyClientConnection(async () => {
      const connection = await connect();
      await connection.query("SET SESSION session_track_gtids = OWN_GTID");
      return connection;
    });
    for (let seq = 1; this.isRunning; seq += 1) {
      const sentAt = Date.now();
      const bytes = random() * LARGE.each < 1 ? LARGE.bytes : Math.floor(random() * 200);
      try {
        const connection = await toPrimary.open();
        const values = [writer, seq, Buffer.alloc(bytes, seq % 256)];
        const sql = "INSERT INTO app.entries VALUES (?, ?, ?)";
        const [answer] = await connection.query<ResultSetHeader>({ sql, values, timeout: STATEMENT_MS });
        this.writtenRows.push({ writer, seq, sentAt, ackedAt: Date.now(), gtid: readCommitGtid(answer) });
        await sleep(PAUSE_MS);
      } catch (error) {
        if (!statementHadNoEffect(error)) this.writtenRows.push({ writer, seq, sentAt });
        toPrimary.drop();
        await sleep(PAUSE_MS);
      }
    }
    toPrimary.drop();
  }
}

/** Reads the GTID from the server's OK packet, which mysql2's types omit. Throws if there is none. */
function readCommitGtid(answer: ResultSetHeader): string {
  const stateChanges = (answer as { readonly stateChanges?: { readonly gtids?: readonly string[] } })
    .stateChanges;
  const [gtid = ""] = stateChanges?.gtids ?? [];
  if (gtid === "") throw new Error("the server did not return the transaction's GTID");
  return gtid;
}
