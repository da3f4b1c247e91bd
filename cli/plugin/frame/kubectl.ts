/** Runs kubectl for features that are not worth reimplementing, such as terminals in pods. */
import { EXIT, Failure } from "./failure";
import type { CommonSwitches } from "./switches";
import type { Answered, Call, World } from "./verb";

/** Returns the flags that connect kubectl to the same API server as the same user. */
function switchesFor(common: CommonSwitches): string[] {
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
export async function connectionFlags({
  common,
  connect,
}: Pick<Call, "common" | "connect">): Promise<string[]> {
  const { context, contexts } = await connect();
  return switchesFor(contexts.includes(context) ? { ...common, context } : common);
}

/**
 * @returns kubectl's exit code
 * @throws CliError if kubectl is not installed
 */
export const runKubectl = (world: World, words: readonly string[]): Promise<number> =>
  there(world.run("kubectl", words));

/** @throws CliError if kubectl is not installed */
export const readKubectl = (world: World, words: readonly string[], input: string): Promise<Answered> =>
  there(world.read("kubectl", words, input));

async function there<T>(answer: Promise<T>): Promise<T> {
  try {
    return await answer;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    throw new Failure(
      "kubectl was not found on the PATH; install it, because this command uses kubectl exec",
      EXIT.failed,
    );
  }
}
