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
      return [refuseType(act, `${metadata.name} uses delayed replication`, "Set replicaOf.delay: 0s first.")];
    if (checkOnly === true && !movesIn(spec))
      return [
        refuse(["spec", "promote", "checkOnly"], "applies only to a migration from an external server", {
          remedy: "Remove it.",
        }),
      ];
    if (isByArchive(spec) && mode !== "forced")
      return [
        refuseType(
          act,
          `${metadata.name} replicates only from the binary log archive`,
          "Set replicaOf.endpoints, or use mode forced.",
        ),
      ];
    return spec.replicaOf === undefined && !isAboutTo
      ? [
          refuseType(
            act,
            `${metadata.name} is not a replica cluster`,
            "Choose a cluster that has spec.replicaOf.",
          ),
        ]
      : refuseStopped(cluster, act);
  },
  ofBlock({ next }) {
    const { mode, acceptDataLoss } = next.spec.promote ?? {};
    const remedy = "Remove it.";
    return acceptDataLoss === true && mode !== "forced"
      ? [
          refuse(["spec", "promote", "acceptDataLoss"], "applies only to mode forced", {
            got: "planned",
            remedy,
          }),
        ]
      : [];
  },
  plan({ spec }, { status, cluster }) {
    const { source = "the other cluster", lag, message } = status.replicaOf ?? {};
    if (movesIn(cluster.spec)) return [planCutOver(spec, source)];
    if (spec.promote?.mode === "forced")
      return spec.promote.acceptDataLoss === true
        ? [
            `promote: ${spec.cluster} becomes writable without waiting for ${source}, unless that cluster still accepts writes`,
            `irreversible: unreplicated commits are lost; ${source} saves them to a file when it returns`,
          ]
        : [
            `promote: ${spec.cluster} only reports the possible data loss; nothing changes without acceptDataLoss: true`,
          ];
    const behind = [lag === undefined ? "" : `${lag} behind`, message ?? ""].filter((word) => word !== "");
    return [
      `promote: ${spec.cluster} becomes writable and ${source} becomes its replica; write downtime about ${GAP_S} s`,
      ...(behind.length > 0 ? [`replication status of ${spec.cluster}: ${behind.join(". ")}`] : []),
    ];
  },
};

function planCutOver({ cluster, promote: how = {} }: MySQLOperation["spec"], source: string): string {
  if (how.checkOnly === true) return `promote: ${source} is only checked for the cutover; nothing changes`;
  if (how.mode !== "forced")
    return `promote: ${cluster} becomes writable as soon as you make ${source} read-only`;
  return how.acceptDataLoss === true
    ? `promote: ${cluster} becomes writable; irreversible: unreplicated commits on ${source} are lost`
    : `promote: ${cluster} only reports the possible data loss; nothing changes without acceptDataLoss: true`;
}
