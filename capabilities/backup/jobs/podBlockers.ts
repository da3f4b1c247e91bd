/**
 * Explains why a Job's pod is not created or does not start, quoting Kubernetes and adding a remedy. Rejected
 * pods and volumes are reported only in events, not to the Job's creator. Pure.
 */
import { findPodProblem } from "../../core/cluster/pods/podProblem";
import type { StoredKubeEvent } from "../../../lib/kube/events";
import type { Pod } from "../../../lib/kube/objects";
import type { Job } from "./jobs";

/** Ignores numbers, because counts such as the number of unsuitable nodes change constantly. */
export const hasBlockerMessageChanged = (message: string, before = ""): boolean =>
  withoutNumbers(message) !== withoutNumbers(before);

const withoutNumbers = (text: string): string => text.replace(/\d+/g, "");

/** Returns a `waitsFor` phrase, or undefined if no blocker is known or the blocker is transient. */
export function describeJobBlocker(
  job: Job,
  pod: Pod | undefined,
  events: readonly StoredKubeEvent[],
): string | undefined {
  if (!pod) return describeCreationBlocker(job, events);
  const blocker = describePodBlocker(job, pod, events);
  return blocker === undefined ? undefined : `pod ${pod.metadata.name} to start: ${blocker}`;
}

/** Returns the Kubernetes message about a pending pod, with a remedy if one is known. */
export function describePodBlocker(
  job: Job,
  pod: Pod,
  events: readonly StoredKubeEvent[],
): string | undefined {
  const message = isPodSchedulable(pod)
    ? findStartupError(pod, events)
    : findSchedulingError(job, pod, events);
  return message === undefined ? undefined : appendRemedy(message);
}

/** The claims of ephemeral volumes are named after the pod. */
export const listPodClaimNames = ({ spec }: Pick<Job, "spec">, pod: string): readonly string[] =>
  (spec?.template.spec?.volumes ?? []).flatMap(({ name, ephemeral, persistentVolumeClaim }) =>
    ephemeral ? [`${pod}-${name}`] : (persistentVolumeClaim?.claimName ?? []),
  );

export const findScheduledCondition = ({ status }: Pod) =>
  status?.conditions?.find(({ type }) => type === "PodScheduled");

export const isPodSchedulable = (pod: Pod): boolean => findScheduledCondition(pod)?.status !== "False";

/** Unlike `isPodSchedulable`, this ignores the failures after which the scheduler tries again at once. */
export const isSchedulingBlocked = (pod: Pod): boolean =>
  !isPodSchedulable(pod) && !SCHEDULER_RETRY.test(findScheduledCondition(pod)?.message ?? "");

/** The Job's own ServiceAccount appears shortly, and so does the usage of a new quota. */
const TRANSIENT_ERROR = /serviceaccount "(.*?)" not found|status unknown for quota/;

function describeCreationBlocker({ metadata }: Job, events: readonly StoredKubeEvent[]): string | undefined {
  const last = findLatestEvent(events.filter(({ involvedObject }) => involvedObject?.uid === metadata.uid));
  if (last?.reason !== "FailedCreate") return undefined;
  const [transientError, account] = TRANSIENT_ERROR.exec(last.message ?? "") ?? [];
  if (transientError !== undefined && (account === undefined || account === metadata.name)) return undefined;
  return `Kubernetes to create the Job's pod: ${appendRemedy((last.message ?? "").replace(/^Error creating: /, ""))}`;
}

/** The scheduler ran before it knew a new claim, or raced with the claim's provisioner. It then tries again. */
const SCHEDULER_RETRY =
  /waiting for ephemeral volume controller|error getting PVC|-scratch" not found|the object has been modified/;

/** Prefers a volume's own error, because the scheduler reports only that the volume is missing. */
function findSchedulingError(
  job: Job,
  { metadata, status }: Pod,
  events: readonly StoredKubeEvent[],
): string | undefined {
  const claims = listPodClaimNames(job, metadata.name);
  const refused = findLatestEvent(
    events.filter(
      ({ type, reason = "", involvedObject: { uid, kind, name = "" } = {} }) =>
        type === "Warning" &&
        ((reason === "FailedBinding" && uid === metadata.uid) ||
          (kind === "PersistentVolumeClaim" && claims.includes(name))),
    ),
  );
  if (refused?.message !== undefined) return refused.message;
  const { message } = findPodProblem({ status }) ?? {};
  return SCHEDULER_RETRY.test(message ?? "") ? undefined : message;
}

/**
 * Finds mount and image pull errors. Only the latest event counts, because earlier errors may have been
 * resolved.
 */
function findStartupError({ metadata, status }: Pod, events: readonly StoredKubeEvent[]): string | undefined {
  const problem = findPodProblem({ status });
  if (problem) return problem.message;
  const last = findLatestEvent(events.filter(({ involvedObject }) => involvedObject?.uid === metadata.uid));
  return last?.type === "Warning" && last.reason !== "FailedScheduling" ? last.message : undefined;
}

const findLatestEvent = (events: readonly StoredKubeEvent[]): StoredKubeEvent | undefined =>
  events.reduce<StoredKubeEvent | undefined>(
    (a, b) => (a && getEventTimeMs(a) > getEventTimeMs(b) ? a : b),
    undefined,
  );

const getEventTimeMs = ({ lastTimestamp, eventTime, series, metadata }: StoredKubeEvent): number =>
  Date.parse(series?.lastObservedTime ?? lastTimestamp ?? eventTime ?? metadata.creationTimestamp ?? "") || 0;

/** Remedies by Kubernetes error text. The first match applies. */
const REMEDIES: readonly (readonly [RegExp, string])[] = [
  [
    /security context constraint/,
    "Grant the nonroot-v2 SCC to the namespace's ServiceAccounts (docs/install.md, OpenShift)",
  ],
  [
    /restricted volume types.*\bnfs\b/,
    "Mount the share through a PersistentVolumeClaim (pvc) instead of nfs",
  ],
  [/violates PodSecurity/, "Change the namespace's Pod Security level, or adjust spec.backup.job.pod"],
  [/service account .* not found/, "Create the ServiceAccount, or remove serviceAccountName from the store"],
  [/secret .* not found|references non-existent secret key/i, "Create the missing Secret or key"],
  [/persistentvolumeclaim "[^"]*" not found/, "Create the claim, or change the store's pvc.claimName"],
  [/storageclass\S* "[^"]*" not found/, "Set spec.backup.scratch.storageClass to an existing StorageClass"],
  [
    /-scratch\b.*(usage per PersistentVolumeClaim|exceeded quota.*requested:[^:]*storage=)/,
    "Set a smaller spec.backup.scratch.size, or raise the limit",
  ],
  [
    /PersistentVolume's node affinity|volume node affinity conflict/,
    "One of the pod's volumes is bound to a node where the pod is not allowed to run or does not fit",
  ],
  [/exceeded quota|usage per /, "Raise the limit"],
  [/\bimage\b.*(not found|unauthorized|denied)|pull access/i, "Check spec.image or spec.imagePullSecrets"],
];

/** Messages from admission policies can be arbitrarily long. */
const MAX_MESSAGE_LENGTH = 1_000;

export function appendRemedy(message: string): string {
  const shortened = message.replace(/\s+/g, " ").replace(/\.$/, "").slice(0, MAX_MESSAGE_LENGTH);
  const remedy = REMEDIES.find(([pattern]) => pattern.test(shortened))?.[1];
  return remedy === undefined ? shortened : `${shortened}. ${remedy}`;
}
