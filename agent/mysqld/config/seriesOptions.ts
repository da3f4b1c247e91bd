/** Sets the options that some MySQL series need as soon as mysqld is running (api/mysql/series.ts). */
import { getErrorMessage } from "../../../utils/errorMessage";
import { getSeriesFeatures } from "../../../api/mysql/series";
import type { MysqldServer } from "../server";
import { isStatementRejected } from "../connections/session";
import { buildSetGlobalSql } from "../sql";
import { getMyCnfOption } from "./userOption";

/** A rejected option is logged and does not prevent the server from serving. */
export async function applyMysqlSeriesOptions(server: MysqldServer, userConfig: string): Promise<void> {
  const session = server.session("control");
  const { version } = await session.row("SELECT @@version version");
  const statements = buildSetGlobalSql(selectMysqlSeriesOptions(String(version), userConfig));
  if (statements.length === 0) return;
  await session.batch(statements).catch((error: unknown) => {
    if (!isStatementRejected(error)) throw error;
    server.options.log("mysqld rejected a default option for its MySQL series", {
      error: getErrorMessage(error),
    });
  });
}

/** Omits the options that the user's my.cnf sets. */
export function selectMysqlSeriesOptions(
  version: string,
  userConfig: string,
): Readonly<Record<string, string>> {
  const { runtimeDefaults = {} } = getSeriesFeatures(version);
  return Object.fromEntries(
    Object.entries(runtimeDefaults).filter(([name]) => getMyCnfOption(userConfig, name) === undefined),
  );
}
