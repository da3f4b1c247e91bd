/** Rejects a binlog Service that could not keep its guarantee or its name. */
import { rejectField, type ValidationProblem } from "../../api/kinds/problem";
import { hasBinlogService } from "../../api/plan/services";
import type { ClusterAdmissionChange } from "./rule";

export function validateBinlogService({ next: { spec } }: ClusterAdmissionChange): ValidationProblem[] {
  if (!hasBinlogService(spec)) return [];
  const path = ["spec", "services", "binlog"];
  const problems = [];
  if (spec.topology === "async")
    problems.push(
      rejectField(path, "cannot protect consumers if a failover can lose committed transactions", {
        got: "topology: async",
        remedy: "Use topology: raft, or remove services.binlog and read from the primary.",
      }),
    );
  if (spec.readReplicas?.some(({ name }) => name === "binlog") === true)
    problems.push(
      rejectField(path, "needs the Service name of a read pool", {
        got: "readReplicas[binlog]",
        remedy: "Give the pool a different name.",
      }),
    );
  return problems;
}
