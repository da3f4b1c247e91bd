/** Reads pods' logs and runs commands in them. Both go through the API server, because pods may be unreachable. */
import { toObjectRef, type Pod } from "../../../lib/kube/objects";
import type { CliKubeClient, CommandInvocation } from "../../plugin/framework/command";
import { CliError } from "../../plugin/framework/errors";
import { buildKubectlConnectionFlags, captureKubectlOutput } from "../../plugin/framework/kubectl";

export interface PodName {
  readonly namespace: string;
  readonly name: string;
}

/** Returns the log of the pod's first container. */
export async function readPodLog(api: CliKubeClient, pod: Pod): Promise<string[]> {
  const lines: string[] = [];
  const container = pod.spec?.containers[0]?.name ?? "";
  await api.streamPodLog(toObjectRef(pod), { container }, { onLine: (line) => void lines.push(line) });
  return lines;
}

/**
 * @returns the command's standard output
 * @throws CliError if the command fails
 */
export async function execInMysqlContainer(
  call: Pick<CommandInvocation, "host" | "globalFlags" | "connect">,
  { namespace, name }: PodName,
  command: readonly string[],
): Promise<string> {
  const flags = await buildKubectlConnectionFlags(call);
  const args = [...flags, "-n", namespace, "exec", name, "-c", "mysql", "--", ...command];
  const { code, out, err } = await captureKubectlOutput(call.host, args, "");
  if (code !== 0) throw new CliError(`kubectl exec failed in pod ${name}: ${err.trim()}`);
  return out;
}
