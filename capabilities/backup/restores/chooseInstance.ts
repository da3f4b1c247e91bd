/** Chooses the instance on whose volume the restored data is prepared. Pure. */
import { POD_PATHS } from "../../../api/wire/paths";
import type { ObservedInstance } from "../../core/cluster/instance";
import type { ClusterMembers } from "../../core/cluster/members/members";

/**
 * Prefers an instance on one of `nodes`, where the store can be mounted; then a replica, because the restore loads
 * the volume; then the most free space. Skips instances that hold data from before an earlier restore, which
 * may be the last copy.
 */
export function chooseRestoreInstance(
  { all, leader, findHealthProblem }: ClusterMembers,
  nodes?: readonly string[],
): { readonly name: string } | { readonly waitsFor: string } {
  if (!leader) return { waitsFor: "a primary" };
  const fit = all.filter((one) => one.kind === "voter" && findHealthProblem(one) === undefined);
  const free = fit.filter(({ member }) => member?.disk?.formerBytes === undefined);
  const freeBytes = ({ member }: ObservedInstance): number => member?.disk?.freeBytes ?? 0;
  const isLast = ({ name }: ObservedInstance): number => Number(name === leader.name);
  const isAway = ({ pod }: ObservedInstance): number => Number(nodes?.includes(pod?.node ?? "") === false);
  const [best] = [...free].sort(
    (a, b) => isAway(a) - isAway(b) || isLast(a) - isLast(b) || freeBytes(b) - freeBytes(a),
  );
  if (best) return { name: best.name };
  const [first] = fit;
  if (!first) return { waitsFor: "a healthy instance" };
  const deleteCommand = `kubectl exec ${first.name}-0 -c mysql -- rm -r ${POD_PATHS.former}`;
  return {
    waitsFor: `the pre-restore data of an earlier restore to be removed from ${first.name}. If you no longer need it, run "${deleteCommand}"`,
  };
}
