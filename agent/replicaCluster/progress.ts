/**
 * Evaluates replication by GTID progress against the source. The channel's status is not enough: after a
 * reset it is connected, empty and free of errors, however much is missing. Times are monotonic milliseconds.
 */
import { computeBackoffMs } from "../../utils/backoff";
import {
  containsGtidSet,
  EMPTY_GTID_SET,
  parseGtidSet,
  subtractGtidSet,
  unionGtidSets,
  type GtidSet,
} from "../../api/mysql/gtid";
import type { LinkFeedStatus } from "../../api/wire/link";
import type { ApplierError } from "./applierError";
import { MAX_CAUGHT_UP_LAG_MS, type SiteChannelState } from "./channel";

/** Every retry fetches the missing transactions from the source again. */
const RETRY_BACKOFF = { initialMs: 1_000, maxMs: 60_000 };
/** One failed probe of a busy source is not an outage. */
const SOURCE_SILENCE_MS = 15_000;
/** Older samples are thinned out beyond this number, which can only understate the lag. */
const MAX_SAMPLES = 256;

interface Failure {
  readonly message: string;
  readonly gtid: string | undefined;
  /** The failure is over when these are executed. */
  readonly gtids: GtidSet;
  retries: number;
  retryAt: number;
}

export class ReplicationProgress {
  /** The source's executed GTID sets that this cluster has not reached yet, oldest first. */
  private samples: { readonly gtids: GtidSet; readonly at: number }[] = [];
  private hasReachedSample = false;
  private lastSample: { readonly gtids: GtidSet; readonly at: number } | undefined;
  private sourceError: string | undefined;
  private applierFailure: Failure | undefined;
  private receiverFailure:
    | {
        readonly message: string;
        readonly isSourcePurged?: true;
        readonly knownGtids: GtidSet;
        readonly at: number;
      }
    | undefined;

  constructor(private readonly startedAt: number) {}

  /** `source` is absent when the link reads an archive: only the channel counts. */
  recordSource(source: LinkFeedStatus["source"], now: number): void {
    this.sourceError = source?.error;
    if (this.sourceError !== undefined) return;
    this.lastSample = { gtids: parseGtidSet(source?.gtids ?? ""), at: now };
    if (this.samples.length >= MAX_SAMPLES) this.samples = this.samples.filter((_, index) => index % 2 === 0);
    this.samples.push(this.lastSample);
  }

  /** Returns whether a stopped channel may be restarted now, and if so doubles the next delay. */
  takeRetry(now: number): boolean {
    const failure = this.applierFailure;
    if (!failure) return true;
    if (now < failure.retryAt) return false;
    failure.retries += 1;
    failure.retryAt = now + computeBackoffMs(RETRY_BACKOFF, failure.retries);
    return true;
  }

  /** Returns the channel with its state, lag and problem corrected by what is known beyond this one reading. */
  assess(channel: SiteChannelState, error: ApplierError | undefined, now: number): SiteChannelState {
    this.dropReachedSamples(channel.executedGtids);
    this.trackApplier(channel, error, now);
    this.trackReceiver(channel, now);
    const problem = (this.applierFailure ?? this.receiverFailure)?.message ?? this.sourceProblem(now);
    // A delayed replica reaches its first sample only after the delay.
    const isVerified = channel.delayMs > 0 ? this.lastSample !== undefined : this.hasReachedSample;
    const isHealthy = isVerified && problem === undefined && channel.lagMs !== undefined;
    const lagMs = Math.max(channel.lagMs ?? 0, Math.round(now - (this.samples[0]?.at ?? now)));
    return {
      ...channel,
      isCaughtUp: isHealthy && lagMs <= MAX_CAUGHT_UP_LAG_MS + channel.delayMs,
      lagMs: isHealthy || lagMs > 0 ? lagMs : undefined,
      ...(!isVerified && { isLagUnverified: true }),
      problem,
      ...this.classifyFailures(),
      missingGtids: this.findMissing(channel),
    };
  }

  private classifyFailures(): Partial<SiteChannelState> {
    return {
      ...(this.applierFailure && { hasApplierError: true, failedGtid: this.applierFailure.gtid }),
      ...(this.receiverFailure?.isSourcePurged && { isSourcePurged: true }),
    };
  }

  private findMissing({ retrievedGtids, executedGtids }: SiteChannelState): GtidSet {
    const known = unionGtidSets(
      this.lastSample?.gtids ?? EMPTY_GTID_SET,
      this.applierFailure?.gtids ?? EMPTY_GTID_SET,
    );
    return subtractGtidSet(unionGtidSets(known, retrievedGtids), executedGtids);
  }

  /** A later sample supersedes earlier ones, which may name GTIDs that the source lost in a failover. */
  private dropReachedSamples(executed: GtidSet): void {
    const reached = this.samples.map(({ gtids }) => containsGtidSet(executed, gtids)).lastIndexOf(true);
    this.samples = this.samples.slice(reached + 1);
    this.hasReachedSample ||= reached >= 0;
  }

  private trackApplier(
    { retrievedGtids, executedGtids }: SiteChannelState,
    error: ApplierError | undefined,
    now: number,
  ): void {
    if (!error) {
      if (containsGtidSet(executedGtids, this.applierFailure?.gtids ?? EMPTY_GTID_SET))
        this.applierFailure = undefined;
      return;
    }
    this.applierFailure = {
      retries: 0,
      retryAt: now + RETRY_BACKOFF.initialMs,
      ...this.applierFailure,
      message: error.message,
      gtid: error.gtid,
      gtids: error.gtid === undefined ? retrievedGtids : parseGtidSet(error.gtid),
    };
  }

  /** A receiver's error ends when something new arrives, or when the source confirms that nothing is missing. */
  private trackReceiver(
    { problem, isSourcePurged, retrievedGtids, executedGtids }: SiteChannelState,
    now: number,
  ): void {
    const knownGtids = unionGtidSets(retrievedGtids, executedGtids);
    const { receiverFailure: failure, lastSample } = this;
    if (problem !== undefined)
      this.receiverFailure = { message: problem, isSourcePurged, knownGtids, at: now };
    else if (failure) {
      const isComplete =
        lastSample && lastSample.at > failure.at && containsGtidSet(knownGtids, lastSample.gtids);
      if (isComplete === true || !containsGtidSet(failure.knownGtids, retrievedGtids))
        this.receiverFailure = undefined;
    }
  }

  private sourceProblem(now: number): string | undefined {
    const isUnresponsive = now - (this.lastSample?.at ?? this.startedAt) >= SOURCE_SILENCE_MS;
    return isUnresponsive && this.sourceError !== undefined
      ? `the source's GTID set cannot be read: ${this.sourceError}`
      : undefined;
  }
}
