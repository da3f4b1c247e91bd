/**
 * Rejects fields that are in the schema but have no effect, so that none is silently ignored.
 * unsupported.test.ts checks that every other field is read somewhere.
 */
import { rejectField, type ValidationProblem } from "../../api/kinds/problem";
import type { ClusterAdmissionChange } from "./rule";

/** `spec.logs.resources` is the only such field. Empty requests and limits set nothing and are allowed. */
export function rejectUnsupportedFields({ next }: ClusterAdmissionChange): ValidationProblem[] {
  const configured = Object.entries(next.spec.logs?.resources ?? {}).filter(
    ([, amounts]) => Object.keys(amounts).length > 0,
  );
  if (configured.length === 0) return [];
  return [
    rejectField(["spec", "logs", "resources"], "has no effect, because there is no logging sidecar", {
      got: Object.fromEntries(configured),
      remedy: "Remove it.",
    }),
  ];
}
