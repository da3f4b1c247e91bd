/**
 * A group that loses its majority waits for every member that it last recorded. A rebuild therefore deletes a
 * member's pod first, and its volume only after the others have stopped counting on it (ADR 0102). Pure.
 */
import { usesEphemeralStorage } from "../../api/kinds/ephemeralStorage";
import type { ObservedInstance } from "../core/cluster/instance";
import { getPreOperationValue, type OperationDecision, type OperationSituation } from "./decision";
import type { DeletePodEffect } from "./rebuildVolumes";

/** After this many pod deletions, the volume is deleted even if the group still records the member. */
const MAX_POD_DELETIONS = 3;

/** The members drop a peer that has been silent for three seconds, and then persist the new member list. */
const FORGOTTEN_AFTER_MS = 3_500;

/** After this time, a group that still records the member must have heard from its new pod. */
const NEW_POD_GRACE_MS = 30_000;

/** The key in `status.before` for the UIDs of the deleted pods. */
const getStoppedPodsKey = (name: string): string => `${name}.stoppedPods`;

export const listStoppedPods = (situation: OperationSituation, name: string): readonly string[] =>
  getPreOperationValue(situation, getStoppedPodsKey(name))?.split(",") ?? [];

/**
 * Returns undefined if the volume may be deleted now. Otherwise returns the pod deletion, or an empty decision
 * while there is no pod to delete.
 */
export function planGroupMemberStop(
  situation: OperationSituation,
  instance: ObservedInstance,
): Pick<OperationDecision<DeletePodEffect>, "before" | "effect"> | undefined {
  const { spec } = situation.cluster;
  const { name, pod } = instance;
  if (spec.topology !== "group" || usesEphemeralStorage(spec)) return undefined;
  if (!isRecordedByGroup(situation, instance)) return undefined;
  if (pod?.uid === undefined || pod.terminating) return {};
  const earlier = listStoppedPods(situation, name).filter((uid) => uid !== pod.uid);
  if (earlier.length > 0 && isStillStarting(instance, situation.now)) return {};
  if (earlier.length >= MAX_POD_DELETIONS) return undefined;
  return {
    before: { [getStoppedPodsKey(name)]: [...earlier, pod.uid].join(",") },
    effect: { action: "deletePod", name, pod: pod.uid },
  };
}

/** The group also records a member outside it whose mysqld runs, because that member could join at any time. */
function isRecordedByGroup({ members }: OperationSituation, { name, member }: ObservedInstance): boolean {
  if (members.hasVote(name)) return true;
  if (member) return member.mysqld === "running";
  const peers = members.leader?.peers ?? [];
  return peers.some((peer) => peer.name === name && (peer.answeredMsAgo ?? Infinity) < FORGOTTEN_AFTER_MS);
}

const isStillStarting = ({ member, pod }: ObservedInstance, now: Date): boolean =>
  member?.mysqld !== "running" && now.getTime() - Date.parse(pod?.createdAt ?? "") < NEW_POD_GRACE_MS;
