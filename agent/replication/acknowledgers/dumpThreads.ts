/** Reads and stops the binary log dump threads of the local mysqld. */
import type { EventEmitter } from "node:events";
import { connect } from "../../mysqld/connect";
import { ownUsernames } from "../../mysqld/gate";
import { processlistRow } from "../../mysqld/processlist";
import type { Server } from "../../mysqld/server";
import { killOther, type Row } from "../../mysqld/session";
import { withTimeout } from "../../timeout";
import { findDumpThreads, type DumpThread, type Sample, type Verdict } from "./classify";
import { setLoginDelays, type LoginDelay } from "./loginDelays";

export interface DumpThreadPort {
  /** Returns undefined if the client count changed while the sample was taken. */
  sample(previous: readonly DumpThread[]): Promise<Sample | undefined>;
  /** Reads the threads' user variables. Threads that the Performance Schema does not show are left out. */
  observe(ids: readonly number[]): Promise<ReadonlyMap<number, Verdict>>;
  /** Closes a connection. A MySQL replica reconnects immediately. */
  disconnect(id: number): Promise<void>;
  /** Ends a replica's stream with error 1236, after which a MySQL replica waits for START REPLICA. */
  stopReplica(uuid: string): Promise<void>;
  delayLogins(delays: readonly LoginDelay[]): Promise<void>;
}

const TIMEOUT_MS = 1_000;
const COUNT = "SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_source_clients'";

export function createDumpThreadPort(server: Server): DumpThreadPort {
  // A primary keeps this session open, so it also works when clients have used up all connections.
  const session = server.session("monitor");
  const query = (sql: string): Promise<readonly Row[]> => session.query(sql, TIMEOUT_MS);
  return {
    async sample(previous) {
      const [before, sessions = [], replicas = [], after] = await session.batch(
        [COUNT, "SHOW PROCESSLIST", "SHOW REPLICAS", COUNT],
        TIMEOUT_MS,
      );
      const clients = Number(before?.[0]?.["Value"]);
      if (clients !== Number(after?.[0]?.["Value"])) return undefined;
      return {
        clients,
        threads: findDumpThreads(sessions.map(processlistRow), await ownUsernames(server), previous),
        replicas: replicas.map((row) => ({
          serverId: Number(row["Server_Id"]),
          uuid: String(row["Replica_UUID"]),
        })),
      };
    },
    observe: async (ids) => new Map((await query(readUserVariables(ids))).map(parseVerdict)),
    disconnect: (id) => killOther(query, id),
    stopReplica: (uuid) => withTimeout(requestDumpAs(server, uuid), TIMEOUT_MS, noAnswer),
    async delayLogins(delays) {
      await query(setLoginDelays(delays));
    },
  };
}

const readUserVariables = (ids: readonly number[]): string => `SELECT t.processlist_id id,
    MAX(LOWER(v.variable_name) IN ('rpl_semi_sync_replica', 'rpl_semi_sync_slave') AND v.variable_value <> '0') semiSync,
    MAX(IF(LOWER(v.variable_name) IN ('replica_uuid', 'slave_uuid'), CONVERT(v.variable_value USING ascii), NULL)) uuid
  FROM performance_schema.threads t JOIN performance_schema.user_variables_by_thread v USING (thread_id)
  WHERE t.processlist_id IN (${ids.join()}) GROUP BY t.processlist_id`;

function parseVerdict({ id, semiSync, uuid }: Row): [number, Verdict] {
  const mode = Number(semiSync) === 1 ? "semiSync" : "async";
  return [Number(id), { mode, uuid: typeof uuid === "string" && uuid !== "" ? uuid : undefined }];
}

const noAnswer = (): Error => new Error("mysqld did not respond to the binary log request");

/** mysql2 has no public way to send COM_BINLOG_DUMP without registering as a replica. */
interface BinlogConnection {
  readonly connection: { _binlogDump(options: { binlogPos: number }): EventEmitter };
}

/**
 * When a second client requests the binary log under a replica's UUID, mysqld sends the first a fatal error.
 * This request names an invalid position, so it fails directly afterwards and reads nothing.
 */
async function requestDumpAs(server: Server, uuid: string): Promise<void> {
  const { username: user, password } = (await server.options.secrets()).system;
  const client = await connect({ socketPath: server.options.paths.socket, user, password });
  try {
    await client.query("SET @replica_uuid = ?", [uuid]);
    const request = (client as unknown as BinlogConnection).connection._binlogDump({ binlogPos: 0 });
    await withTimeout(new Promise((resolve) => request.on("error", resolve)), TIMEOUT_MS, noAnswer);
  } finally {
    client.destroy();
  }
}
