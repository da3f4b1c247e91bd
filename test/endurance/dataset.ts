/** The application's data, and a query that shows whether a copy of it is complete. */
import type { RowDataPacket } from "mysql2/promise";
import { API_VERSION, resourceNames } from "../../api/kinds/names";
import { connectWithCredentials, readApplicationCredentials } from "../kit/clients/access";
import { runSysbench } from "../kit/clients/sysbench";
import { readSecret, readServiceEndpoints, type ClusterRef } from "../kit/cluster/read";

export const ENDURANCE_CLUSTER: ClusterRef = { namespace: "porpoise-endurance", name: "shop" };
export const PRIMARY_SERVICE = resourceNames.primaryService(ENDURANCE_CLUSTER.name);

/** sysbench has its own account, because it needs a client certificate to use TLS. */
export const SYSBENCH_USER = {
  apiVersion: API_VERSION,
  kind: "MySQLUser",
  metadata: { name: "sysbench", namespace: ENDURANCE_CLUSTER.namespace },
  spec: {
    cluster: ENDURANCE_CLUSTER.name,
    require: "x509",
    clientCertificate: true,
    grants: [{ scope: "app.*", preset: "owner" }],
  },
};

export const ADMINISTRATOR = {
  ...SYSBENCH_USER,
  metadata: { name: "dba", namespace: ENDURANCE_CLUSTER.namespace },
  spec: { cluster: ENDURANCE_CLUSTER.name, grants: [{ scope: "*.*", preset: "admin" }] },
};

/** Runs the statement on the primary unless `ip` is given. */
export async function queryAsAdministrator(sql: string, ip?: string): Promise<RowDataPacket[]> {
  const { username: user = "", password = "" } = await readSecret(ENDURANCE_CLUSTER.namespace, "dba-mysql");
  const host = ip ?? (await readServiceEndpoints(ENDURANCE_CLUSTER, "primary")).addresses[0];
  if (host === undefined) throw new Error("there is no primary");
  const access = { ...(await readApplicationCredentials(ENDURANCE_CLUSTER)), user, password };
  const connection = await connectWithCredentials(access, host, 10_000);
  return (await connection.query<RowDataPacket[]>(sql).finally(() => connection.destroy()))[0];
}

/** Reads the Secrets for each run, so that it follows rotations. */
export async function runSysbenchOn(host: string, args: readonly string[], signal?: AbortSignal) {
  const { namespace } = ENDURANCE_CLUSTER;
  const { username: user = "", password = "" } = await readSecret(namespace, "sysbench-mysql");
  const tls = { serverName: PRIMARY_SERVICE, clientSecret: await readSecret(namespace, "sysbench-client") };
  await runSysbench({ host, user, password, database: "app", tls }, args, signal);
}

const DOCUMENT_BYTES = 2_000;
const DOCUMENTS_PER_BATCH = 5_000;
/** The size of each of sysbench's four tables. */
const SYSBENCH_ROWS = 25_000;

export const countDocuments = (gib: number): number =>
  DOCUMENTS_PER_BATCH * Math.ceil((gib * 1024 ** 3) / DOCUMENT_BYTES / DOCUMENTS_PER_BATCH);

/** Every transaction of the load preserves this condition, so it holds at any point in time. */
export const buildCompletenessQuery = (documents: number): string =>
  `SELECT ${[
    `COUNT(*) = ${documents}`,
    "SUM(revision) = (SELECT COALESCE(SUM(changed), 0) FROM bulk_updates)",
    ...[1, 2, 3, 4].map((table) => `(SELECT COUNT(*) FROM sbtest${table}) = ${SYSBENCH_ROWS}`),
  ].join(" AND ")} AS isComplete FROM documents`;

/** The documents are hexadecimal random bytes, so they compress to about half their size. */
export async function loadDataset(documents: number): Promise<void> {
  const owner = await readApplicationCredentials(ENDURANCE_CLUSTER);
  const [host = ""] = (await readServiceEndpoints(ENDURANCE_CLUSTER, "primary")).addresses;
  await runSysbenchOn(host, ["prepare"]);
  const connection = await connectWithCredentials(owner, host, 10_000);
  try {
    await connection.query("CREATE TABLE bulk_updates (id SERIAL PRIMARY KEY, changed INT NOT NULL)");
    await connection.query(
      `CREATE TABLE documents (id INT PRIMARY KEY, revision INT NOT NULL, body VARBINARY(${DOCUMENT_BYTES}))`,
    );
    for (let first = 0; first < documents; first += DOCUMENTS_PER_BATCH)
      await connection.query(
        "INSERT INTO documents SELECT ? + id, 0, HEX(RANDOM_BYTES(?)) FROM sbtest1 WHERE id <= ?",
        [first, DOCUMENT_BYTES / 2, DOCUMENTS_PER_BATCH],
      );
  } finally {
    connection.destroy();
  }
}
