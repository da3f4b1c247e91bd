/**
 * The last resort when mysqld accepts none of the passwords that this pod has seen. That happens when a delayed
 * replica applies changes from before its pod started, or when the node no longer receives Secrets. A start adds
 * the mounted password without writing to the binary log (lifecycle/serve.ts).
 */
import { setTimeout as sleep } from "node:timers/promises";
import { getErrorMessage } from "../../../utils/errorMessage";
import { connectAsAgent } from "./passwordHistory";
import { ER_ACCESS_DENIED, getMysqlErrorNumber } from "../connections/session";
import type { MysqldServer } from "../server";

/** A primary keeps its open sessions, and is never restarted for this. */
export function restartWhenLockedOut(server: MysqldServer, isPrimary: () => boolean): void {
  let isWatching = false;
  const watch = async (): Promise<void> => {
    const pid = server.runningPid;
    // The kubelet may still deliver the password that mysqld has.
    await sleep(server.limits.secretPropagationMs, undefined, { ref: false });
    if (!(await isLockedOut(server)) || pid === undefined || pid !== server.runningPid || isPrimary()) return;
    server.options.log(
      "mysqld accepts none of the agent's passwords; restarting it to add the one from the Secret",
    );
    await server.kill();
  };
  server.onLoginDenied = () => {
    if (isWatching) return;
    isWatching = true;
    void watch()
      .catch((error: unknown) =>
        server.options.log("failed to check the agent's login", { error: getErrorMessage(error) }),
      )
      .finally(() => (isWatching = false));
  };
}

async function isLockedOut({ options }: MysqldServer): Promise<boolean> {
  return connectAsAgent(options.paths.socket, await options.secrets()).then(
    (connection) => {
      connection.destroy();
      return false;
    },
    (error: unknown) => getMysqlErrorNumber(error) === ER_ACCESS_DENIED,
  );
}
