/**
 * Evaluates replication by GTID progress against the source. The channel's status is not enough: after a
 * reset it is connected, empty and free of errors, however much is missing. Times are monotonic milliseconds.
 */
import { computeBackoffMs } from "../../lib/backoff";
import {
  containsGtid,
  EMPTY,
  parseGtidSet,
  subtractGtid,
  unionGtid,
  type GtidSet,
} from "../../api/mysql/gtid";
import type { Feed } from "../../api/wire/link";
import type { ApplierError } from "./applierError";
import { CURRENT_MS, type Channel } from "./channel";

/** Every retry fetches the missing transactions from the source again. */
const RETRY_MS = { initialMs: 1_000, maxMs: 60_000 };
/** One failed probe of a busy source is not an outage. */
const SOURCE_SILENCE_MS = 15_000;
/** Older samples are thinned out beyond this number, which can only understate the lag. */
const SAMPLES_MAX = 256;

interface Failure {
  readonly message: string;
  /** The failure is over when these are executed. */
  readonly gtids: GtidSet;
  retries: number;
  retryAt: number;
}

export class ReplicationProgress {
  /** The source's executed GTID sets that this cluster has not reached yet, oldest first. */
  private samples: { readonly gtids: GtidSet; readonly at: number }[] = [];
  private hasReachedSample = false;
  private lastAnswer: { readonly gtids: GtidSet; readonly at: number } | undefined;
  private sourceError: string | undefined;
  private applierFailure: Failure | undefined;
  private receiverFailure:
    | { readonly message: string; readonly had: GtidSet; readonly at: number }
    | undefined;

  constructor(private readonly startedAt: number) {}

  /** `source` is absent when the link reads an archive or is of an older release: only the channel counts. */
  recordSource(source: Feed["source"], now: number): void {
    this.sourceError = source?.error;
    if (this.sourceError !== undefined) return;
    this.lastAnswer = { gtids: parseGtidSet(source?.gtids ?? ""), at: now };
    if (this.samples.length >= SAMPLES_MAX) this.samples = this.samples.filter((_, index) => index % 2 === 0);
    this.samples.push(this.lastAnswer);
  }

  /** Returns whether a stopped channel may be restarted now, and if so doubles the next delay. */
  takeRetry(now: number): boolean {
    const failure = this.applierFailure;
    if (!failure) return true;
    if (now < failure.retryAt) return false;
    failure.retries += 1;
    failure.retryAt = now + computeBackoffMs(RETRY_MS, failure.retries);
    return true;
  }

  /** Returns the channel with its state, lag and problem corrected by what is known beyond this one reading. */
  assess(channel: Channel, error: ApplierError | undefined, now: number): Channel {
    this.dropReachedSamples(channel.executed);
    this.trackApplier(channel, error, now);
    this.trackReceiver(channel, now);
    const problem = (this.applierFailure ?? this.receiverFailure)?.message ?? this.sourceProblem(now);
    // A delayed replica reaches its first sample only after the delay.
    const isVerified = channel.delayMs > 0 ? this.lastAnswer !== undefined : this.hasReachedSample;
    const isHealthy = isVerified && problem === undefined && channel.lagMs !== undefined;
    const lagMs = Math.max(channel.lagMs ?? 0, Math.round(now - (this.samples[0]?.at ?? now)));
    return {
      ...channel,
      isCurrent: isHealthy && lagMs <= CURRENT_MS + channel.delayMs,
      lagMs: isHealthy || lagMs > 0 ? lagMs : undefined,
      problem,
      hasApplierError: this.applierFailure && true,
      missing: this.findMissing(channel),
    };
  }

  private findMissing({ came, executed }: Channel): GtidSet {
    const known = unionGtid(this.lastAnswer?.gtids ?? EMPTY, this.applierFailure?.gtids ?? EMPTY);
    return subtractGtid(unionGtid(known, came), executed);
  }

  /** A later sample supersedes earlier ones, which may name GTIDs that the source lost in a failover. */
  private dropReachedSamples(executed: GtidSet): void {
    const reached = this.samples.map(({ gtids }) => containsGtid(executed, gtids)).lastIndexOf(true);
    this.samples = this.samples.slice(reached + 1);
    this.hasReachedSample ||= reached >= 0;
  }

  private trackApplier({ came, executed }: Channel, error: ApplierError | undefined, now: number): void {
    if (!error) {
      if (containsGtid(executed, this.applierFailure?.gtids ?? EMPTY)) this.applierFailure = undefined;
      return;
    }
    this.applierFailure = {
      retries: 0,
      retryAt: now + RETRY_MS.initialMs,
      ...this.applierFailure,
      message: error.message,
      gtids: error.gtid === undefined ? came : parseGtidSet(error.gtid),
    };
  }

  /** A receiver's error ends when something new arrives, or when the source confirms that nothing is missing. */
  private trackReceiver({ problem, came, executed }: Channel, now: number): void {
    const had = unionGtid(came, executed);
    const { receiverFailure: failure, lastAnswer } = this;
    if (problem !== undefined) this.receiverFailure = { message: problem, had, at: now };
    else if (failure) {
      const isComplete = lastAnswer && lastAnswer.at > failure.at && containsGtid(had, lastAnswer.gtids);
      if (isComplete === true || !containsGtid(failure.had, came)) this.receiverFailure = undefined;
    }
  }

  private sourceProblem(now: number): string | undefined {
    const isSilent = now - (this.lastAnswer?.at ?? this.startedAt) >= SOURCE_SILENCE_MS;
    return isSilent && this.sourceError !== undefined
      ? `the source's GTID set cannot be read: ${this.sourceError}`
      : undefined;
  }
}
