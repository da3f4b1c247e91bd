import { refuseStopped, refuseType, type TypeRules } from "./typeRules";
import { membersOf } from "../../api/kinds/members";
import { movesIn } from "../../api/kinds/outside";

export const verify: TypeRules = {
  ofCluster(cluster, act) {
    const withData = membersOf(cluster).filter(({ kind }) => kind !== "witness");
    return withData.length < 2 && !movesIn(cluster.spec)
      ? [
          refuseType(
            act,
            `${cluster.metadata.name} has only one instance with data, so there is nothing to compare`,
            "Set spec.instances: 3 first.",
          ),
        ]
      : refuseStopped(cluster, act);
  },
  plan: ({ spec }, { cluster }) => [
    `verify: ${spec.verify?.databases?.join(", ") ?? "all databases"} ${movesIn(cluster.spec) ? "on this cluster and on the migration source" : "on every instance"}, reading at most half of the time to limit the load`,
    "frequently updated rows are locked for about a second while they are compared",
  ],
};
