/** Splits an outage into named phases. */
import type { FailoverRecord } from "../../../api/wire/memberStatus";
import type { WriterConnectionEvent } from "../../kit/clients/outage";

/** The time from the previous boundary to `until` (epoch milliseconds) belongs to `phase`. */
export interface OutagePhaseBoundary {
  readonly phase: OutagePhase;
  readonly until: number;
}

/** The phases in chronological order. */
export const OUTAGE_PHASES = [
  "detection",
  "votes",
  "drain",
  "followers",
  "barrier",
  "opening",
  "publication",
  "kube-proxy",
  "login",
  "commit",
] as const;
export type OutagePhase = (typeof OUTAGE_PHASES)[number];

export type OutagePhaseDurations = Readonly<Partial<Record<OutagePhase, number>>>;

/** Maps the agent's promotion stages (agent/raft/loop/member.ts), in order, to outage phases. */
const STAGES: readonly (readonly [stage: string, phase: OutagePhase])[] = [
  ["preCandidate", "votes"],
  ["candidate", "votes"],
  ["draining", "drain"],
  ["arming", "followers"],
  ["gathering", "followers"],
  ["barrier", "barrier"],
  ["leasing", "opening"],
  ["opening", "opening"],
];

/**
 * Uses the new primary's failover record. The promotion ended at `at` and started the total duration earlier.
 */
export function computePromotionBoundaries({
  at,
  phasesMs,
}: Pick<FailoverRecord, "at" | "phasesMs">): OutagePhaseBoundary[] {
  let now = Date.parse(at) - (phasesMs["total"] ?? 0);
  const marks: OutagePhaseBoundary[] = [{ phase: "detection", until: now }];
  for (const [stage, phase] of STAGES) {
    now += phasesMs[stage] ?? 0;
    marks.push({ phase, until: now });
  }
  return marks;
}

/** Returns when the client whose commit ended the outage reached the new primary, logged in and committed. */
export function computeReconnectBoundaries(
  contacts: readonly WriterConnectionEvent[],
  first: { readonly writer: number; readonly at: number },
): OutagePhaseBoundary[] {
  const last = (what: WriterConnectionEvent["type"]): number | undefined =>
    contacts
      .filter((contact) => contact.type === what && contact.writer === first.writer && contact.at <= first.at)
      .map(({ at }) => at)
      .sort((a, b) => b - a)[0];
  const reached = last("reached");
  const greeted = last("greeted");
  return [
    ...(reached === undefined ? [] : [{ phase: "kube-proxy", until: reached } as const]),
    ...(greeted === undefined ? [] : [{ phase: "login", until: greeted } as const]),
    { phase: "commit", until: first.at },
  ];
}

/**
 * Splits [from, to] at the boundaries. All times come from one clock, but the phases can overlap, so a
 * boundary that is out of order or out of range is clamped and can give a phase of 0 ms. The phases always
 * add up to the whole interval.
 */
export function splitOutageIntoPhases(
  boundaries: readonly OutagePhaseBoundary[],
  from: number,
  to: number,
): OutagePhaseDurations {
  const durations: Partial<Record<OutagePhase, number>> = {};
  let now = from;
  boundaries.forEach(({ phase, until }, i) => {
    const end = i === boundaries.length - 1 ? to : Math.min(Math.max(until, now), to);
    durations[phase] = round((durations[phase] ?? 0) + end - now);
    now = end;
  });
  return durations;
}

const round = (ms: number): number => Math.round(ms * 10) / 10;
