/**
 * Applies `spec.logs` to a loopback cluster as the controller does: as dynamic options and a list of logs to
 * print.
 */
import { logOptions, printedLogs } from "../../api/plan/logs";
import { onlineOptions, rendered } from "../../api/plan/effectiveOptions";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { waitUntil } from "../waits";
import type { Cluster } from "./cluster";

export type Logs = MySQLClusterSpec["logs"];

/** Resolves when the settings are in effect on every mysqld. */
export async function printLogs(cluster: Cluster, logs: Logs): Promise<void> {
  const wanted = logOptions(logs);
  const asked = Object.entries(wanted).map(([name, value]) => [name, rendered(name, value, 0)]);
  await cluster.putIntent({
    initialised: true,
    onlineConfig: onlineOptions(Object.fromEntries(asked) as Record<string, string>),
    logs: printedLogs({ logs }),
  });
  const isOn = async (): Promise<boolean> => {
    const all = await Promise.all(
      cluster.instances.map((each) => each.sql("SELECT @@global.general_log g, @@global.slow_query_log s")),
    );
    return all.every(
      ([found]) =>
        Number(found?.["g"]) === Number("general_log" in wanted) &&
        Number(found?.["s"]) === Number("slow_query_log" in wanted),
    );
  };
  await waitUntil("the log settings to take effect", isOn);
}
