/**
 * Makes both replicas lag with a schema change whose validation takes much CPU time. They start it only when the
 * primary has finished, and later commits queue behind it.
 */
import { connectWithCredentials, type ApplicationCredentials } from "../../kit/clients/access";
import { sleep } from "../../kit/waits";

/** The validation hashes 2.5 GB. */
const [ROWS, BYTES_PER_ROW] = [1_000, 2_500_000];
/** The fault follows once the members can have noticed the lag. */
const LAG_AT_FAULT_MS = 3_000;

export async function createReplicaBacklog(
  credentials: ApplicationCredentials,
  primaryIp: string,
): Promise<void> {
  const connection = await connectWithCredentials(credentials, primaryIp, 5_000);
  try {
    await connection.query("DROP TABLE IF EXISTS backlog");
    await connection.query("CREATE TABLE backlog (id INT PRIMARY KEY, text CHAR(100))");
    const rows = Array.from({ length: ROWS }, (_, id) => [id, "x".repeat(100)]);
    await connection.query("INSERT INTO backlog VALUES ?", [rows]);
    await connection.query(
      `ALTER TABLE backlog ADD CHECK (SHA2(REPEAT(text, ${BYTES_PER_ROW / 100}), 512) <> '')`,
    );
  } finally {
    connection.destroy();
  }
  await sleep(LAG_AT_FAULT_MS);
}
