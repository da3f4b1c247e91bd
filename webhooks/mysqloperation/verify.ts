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
            `${cluster.metadata.name} has one instance with data`,
            "Set spec.instances: 3 first.",
          ),
        ]
      : refuseStopped(cluster, act);
  },
  plan: ({ spec }, { cluster }) => [
    `verify: ${spec.verify?.databases?.join(", ") ?? "all databases"} ${movesIn(cluster.spec) ? "here and on the old server" : "on every instance"}, at half speed`,
    "rows that clients keep changing are locked while they are compared, for a second or so",
  ],
};
