/** Lets a delayed or lagging replica cluster refuse the accounts that its source has withdrawn (docs/adr/0117). */
import { LINK_SUBJECT } from "../../api/wire/link";
import type { SiteReplicationStatus } from "../../api/wire/site";
import { WITHDRAWALS_RESPONSE_SCHEMA, type WithdrawalsResponse } from "../../api/wire/withdrawals";
import type { MysqldServer } from "../mysqld/server";
import { withTimeout } from "../runtime/timeout";
import { queryReplicationLink } from "./linkClient";

/** With less lag, the applier is as fast as the query. */
const MIN_LAG_MS = 1_000;
/** A slow link must not hold up the withdrawals that this member has applied. */
const TIMEOUT_MS = 3_000;

/** Returns undefined unless the cluster is behind its source. @throws if the link or the source does not respond */
export async function fetchSourceWithdrawals(
  server: MysqldServer,
  { backlog = 0, lagMs = Infinity }: Partial<SiteReplicationStatus> = {},
  after: number,
): Promise<WithdrawalsResponse | undefined> {
  if (backlog === 0 || lagMs < MIN_LAG_MS) return undefined;
  const response = queryReplicationLink(
    server,
    { about: LINK_SUBJECT.withdrawals, after },
    WITHDRAWALS_RESPONSE_SCHEMA,
  );
  return withTimeout(response, TIMEOUT_MS, () => new Error("the replication link did not respond"));
}
