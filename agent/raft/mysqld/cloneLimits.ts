/**
 * Limits the load that a clone puts on its donor.
 *
 * By default MySQL copies as fast as it can with up to 16 threads, at the expense of the donor's clients. All
 * limits are set on the recipient (MySQL 9.7 Reference Manual, "Clone System Variables":
 * https://dev.mysql.com/doc/refman/9.7/en/clone-plugin-options-variables.html). `clone_block_ddl`
 * stays OFF, so ALTER TABLE on the donor waits only while changed pages are copied.
 */
import { CLONE_BANDWIDTH_OPTION, CLONE_MIB_PER_S, type CloneDonorRole } from "../../../api/mysql/clone";
import { toBareOptionName } from "../../../api/mysql/options";

/**
 * Each thread uses one of the donor's connections. One or two reach the bandwidth limit, or four on a slow
 * disk.
 */
const MAX_THREADS = 4;

/** Returns the options to set before a clone, omitting those that the user's my.cnf sets. */
export function computeCloneLimitOptions(userConfig: string, donor: CloneDonorRole): Record<string, number> {
  const named = new Set(userConfig.split("\n").map((line) => toBareOptionName(line.split("=")[0] ?? "")));
  const limits = { [CLONE_BANDWIDTH_OPTION]: CLONE_MIB_PER_S[donor], clone_max_concurrency: MAX_THREADS };
  return Object.fromEntries(Object.entries(limits).filter(([name]) => !named.has(name)));
}
