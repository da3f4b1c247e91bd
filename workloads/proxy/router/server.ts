/** Serves the answers in metadata.ts to MySQL Router on a loopback port. */
import type { RouterMetadataConfig } from "../../../api/wire/proxy";
import { startMysqlProtocolServer, type MysqlProtocolServer } from "../../../lib/mysqlProtocol/mysql2Server";
import { answerRouterMetadataQuery, EMULATED_SERVER_VERSION, MEMBER_ROLES_QUERY } from "./metadata";

export function startRouterMetadataServer(
  config: RouterMetadataConfig,
  onRefresh?: () => void,
): MysqlProtocolServer {
  const [host = "", port] = config.metadataAddress.split(":");
  return startMysqlProtocolServer([Number(port), host], {
    version: EMULATED_SERVER_VERSION,
    reply(statement) {
      if (MEMBER_ROLES_QUERY.test(statement)) onRefresh?.();
      const rows = answerRouterMetadataQuery(statement, config);
      // Router checks the number of columns but ignores their names.
      return rows && { columnNames: (rows[0] ?? [""]).map((_, at) => `c${at}`), rows };
    },
  });
}
