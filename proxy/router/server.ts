/** Serves the answers in metadata.ts to MySQL Router on a loopback port. */
import type { RouterConfig } from "../../api/wire/proxy";
import { serveMysql, type MysqlServer } from "../mysqlServer";
import { answerTo, VERSION } from "./answers";

export function answerRouter(config: RouterConfig): MysqlServer {
  const [host = "", port] = config.asked.split(":");
  return serveMysql([Number(port), host], {
    version: VERSION,
    reply(statement) {
      const rows = answerTo(statement, config);
      // Router checks the number of columns but ignores their names.
      return rows && { names: (rows[0] ?? [""]).map((_, at) => `c${at}`), rows };
    },
  });
}
