/**
 * Limits the load that a clone puts on its donor.
 *
 * By default MySQL copies as fast as it can with up to 16 threads, at the expense of the donor's clients. All
 * limits are set on the recipient (MySQL 9.7 Reference Manual, "Clone System Variables":
 * https://dev.mysql.com/doc/refman/9.7/en/clone-plugin-options-variables.html). `clone_block_ddl`
 * stays OFF, so ALTER TABLE on the donor waits only while changed pages are copied.
 */
import { CLONE_BANDWIDTH_OPTION, CLONE_SPEED_QUERY, parseCloneMibPerS } from "../../../api/mysql/clone";
import { toBareOptionName } from "../../../api/mysql/options";
import {
  CLONE_RATE_INTERVAL_MS,
  updateCloneRate,
  type CloneRateSample,
  type CloneRateState,
} from "../../../api/plan/cloneRate";
import type { MysqldServer } from "../../mysqld/server";
import { sleep } from "../../runtime/sleep";
import type { MemberId } from "../core/types";

const QUERY_TIMEOUT_MS = 2_000;

/**
 * Each thread uses one of the donor's connections. One or two reach the bandwidth limit, or four on a slow
 * disk.
 */
const MAX_THREADS = 4;

/** Returns the options to set for a clone, omitting those that the user's my.cnf sets. */
export function computeCloneLimitOptions(userConfig: string, mibPerS: number): Record<string, number> {
  const named = new Set(userConfig.split("\n").map((line) => toBareOptionName(line.split("=")[0] ?? "")));
  const limits = { [CLONE_BANDWIDTH_OPTION]: mibPerS, clone_max_concurrency: MAX_THREADS };
  return Object.fromEntries(Object.entries(limits).filter(([name]) => !named.has(name)));
}

/** Keeps the limits of one clone in line with the cluster's headroom (docs/adr/0110). */
export class CloneLimiter {
  constructor(
    private readonly server: MysqldServer,
    private readonly donor: MemberId,
    private state: CloneRateState,
  ) {}

  /** Sets the limits that the user has not set. @throws the server's error */
  async applyLimits(): Promise<void> {
    const { server, state } = this;
    const limits = computeCloneLimitOptions(await server.userConfig(), state.limit);
    // The user's options are set in the same session, so a new one cannot be overwritten by a late statement.
    for (const [name, value] of Object.entries(limits))
      if (!server.onlineOptionNames.includes(name))
        await server.session("online").query(`SET GLOBAL ${name}=${value}`);
  }

  /** Never rejects: a failed update is repeated, and the clone itself reports a failed mysqld. */
  async adaptUntil(ended: AbortSignal): Promise<void> {
    for (; !ended.aborted; await sleep(CLONE_RATE_INTERVAL_MS)) {
      const sample = await this.readSample();
      if (ended.aborted) return;
      const before = this.state.limit;
      this.state = updateCloneRate(this.state, sample);
      const { limit } = this.state;
      if (limit !== before)
        this.server.options.log("the default bandwidth limit of the clone changed", { mibPerS: limit });
      await this.applyLimits().catch(() => undefined);
    }
  }

  private async readSample(): Promise<CloneRateSample> {
    const fetchStatus = (member: MemberId | undefined) =>
      member === undefined ? undefined : this.server.options.fetchPeerStatus?.(member).catch(() => undefined);
    const donor = await fetchStatus(this.donor);
    const members = donor?.role === "primary" ? [donor] : [donor, await fetchStatus(donor?.leader)];
    const rows = await this.server
      .session("control")
      .query(CLONE_SPEED_QUERY, QUERY_TIMEOUT_MS)
      .catch(() => []);
    return { members, mibPerS: parseCloneMibPerS(rows) };
  }
}
