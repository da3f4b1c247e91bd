/** The checks behind the liveness and readiness probes. */
import { X509Certificate } from "node:crypto";
import type { ResyncHealth } from "../queue/resyncTracker";
import type { WatchHealthStatus } from "../../../lib/kube/watchHealth";

/** An empty list means healthy. */
export type ProbeFailures = readonly string[];

export interface ControllerHealthState {
  readonly watches: readonly WatchHealthStatus[];
  readonly resyncs: ResyncHealth;
}

/**
 * The controller is ready after its first successful resync, unless it has lost its permissions. A restart
 * would not restore those, so they do not affect liveness.
 */
export function checkControllerReadiness(
  hasResynced: boolean,
  { lastOutcome }: Pick<ResyncHealth, "lastOutcome">,
): ProbeFailures {
  if (lastOutcome === "refused")
    return ["the controller is not allowed to list MySQLClusters (403): check its RBAC permissions"];
  return hasResynced ? [] : ["no resync has succeeded yet"];
}

export interface LivenessLimits {
  /** An idle watch reconnects after 90 s (client.ts), so twice that time without activity is a fault. */
  readonly maxWatchIdleMs: number;
  /** Resyncs run every 30 s. The default allows ten to hang, or to fail without an external cause. */
  readonly maxResyncAgeMs: number;
}

export const DEFAULT_LIVENESS_LIMITS: LivenessLimits = { maxWatchIdleMs: 180_000, maxResyncAgeMs: 300_000 };
/** A resync this recent shows that the API server is available, so an inactive watch must be broken. */
const RECENT_RESYNC_MS = 90_000;

/**
 * Reports only problems that a restart might fix. An API server outage or missing permissions (403) do not
 * count, because the restart backoff would then delay recovery by up to five minutes. Watches are not checked
 * during an outage.
 */
export function checkControllerLiveness(
  { watches, resyncs }: ControllerHealthState,
  limits: LivenessLimits = DEFAULT_LIVENESS_LIMITS,
): ProbeFailures {
  const { sinceSuccessMs, sinceFinishMs, sinceNonFailureMs } = resyncs;
  if (sinceFinishMs > limits.maxResyncAgeMs)
    return [`no resync has finished for ${formatSeconds(sinceFinishMs)}`];
  if (sinceNonFailureMs > limits.maxResyncAgeMs)
    return [
      `no resync has succeeded for ${formatSeconds(sinceNonFailureMs)}, although the API server is available`,
    ];
  if (sinceSuccessMs > Math.min(RECENT_RESYNC_MS, limits.maxResyncAgeMs)) return [];
  return watches
    .filter(({ ageMs, isDenied }) => !isDenied && ageMs > limits.maxWatchIdleMs)
    .map(
      ({ watch, ageMs }) =>
        `watch ${watch} has been inactive for ${formatSeconds(ageMs)}, although the API server is available`,
    );
}

export interface AdmissionHealthState {
  /** The HTTP status from the process's own webhook port. Absent if the request failed or timed out. */
  readonly status?: number;
  /** The serving certificate, as PEM. */
  readonly certificate: string;
  readonly draining: boolean;
  readonly now: Date;
}

/** Much longer than Pepr needs to read its store. */
const PEPR_STORE_TIMEOUT_MS = 60_000;

/**
 * Pepr responds with 404 until it has read its store, which it requests only once. If the API server failed
 * just after `waitForApiServer` returned, only a restart repeats the request.
 */
export function checkPeprStoreLoaded({
  status,
  listeningForMs,
}: {
  readonly status?: number;
  /** The time since the port was opened. */
  readonly listeningForMs: number;
}): ProbeFailures {
  if (status !== 404 || listeningForMs <= PEPR_STORE_TIMEOUT_MS) return [];
  return [`Pepr has not read its store for ${formatSeconds(listeningForMs)}`];
}

export function listAdmissionProblems(state: AdmissionHealthState): ProbeFailures {
  const { status, certificate, draining, now } = state;
  if (draining) return ["shutting down"];
  if (status === undefined) return ["the webhook port is not responding"];
  const expiry = parseCertificateExpiry(certificate);
  return [
    // Pepr registers the webhook paths only after reading its store, and responds with 404 until then.
    ...(status === 200 ? [] : [`the webhook port responded with HTTP ${status}`]),
    ...(expiry === undefined ? ["the webhook certificate cannot be parsed"] : []),
    ...(expiry !== undefined && expiry <= now
      ? [`the webhook certificate expired at ${expiry.toISOString()}`]
      : []),
  ];
}

/** Returns undefined if the certificate cannot be parsed. */
export function parseCertificateExpiry(pem: string): Date | undefined {
  try {
    return new Date(new X509Certificate(pem).validTo);
  } catch {
    return undefined;
  }
}

const formatSeconds = (ms: number): string => `${Math.round(ms / 1_000)} s`;
