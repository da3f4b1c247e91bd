/** Estimates how much data new members clone, and how long that takes. */
import type { DefaultedMySQLClusterSpec, MySQLCluster } from "../../api/kinds/mysqlcluster";
import { isInPods } from "../../api/kinds/podData";
import type { StepOf } from "../../api/plan/plan";
import { plan, type Problem } from "../../api/kinds/problem";
import { copyText } from "../common/copy";

export interface CopyInput {
  readonly after: DefaultedMySQLClusterSpec;
  readonly status?: MySQLCluster["status"];
}

/** Returns one line for all new members, or none if they hold no data or the data size is unknown. */
export function copyLine(adds: readonly StepOf<"add">[], { after, status }: CopyInput): Problem[] {
  const copies = adds.flatMap(({ members }) => members).filter(({ kind }) => kind !== "witness").length;
  const hasReplica = status?.members?.some(({ role, ready }) => role === "replica" && ready) ?? false;
  const text = copyText({
    copies,
    size: after.storage.size,
    donor: hasReplica ? "replica" : "primary",
    config: after.config,
    ...(status && { status }),
  });
  const kept = isInPods(after) ? "" : "; a retained volume only needs to catch up";
  return text === undefined ? [] : [plan(["spec"], `clone: ${text}${kept}`)];
}
