/** Derives the incidents of an endurance run from its seed. Pure. */
import { createSeededRandom, type RandomNumberSource } from "../kit/random";

interface IncidentTraits {
  /** The range of the fault's duration in seconds. Absent for a fault that happens once. */
  readonly seconds?: readonly [min: number, max: number];
  /** The instance that it affects. Absent if it affects none. */
  readonly target?: "primary" | "replica" | "either";
  /** A restart would hide a leak, so such an incident happens only in the first half of the run. */
  readonly restartsOurProcess?: true;
}

const INCIDENTS = {
  "mysqld-sigkill": { target: "either" },
  "agent-sigkill": { target: "either", restartsOurProcess: true },
  "pod-deleted": { target: "either", restartsOurProcess: true },
  "node-drained": { target: "either", seconds: [10, 40], restartsOurProcess: true },
  "pod-frozen": { target: "either", seconds: [2, 15] },
  "cable-pulled": { target: "either", seconds: [2, 15] },
  // A node that misses its heartbeats for this long can lose the pods of our Deployments.
  "node-lost": { target: "either", seconds: [5, 20], restartsOurProcess: true },
  "api-server-frozen": { seconds: [10, 30], restartsOurProcess: true },
  "slow-disk": { target: "either", seconds: [20, 60] },
  switchover: { target: "primary" },
  "store-frozen": { seconds: [30, 90] },
  "controller-deleted": { restartsOurProcess: true },
  "archiver-deleted": { restartsOurProcess: true },
  "statements-on-replica": { target: "replica" },
  "repeated-stalls": { target: "primary", seconds: [1, 4] },
  // The swap cannot begin this soon.
  "restore-cancelled": { seconds: [1, 6] },
  "table-recovered": {},
} as const satisfies Record<string, IncidentTraits>;

/** At this interval, the first half of a full run has every kind of incident. */
export const INCIDENT_INTERVAL_MS = 225_000;

export type IncidentKind = keyof typeof INCIDENTS;

export interface PlannedIncident {
  readonly kind: IncidentKind;
  /** The time from the start of the load. An incident waits until the previous one is over. */
  readonly offsetMs: number;
  readonly durationMs: number;
  readonly targetRole?: "primary" | "replica";
  /** The rotation that the incident interrupts. */
  readonly rotates?: "passwords" | "certificates";
}

/** The share of incidents that affect the primary, among those that can affect any instance. */
const PRIMARY_SHARE = 2 / 3;

const shuffle = <T>(items: readonly T[], random: RandomNumberSource): T[] =>
  items
    .map((item) => ({ item, rank: random() }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ item }) => item);

/** In each half of the run, no kind is repeated until all kinds of that half have occurred. */
export function planIncidents(seed: number, runMs: number, intervalMs: number): PlannedIncident[] {
  const random = createSeededRandom(seed);
  const traits: Readonly<Record<IncidentKind, IncidentTraits>> = INCIDENTS;
  const kinds = Object.keys(INCIDENTS) as IncidentKind[];
  const halves = [kinds, kinds.filter((kind) => !traits[kind].restartsOurProcess)];
  const incidents = halves.flatMap((allowed, half) => {
    const count = Math.floor(runMs / 2 / intervalMs);
    const rounds = Array.from({ length: Math.ceil(count / allowed.length) }, () => shuffle(allowed, random));
    return rounds
      .flat()
      .slice(0, count)
      .map((kind, index): PlannedIncident => {
        const { target, seconds: [min, max] = [0, 0] } = traits[kind];
        const isOnPrimary = target === "primary" || (target === "either" && random() < PRIMARY_SHARE);
        return {
          kind,
          offsetMs: Math.round((half * runMs) / 2 + (index + random() / 2) * intervalMs),
          durationMs: Math.round(1_000 * (min + random() * (max - min))),
          ...(target && { targetRole: isOnPrimary ? "primary" : "replica" }),
        };
      });
  });
  return incidents.map((incident, index) =>
    index % 4 === 1 ? { ...incident, rotates: index % 8 === 1 ? "passwords" : "certificates" } : incident,
  );
}
