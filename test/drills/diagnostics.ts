/** Saves the state of a failed drill next to its log, because its namespaces are deleted straight away. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { CONTROLLER_PODS } from "../../api/kinds/names";
import { kubectl } from "../../sandbox/kube";
import type { DrillContext } from "./context";

const KINDS =
  "mysqlclusters,mysqloperations,mysqlbackups,mysqlbackupschedules,mysqlrestores,mysqlusers,mysqldatabases,pods,pvc";

export async function saveDrillDiagnostics({
  directory,
  namespaces,
  prometheus,
}: DrillContext): Promise<void> {
  const save = async (file: string, text: Promise<string>): Promise<void> =>
    writeFileSync(join(directory, file), await text.catch(String));
  const controller = `deployment/${CONTROLLER_PODS.app}`;
  await save("controller.log", kubectl(["-n", CONTROLLER_PODS.namespace, "logs", controller, "--tail=2000"]));
  for (const namespace of namespaces) {
    const read = (...args: readonly string[]): Promise<string> => kubectl(["-n", namespace, ...args]);
    await save(`${namespace}.yaml`, read("get", KINDS, "-o", "yaml"));
    await save(`${namespace}.events`, read("get", "events", "--sort-by=.lastTimestamp"));
    const pods = await read("get", "pods", "-o", "jsonpath={.items[*].metadata.name}").catch(() => "");
    for (const pod of pods.split(" ").filter(Boolean))
      await save(`${namespace}.${pod}.log`, read("logs", pod, "--all-containers", "--tail=1000"));
    const samples = prometheus.queryInstant(
      `{namespace="${namespace}",__name__=~"porpoise.*|mysql_up|ALERTS"}`,
    );
    await save(
      `${namespace}.metrics`,
      samples.then((all) =>
        all.map(({ metric, value }) => `${JSON.stringify(metric)} ${value[1]}\n`).join(""),
      ),
    );
  }
}
