/**
 * Decides when to switch over because the primary's disk is slow (docs/adr/0083). Latency alone cannot decide
 * that, because a saturated disk always looks slower than an idle one of the same kind. The target must also
 * show that it can do several times the work that the primary's disk gets done.
 */
import type { DiskProbeStatus, DiskThroughput } from "../../../api/wire/diskProbe";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { getTenure, isCurrentTenure } from "../../core/cluster/members/leadership";
import type { ClusterStatus } from "../../core/reconciler/statusFacts";

export type SlowDiskRecord = NonNullable<ClusterStatus["slowDisks"]>[number];

/** "Clearly faster" means by this factor in latency, operations and bytes. */
const CLEARLY_FASTER = 4;
/** A shorter episode is over before a switchover would pay off. */
const MIN_SLOW_MS = 30_000;
/** A refused request is repeated for this long, which outlasts the primary's wait for long transactions. */
const ATTEMPT_MS = 120_000;
/** The minimum time from one attempt to the next, or to a return to the preferred primary. */
const COOLDOWN_MS = 1_800_000;

export interface SlowDiskInput {
  readonly primary: Pick<MemberStatus, "name" | "term" | "diskProbe">;
  /** The voters that could take over now, starting with the most preferred. */
  readonly candidates: readonly Pick<MemberStatus, "name" | "diskProbe">[];
  /** Earlier attempts, newest first. */
  readonly records: readonly SlowDiskRecord[];
  /** A clause that says why no switchover may start. */
  readonly blocker: string | undefined;
  readonly nowMs: number;
}

export type SlowDiskStep =
  | { readonly action: "nothing" }
  | { readonly action: "stay"; readonly reason: string; readonly diskTestInstance?: string }
  /** The attempt is stored before it starts, so that a restart of the controller cannot lift the rate limit. */
  | { readonly action: "record"; readonly to: string; readonly record: SlowDiskRecord }
  | { readonly action: "switchover"; readonly to: string };

export function decideSlowDiskStep(input: SlowDiskInput): SlowDiskStep {
  const { primary, candidates, records, blocker, nowMs } = input;
  const stay = (reason: string): SlowDiskStep => ({ action: "stay", reason });
  if (primary.diskProbe?.slowForMs === undefined) return { action: "nothing" };
  const { fsyncMs, slowForMs, load } = primary.diskProbe;
  if (blocker !== undefined) return stay(blocker);
  const isAttempting = isAttemptInProgress(input);
  const cooldownEnd = findCooldownEnd(records, nowMs);
  if (cooldownEnd !== undefined && !isAttempting)
    return stay(`it makes at most one attempt in 30 minutes, and the next is possible at ${cooldownEnd}`);
  if (candidates.length === 0) return stay("no other voter is healthy, caught up and has a weight above 0");
  const responsive = candidates.filter(
    ({ diskProbe }) =>
      diskProbe && diskProbe.slowForMs === undefined && diskProbe.fsyncMs * CLEARLY_FASTER <= fsyncMs,
  );
  if (responsive.length === 0) return stay("no other voter reports a clearly faster disk");
  if (load === undefined) return stay("the volume is not on a block device, so its load is unknown");
  if (slowForMs < MIN_SLOW_MS) return stay("the disk has been slow for less than 30 s");
  const to = responsive.find(({ diskProbe }) => hasCapacityFor(load, diskProbe))?.name;
  if (to === undefined)
    return {
      action: "stay",
      reason: `no other voter's disk has shown ${CLEARLY_FASTER} times the throughput of this one, so the load would only move`,
      diskTestInstance: responsive.find(({ diskProbe }) => needsTest(diskProbe))?.name,
    };
  if (isAttempting) return { action: "switchover", to };
  const at = formatTime(nowMs);
  return { action: "record", to, record: { ...getTenure(primary), at, ...load } };
}

const isAttemptInProgress = ({ primary, records: [last], nowMs }: SlowDiskInput): boolean =>
  last !== undefined && isCurrentTenure(primary, last) && nowMs < Date.parse(last.at) + ATTEMPT_MS;

/**
 * Returns why the preferred instance must not become the primary yet. An idle replica hides a rate limit, so a
 * disk that was once too slow must pass the same test as the disk that replaced it.
 */
export function findSlowDiskFailbackWait(
  { name, diskProbe }: Pick<MemberStatus, "name" | "diskProbe">,
  records: readonly SlowDiskRecord[],
  nowMs: number,
): { readonly waitsFor: string; readonly diskTestInstance?: string } | undefined {
  const waitsFor = `the disk of ${name} to be fast again`;
  if (diskProbe?.slowForMs !== undefined) return { waitsFor };
  const record = records.find(({ instance }) => instance === name);
  if (!record) return undefined;
  const cooldownEnd = findCooldownEnd(records, nowMs);
  if (cooldownEnd !== undefined) return { waitsFor: `${waitsFor}, which is next tested at ${cooldownEnd}` };
  if (hasCapacityFor(record, diskProbe)) return undefined;
  return { waitsFor, diskTestInstance: needsTest(diskProbe) ? name : undefined };
}

/** Equal disks cannot pass: whichever limit the slow disk has reached binds the tested one too. */
const hasCapacityFor = (load: DiskThroughput, probe: DiskProbeStatus | undefined): boolean =>
  probe?.tested !== undefined &&
  probe.tested.operationsPerSecond > CLEARLY_FASTER * load.operationsPerSecond &&
  probe.tested.bytesPerSecond > CLEARLY_FASTER * load.bytesPerSecond;

/** Without the device's counters, a test has no result. */
const needsTest = (probe: DiskProbeStatus | undefined): boolean =>
  probe?.load !== undefined && probe.tested === undefined;

function findCooldownEnd([last]: readonly SlowDiskRecord[], nowMs: number): string | undefined {
  const endMs = last === undefined ? 0 : Date.parse(last.at) + COOLDOWN_MS;
  return nowMs < endMs ? formatTime(endMs) : undefined;
}

const formatTime = (ms: number): string => `${new Date(ms).toISOString().slice(0, 19)}Z`;
