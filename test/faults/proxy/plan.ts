/** Derives each incident from the run's seed and the incident number. Pure. */
import { createSeededRandom } from "../../kit/random";
import type { ClusterFaultName as MemberFault } from "../members/faults";
import { pickRandomElement } from "../members/draw";

export const CONTAINERS_BY_PROXY_TYPE = {
  haproxy: ["haproxy", "guide"],
  router: ["haproxy", "guide", "router"],
  proxysql: ["proxysql", "guide"],
} as const;
export type ProxyType = keyof typeof CONTAINERS_BY_PROXY_TYPE;
export type ProxyContainerName = (typeof CONTAINERS_BY_PROXY_TYPE)[ProxyType][number];

/** The member faults from which a cluster recovers within seconds. True means that a primary is replaced. */
const MEMBER_FAULTS = {
  "mysqld-sigkill": false,
  "agent-sigkill": false,
  "pod-deleted": false,
  transfer: false,
  "pod-killed": true,
  "pod-frozen": true,
  "node-lost": true,
  isolated: true,
} as const satisfies Partial<Record<MemberFault, boolean>>;

/** `unseen`: the proxy cannot reach a member that all others reach. */
export const PROXY_FAULTS = { ...MEMBER_FAULTS, unseen: false, "program-killed": false } as const;
export type ProxyFaultName = keyof typeof PROXY_FAULTS;

export interface ProxyIncidentPlan {
  readonly number: number;
  readonly fault: ProxyFaultName;
  /** 0 is the primary, and 1 and 2 are the replicas. */
  readonly victim: 0 | 1 | 2;
  readonly durationMs: number;
  /** The containers to kill when the fault starts and restart after `restartDelayMs`. */
  readonly containersToKill: Readonly<Partial<Record<ProxyType, ProxyContainerName>>>;
  readonly restartDelayMs: number;
}

export interface ProxyFaultPlanOptions {
  readonly seed: number;
  readonly proxyTypes: readonly ProxyType[];
  readonly onlyFault?: ProxyFaultName | undefined;
}

export function planProxyIncident(
  number: number,
  { seed, proxyTypes, onlyFault }: ProxyFaultPlanOptions,
): ProxyIncidentPlan {
  const next = createSeededRandom(seed * 100_003 + number);
  const drawn = pickRandomElement(Object.keys(PROXY_FAULTS) as ProxyFaultName[], next);
  const fault = onlyFault ?? drawn;
  const victim = pickRandomElement([0, 0, 0, 0, 0, 0, 1, 2] as const, next);
  // A freeze must last for more than 3 s to cause a failover.
  const spanMs = fault === "pod-frozen" ? 5_000 : 2_500;
  const [durationMs, restartDelayMs] = [500 + Math.floor(next() * spanMs), Math.floor(next() * 1_500)];
  const [which, isKilled] = [next(), next() < 1 / 3 || fault === "program-killed"];
  const containers = proxyTypes.map((type) => [
    type,
    pickRandomElement(CONTAINERS_BY_PROXY_TYPE[type], () => which),
  ]);
  return {
    number,
    fault,
    victim,
    durationMs,
    restartDelayMs,
    containersToKill: isKilled ? Object.fromEntries(containers) : {},
  };
}

export function describeProxyIncident({ fault, victim, containersToKill }: ProxyIncidentPlan): string {
  const whose = fault === "transfer" ? "" : ` of ${victim === 0 ? "the primary" : "a replica"}`;
  const killed = Object.entries(containersToKill).map(
    ([type, program]) => `${program} killed in pod ${type}`,
  );
  return [...(fault === "program-killed" ? [] : [fault + whose]), ...killed].join(", ");
}
