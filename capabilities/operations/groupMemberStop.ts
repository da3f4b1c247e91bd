/**
 * A group that loses its majority waits for every member that it last recorded. A rebuild therefore deletes a
 * member's pod first, and its volume only after the others have stopped counting on it (ADR 0102). Pure.
 */
import { usesEphemeralStorage } from "../../api/kinds/ephemeralStorage";
import type { ObservedInstance } from "../core/cluster/instance";
import { getPreOperationValue, type OperationDecision, type OperationSituation } from "./decision";
import type { DeletePodEffect } from "./rebuildVolumes";

/** A busy controller may never see the member between two pods, so it then deletes the volume anyway. */
const MAX_POD_DELETIONS = 3;

/** The members forget a silent peer after three seconds (agent/group/core/reports.ts), and then store that. */
const FORGOTTEN_AFTER_MS = 3_500;

/** The key in `status.before` for the UIDs of the deleted pods. */
const getStoppedPodsKey = (name: string): string => `${name}.stoppedPods`;

/** Returns undefined if the instance's volume may be deleted now, and no effect while its pod is stopping. */
export function planGroupMemberStop(
  situation: OperationSituation,
  instance: ObservedInstance,
): Pick<OperationDecision<DeletePodEffect>, "before" | "effect"> | undefined {
  const { spec } = situation.cluster;
  const { name, pod } = instance;
  if (spec.topology !== "group" || usesEphemeralStorage(spec)) return undefined;
  if (!isRecordedByGroup(situation, instance)) return undefined;
  if (pod?.uid === undefined || pod.terminating) return {};
  const stopped = new Set(getPreOperationValue(situation, getStoppedPodsKey(name))?.split(",")).add(pod.uid);
  if (stopped.size > MAX_POD_DELETIONS) return undefined;
  return {
    before: { [getStoppedPodsKey(name)]: [...stopped].join(",") },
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
