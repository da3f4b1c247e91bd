/**
 * Decides whether a password in a replica cluster's Secret is one that the source has replaced, and so must not take
 * effect in a promotion (docs/adr/0058). Pure, except for the salt of a hash.
 */
import { createHash } from "node:crypto";
import {
  booleanSchema,
  nameSchema,
  objectSchema,
  parseWireMessageJson,
  type InferMessage,
} from "../../../api/wire/schema";
import { createPasswordHash, isPasswordInRecord, type PasswordRecord } from "./passwords";

export const REPLICA_PASSWORD_SCHEMA = objectSchema({
  /** The hash of the password that the Secret had when it was last compared with MySQL. */
  hash: nameSchema,
  /** Identifies the password that MySQL had then, and reveals nothing about it. */
  source: nameSchema,
  isOutdated: booleanSchema,
});
export type ReplicaPassword = InferMessage<typeof REPLICA_PASSWORD_SCHEMA>;

export function parseReplicaPassword(text: string): ReplicaPassword | undefined {
  const parsed = text === "" ? text : parseWireMessageJson(REPLICA_PASSWORD_SCHEMA, text);
  return typeof parsed === "string" ? undefined : parsed;
}

/** The second of MySQL's passwords does not count, because it only lasts for an overlap. */
export const isCurrentPassword = (hashes: readonly string[], password: string): boolean =>
  [...new Set([password, password.trim()])].some((one) =>
    isPasswordInRecord({ hashes: hashes.slice(0, 1) }, one),
  );

const isSamePassword = (seen: ReplicaPassword | undefined, password: string): seen is ReplicaPassword =>
  seen !== undefined && isPasswordInRecord({ hashes: [seen.hash] }, password);

export const isOutdatedPassword = (seen: ReplicaPassword | undefined, password: string): boolean =>
  seen?.isOutdated === true && isSamePassword(seen, password);

const identifyCurrentHash = ([current = ""]: readonly string[]): string =>
  createHash("sha256").update(current).digest("base64url");

/** True if the record is that of the replicated account. */
export const hasSourceHash = (
  seen: ReplicaPassword | undefined,
  record: PasswordRecord | undefined,
): boolean => record !== undefined && seen?.source === identifyCurrentHash(record.hashes);

/**
 * A password that differs from the replicated one is outdated, unless it was seen to be stored after the source's
 * last change. `isNew` means that the caller knows this by other means.
 */
export function compareReplicaPassword(
  before: ReplicaPassword | undefined,
  {
    password,
    hashes,
    isNew = false,
  }: { readonly password: string; readonly hashes: readonly string[]; readonly isNew?: boolean },
): ReplicaPassword {
  const source = identifyCurrentHash(hashes);
  const isEdited = isNew || (before?.source === source && !isOutdatedPassword(before, password));
  return {
    hash: isSamePassword(before, password) ? before.hash : createPasswordHash(password),
    source,
    isOutdated: !isEdited && !isCurrentPassword(hashes, password),
  };
}

export const describeOutdatedSecret = (secret: string): string =>
  `The password in Secret ${secret} was not the source cluster's current one at the promotion, so it is not applied. Store the current password there, or a new one.`;
