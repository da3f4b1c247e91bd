import { readFileSync } from "node:fs";

/** Total CPU time of all cores, in kernel ticks. */
export interface CpuTicks {
  readonly idle: number;
  /** The time that the hypervisor gave to other machines. */
  readonly steal: number;
  readonly total: number;
}

/** Parses /proc/stat (proc(5)). Guest time is skipped because user time includes it. */
export function parseCpuTicks(stat: string): CpuTicks {
  const fields = /^cpu +(.*)$/m.exec(stat)?.[1]?.split(" ").map(Number) ?? [];
  const [, , , idle = 0, iowait = 0, , , steal = 0] = fields;
  const total = fields.slice(0, 8).reduce((sum, one) => sum + one, 0);
  return { idle: idle + iowait, steal, total };
}

/** Returns the CPU utilisation between two readings, from 0 to 1. */
export function computeCpuUtilisation(before: CpuTicks, after: CpuTicks): number {
  const total = after.total - before.total;
  return total <= 0 ? 0 : 1 - (after.idle - before.idle) / total;
}

/** Returns the share of the CPU time that this machine's own programs used, which excludes the steal time. */
export function computeOwnCpuUtilisation(before: CpuTicks, after: CpuTicks): number {
  const withoutSteal = (ticks: CpuTicks): CpuTicks => ({ ...ticks, idle: ticks.idle + ticks.steal });
  return computeCpuUtilisation(withoutSteal(before), withoutSteal(after));
}

export const readCpuTicks = (): CpuTicks => parseCpuTicks(readFileSync("/proc/stat", "utf8"));
