import { refuse, type Problem } from "../../api/kinds/problem";
import { anyOf, knownOf, type KnownCluster, type OperationChange } from "./facts";
import { refuseStopped, refuseType, type TypeRules } from "./typeRules";

export const failover: TypeRules = {
  /** A working primary can be switched over instead. A hung primary does not count as a primary. */
  ofCluster: (cluster, act) =>
    hasMajority(cluster.status) && cluster.status?.primary !== undefined
      ? [refuseType(act, `${cluster.metadata.name} still has a primary and a quorum`, "Use switchover.")]
      : refuseStopped(cluster, act),
  ofBlock: refuseUnfit,
  plan: ({ spec: { failover: asked } }, { status, cluster }) => {
    const to = asked?.to ?? "";
    const { name } = cluster.metadata;
    if (hasMajority(status))
      return [
        `failover: the members of ${name} elect a primary; no data is lost, but they may not choose ${to}`,
      ];
    return asked?.acceptDataLoss === true
      ? [
          `failover: ${to} becomes the only member of a new cluster; the other members clone its data`,
          "irreversible: commits that exist only on the unreachable members are lost",
        ]
      : [`failover: ${to} only reports the possible data loss; nothing changes without acceptDataLoss: true`];
  },
};

type Status = KnownCluster["status"] | undefined;

function hasMajority(status: Status): boolean {
  const { alive = 0, needed = 1 } = status?.quorum ?? {};
  return alive >= needed;
}

/** Only a voter that holds data can become the primary. */
function refuseUnfit({ next, facts }: OperationChange): readonly Problem[] {
  const known = knownOf(facts);
  const { to } = next.spec.failover ?? {};
  if (!known || to === undefined) return [];
  const voters = known.wanted.filter(({ kind }) => kind === "voter").map(({ name }) => name);
  const remedy = `Choose ${anyOf(voters)}.`;
  return voters.includes(to)
    ? []
    : [refuse(["spec", "failover", "to"], "is not a voting instance that holds data", { got: to, remedy })];
}
