/** Runs kubectl for features that are not worth reimplementing, such as terminals in pods. */
import { CLI_EXIT_CODES, CliError } from "./errors";
import type { GlobalFlagValues } from "./flags";
import type { CapturedProcessOutput, CommandInvocation, CliHost } from "./command";

/** Returns the flags that connect kubectl to the same API server as the same user. */
function formatConnectionFlags(common: GlobalFlagValues): string[] {
  const { kubeconfig, context, cluster, user, as, v, "as-group": groups } = common;
  const named = Object.entries({ kubeconfig, context, cluster, user, as, v }).flatMap(([name, value]) =>
    value === undefined ? [] : [`--${name}=${value}`],
  );
  return [...named, ...groups.map((group) => `--as-group=${group}`)];
}

/**
 * The same flags with the resolved context, so that kubectl acts on the same cluster even if the current
 * context has changed since. A pod's service account has no context to pass on.
 */
export async function buildKubectlConnectionFlags({
  common,
  connect,
}: Pick<CommandInvocation, "common" | "connect">): Promise<string[]> {
  const { context, contexts } = await connect();
  return formatConnectionFlags(contexts.includes(context) ? { ...common, context } : common);
}

/**
 * @returns kubectl's exit code
 * @throws CliError if kubectl is not installed
 */
export const runKubectl = (host: CliHost, args: readonly string[]): Promise<number> =>
  explainMissingKubectl(host.run("kubectl", args));

/** @throws CliError if kubectl is not installed */
export const captureKubectlOutput = (
  host: CliHost,
  args: readonly string[],
  input: string,
): Promise<CapturedProcessOutput> => explainMissingKubectl(host.capture("kubectl", args, input));

async function explainMissingKubectl<T>(result: Promise<T>): Promise<T> {
  try {
    return await result;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    throw new CliError(
      "kubectl was not found on the PATH; install it, because this command uses kubectl exec",
      CLI_EXIT_CODES.failed,
    );
  }
}
