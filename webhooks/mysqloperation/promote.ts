import type { MySQLOperation } from "../../api/kinds/mysqloperation";
import { isByArchive, isOutsideName, movesIn } from "../../api/kinds/outside";
import { refuse } from "../../api/kinds/problem";
import { siteDelayMs } from "../../api/kinds/siteDelay";
import { refuseStopped, refuseType, type TypeRules } from "./typeRules";

/** Write downtime of a planned promotion, as measured by test/e2e/long/site.test.ts. */
const GAP_S = 1;

export const promote: TypeRules = {
  ofCluster(cluster, act) {
    const { metadata, spec, status } = cluster;
    const { mode, checkOnly } = act.spec.promote ?? {};
    // The other cluster may be lost just as the two clusters swap roles.
    const isAboutTo =
      mode === "forced" && status?.replicaOf !== undefined && !isOutsideName(status.replicaOf.source);
    if (siteDelayMs(spec) > 0)
      return [refuseType(act, `${metadata.name} follows with a delay`, "Set replicaOf.delay: 0s first.")];
    if (checkOnly === true && !movesIn(spec))
      return [
        refuse(["spec", "promote", "checkOnly"], "belongs to a cluster with replicaOf.endpoints", {
          remedy: "Remove it.",
        }),
      ];
    if (isByArchive(spec) && mode !== "forced")
      return [
        refuseType(
          act,
          `${metadata.name} follows by the archive alone`,
          "Name endpoints, or use mode forced.",
        ),
      ];
    return spec.replicaOf === undefined && !isAboutTo
      ? [refuseType(act, `${metadata.name} follows nobody`, "Name one with replicaOf.")]
      : refuseStopped(cluster, act);
  },
  ofBlock({ next }) {
    const { mode, acceptDataLoss } = next.spec.promote ?? {};
    const remedy = "Remove it.";
    return acceptDataLoss === true && mode !== "forced"
      ? [refuse(["spec", "promote", "acceptDataLoss"], "belongs to mode forced", { got: "planned", remedy })]
      : [];
  },
  plan({ spec }, { status, cluster }) {
    const { source = "the other cluster", lag, message } = status.replicaOf ?? {};
    if (movesIn(cluster.spec)) return [planCutOver(spec, source)];
    if (spec.promote?.mode === "forced")
      return spec.promote.acceptDataLoss === true
        ? [
            `promote: ${spec.cluster} takes the writes without ${source}, unless that takes writes`,
            `for good: commits that have not arrived; ${source} keeps them in a file when it returns`,
          ]
        : [`promote: ${spec.cluster} is asked what may be lost, and nothing is done`];
    const behind = [lag === undefined ? "" : `${lag} behind`, message ?? ""].filter((word) => word !== "");
    return [
      `promote: ${spec.cluster} takes the writes, ${source} follows it; write gap about ${GAP_S} s`,
      ...(behind.length > 0 ? [`${spec.cluster} now: ${behind.join(". ")}`] : []),
    ];
  },
};

function planCutOver({ cluster, promote: how = {} }: MySQLOperation["spec"], source: string): string {
  if (how.checkOnly === true) return `promote: ${source} is checked, and nothing is done`;
  if (how.mode !== "forced")
    return `promote: ${cluster} takes the writes as soon as you make ${source} read-only`;
  return how.acceptDataLoss === true
    ? `promote: ${cluster} takes the writes; for good: commits of ${source} that have not arrived`
    : `promote: ${cluster} is asked what may be lost, and nothing is done`;
}
