/** What servers of some series are told as soon as they run (api/mysql/series.ts). */
import { errorText } from "../../api/kinds/errorText";
import { abilitiesOf } from "../../api/mysql/series";
import type { Server } from "./server";
import { isRejection } from "./session";
import { setGlobals } from "./sql";
import { userOption } from "./userOption";

/** A server that does not take it serves all the same. */
export async function tellSeriesOptions(server: Server, userConfig: string): Promise<void> {
  const session = server.session("control");
  const { version } = await session.row("SELECT @@version version");
  const statements = setGlobals(seriesOptions(String(version), userConfig));
  if (statements.length === 0) return;
  await session.batch(statements).catch((error: unknown) => {
    if (!isRejection(error)) throw error;
    server.options.log("an option of this series is not taken", { error: errorText(error) });
  });
}

/** All that the user's my.cnf does not name. Pure. */
export function seriesOptions(version: string, userConfig: string): Readonly<Record<string, string>> {
  const { online = {} } = abilitiesOf(version);
  return Object.fromEntries(
    Object.entries(online).filter(([name]) => userOption(userConfig, name) === undefined),
  );
}
