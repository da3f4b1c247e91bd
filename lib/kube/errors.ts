/** Classifies API server errors, and describes those that an administrator has to fix. */
import { getErrorMessage } from "../../utils/errorMessage";
import { formatCount } from "../../utils/formatCount";
import { KubeError, WatchRejectedError } from "./port";

/** Returns 0 if there was no response, and undefined if the error is not from a request or watch. */
function getHttpStatus(error: unknown): number | undefined {
  return error instanceof KubeError || error instanceof WatchRejectedError ? error.status : undefined;
}

/** HTTP 403, which only a change of permissions can fix. */
export function isForbiddenError(error: unknown): boolean {
  return getHttpStatus(error) === 403;
}

/** Returns undefined if the API server answers the request with HTTP 403. */
export const unlessForbidden = <T>(request: Promise<T>): Promise<T | undefined> =>
  request.catch((error: unknown) => {
    if (!isForbiddenError(error)) throw error;
    return undefined;
  });

/** HTTP 404 on a list or watch means that the kind is not installed. */
export function isUnknownKindError(error: unknown): boolean {
  return getHttpStatus(error) === 404;
}

/**
 * True if the request certainly had no effect. 404 and 409 do not count, because a retry also gets them when
 * the first attempt succeeded but its response was lost.
 */
export function isDefinitiveApiRejection(error: unknown): boolean {
  return [400, 403, 422].includes(getHttpStatus(error) ?? 0);
}

/** True if an object could not be created because its namespace is being deleted. */
export const isNamespaceTerminatingError = (error: unknown): boolean =>
  /because it is being terminated/.test(getErrorMessage(error));

/** True if the API server is down, starting or overloaded. */
export function isApiServerUnavailable(error: unknown): boolean {
  const status = getHttpStatus(error);
  return status !== undefined && (status === 0 || status === 429 || status >= 500);
}

/**
 * Kubernetes returns 500 when an admission webhook is down. Unlike other server errors, this lasts until an
 * administrator restores the webhook.
 */
function isWebhookUnavailable(error: KubeError): boolean {
  return error.status >= 500 && /failed calling webhook/.test(error.reason);
}

/** Server-side apply returns 500 for an unknown field or a value of the wrong type. */
function isTypeMismatch(error: KubeError): boolean {
  return error.status === 500 && /failed to create typed patch object/.test(error.reason);
}

/** A rejection that retrying will not fix, as the Stalled condition reports it. */
export interface PersistentApiRejection {
  readonly reason: "QuotaExceeded" | "Forbidden";
  /** One line with the attempted action, the API server's message and the remedy. */
  readonly message: string;
}

/** Kubernetes' messages when a ResourceQuota blocks a request. */
const QUOTA_ERROR = /exceeded quota|failed quota|insufficient quota/;
/** A quota covers a resource that a container does not specify. */
const MISSING_RESOURCE_ERROR = /must specify/;
/**
 * These errors have status 403 but clear up: the usage of a new quota has not been computed yet, or a pod is
 * waiting for its previous volume to be deleted.
 */
const TRANSIENT_ERROR = /status unknown for quota|pvc \S+ is being deleted/;
/**
 * This validation error names no object, but only a LimitRange can give a container a limit that the spec
 * does not set.
 */
const LIMIT_RANGE_ERROR = /must be less than or equal to (cpu|memory|ephemeral-storage) limit/;
/** A policy's message may have any length, and the remedy must still fit after it. */
const MAX_REASON_LENGTH = 500;
const MAX_QUOTED_REJECTIONS = 2;

/**
 * Classifies the StatefulSet controller's message about a pod that it failed to create. Returns undefined if
 * it is transient.
 */
export function describePodCreationRejection(text: string): PersistentApiRejection | undefined {
  if (TRANSIENT_ERROR.test(text)) return undefined;
  const isQuotaError = QUOTA_ERROR.test(text);
  const message = `${toSingleLine(sortCauses(text))}. ${suggestRemedy(text, isQuotaError)}; the pod is then created automatically.`;
  return { reason: isQuotaError ? "QuotaExceeded" : "Forbidden", message };
}

/** The API server distinguishes these causes only in its message. The first match applies. */
const POD_REJECTION_SUBJECTS = [
  ["permission", /cannot create resource "pods"|does not support dry run/],
  ["quota", /exceeded quota/],
  ["serviceAccount", /error looking up service account/],
  ["priorityClass", /no PriorityClass with name/],
  ["runtimeClass", /RuntimeClass "[^"]*" not found/],
  ["resources", /failed quota|(usage|ratio) per (Container|Pod)|\.resources\.(requests|limits)/],
] as const;

