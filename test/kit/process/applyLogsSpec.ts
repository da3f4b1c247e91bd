/**
 * Applies `spec.logs` to a loopback cluster as the controller does: as dynamic options and a list of logs to
 * print.
 */
import { deriveMysqlLogOptions, deriveLogOutputSettings } from "../../../api/plan/logs";
import { selectDynamicOptions, renderOptionValue } from "../../../api/plan/effectiveOptions";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { waitUntil } from "../waits";
import type { LoopbackCluster } from "./cluster";

export type ClusterLogsSpec = MySQLClusterSpec["logs"];

/** Resolves when the settings are in effect on every mysqld. */
export async function applyLogsSpec(cluster: LoopbackCluster, logs: ClusterLogsSpec): Promise<void> {
  const options = deriveMysqlLogOptions(logs);
  const renderedOptions = Object.entries(options).map(([name, value]) => [
    name,
    renderOptionValue(name, value, 0),
  ]);
  await cluster.putIntent({
    initialised: true,
    onlineConfig: selectDynamicOptions(Object.fromEntries(renderedOptions) as Record<string, string>),
    logs: deriveLogOutputSettings({ logs }),
  });
  const isOn = async (): Promise<boolean> => {
    const all = await Promise.all(
      cluster.instances.map((each) => each.sql("SELECT @@global.general_log g, @@global.slow_query_log s")),
    );
    return all.every(
      ([found]) =>
        Number(found?.["g"]) === Number("general_log" in options) &&
        Number(found?.["s"]) === Number("slow_query_log" in options),
    );
  };
  await waitUntil("the log settings to take effect", isOn);
}
