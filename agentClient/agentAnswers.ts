/**
 * Parses the agents' responses as untrusted input, because the owner of a MySQLCluster chooses its image.
 * Strings and collections are truncated, and each parser throws an error that names the invalid field if a
 * response is malformed.
 */
import { ACCOUNTS_REPORT, type AccountsReport } from "../api/wire/accountsReport";
import { INTENT_ANSWER, type IntentAnswer } from "../api/wire/intent";
import { MEMBER_STATUS, type MemberStatus } from "../api/wire/memberStatus";
import { PASSWORDS_ANSWER, type PasswordsAnswer } from "../api/wire/passwords";
import { RECOVER_PLAN, RECOVERED, type Recovered, type RecoverPlan } from "../api/wire/recovery";
import { RENEW_ANSWER, type RenewAnswer } from "../api/wire/renewal";
import { RESTORE_ANSWER, type RestoreAnswer } from "../api/wire/restore";
import { messageIn, type MessageOf } from "../api/wire/schema";
import { SITE_ANSWER, type SiteAnswer } from "../api/wire/site";
import { TRANSFER_ANSWER, type TransferAnswer } from "../api/wire/transfer";
import { VERIFY_REPORT, type VerifyReport } from "../api/wire/verification";
import { GONE_ANSWER, type GoneAnswer } from "../api/wire/upgradeCheck";

const TEXT_MAX = 1_024;
/** GTID sets are kept intact up to the length that the cluster's status allows. */
const GTIDS_MAX = 65_536;
const GTIDS = /^[\w:,\s-]*$/;
/** Applies to each list and map. */
const ENTRIES_MAX = 500;
/** No valid response is nested more deeply. */
const DEPTH_MAX = 6;
const CUT = "…";

export const readStatus = (body: string): MemberStatus => read(MEMBER_STATUS, shortened(body));

export const readIntentAnswer = (body: string): IntentAnswer => read(INTENT_ANSWER, shortened(body));

export const readTransferAnswer = (body: string): TransferAnswer => read(TRANSFER_ANSWER, shortened(body));

export const readSiteAnswer = (body: string): SiteAnswer => read(SITE_ANSWER, shortened(body));

export const readGoneAnswer = (body: string): GoneAnswer => read(GONE_ANSWER, shortened(body));

/** The report has one entry per resource, so it is not truncated. */
export const readAccountsReport = (body: string): AccountsReport => read(ACCOUNTS_REPORT, parsed(body));

export const readPasswordsAnswer = (body: string): PasswordsAnswer => read(PASSWORDS_ANSWER, shortened(body));

/** @throws with the agent's reason if it rejected the upgrade. */
export function readRenewAnswer(status: number, body: string): RenewAnswer {
  if (status >= 300) throw new Error(reasonIn(body) ?? `HTTP ${status}`);
  return read(RENEW_ANSWER, shortened(body));
}

export function readRestoreAnswer(
  status: number,
  body: string,
): RestoreAnswer | { readonly refused: string } {
  if (status >= 300) return { refused: reasonIn(body) ?? `HTTP ${status}` };
  return read(RESTORE_ANSWER, shortened(body));
}

export function readRecoverPlan(status: number, body: string): RecoverPlan | { readonly refused: string } {
  if (status >= 300) return { refused: reasonIn(body) ?? `HTTP ${status}` };
  return read(RECOVER_PLAN, shortened(body));
}

export function readRecovered(status: number, body: string): Recovered | { readonly refused: string } {
  if (status >= 300) return { refused: reasonIn(body) ?? `HTTP ${status}` };
  return read(RECOVERED, shortened(body));
}

export function readVerifyReport(status: number, body: string): VerifyReport | { readonly refused: string } {
  if (status >= 300) return { refused: reasonIn(body) ?? `HTTP ${status}` };
  return read(VERIFY_REPORT, shortened(body));
}

export function reasonIn(body: string): string | undefined {
  try {
    const { reason } = shortened(body) as { readonly reason?: unknown };
    return typeof reason === "string" ? reason : undefined;
  } catch {
    return undefined;
  }
}

function read<Schema extends Parameters<typeof messageIn>[0]>(
  schema: Schema,
  body: unknown,
): MessageOf<Schema> {
  const message = messageIn(schema, body);
  if (typeof message === "string") throw new Error(message);
  return message;
}

/** Replaces the JSON parser's error, which would quote the body. */
function parsed(body: string): unknown {
  try {
    return JSON.parse(body);
  } catch {
    throw new Error("the response is not valid JSON");
  }
}

const shortened = (body: string): unknown => cut(parsed(body), 0);

/** Limits the length, width and depth of a value, and treats null as absent. */
function cut(value: unknown, depth: number): unknown {
  if (typeof value === "string") {
    const isShort = value.length <= TEXT_MAX || (value.length <= GTIDS_MAX && GTIDS.test(value));
    return isShort ? value : `${value.slice(0, TEXT_MAX - CUT.length)}${CUT}`;
  }
  if (typeof value !== "object" || value === null) return value ?? undefined;
  if (depth === DEPTH_MAX) return undefined;
  if (Array.isArray(value)) return value.slice(0, ENTRIES_MAX).map((one) => cut(one, depth + 1));
  const entries = Object.entries(value).slice(0, ENTRIES_MAX);
  return Object.fromEntries(
    entries.flatMap(([key, one]) => (one === null ? [] : [[key.slice(0, TEXT_MAX), cut(one, depth + 1)]])),
  );
}
