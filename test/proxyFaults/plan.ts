/** Derives each incident from the run's seed and the incident number. Pure. */
import { random } from "../../testkit/random";
import type { FaultName as MemberFault } from "../faults/faults";

export const PROXIES = {
  haproxy: ["haproxy", "guide"],
  router: ["haproxy", "guide", "router"],
  proxysql: ["proxysql", "guide"],
} as const;
export type ProxyType = keyof typeof PROXIES;
export type Program = (typeof PROXIES)[ProxyType][number];

/** The member faults from which a cluster recovers within seconds. True means that a primary is replaced. */
const OF_MEMBERS = {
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
export const FAULTS = { ...OF_MEMBERS, unseen: false, "program-killed": false } as const;
export type FaultName = keyof typeof FAULTS;

export interface Plan {
  readonly number: number;
  readonly fault: FaultName;
  /** 0 is the primary, and 1 and 2 are the replicas. */
  readonly victim: 0 | 1 | 2;
  readonly lastsMs: number;
  /** The containers to kill when the fault starts and restart after `awayMs`. */
  readonly programs: Readonly<Partial<Record<ProxyType, Program>>>;
  readonly awayMs: number;
}

export interface Drawing {
  readonly seed: number;
  readonly types: readonly ProxyType[];
  readonly only?: FaultName | undefined;
}

export function planOf(number: number, { seed, types, only }: Drawing): Plan {
  const next = random(seed * 100_003 + number);
  const pick = <T>(all: readonly [T, ...T[]]): T => all[Math.floor(next() * all.length)] ?? all[0];
  const drawn = pick(Object.keys(FAULTS) as [FaultName, ...FaultName[]]);
  const fault = only ?? drawn;
  const victim = pick([0, 0, 0, 0, 0, 0, 1, 2] as const);
  const [lastsMs, awayMs] = [500 + Math.floor(next() * 2_500), Math.floor(next() * 1_500)];
  const [which, isKilled] = [next(), next() < 1 / 3 || fault === "program-killed"];
  const programs = types.map(
    (type) => [type, PROXIES[type][Math.floor(which * PROXIES[type].length)]] as const,
  );
  return { number, fault, victim, lastsMs, awayMs, programs: isKilled ? Object.fromEntries(programs) : {} };
}

export function describe({ fault, victim, programs }: Plan): string {
  const whose = fault === "transfer" ? "" : ` of ${victim === 0 ? "the primary" : "a replica"}`;
  const killed = Object.entries(programs).map(([type, program]) => `${program} killed in pod ${type}`);
  return [...(fault === "program-killed" ? [] : [fault + whose]), ...killed].join(", ");
}
