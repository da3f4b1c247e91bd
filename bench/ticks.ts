/** How busy the machine's cores are. */
import { readFileSync } from "node:fs";

/** CPU time of all cores together, in the kernel's ticks. */
export interface Ticks {
  readonly idle: number;
  readonly total: number;
}

/** From the text of /proc/stat (proc(5)); guest time is within user time. Pure. */
export function parseTicks(stat: string): Ticks {
  const fields = /^cpu +(.*)$/m.exec(stat)?.[1]?.split(" ").map(Number) ?? [];
  const [, , , idle = 0, iowait = 0] = fields;
  const total = fields.slice(0, 8).reduce((sum, one) => sum + one, 0);
  return { idle: idle + iowait, total };
}

/** Share of the time between two readings in which the cores were at work, 0 to 1. Pure. */
export function busyShare(before: Ticks, after: Ticks): number {
  const total = after.total - before.total;
  return total <= 0 ? 0 : 1 - (after.idle - before.idle) / total;
}

export const readTicks = (): Ticks => parseTicks(readFileSync("/proc/stat", "utf8"));
