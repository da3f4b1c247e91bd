/** Serves the answers in metadata.ts to MySQL Router on a loopback port. */
import type { RouterMetadataConfig } from "../../../api/wire/proxy";
import { startMysqlProtocolServer, type MysqlProtocolServer } from "../mysqlServer";
import { answerRouterMetadataQuery, EMULATED_SERVER_VERSION } from "./metadata";

export function startRouterMetadataServer(config: RouterMetadataConfig): MysqlProtocolServer {
  const [host = "", port] = config.asked.split(":");
  return startMysqlProtocolServer([Number(port), host], {
    version: EMULATED_SERVER_VERSION,
    reply(statement) {
      const rows = answerRouterMetadataQuery(statement, config);
      // Router checks the number of columns but ignores their names.
      return rows && { names: (rows[0] ?? [""]).map((_, at) => `c${at}`), rows };
    },
  });
}
