import { MYSQLOPERATION_KIND, type MySQLOperation } from "../../../api/kinds/mysqloperation";
import { API_VERSION } from "../../../api/kinds/names";
import { toObjectRef } from "../../../lib/kube/objects";
import { ACTION_FLAGS } from "../actions/runAction";
import { printKubeContextOnce } from "../actions/confirm";
import { waitForCompletion } from "../actions/waitForCompletion";
import { getOperationProgress } from "../actions/operations";
import { buildFailedProgress, buildSucceededProgress, type ActionProgress } from "../actions/progress";
import { CLI_EXIT_CODES, CliError } from "../framework/errors";
import { defineCommand } from "../framework/command";

const CHANGE = { spec: { cancel: true } };

export const cancelCommand = defineCommand({
  name: "cancel",
  help: "Cancel a queued or running operation",
  args: [{ name: "OPERATION" }],
  flags: ACTION_FLAGS,
  description: ["A running operation stops at the next point at which no step is left incomplete."],
  examples: `
# List the operations in progress
kubectl porpoise status shop
# Cancel one of them
kubectl porpoise cancel shop-restart-20261121120000`,
  async run(call) {
    const { output, flags } = call;
    const { api, namespace } = await call.connect();
    // Accepts what `-o name` prints.
    const name = (call.args[0] ?? "").replace(/^mysqloperations?(\.porpoise\.dev)?\//, "");
    const operation = await api.get<MySQLOperation>({
      apiVersion: API_VERSION,
      kind: MYSQLOPERATION_KIND,
      namespace,
      name,
    });
    if (!operation) {
      const remedy = `list the operations with kubectl get mysqloperations -n ${namespace}`;
      throw new CliError(
        `MySQLOperation ${name} not found in namespace ${namespace}; ${remedy}`,
        CLI_EXIT_CODES.absent,
      );
    }
    const { outcome } = getCancellationProgress(operation);
    if (outcome?.succeeded) return output.show(operation, () => [outcome.result]);
    if (outcome) throw new CliError(outcome.result);
    if (flags["dry-run"]) {
      if (flags["dry-run"] === "server") await api.dryRunPatch(toObjectRef(operation), CHANGE);
      const changed = { ...operation, spec: { ...operation.spec, ...CHANGE.spec } };
      return output.show(changed, () => [`would cancel MySQLOperation ${name}`]);
    }
    await printKubeContextOnce(call);
    const patched = await api.patch<MySQLOperation>(toObjectRef(operation), CHANGE);
    if (flags["no-wait"]) return output.show(patched, () => [`Requested the cancellation of ${name}.`]);
    const ended = await waitForCompletion(call, patched, { getProgress: getCancellationProgress });
    if (ended) output.show(ended.finalObject ?? patched, () => [ended.result]);
  },
});

function getCancellationProgress(operation: MySQLOperation): ActionProgress {
  const { name } = operation.metadata;
  const { phase, result = "" } = operation.status ?? {};
  if (phase === "Cancelled") return buildSucceededProgress(`${name}: ${result || "Cancelled."}`);
  if (phase === "Succeeded" || phase === "Failed")
    return buildFailedProgress(
      `${name} ${phase.toLowerCase()} before it could be cancelled. ${result}`.trim(),
    );
  return getOperationProgress(operation);
}
