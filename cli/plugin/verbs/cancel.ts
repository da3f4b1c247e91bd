import { MYSQLOPERATION_KIND, type MySQLOperation } from "../../../api/kinds/mysqloperation";
import { API_VERSION } from "../../../api/kinds/names";
import { refOf } from "../../../kube/objects";
import { ACT } from "../acts/act";
import { announceContext } from "../acts/confirm";
import { follow } from "../acts/follow";
import { operationProgress } from "../acts/operations";
import { bad, good, type Progress } from "../acts/progress";
import { EXIT, Failure } from "../frame/failure";
import { verb } from "../frame/verb";

const CHANGE = { spec: { cancel: true } };

export const cancel = verb({
  name: "cancel",
  help: "Cancel a queued or running operation",
  words: [{ name: "OPERATION" }],
  switches: ACT,
  description: ["A running operation stops at the next point at which no step is left incomplete."],
  examples: `
# List the operations in progress
kubectl porpoise status shop
# Cancel one of them
kubectl porpoise cancel shop-restart-20261121120000`,
  async run(call) {
    const { output, switches } = call;
    const { api, namespace } = await call.connect();
    // Accepts what `-o name` prints.
    const name = (call.words[0] ?? "").replace(/^mysqloperations?(\.porpoise\.dev)?\//, "");
    const operation = await api.get<MySQLOperation>({
      apiVersion: API_VERSION,
      kind: MYSQLOPERATION_KIND,
      namespace,
      name,
    });
    if (!operation) {
      const remedy = `list the operations with kubectl get mysqloperations -n ${namespace}`;
      throw new Failure(`MySQLOperation ${name} not found in namespace ${namespace}; ${remedy}`, EXIT.absent);
    }
    const { end } = cancellationProgress(operation);
    if (end?.isGood) return output.show(operation, () => [end.result]);
    if (end) throw new Failure(end.result);
    if (switches["dry-run"]) {
      if (switches["dry-run"] === "server") await api.tryPatch(refOf(operation), CHANGE);
      const changed = { ...operation, spec: { ...operation.spec, ...CHANGE.spec } };
      return output.show(changed, () => [`would cancel MySQLOperation ${name}`]);
    }
    await announceContext(call);
    const patched = await api.patch<MySQLOperation>(refOf(operation), CHANGE);
    if (switches["no-wait"]) return output.show(patched, () => [`Requested the cancellation of ${name}.`]);
    const ended = await follow(call, patched, { progressOf: cancellationProgress });
    if (ended) output.show(ended.last ?? patched, () => [ended.result]);
  },
});

function cancellationProgress(operation: MySQLOperation): Progress {
  const { name } = operation.metadata;
  const { phase, result = "" } = operation.status ?? {};
  if (phase === "Cancelled") return good(`${name}: ${result || "Cancelled."}`);
  if (phase === "Succeeded" || phase === "Failed")
    return bad(`${name} ${phase.toLowerCase()} before it could be cancelled. ${result}`.trim());
  return operationProgress(operation);
}
