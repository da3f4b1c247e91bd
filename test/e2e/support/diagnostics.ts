/** Keeps the logs, events and statuses of a failed test in out/e2e-failure/<test>/. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { readMemberStatuses, readInstancePods, type ClusterRef } from "../../kit/cluster/read";
import { awaitWithTimeout } from "../../kit/waits";
import { getFirstErrorLine } from "../../kit/errors";
import { FAILURE_DIAGNOSTICS_DIR } from "../../kit/cluster/e2eRun";
import { kubectl } from "../../../sandbox/kube";

/** Saves logs, events and statuses. If an item cannot be read, its file holds the error instead. */
export async function saveFailureDiagnostics(test: string, ref: ClusterRef, cause: unknown): Promise<string> {
  const dir = join(FAILURE_DIAGNOSTICS_DIR, test.replace(/[^a-z0-9]+/gi, "-").slice(0, 80));
  mkdirSync(dir, { recursive: true });
  const put = (file: string, text: string): void => writeFileSync(join(dir, file), text);
  put("error.txt", cause instanceof Error ? (cause.stack ?? cause.message) : String(cause));
  const saveKubectlOutput = async (file: string, args: readonly string[]): Promise<void> => {
    const response = kubectl(["--request-timeout=10s", ...args], { timeoutMs: 15_000 });
    put(file, await response.catch(getFirstErrorLine));
  };
  const { namespace, name } = ref;
  await saveKubectlOutput("pods.txt", [
    "-n",
    namespace,
    "get",
    "pods,pvc,endpointslices,statefulsets,deployments",
    "-o",
    "wide",
  ]);
  await saveKubectlOutput("cluster.yaml", ["-n", namespace, "get", "mysqlcluster", name, "-o", "yaml"]);
  await saveKubectlOutput("events.txt", ["-n", namespace, "get", "events", "--sort-by=.lastTimestamp"]);
  await saveKubectlOutput("controller.log", [
    "-n",
    "pepr-system",
    "logs",
    "deployment/pepr-porpoise-watcher",
    "--tail=2000",
  ]);
  await saveKubectlOutput("admission.log", [
    "-n",
    "pepr-system",
    "logs",
    "deployment/pepr-porpoise",
    "--tail=500",
  ]);
  try {
    const pods = await awaitWithTimeout(10_000, readInstancePods(ref));
    put("members.json", JSON.stringify([...(await readMemberStatuses(pods)).values()], null, 2));
    for (const pod of pods) {
      await saveKubectlOutput(`${pod.name}.log`, [
        "-n",
        namespace,
        "logs",
        pod.name,
        "-c",
        "mysql",
        "--tail=3000",
      ]);
      await saveKubectlOutput(`${pod.name}.previous.log`, [
        "-n",
        namespace,
        "logs",
        pod.name,
        "-c",
        "mysql",
        "-p",
        "--tail=500",
      ]);
    }
  } catch (failure) {
    put("members.json", getFirstErrorLine(failure));
  }
  return dir;
}
