/**
 * A bootstrap Job ties the first instance's volume to a node or zone. Another member that was scheduled there first
 * would share it for good or, with required anti-affinity, keep the first instance from ever starting. Pure.
 */
import { bootstrapsWithData } from "../../../api/kinds/bootstrap";
import type { DeclaredMember } from "../../../api/kinds/members";
import type { Pod, StatefulSet } from "../../../lib/kube/objects";
import { isStopRequested } from "../../core/cluster/cluster";
import type { ReconcileContext } from "../../core/reconciler/context";
import { findMemberPod } from "./observe";

/** A gang scheduler places no pod until the others exist. */
const MAX_SCHEDULING_WAIT_MS = 60_000;

/** Leaves out the members that must not be created until the first instance has a node. */
export function listMembersToApply(
  { cluster, initialised, now }: Pick<ReconcileContext, "cluster" | "initialised" | "now">,
  members: readonly DeclaredMember[],
  { existing, pods }: { readonly existing: ReadonlyMap<string, StatefulSet>; readonly pods: readonly Pod[] },
): readonly DeclaredMember[] {
  const first = members.find(({ kind }) => kind === "voter");
  if (!first || initialised || !bootstrapsWithData(cluster.spec) || isStopRequested(cluster)) return members;
  const waitedMs = now.getTime() - Date.parse(existing.get(first.name)?.metadata.creationTimestamp ?? "");
  if (findMemberPod(first.name, pods)?.spec?.nodeName || waitedMs > MAX_SCHEDULING_WAIT_MS) return members;
  return members.filter((member) => member === first || existing.has(member.name));
}
