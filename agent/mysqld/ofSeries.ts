/** Sets the options that some MySQL series need as soon as mysqld is running (api/mysql/series.ts). */
import { errorText } from "../../api/kinds/errorText";
import { abilitiesOf } from "../../api/mysql/series";
import type { Server } from "./server";
import { isRejection } from "./session";
import { setGlobals } from "./sql";
import { userOption } from "./userOption";

/** A rejected option is logged and does not prevent the server from serving. */
export async function tellSeriesOptions(server: Server, userConfig: string): Promise<void> {
  const session = server.session("control");
  const { version } = await session.row("SELECT @@version version");
  const statements = setGlobals(seriesOptions(String(version), userConfig));
  if (statements.length === 0) return;
  await session.batch(statements).catch((error: unknown) => {
    if (!isRejection(error)) throw error;
    server.options.log("mysqld rejected a default option for its MySQL series", { error: errorText(error) });
  });
}

/** Omits the options that the user's my.cnf sets. */
export function seriesOptions(version: string, userConfig: string): Readonly<Record<string, string>> {
  const { online = {} } = abilitiesOf(version);
  return Object.fromEntries(
    Object.entries(online).filter(([name]) => userOption(userConfig, name) === undefined),
  );
}
