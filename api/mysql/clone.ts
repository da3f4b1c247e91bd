/**
 * Bandwidth limits for cloning. The agents apply them, and change plans use them to estimate durations. Pure.
 */
import { toBareOptionName } from "./options";

/**
 * The default limit for each kind of donor. A cloud volume or a 1 Gbit/s link carries about 120 MiB/s (gp3:
 * 125). A replica gives half of that, because commits may depend on its acknowledgement while a member is
 * down. The primary gives a quarter, because it handles all writes. Data is sent as it is read, so one limit
 * covers both disk and network. Without a primary there is no limit (0): no client is slowed down, and all
 * may be waiting for the clone.
 */
export const CLONE_MIB_PER_S = { replica: 64, primary: 32, nobody: 0 } as const;

export type CloneDonorRole = keyof typeof CLONE_MIB_PER_S;

/** The option with which a user overrides the limit. */
export const CLONE_BANDWIDTH_OPTION = "clone_max_data_bandwidth";

/** Returns the effective limit, or 0 for no limit. `config` is `spec.config`. */
export function getCloneBandwidthMibPerS(
  donor: CloneDonorRole,
  config: Readonly<Record<string, string | number | boolean>> = {},
): number {
  const override = Object.entries(config).find(([name]) => toBareOptionName(name) === CLONE_BANDWIDTH_OPTION);
  return override === undefined ? CLONE_MIB_PER_S[donor] : Number(override[1]);
}
