/** Rules for the stop and start operations. */
import { deletedVolumesOf } from "../../api/kinds/members";
import { formatCount } from "../../lib/formatCount";
import type { KnownCluster } from "./facts";
import { refuseEnd, refuseLoss } from "./lostVolumes";
import { refuseType, type TypeRules } from "./typeRules";

const count = ({ wanted }: KnownCluster): string => formatCount(wanted.length, "instance");

export const stop: TypeRules = {
  ofCluster: (cluster, act) =>
    cluster.spec.stopped === true
      ? [refuseType(act, `${cluster.metadata.name} is already stopped`, "Use start to start it.")]
      : [
          ...refuseEnd(act, cluster, "Delete the cluster instead."),
          ...refuseLoss(act, deletedVolumesOf(cluster)),
        ],
  plan: (_, known) => [`stop: ${count(known)}; MySQL is unavailable until the cluster is started`],
};

export const start: TypeRules = {
  ofCluster: ({ metadata, spec }, act) =>
    spec.stopped === true
      ? []
      : [refuseType(act, `${metadata.name} is not stopped`, "Use restart to restart it.")],
  plan: (_, known) => [`start: ${count(known)}; the most up-to-date instance becomes the primary`],
};
