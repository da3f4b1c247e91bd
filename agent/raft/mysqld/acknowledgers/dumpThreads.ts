/** Reads and stops the binary log dump threads of the local mysqld. */
import { connectAsAgent } from "../../../mysqld/credentials/passwordHistory";
import { readAgentUsernames } from "../../../mysqld/clients/gate";
import { parseProcesslistRow } from "../../../mysqld/clients/processlist";
import type { MysqldServer } from "../../../mysqld/server";
import { killMysqlConnection, type SqlRow } from "../../../mysqld/connections/session";
import { withTimeout } from "../../../runtime/timeout";
import { requestBinlogDump } from "../../../../lib/mysqlProtocol/mysql2Client";
import {
  findDumpThreads,
  type BinlogDumpThread,
  type DumpThreadSample,
  type DumpThreadVerdict,
  type RegisteredReplica,
} from "./classify";
import { buildSetLoginDelaysSql, type LoginDelay } from "./loginDelays";
import { isMemberId } from "./memberAccount";
import { buildGlobalStatusQuery } from "../../../mysqld/sql";

export interface DumpThreadPort {
  /** Returns undefined if the client count changed while the sample was taken. */
  sample(previous: readonly BinlogDumpThread[]): Promise<DumpThreadSample | undefined>;
  /** Reads the threads' user variables. Threads that the Performance Schema does not show are left out. */
  readVerdicts(ids: readonly number[]): Promise<ReadonlyMap<number, DumpThreadVerdict>>;
  /** Closes a connection. A MySQL replica reconnects immediately. */
  disconnect(id: number): Promise<void>;
  /** Ends a replica's stream with error 1236, after which a MySQL replica waits for START REPLICA. */
  stopReplica(uuid: string): Promise<void>;
  delayLogins(delays: readonly LoginDelay[]): Promise<void>;
}

const TIMEOUT_MS = 1_000;
const COUNT = buildGlobalStatusQuery("Rpl_semi_sync_source_clients");

export function createDumpThreadPort(server: MysqldServer): DumpThreadPort {
  // A primary keeps this session open, so it also works when clients have used up all connections.
  const session = server.session("monitor");
  const query = (sql: string): Promise<readonly SqlRow[]> => session.query(sql, TIMEOUT_MS);
  return {
    async sample(previous) {
      const [before, sessions = [], replicas = [], after] = await session.batch(
        [COUNT, "SHOW PROCESSLIST", "SHOW REPLICAS", COUNT],
        TIMEOUT_MS,
      );
      const semiSyncClients = Number(before?.[0]?.["Value"]);
      if (semiSyncClients !== Number(after?.[0]?.["Value"])) return undefined;
      return {
        semiSyncClients,
        threads: findDumpThreads(
          sessions.map(parseProcesslistRow),
          await readAgentUsernames(server),
          previous,
        ),
        replicas: replicas.map((row) => parseRegisteredReplica(row, server)),
      };
    },
    readVerdicts: async (ids) => new Map((await query(buildUserVariablesQuery(ids))).map(parseVerdict)),
    disconnect: (id) => killMysqlConnection(query, id),
    stopReplica: (uuid) => withTimeout(requestDumpAs(server, uuid), TIMEOUT_MS, createTimeoutError),
    async delayLogins(delays) {
      await query(buildSetLoginDelaysSql(delays));
    },
  };
}

function parseRegisteredReplica(row: SqlRow, { options }: MysqldServer): RegisteredReplica {
  const [user, host, uuid] = [String(row["User"]), String(row["Host"]), String(row["Replica_UUID"])];
  const replica = { serverId: Number(row["Server_Id"]), uuid, host };
  if (!isMemberId(user)) return replica;
  return { ...replica, memberRole: options.isIntendedLearner?.(user) === true ? "learner" : "voter" };
}

/** A member's receiver has SOURCE_HEARTBEAT_PERIOD=1 (agent/mysqld/sql.ts), which it sends in nanoseconds. */
const MEMBER_HEARTBEAT_NS = 1_000_000_000;

const buildUserVariablesQuery = (ids: readonly number[]): string => `SELECT t.processlist_id id,
    MAX(LOWER(v.variable_name) IN ('rpl_semi_sync_replica', 'rpl_semi_sync_slave') AND v.variable_value <> '0') semiSync,
    MAX(IF(LOWER(v.variable_name) IN ('replica_uuid', 'slave_uuid'), CONVERT(v.variable_value USING ascii), NULL)) uuid,
    MAX(LOWER(v.variable_name) IN ('source_heartbeat_period', 'master_heartbeat_period') AND v.variable_value = '${MEMBER_HEARTBEAT_NS}') memberHeartbeat
  FROM performance_schema.threads t JOIN performance_schema.user_variables_by_thread v USING (thread_id)
  WHERE t.processlist_id IN (${ids.join()}) GROUP BY t.processlist_id`;

function parseVerdict({ id, semiSync, uuid, memberHeartbeat }: SqlRow): [number, DumpThreadVerdict] {
  const mode = Number(semiSync) === 1 ? "semiSync" : "async";
  const hasUuid = typeof uuid === "string" && uuid !== "";
  const resemblesMember = hasUuid && Number(memberHeartbeat) === 1;
  return [Number(id), { mode, uuid: hasUuid ? uuid : undefined, resemblesMember }];
}

const createTimeoutError = (): Error => new Error("mysqld did not respond to the binary log request");

/**
 * When a second client requests the binary log under a replica's UUID, mysqld sends the first a fatal error.
 * This request names an invalid position, so it fails directly afterwards and reads nothing.
 */
async function requestDumpAs(server: MysqldServer, uuid: string): Promise<void> {
  const client = await connectAsAgent(server.options.paths.socket, await server.options.secrets());
  try {
    await client.query("SET @replica_uuid = ?", [uuid]);
    const request = requestBinlogDump(client, 0);
    await withTimeout(new Promise((resolve) => request.on("error", resolve)), TIMEOUT_MS, createTimeoutError);
  } finally {
    client.destroy();
  }
}
