/** Checks the startup of a mysqld that a previous agent launched. */
import type { Server } from "../mysqld/server";
import { isStartupUnfinished, reapplyStartupSettings } from "../mysqld/startupSteps";
import type { Monitor } from "./monitor";
import { VerbRunner } from "./runner";

/**
 * The core fences a writable mysqld and then uses it without `startMysqld`, the action that completes an
 * unfinished startup. Such a mysqld is therefore fenced here, before it is reported to the core.
 * @returns whether it was fenced, which may have killed it
 */
export async function fenceIfStartupUnfinished(server: Server, monitor: Monitor): Promise<boolean> {
  if (!(await isStartupUnfinished(server))) {
    reapplyStartupSettings(server);
    return false;
  }
  await server.withoutExitReports(
    () => new Promise((resolve) => new VerbRunner(server, monitor, resolve).start(0, { verb: "fence" })),
  );
  await server.supervisor.request({ do: "arm", armed: false });
  return true;
}
