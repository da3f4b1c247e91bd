/** Runs kubectl for features that are not worth reimplementing, such as terminals in pods. */
import { CliError } from "./errors";
import type { GlobalFlagValues } from "./flags";
import type { CapturedProcessOutput, CommandInvocation, CliHost, StreamingProcess } from "./command";

/** Returns the flags that connect kubectl to the same API server as the same user. */
function formatConnectionFlags(globalFlags: GlobalFlagValues): string[] {
  const { kubeconfig, context, cluster, user, as, v, "as-group": groups } = globalFlags;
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
  globalFlags,
  connect,
}: Pick<CommandInvocation, "globalFlags" | "connect">): Promise<string[]> {
  const { context, contexts } = await connect();
  return formatConnectionFlags(contexts.includes(context) ? { ...globalFlags, context } : globalFlags);
}

/**
 * @returns kubectl's exit code
 * @throws CliError if kubectl is not installed
 */
export const runKubectl = (host: CliHost, args: readonly string[]): Promise<number> =>
  explainMissingKubectl(host.run("kubectl", args));

/** @throws CliError if kubectl is not installed */
export const startKubectl = (
  host: CliHost,
  args: readonly string[],
  input: Promise<string>,
): Promise<StreamingProcess> => explainMissingKubectl(host.start("kubectl", args, input));

/** kubectl's --request-timeout does not apply once an exec session is open. */
const CAPTURE_LIMIT_MS = 45_000;
const SLOW_NOTICE_MS = 5_000;

/** @throws CliError if kubectl is not installed or does not finish in time */
export function captureKubectlOutput(
  host: CliHost,
  args: readonly string[],
  input: string,
): Promise<CapturedProcessOutput> {
  const notice = `Waiting for kubectl exec (at most ${CAPTURE_LIMIT_MS / 1_000} s)\n`;
  const timer = setTimeout(() => host.err.write(notice), SLOW_NOTICE_MS);
  return explainMissingKubectl(host.capture("kubectl", args, input, CAPTURE_LIMIT_MS)).finally(() =>
    clearTimeout(timer),
  );
}

export async function explainMissingKubectl<T>(result: Promise<T>): Promise<T> {
  try {
    return await result;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    throw new CliError("kubectl was not found on the PATH; install it, because this command runs it");
  }
}
