/** Rules for `spec.logs`, which sets MySQL options of its own. */
import { bareOption } from "../../api/mysql/options";
import { advise, refuse, type Problem } from "../../api/kinds/problem";
import { hasChanged } from "../../api/plan/diff";
import { logOptions } from "../../api/plan/logs";
import type { Change } from "./rule";

/** Each option can be set in one place only. A different log_output would hide the logs from the agent. */
export function validateLogs({ next }: Change): Problem[] {
  const set = logOptions(next.spec.logs);
  if (Object.keys(set).length === 0) return [];
  const taken = new Set([...Object.keys(set), "log_output"]);
  return Object.entries(next.spec.config ?? {}).flatMap(([key, value]) =>
    taken.has(bareOption(key))
      ? [
          refuse(["spec", "config", key], "is already controlled by spec.logs", {
            got: value,
            remedy: "Remove one of the two.",
          }),
        ]
      : [],
  );
}

export function adviseLogs({ next, previous }: Change): Problem[] {
  const { logs } = next.spec;
  if (!hasChanged(previous?.spec.logs, logs)) return [];
  const { slow, general, audit, values } = logs ?? {};
  const isPrinted = (slow !== undefined && slow.enabled !== false) || general === true || audit === true;
  return [
    ...(general === true || audit === true
      ? [
          advise(
            ["spec", "logs"],
            "the general and audit logs write every statement to the data volume. Measure the overhead.",
          ),
        ]
      : []),
    ...(values === true && isPrinted
      ? [
          advise(
            ["spec", "logs", "values"],
            "logged statements include literal values, which anyone who can read the pod logs will see.",
          ),
        ]
      : []),
  ];
}
