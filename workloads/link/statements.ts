/** Answers the queries that a replica sends before it requests the binary log. Pure. */
import { OK_PACKET, buildSingleValueResult, buildErrorPacket } from "../../lib/mysqlProtocol/messages";

export interface EmulatedMysqlServer {
  readonly uuid: string;
  /** A server ID that no member uses. */
  readonly id: number;
  readonly nowSeconds: number;
  /** Answers a query from the primary's agent, or returns undefined for any other statement. */
  readonly answerAgentQuery?: (statement: string) => Promise<string> | undefined;
}

/** ER_NOT_SUPPORTED_YET. */
const NOT_SUPPORTED = 1235;

/** Returns packet payloads without headers. */
export function answerHandshakeQuery(
  statement: string,
  { uuid, id, nowSeconds }: EmulatedMysqlServer,
): readonly Buffer[] {
  const query = statement.trim();
  if (/^SET\b/i.test(query)) return [OK_PACKET];
  const [, name = ""] = /^SELECT\s+([@\w.]+(?:\(\))?)/i.exec(query) ?? [];
  const value = {
    "unix_timestamp()": String(nowSeconds),
    "@@global.server_id": String(id),
    "@@global.server_uuid": uuid,
    "@@global.gtid_mode": "ON",
    "@source_binlog_checksum": "CRC32",
    "@master_binlog_checksum": "CRC32",
    "@@global.rpl_semi_sync_source_enabled": "0",
  }[name.toLowerCase()];
  if (value !== undefined) return buildSingleValueResult(name, value);
  return [
    buildErrorPacket(
      NOT_SUPPORTED,
      `the replication link does not support this statement: ${query.slice(0, 80)}`,
    ),
  ];
}
