/** Runs kubectl commands against a simulated cluster, through the real plugin and admission. */
import type { KubeObject } from "../../../../lib/kube/objects";
import { KubeError } from "../../../../lib/kube/port";
import { CliTestHarness } from "../../../kit/plugin/cliHarness";
import type { Fields } from "../schema";
import { NAMESPACE } from "../simulated/apiServer";
import type { Simulation } from "./faults";

const KIND_BY_RESOURCE: Readonly<Record<string, string>> = { pod: "Pod", pvc: "PersistentVolumeClaim" };

interface CommandResult {
  readonly hasFailed: boolean;
  readonly output: string;
  readonly wasConfirmed?: boolean;
}

/** The administrator confirms every question. */
async function runPlugin(simulation: Simulation, args: readonly string[]): Promise<CommandResult> {
  const { server, agents } = simulation;
  const plugin = new CliTestHarness(undefined, undefined, server);
  plugin.nowMs = server.clockMs;
  plugin.promptReplies = ["shop"];
  plugin.api.create = async ({ kind, metadata: { name }, spec }: KubeObject & { readonly spec?: Fields }) => {
    const { denial } = await simulation.submit({ verb: "create", kind, name, spec });
    if (denial !== undefined) throw new KubeError(400, `create ${kind}`, denial);
    return server.findByName(kind, name)!;
  };
  plugin.onCapture = (program, input) =>
    agents.handleRecovery(program.at(-2)!, JSON.parse(input)).then(
      (response) => ({ code: 0, out: JSON.stringify(response), err: "" }),
      (error: unknown) => ({ code: 1, out: "", err: String(error) }),
    );
  const { code, out, err } = await plugin.runCommand(...args);
  return {
    wasConfirmed: plugin.prompts.length > 0,
    hasFailed: code !== 0,
    output: code === 0 ? out : out + err.trim().split("\n").at(-1),
  };
}

export const readStatusPage = async (simulation: Simulation): Promise<string> =>
  (await runPlugin(simulation, ["status", "shop"])).output;

/** Returns as soon as the request has been accepted or rejected. */
export async function runKubectl(
  simulation: Simulation,
  [verb, ...args]: readonly string[],
): Promise<CommandResult> {
  if (verb === "porpoise") return runPlugin(simulation, [...args, "--no-wait"]);
  if (verb === "patch") {
    const { spec } = JSON.parse(args[args.indexOf("-p") + 1]!) as { readonly spec: Fields };
    const { denial } = await simulation.submit({ verb, kind: "MySQLCluster", name: "shop", spec });
    return { hasFailed: denial !== undefined, output: denial ?? "" };
  }
  const kind = KIND_BY_RESOURCE[args[0]!];
  if (kind === undefined) throw new Error(`kubectl ${verb} ${args[0]} is not simulated`);
  const options = args.includes("--force") ? { graceSeconds: 0 } : {};
  for (const name of args.filter((arg) => arg.includes("shop")))
    await simulation.server.delete(
      { apiVersion: "v1", kind, namespace: NAMESPACE, name },
      undefined,
      options,
    );
  return { hasFailed: false, output: "" };
}