export interface PodRejection {
  /** "permission" means that the request itself is not allowed, which says nothing about the pod. */
  readonly subject: (typeof POD_REJECTION_SUBJECTS)[number][0] | "other";
  readonly message: string;
}

/** Classifies the error from creating a pod. Returns undefined if it is transient. */
export function classifyPodRejection(error: unknown): PodRejection | undefined {
  if (!(error instanceof KubeError) || !isPersistent(error)) return undefined;
  const subject = POD_REJECTION_SUBJECTS.find(([, pattern]) => pattern.test(error.reason))?.[0] ?? "other";
  return {
    subject,
    message: toSingleLine(sortCauses(error.reason.replace(/^pods "[^"]*" is forbidden: /, ""))),
  };
}

const isPersistent = (error: KubeError): boolean =>
  (isDefinitiveApiRejection(error) || isWebhookUnavailable(error) || isTypeMismatch(error)) &&
  !TRANSIENT_ERROR.test(error.reason);

function suggestRemedy(text: string, isQuotaError: boolean): string {
  if (LIMIT_RANGE_ERROR.test(text))
    return "The limit comes from a LimitRange in this namespace: set spec.resources.limits";
  if (!isQuotaError) return "Change the policy named in this error, or change the spec to comply with it";
  return MISSING_RESOURCE_ERROR.test(text)
    ? "Set the required requests and limits in spec.resources"
    : "Raise the quota, or request less in spec.resources";
}

/**
 * The API server lists causes in random order. Sorting them keeps the message stable, so that it does not
 * create a new event each time.
 */
function sortCauses(text: string): string {
  return text.replace(/\[((?:spec|metadata)\..*)\]/s, (_, causes: string) => {
    const each = causes.split(/, (?=(?:spec|metadata)\.)/);
    return `[${each.sort().join(", ")}]`;
  });
}

/** Returns undefined if all the errors are transient. */
export function findPersistentApiRejection(errors: readonly unknown[]): PersistentApiRejection | undefined {
  const persistent = errors.flatMap(unwrapKubeErrors).filter(isPersistent);
  const isQuotaError = ({ reason }: KubeError): boolean => QUOTA_ERROR.test(reason);
  const quota = describeRejections(
    persistent.filter(isQuotaError),
    "Raise the quota, or delete unused objects that count towards it",
  );
  const others = describeRejections(
    persistent.filter((error) => !isQuotaError(error)),
    "Fix the policy, webhook or permission named in this error, or change the spec",
  );
  if (persistent.length === 0) return undefined;
  if (persistent.some(isNamespaceTerminatingError))
    return { reason: "Forbidden", message: "The namespace is being deleted, with everything in it." };
  return { reason: quota === "" ? "Forbidden" : "QuotaExceeded", message: `${quota} ${others}`.trim() };
}

/** Describes failed requests that a retry may fix. Conflicts and vanished objects are routine and are omitted. */
export function describeRetriedApiErrors(errors: readonly unknown[]): string | undefined {
  const each = errors
    .flatMap(unwrapKubeErrors)
    .filter(({ status }) => status !== 404 && status !== 409)
    .map(({ action, reason }) => `to ${action}: ${toSingleLine(reason)}`);
  if (each.length === 0) return undefined;
  return `Porpoise is retrying the failed API request ${[...new Set(each)].sort().join("; ")}.`;
}

function unwrapKubeErrors(error: unknown): readonly KubeError[] {
  if (error instanceof KubeError) return [error];
  if (error instanceof AggregateError) return error.errors.flatMap(unwrapKubeErrors);
  return error instanceof Error && error.cause !== undefined ? unwrapKubeErrors(error.cause) : [];
}

/**
 * Sorts the errors, so that the order of the responses does not change the message and create a new event.
 * One cause often affects every object, so only the first few are quoted, which leaves space for the remedy.
 */
function describeRejections(errors: readonly KubeError[], remedy: string): string {
  if (errors.length === 0) return "";
  const each = errors.map(({ action, reason }) => `to ${action}: ${toSingleLine(sortCauses(reason))}`);
  const all = [...new Set(each)].sort();
  const omitted = all.length - MAX_QUOTED_REJECTIONS;
  const more = omitted > 0 ? `; and ${formatCount(omitted, "other request")}` : "";
  return `The API server rejected the request ${all.slice(0, MAX_QUOTED_REJECTIONS).join("; ")}${more}. ${remedy}; Porpoise retries automatically.`;
}

const toSingleLine = (text: string): string =>
  text.replace(/\s+/g, " ").replace(/\.$/, "").slice(0, MAX_REASON_LENGTH);
