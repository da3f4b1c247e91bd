/** Describes what an accepted operation will do. */
import { plan, type Problem } from "../../api/kinds/problem";
import { knownOf, type OperationChange } from "./facts";
import { TYPES } from "./types";

/** Returns the plan of a new operation, or the effect of cancelling an existing one. */
export function planOperation({ next, previous, facts }: OperationChange): Problem[] {
  const { type } = next.spec;
  const path = ["spec", type];
  if (previous !== undefined) {
    const isCancelled = next.spec.cancel === true && previous.spec.cancel !== true;
    return isCancelled ? [plan(["spec", "cancel"], cancellation(next.status?.phase ?? "Queued"))] : [];
  }
  const known = knownOf(facts);
  const lines = (known && TYPES[type]?.plan?.(next, known)) ?? [];
  const [first] = facts.open ?? [];
  const turn =
    first === undefined ? [] : [`queue: this operation waits for MySQLOperation ${first} to finish`];
  return [...turn, ...lines].map((line) => plan(path, line));
}

function cancellation(phase: string): string {
  return phase === "Queued"
    ? "cancel: the operation will not start"
    : "cancel: the operation stops at the next safe point";
}
