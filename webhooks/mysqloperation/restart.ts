import { deletedVolumesOf, votersOf } from "../../api/kinds/members";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import type { MySQLOperation } from "../../api/kinds/mysqloperation";
import { names } from "../../api/kinds/names";
import { SWITCHOVER_GAP_MS } from "../../api/plan/plan";
import { toleratedLosses } from "../../api/plan/quorum";
import { restartSteps } from "../../api/plan/rollout";
import { refuseStrangers, type KnownCluster } from "./facts";
import { refuseEnd, refuseLoss } from "./lostVolumes";
import { refuseStopped, type TypeRules } from "./typeRules";

export const restart: TypeRules = {
  takesForce: true,
  ofCluster: (cluster, act) =>
    cluster.spec.stopped === true
      ? refuseStopped(cluster, act)
      : [
          ...(canSpare(cluster) ? [] : refuseEnd(act, cluster, "Set spec.instances: 3 first.")),
          ...refuseLoss(act, onlyCopies(cluster, act)),
        ],
  ofBlock: (change) => refuseStrangers(change, change.next.spec.restart?.instances),
  plan: ({ spec }, known) => linesOf(spec.restart?.instances, known),
};

const canSpare = (cluster: MySQLCluster): boolean => toleratedLosses(votersOf(cluster).length) > 0;

/** Returns the deleted volumes whose data the controller cannot copy before the restart. */
function onlyCopies(cluster: MySQLCluster, { spec }: MySQLOperation): readonly string[] {
  if (canSpare(cluster)) return [];
  const restarted = spec.restart?.instances?.map(names.dataVolume);
  return deletedVolumesOf(cluster).filter((volume) => restarted?.includes(volume) ?? true);
}

function linesOf(
  instances: readonly string[] | undefined,
  { wanted, status }: KnownCluster,
): readonly string[] {
  const targets = wanted.filter(({ name }) => instances === undefined || instances.includes(name));
  const steps = restartSteps(targets, { all: wanted, ...(status.primary && { primary: status.primary }) });
  const shown = steps.map((step) => (step.do === "switchover" ? "switchover" : step.member.name)).join(", ");
  const gap = steps.some((step) => step.do === "switchover")
    ? [`write downtime: about ${SWITCHOVER_GAP_MS.usual / 1_000} s at the switchover`]
    : [];
  const alone =
    wanted.filter(({ kind }) => kind === "voter").length === 1 &&
    targets.some(({ kind }) => kind === "voter");
  return [
    `restart: ${shown}`,
    ...gap,
    ...(alone ? ["write downtime: until the only instance has restarted"] : []),
  ];
}
