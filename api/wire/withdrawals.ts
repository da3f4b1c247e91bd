/**
 * GET /v1/withdrawals?after=SERIAL (port 9443) lists the accounts that have lost access since that serial. A
 * replica asks the primary, so that it learns of them before its applier does (docs/adr/0117).
 */
import {
  booleanSchema,
  countSchema,
  listSchema,
  objectSchema,
  stringSchema,
  type InferMessage,
} from "./schema";

export const WITHDRAWALS_PATH = "/v1/withdrawals";

/** Serials increase in commit order. */
export const WITHDRAWAL_SCHEMA = objectSchema({
  user: stringSchema,
  host: stringSchema,
  serial: countSchema,
});
export type Withdrawal = InferMessage<typeof WITHDRAWAL_SCHEMA>;

export const buildSelectWithdrawalsSql = (after: number): string =>
  `SELECT user, host, serial FROM porpoise.withdrawal WHERE serial > ${after}`;

export const parseWithdrawalRow = ({
  user,
  host,
  serial,
}: Readonly<Record<string, unknown>>): Withdrawal => ({
  user: String(user),
  host: String(host),
  serial: Number(serial),
});

export const WITHDRAWALS_RESPONSE_SCHEMA = objectSchema({
  /** False if the member is not an open primary, in which case the list may be incomplete. */
  isPrimary: booleanSchema,
  withdrawals: listSchema(WITHDRAWAL_SCHEMA),
});
export type WithdrawalsResponse = InferMessage<typeof WITHDRAWALS_RESPONSE_SCHEMA>;
