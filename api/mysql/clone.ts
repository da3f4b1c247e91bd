/**
 * Bandwidth limits for cloning. The agents apply them, and change plans use them to estimate durations. Pure.
 */
import { toBareOptionName } from "./options";

/**
 * The lowest default limit for each kind of donor; api/plan/cloneRate.ts raises it. A cloud volume or a
 * 1 Gbit/s link carries about 120 MiB/s (gp3: 125). A replica gives half of that, because commits may
 * depend on its acknowledgement while a member is
 * down. The primary gives a quarter, because it handles all writes. Data is sent as it is read, so one limit
 * covers both disk and network.
 */
export const CLONE_MIB_PER_S = { replica: 64, primary: 32 } as const;

export type CloneDonorRole = keyof typeof CLONE_MIB_PER_S;

/** The option with which a user overrides the limit. */
export const CLONE_BANDWIDTH_OPTION = "clone_max_data_bandwidth";

/** Returns the limit in `spec.config`, if there is one. 0 means unlimited. */
export function findUserCloneLimit(
  config: Readonly<Record<string, string | number | boolean>> = {},
): number | undefined {
  const override = Object.entries(config).find(([name]) => toBareOptionName(name) === CLONE_BANDWIDTH_OPTION);
  return override && Number(override[1]);
}

/** The bytes that the recipient has received in the last second. */
export const CLONE_SPEED_QUERY =
  "SELECT data_speed speed FROM performance_schema.clone_progress WHERE state = 'In Progress'";

export const parseCloneMibPerS = ([row]: readonly Readonly<Record<string, unknown>>[]): number | undefined =>
  row && Number(row["speed"]) / 2 ** 20;
