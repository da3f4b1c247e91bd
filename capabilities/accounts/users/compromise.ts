/**
 * Tracks the passwords that were reported as compromised (docs/adr/0143). The record is stored in the Secret
 * next to the password, so that both change in one write. Pure, except for salts and random passwords.
 */
import { ANNOTATION } from "../../../api/kinds/labels";
import { isPasswordHash } from "../../../api/wire/passwords";
import { formatRfc3339 } from "../../../lib/kube/time";
import {
  listSchema,
  nameSchema,
  objectSchema,
  parseWireMessageJson,
  secretSchema,
} from "../../../api/wire/schema";
import { generatePassword } from "../connection/password";
import { createPasswordRecord, isPasswordInRecord, type PasswordRecord } from "./passwords";

export interface CompromiseRecord {
  /** The annotation values that have been acted on. A revert to one of them withdraws nothing. */
  readonly requests: readonly string[];
  /** The `compromisedAt` for the agent. It only increases, whatever the requester's clock says. */
  readonly at: string;
  /** The hashes of the withdrawn passwords. */
  readonly hashes: readonly string[];
}

/** Bounds both lists, because checking a password against one hash takes 10 ms. */
const MAX_REMEMBERED = 16;
/** The limit of `status.compromisedAt`. */
const MAX_REQUEST_LENGTH = 64;

const COMPROMISE_SCHEMA = objectSchema({
  requests: listSchema(nameSchema),
  at: nameSchema,
  hashes: secretSchema<string[]>((value) => Array.isArray(value) && value.every(isPasswordHash), "hashes"),
});

export function parseCompromiseRecord(text: string): CompromiseRecord | undefined {
  const record = text === "" ? text : parseWireMessageJson(COMPROMISE_SCHEMA, text);
  if (typeof record === "string" || Number.isNaN(Date.parse(record.at))) return undefined;
  return { ...record, hashes: record.hashes.slice(-MAX_REMEMBERED) };
}

/** Any text is a request, so that a mistyped time does not leave a leaked password in use. */
export const readCompromiseRequest = ({
  annotations,
}: {
  readonly annotations?: Readonly<Record<string, string>>;
}): string | undefined => annotations?.[ANNOTATION.compromised]?.slice(0, MAX_REQUEST_LENGTH) || undefined;

export const listNewRequests = (
  record: CompromiseRecord | undefined,
  requests: readonly (string | undefined)[],
): string[] =>
  [...new Set(requests)].flatMap((one) => (one === undefined || record?.requests.includes(one) ? [] : one));

export function recordCompromise(
  before: CompromiseRecord | undefined,
  { requests, hashes = [] }: { readonly requests: readonly string[]; readonly hashes?: readonly string[] },
  now: Date,
): CompromiseRecord | undefined {
  if (requests.length === 0) return before;
  const requestedMs = requests.map((one) => Math.min(Date.parse(one) || Infinity, now.getTime()));
  const earliestMs = before ? Date.parse(before.at) + 1_000 : 0;
  return {
    requests: [...(before?.requests ?? []), ...requests].slice(-MAX_REMEMBERED),
    at: formatRfc3339(new Date(Math.max(earliestMs, ...requestedMs))),
    hashes: [...(before?.hashes ?? []), ...hashes].slice(-MAX_REMEMBERED),
  };
}

export const isCompromisedPassword = (record: CompromiseRecord | undefined, password: string): boolean =>
  [...new Set([password, password.trim()])].some((one) => isPasswordInRecord(record, one));

/** Returns the record of a password that nobody knows, for an account that waits for a new one. */
export const createUnusableRecord = (now: Date): PasswordRecord =>
  createPasswordRecord(generatePassword(), now);

export const describeCompromisedSecret = (secret: string): string =>
  `The password in Secret ${secret} was reported as compromised and is not accepted. Store a different password there.`;
