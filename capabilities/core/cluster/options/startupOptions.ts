/**
 * The options with which a pod's mysqld started. api/plan/effectiveOptions.ts decides how a change is
 * applied.
 */
import type { MyCnfOptions } from "../../../../api/plan/effectiveOptions";
import { tryParseJson } from "../../../../utils/tryParseJson";

export { selectDynamicOptions, listOptionsNeedingRestart } from "../../../../api/plan/effectiveOptions";

/** A pod annotation with mysqld's initial options as JSON. An option that differs may need a restart. */
export const STARTUP_OPTIONS_ANNOTATION = "porpoise.dev/config";

/** Returns undefined if the JSON is missing or invalid. */
export function parseOptionsJson(json: string | undefined): MyCnfOptions | undefined {
  const value = tryParseJson(json ?? "");
  return typeof value === "object" && value !== null ? (value as MyCnfOptions) : undefined;
}
