/** Starts mysqld closed to clients, or adopts the one that is already running. */
import type { VerbEvent } from "../../raft/types";
import { boot } from "../../mysqld/boot";
import { ofMembers, type Server } from "../../mysqld/server";
import { STOP_APPLIER } from "../../mysqld/sql";
import { isStartupUnfinished, resumeStartup } from "../../mysqld/startupSteps";
import { siteIn } from "../../site/channel";
import { LEAVE_SITE } from "../../site/sql";
import { receivedOf } from "../gtidSets";
import type { Handler } from "./context";

/** An applier waits up to 60 s for the rest of a transaction that it has received in part. */
const STOP_TIMEOUT_MS = 90_000;

export const startMysqld: Handler<"startMysqld"> = async ({ server }) => {
  await server.withoutExitReports(async () => {
    if ((await server.state()).pid === undefined) await boot(server);
    else if (await isStartupUnfinished(server)) await resumeStartup(server, () => stopAppliers(server));
  });
  return ready(server);
};

/** The receiver keeps running, because the primary's commits may need its acknowledgements. */
async function stopAppliers(server: Server): Promise<void> {
  const session = server.session("control");
  const channels = await session.query("SHOW REPLICA STATUS", STOP_TIMEOUT_MS);
  if (siteIn(channels)) await session.batch(LEAVE_SITE, STOP_TIMEOUT_MS);
  if (ofMembers(channels)) await session.query(`${STOP_APPLIER} FOR CHANNEL ''`, STOP_TIMEOUT_MS);
}

/** Reports the received GTIDs and the server UUID. */
export async function ready(server: Server): Promise<VerbEvent> {
  const session = server.session("observe");
  const received = receivedOf(await server.sets(session));
  const { uuid } = await session.row("SELECT @@global.server_uuid uuid");
  return { type: "mysqldReady", received, serverUuid: String(uuid) };
}
