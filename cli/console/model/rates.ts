/** Derives rates from the counters of consecutive polls. */
import type { Sample } from "./curve";
import type { Live, LiveMember } from "./wire";

export const REMEMBERED_MS = 5 * 60_000;

/** Appends a poll to the history and drops those that are too old. */
export const remember = (looks: readonly Live[], next: Live): readonly Live[] => [
  ...looks.filter(({ atMs }) => next.atMs - atMs < REMEMBERED_MS && atMs < next.atMs),
  next,
];

const primaryIn = ({ members }: Live): LiveMember | undefined =>
  members.find(({ role }) => role === "primary");
const commitsOf = (look: Live): number | undefined => primaryIn(look)?.commits;

/**
 * Returns commits per second on the primary. The counter is GTID-based, so it survives a change of primary.
 */
export function writesOf(looks: readonly Live[]): Sample[] {
  return looks.slice(1).map((look, at) => {
    const before = looks[at] ?? look;
    const [now, then] = [commitsOf(look), commitsOf(before)];
    const seconds = (look.atMs - before.atMs) / 1_000;
    const isKnown = now !== undefined && then !== undefined;
    return { atMs: look.atMs, value: isKnown ? Math.max(0, now - then) / seconds : undefined };
  });
}

/**
 * Returns the mean wait for a replica's acknowledgement per poll interval, in ms. Intervals without commits
 * have no value.
 */
export function latencyOf(looks: readonly Live[]): Sample[] {
  return looks.slice(1).map((look, at) => {
    const [now, then] = [primaryIn(look), primaryIn(looks[at] ?? look)];
    return {
      atMs: look.atMs,
      value: now?.name === then?.name ? meanWait(now?.waits, then?.waits) : undefined,
    };
  });
}

function meanWait(now: LiveMember["waits"], then: LiveMember["waits"]): number | undefined {
  if (!now || !then || now.count <= then.count || now.seconds < then.seconds) return undefined;
  return (1_000 * (now.seconds - then.seconds)) / (now.count - then.count);
}

export const samplesOf = (
  looks: readonly Live[],
  name: string,
  read: (member: LiveMember) => number | undefined,
): Sample[] =>
  looks.map(({ atMs, members }) => {
    const member = members.find((one) => one.name === name);
    return { atMs, value: member && read(member) };
  });

/** Returns the used fraction of the member's volume, from 0 to 1. */
export const fullness = ({ disk }: LiveMember): number | undefined =>
  disk && disk.totalBytes > 0 ? 1 - disk.freeBytes / disk.totalBytes : undefined;
