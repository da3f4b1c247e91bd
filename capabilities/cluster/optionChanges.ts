/**
 * The options with which a pod's mysqld started. api/plan/effectiveOptions.ts decides how a change is
 * applied.
 */
import type { Options } from "../../api/plan/effectiveOptions";

export { onlineOptions, restartNeeded } from "../../api/plan/effectiveOptions";

/** A pod annotation with mysqld's initial options as JSON. An option that differs may need a restart. */
export const STARTED_WITH = "porpoise.dev/config";

/** Returns undefined if the JSON is missing or invalid. */
export function parseOptions(json: string | undefined): Options | undefined {
  try {
    const value: unknown = JSON.parse(json ?? "");
    return typeof value === "object" && value !== null ? (value as Options) : undefined;
  } catch {
    return undefined;
  }
}
