/**
 * Parses the agents' responses as untrusted input, because the owner of a MySQLCluster chooses its image.
 * Strings and collections are truncated, and each parser throws an error that names the invalid field if a
 * response is malformed.
 */
import { ACCOUNTS_INSPECTION_SCHEMA, type AccountsInspection } from "../../api/wire/accountsInspection";
import { ACCOUNTS_REPORT_SCHEMA, type AccountsReport } from "../../api/wire/accountsReport";
import { INTENT_RESPONSE_SCHEMA, type IntentResponse } from "../../api/wire/intent";
import { MEMBER_STATUS_SCHEMA, type MemberStatus } from "../../api/wire/memberStatus";
import { PASSWORDS_RESPONSE_SCHEMA, type PasswordsResponse } from "../../api/wire/passwords";
import { QUORUM_RECOVERY_PLAN_SCHEMA, QUORUM_RECOVERY_RESULT_SCHEMA } from "../../api/wire/recovery";
import { AGENT_UPDATE_RESPONSE_SCHEMA, type AgentUpdateResponse } from "../../api/wire/agentUpdate";
import { tryParseJson } from "../../utils/tryParseJson";
import {
  IN_PLACE_RESTORE_RESPONSE_SCHEMA,
  SWAP_DATA_MISSING,
  type InPlaceRestoreRefusal,
  type InPlaceRestoreResponse,
} from "../../api/wire/restore";
import { parseWireMessage, type GenericSchema, type InferMessage } from "../../api/wire/schema";
import { WRITER_ROLE_RESPONSE_SCHEMA, type WriterRoleResponse } from "../../api/wire/site";
import { SWITCHOVER_RESPONSE_SCHEMA, type SwitchoverResponse } from "../../api/wire/transfer";
import { VERIFICATION_REPORT_SCHEMA } from "../../api/wire/verification";
import { UPGRADE_CHECK_RESPONSE_SCHEMA, type UpgradeCheckResponse } from "../../api/wire/upgradeCheck";

const MAX_TEXT_LENGTH = 1_024;
/** GTID sets are kept intact up to the length that the cluster's status allows. */
const MAX_GTID_SET_LENGTH = 65_536;
const GTIDS = /^[\w:,\s-]*$/;
/** Applies to each list and map. */
const MAX_ENTRIES = 500;
/** No valid response is nested more deeply. */
const MAX_DEPTH = 6;
const ELLIPSIS = "…";

export const parseMemberStatusResponse = (body: string): MemberStatus =>
  validate(MEMBER_STATUS_SCHEMA, parseAndTruncate(body));

export const parseIntentResponse = (body: string): IntentResponse =>
  validate(INTENT_RESPONSE_SCHEMA, parseAndTruncate(body));

export const parseSwitchoverResponse = (body: string): SwitchoverResponse =>
  validate(SWITCHOVER_RESPONSE_SCHEMA, parseAndTruncate(body));

export const parseSiteResponse = (body: string): WriterRoleResponse =>
  validate(WRITER_ROLE_RESPONSE_SCHEMA, parseAndTruncate(body));

export const parseUpgradeCheckResponse = (body: string): UpgradeCheckResponse =>
  validate(UPGRADE_CHECK_RESPONSE_SCHEMA, parseAndTruncate(body));

/** The report has one entry per resource, so it is not truncated. */
export const parseAccountsReport = (body: string): AccountsReport =>
  validate(ACCOUNTS_REPORT_SCHEMA, parseJson(body));

export const parseAccountsInspection = (body: string): AccountsInspection =>
  validate(ACCOUNTS_INSPECTION_SCHEMA, parseJson(body));

export const parsePasswordsResponse = (body: string): PasswordsResponse =>
  validate(PASSWORDS_RESPONSE_SCHEMA, parseAndTruncate(body));

/** @throws with the agent's reason if it rejected the upgrade. */
export function parseAgentUpgradeResponse(status: number, body: string): AgentUpdateResponse {
  if (status >= 300) throw new Error(parseAgentErrorReason(body) ?? `HTTP ${status}`);
  return validate(AGENT_UPDATE_RESPONSE_SCHEMA, parseAndTruncate(body));
}

/** Returns a parser for a request that the agent may reject with a reason. */
const orRefusal =
  <Schema extends GenericSchema>(schema: Schema) =>
  (status: number, body: string): InferMessage<Schema> | { readonly refusal: string } =>
    status >= 300
      ? { refusal: parseAgentErrorReason(body) ?? `HTTP ${status}` }
      : validate(schema, parseAndTruncate(body));

export function parseRestoreResponse(
  status: number,
  body: string,
): InPlaceRestoreResponse | InPlaceRestoreRefusal {
  const response = orRefusal(IN_PLACE_RESTORE_RESPONSE_SCHEMA)(status, body);
  const { code } = (tryParseJson(body) ?? {}) as { readonly code?: unknown };
  return "refusal" in response && code === SWAP_DATA_MISSING ? { ...response, code } : response;
}

export const parseRecoveryPlanResponse = orRefusal(QUORUM_RECOVERY_PLAN_SCHEMA);
export const parseRecoveryResultResponse = orRefusal(QUORUM_RECOVERY_RESULT_SCHEMA);
export const parseVerificationResponse = orRefusal(VERIFICATION_REPORT_SCHEMA);

export function parseAgentErrorReason(body: string): string | undefined {
  try {
    const { reason } = parseAndTruncate(body) as { readonly reason?: unknown };
    return typeof reason === "string" ? reason : undefined;
  } catch {
    return undefined;
  }
}

function validate<Schema extends GenericSchema>(schema: Schema, body: unknown): InferMessage<Schema> {
  const message = parseWireMessage(schema, body);
  if (typeof message === "string") throw new Error(message);
  return message;
}

/** Replaces the JSON parser's error, which would quote the body. */
function parseJson(body: string): unknown {
  try {
    return JSON.parse(body);
  } catch {
    throw new Error("the response is not valid JSON");
  }
}

const parseAndTruncate = (body: string): unknown => truncate(parseJson(body), 0);

/** Limits the length, width and depth of a value, and treats null as absent. */
function truncate(value: unknown, depth: number): unknown {
  if (typeof value === "string") {
    const isShort =
      value.length <= MAX_TEXT_LENGTH || (value.length <= MAX_GTID_SET_LENGTH && GTIDS.test(value));
    return isShort ? value : `${value.slice(0, MAX_TEXT_LENGTH - ELLIPSIS.length)}${ELLIPSIS}`;
  }
  if (typeof value !== "object" || value === null) return value ?? undefined;
  if (depth === MAX_DEPTH) return undefined;
  if (Array.isArray(value)) return value.slice(0, MAX_ENTRIES).map((one) => truncate(one, depth + 1));
  const entries = Object.entries(value).slice(0, MAX_ENTRIES);
  return Object.fromEntries(
    entries.flatMap(([key, one]) =>
      one === null ? [] : [[key.slice(0, MAX_TEXT_LENGTH), truncate(one, depth + 1)]],
    ),
  );
}
