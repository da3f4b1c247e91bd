/** Parses the value of --to: a time, a GTID or "latest". */
import type { Target } from "./backups";
import { readMoment, told, written, type Speaker } from "./spokenTime";

const GTID = /^(before )?([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}(?::[a-z_][a-z0-9_]*)?:\d+)$/i;

export interface Meant {
  readonly to: Target;
  /** A full description for the user to check. */
  readonly description: string;
}

/** @throws CliError */
export function readTarget(said: string | undefined, speaker: Speaker): Meant {
  if (said === undefined)
    return { to: undefined, description: "the end of the backup (no binary logs are replayed)" };
  const text = said.trim();
  if (/^latest$/i.test(text))
    return { to: { latest: true }, description: "the end of the binary log archive" };
  const [, before, gtid] = GTID.exec(text) ?? [];
  if (gtid !== undefined)
    return before === undefined
      ? { to: { gtid }, description: `everything up to and including transaction ${gtid}` }
      : { to: { beforeGtid: gtid }, description: `everything before transaction ${gtid}` };
  const moment = readMoment(text, speaker);
  return { to: { time: written(moment) }, description: told(moment, speaker.nowMs) };
}

/** Returns the time zone in TZ, falling back to the system's. */
export function zoneOf(environment: Readonly<Record<string, string | undefined>>): string {
  const { timeZone } = new Intl.DateTimeFormat().resolvedOptions();
  try {
    return new Intl.DateTimeFormat("en", { timeZone: environment["TZ"] }).resolvedOptions().timeZone;
  } catch {
    return timeZone;
  }
}
