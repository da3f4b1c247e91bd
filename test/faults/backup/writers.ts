/** Continuous writers that record the send time, acknowledgement time and GTID of each commit. */
import type { ResultSetHeader, Connection } from "mysql2/promise";
import type { RandomNumberSource } from "../../kit/random";
import type { FaultTestCluster } from "../members/cluster";
import { connectToPrimary } from "../members/endpoint";
import type { WrittenRow } from "./verdict";
import { WriteLoop } from "../../kit/clients/writeLoop";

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
  private readonly loop: WriteLoop<Connection, { gtid: string }>;

  constructor(cluster: FaultTestCluster, random: RandomNumberSource) {
    this.loop = new WriteLoop({
      writers: WRITERS,
      async connect() {
        const connection = await connectToPrimary(cluster, "published");
        await connection.query("SET SESSION session_track_gtids = OWN_GTID");
        return connection;
      },
      async write(connection, { writer, seq }) {
        const bytes = random() * LARGE.each < 1 ? LARGE.bytes : Math.floor(random() * 200);
        const values = [writer, seq, Buffer.alloc(bytes, seq % 256)];
        const sql = "INSERT INTO app.entries VALUES (?, ?, ?)";
        const [response] = await connection.query<ResultSetHeader>({ sql, values, timeout: STATEMENT_MS });
        return { gtid: readCommitGtid(response) };
      },
      record: (attempt) => {
        const row = { writer: attempt.writer, seq: attempt.seq, sentAt: attempt.startedAtMs };
        if (attempt.outcome === "unknown") this.writtenRows.push(row);
        if (attempt.outcome === "acknowledged")
          this.writtenRows.push({ ...row, ackedAt: attempt.finishedAtMs, gtid: attempt.gtid });
      },
      getPauseMs: () => PAUSE_MS,
      now: Date.now,
    });
  }

  stop = (): Promise<void> => this.loop.stop();
}

/** Reads the GTID from the server's OK packet, which mysql2's types omit. Throws if there is none. */
function readCommitGtid(response: ResultSetHeader): string {
  const stateChanges = (response as { readonly stateChanges?: { readonly gtids?: readonly string[] } })
    .stateChanges;
  const [gtid = ""] = stateChanges?.gtids ?? [];
  if (gtid === "") throw new Error("the server did not return the transaction's GTID");
  return gtid;
}
