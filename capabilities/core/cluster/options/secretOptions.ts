/**
 * Keeps the values of options that `spec.configFrom` reads from a Secret out of every other kind of object. They reach
 * mysqld through a generated Secret and the agents' intents. Pure.
 */
import { createHmac } from "node:crypto";
import { isDataOption } from "../../../../api/mysql/dataOptions";
import { HIDDEN_VALUE } from "../../../../api/mysql/hiddenValue";
import { toBareOptionName } from "../../../../api/mysql/options";
import { isDynamicOption, type MyCnfOptions } from "../../../../api/plan/effectiveOptions";
import { isPathOption } from "../../../../api/plan/pathOptions";
import type { MemberStatus } from "../../../../api/wire/memberStatus";

export interface SecretOptions {
  /** The values by bare option name. */
  readonly values: Readonly<Record<string, string>>;
  /** Random, so that a digest does not allow guessing its value. */
  readonly digestKey: string;
}

/** Admission reads the first two from the status, and a migration acts on the third. */
const VISIBLE_OPTIONS = ["require_secure_transport", "skip_name_resolve", "event_scheduler"];

/** False for the options that backups, Jobs, volumes or admission depend on, none of which is a credential. */
export const canHideOption = (name: string): boolean =>
  !isDataOption(name) && !isPathOption(name) && !VISIBLE_OPTIONS.includes(name);

export const isSecretOption = (name: string, secret: SecretOptions | undefined): boolean =>
  secret !== undefined && Object.hasOwn(secret.values, toBareOptionName(name));

/** An option that needs a restart gets a digest, by which the controller notices a change. */
export function hideSecretOptions(options: MyCnfOptions, secret: SecretOptions | undefined): MyCnfOptions {
  if (secret === undefined) return options;
  const hide = (name: string, value: string): string =>
    isDynamicOption(name)
      ? HIDDEN_VALUE
      : `${HIDDEN_VALUE} ${createHmac("sha256", secret.digestKey).update(`${name}=${value}`).digest("hex").slice(0, 10)}`;
  return Object.fromEntries(
    Object.entries(options).map(([name, value]) => [
      name,
      isSecretOption(name, secret) ? hide(name, value) : value,
    ]),
  );
}

/** A shorter value cannot be told from the other words and numbers of a message. */
const MIN_SEARCHED_LENGTH = 6;

/** MySQL quotes values in its errors, which the controller passes on to conditions and events. */
export function hideSecretOptionsInStatus(
  member: MemberStatus,
  secret: SecretOptions | undefined,
): MemberStatus {
  if (secret === undefined) return member;
  const values = Object.values(secret.values).filter(({ length }) => length >= MIN_SEARCHED_LENGTH);
  const hide = (text: string): string =>
    values.reduce((rest, value) => rest.replaceAll(value, HIDDEN_VALUE), text);
  const { phase, cause, startupFailure, lastEnd, options } = member;
  const refused = Object.entries(options?.refused ?? {}).map(([name, reason]) => [
    name,
    isSecretOption(name, secret) ? "the value from the Secret is not valid" : hide(reason),
  ]);
  return {
    ...member,
    phase: hide(phase),
    ...(cause !== undefined && { cause: hide(cause) }),
    ...(startupFailure !== undefined && { startupFailure: hide(startupFailure) }),
    ...(lastEnd && { lastEnd: { ...lastEnd, errors: lastEnd.errors.map(hide) } }),
    ...(options?.refused && { options: { ...options, refused: Object.fromEntries(refused) } }),
  };
}
