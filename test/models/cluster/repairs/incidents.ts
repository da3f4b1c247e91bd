/** The combinations of member states that the repair model covers. */
import { createSeededRandom } from "../../../kit/random";

/** Ordered by how hard it is to get a commit back from such a member. */
const STATES = [
  "healthy",
  "lagging",
  "full",
  "fenced",
  "corrupt",
  "diverged",
  "applier-stopped",
  "empty",
  "lost",
] as const;
export type MemberState = (typeof STATES)[number];

/** These arise only while another member is the primary, which the symmetry of the members covers. */
export const REPLICA_STATES: readonly MemberState[] = ["lagging", "diverged", "applier-stopped"];
const PRIMARY_STATES = STATES.filter((state) => !REPLICA_STATES.includes(state));
const WITNESS_STATES: readonly MemberState[] = ["healthy", "empty", "lost"];
const INTACT_STATES: readonly MemberState[] = ["healthy", "lagging", "full", "fenced"];

const TOPOLOGIES = ["raft", "async", "group"] as const;
export type Topology = (typeof TOPOLOGIES)[number];

export interface Incident {
  readonly topology: Topology;
  /** The first instance is the primary. The last ones are those that acknowledge its last commit. */
  readonly instances: readonly MemberState[];
  readonly witness?: MemberState;
  /** With "in-turn", the agents react to each fault before the next, and the primary fails last. */
  readonly timing: "together" | "in-turn";
}

export const nameIncident = ({ topology, instances, witness, timing }: Incident): string =>
  `${topology}/${instances.join(",")}${witness ? `,witness=${witness}` : ""}/${timing}`;

/** A lost node never returns, so its copy does not count. */
export const hasIntactCopy = ({ instances }: Incident): boolean =>
  instances.some((state) => INTACT_STATES.includes(state));

/** The timing matters where a member that fails is removed from the voters. */
function addTimings(incident: Omit<Incident, "timing">): Incident[] {
  const { topology, instances, witness } = incident;
  const outages = [...instances, witness].filter((state) => /full|fenced|empty|lost/.test(state ?? ""));
  const removesVoters = topology === "group" || (topology === "raft" && witness !== undefined);
  const together = { ...incident, timing: "together" } as const;
  return removesVoters && outages.length > 1 ? [together, { ...incident, timing: "in-turn" }] : [together];
}

/** Lists all incidents of three instances, and of two with a witness, which a group does not support. */
export function listSmallIncidents(): Incident[] {
  const pairs = STATES.flatMap((first, index) => STATES.slice(index).map((second) => [first, second]));
  return TOPOLOGIES.flatMap((topology) =>
    PRIMARY_STATES.flatMap((primary) => [
      ...pairs.map((replicas) => ({ topology, instances: [primary, ...replicas] })),
      ...(topology === "group" ? [] : WITNESS_STATES).flatMap((witness) =>
        STATES.map((replica) => ({ topology, instances: [primary, replica], witness })),
      ),
    ]),
  ).flatMap(addTimings);
}

export function sampleFiveInstances(count: number, seed: number): Incident[] {
  const random = createSeededRandom(seed);
  const pick = <T>(values: readonly T[]): T => values[Math.floor(random() * values.length)]!;
  const pickState = (states: readonly MemberState[]) => (random() < 0.2 ? "healthy" : pick(states));
  return Array.from({ length: count }, () => ({
    topology: pick(TOPOLOGIES),
    instances: [PRIMARY_STATES, STATES, STATES, STATES, STATES].map(pickState),
    timing: pick(["together", "in-turn"] as const),
  }));
}
