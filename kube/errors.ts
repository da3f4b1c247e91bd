/** Classifies API server errors, and describes those that an administrator has to fix. */
import { KubeError, WatchRefused } from "./port";

/** Returns 0 if there was no response, and undefined if the error is not from a request or watch. */
function statusOf(error: unknown): number | undefined {
  return error instanceof KubeError || error instanceof WatchRefused ? error.status : undefined;
}

/** HTTP 403, which only a change of permissions can fix. */
export function isRefusal(error: unknown): boolean {
  return statusOf(error) === 403;
}

/** HTTP 404 on a list or watch means that the kind is not installed. */
export function isAbsentKind(error: unknown): boolean {
  return statusOf(error) === 404;
}

/**
 * True if the request certainly had no effect. 404 and 409 do not count, because a retry also gets them when
 * the first attempt succeeded but its response was lost.
 */
export function isUndone(error: unknown): boolean {
  return [400, 403, 422].includes(statusOf(error) ?? 0);
}

/** True if the API server is down, starting or overloaded. */
export function isAway(error: unknown): boolean {
  const status = statusOf(error);
  return status !== undefined && (status === 0 || status === 429 || status >= 500);
}

/**
 * Kubernetes returns 500 when an admission webhook is down. Unlike other server errors, this lasts until an
 * administrator restores the webhook.
 */
function isUnanswered(error: KubeError): boolean {
  return error.status >= 500 && /failed calling webhook/.test(error.reason);
}

/** A rejection that retrying will not fix, as the Stalled condition reports it. */
export interface Refusal {
  readonly reason: "QuotaExceeded" | "Forbidden";
  /** One line with the attempted action, the API server's message and the remedy. */
  readonly message: string;
}

/** Kubernetes' messages when a ResourceQuota blocks a request. */
const OF_QUOTA = /exceeded quota|failed quota|insufficient quota/;
/** A quota covers a resource that a container does not specify. */
const LACKING = /must specify/;
/**
 * These errors have status 403 but clear up: the usage of a new quota has not been computed yet, or a pod is
 * waiting for its previous volume to be deleted.
 */
const PASSING = /status unknown for quota|pvc \S+ is being deleted/;
/**
 * This validation error names no object, but only a LimitRange can give a container a limit that the spec
 * does not set.
 */
const OF_LIMITS = /must be less than or equal to (cpu|memory|ephemeral-storage) limit/;
/** A policy's message may have any length, and the remedy must still fit after it. */
const REASON_MAX = 500;

/**
 * Classifies the StatefulSet controller's message about a pod that it failed to create. Returns undefined if
 * it is transient.
 */
export function refusalOfPod(said: string): Refusal | undefined {
  if (PASSING.test(said)) return undefined;
  const isOfQuota = OF_QUOTA.test(said);
  const message = `${oneLine(inOrder(said))}. ${remedyFor(said, isOfQuota)}; the pod is then created automatically.`;
  return { reason: isOfQuota ? "QuotaExceeded" : "Forbidden", message };
}

function remedyFor(said: string, isOfQuota: boolean): string {
  if (OF_LIMITS.test(said))
    return "The limit comes from a LimitRange in this namespace: set spec.resources.limits";
  if (!isOfQuota) return "Change the policy named in this error, or change the spec to comply with it";
  return LACKING.test(said)
    ? "Set the required requests and limits in spec.resources"
    : "Raise the quota, or request less in spec.resources";
}

/**
 * The API server lists causes in random order. Sorting them keeps the message stable, so that it does not
 * create a new event each time.
 */
function inOrder(said: string): string {
  return said.replace(/\[((?:spec|metadata)\..*)\]/s, (_, causes: string) => {
    const each = causes.split(/, (?=(?:spec|metadata)\.)/);
    return `[${each.sort().join(", ")}]`;
  });
}

/** Returns undefined if all the errors are transient. */
export function refusalOf(errors: readonly unknown[]): Refusal | undefined {
  const lasting = errors
    .flatMap(requestsIn)
    .filter((error) => (isUndone(error) || isUnanswered(error)) && !PASSING.test(error.reason));
  const isOfQuota = ({ reason }: KubeError): boolean => OF_QUOTA.test(reason);
  const quota = told(
    lasting.filter(isOfQuota),
    "Raise the quota, or delete unused objects that count towards it",
  );
  const others = told(
    lasting.filter((error) => !isOfQuota(error)),
    "Fix the policy, webhook or permission named in this error, or change the spec",
  );
  if (lasting.length === 0) return undefined;
  return { reason: quota === "" ? "Forbidden" : "QuotaExceeded", message: `${quota} ${others}`.trim() };
}

function requestsIn(error: unknown): readonly KubeError[] {
  if (error instanceof KubeError) return [error];
  if (error instanceof AggregateError) return error.errors.flatMap(requestsIn);
  return error instanceof Error && error.cause !== undefined ? requestsIn(error.cause) : [];
}

/**
 * Sorts the errors, so that the order of the responses does not change the message and create a new event.
 */
function told(errors: readonly KubeError[], remedy: string): string {
  if (errors.length === 0) return "";
  const each = errors.map(({ what, reason }) => `to ${what}: ${oneLine(inOrder(reason))}`);
  return `The API server rejected the request ${[...new Set(each)].sort().join("; ")}. ${remedy}; Porpoise retries automatically.`;
}

const oneLine = (said: string): string => said.replace(/\s+/g, " ").replace(/\.$/, "").slice(0, REASON_MAX);
