/** Converts `spec.passwords` to the units that the controller and the agents use. */
import type { PasswordPolicy } from "../../../api/wire/users";
import { parseDurationMs } from "../../../api/kinds/duration";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { DEFAULT_PASSWORD_OVERLAP } from "../../../api/kinds/mysqluser";

const DAY_MS = 86_400_000;

type Passwords = MySQLClusterSpec["passwords"];

export const getPasswordOverlapMs = (passwords: Passwords): number =>
  parseDurationMs(passwords?.overlap ?? DEFAULT_PASSWORD_OVERLAP);

const parseDays = (text: string | undefined): number | undefined =>
  text === undefined ? undefined : parseDurationMs(text) / DAY_MS;

/** Returns undefined if no policy field is set. */
export function buildPasswordPolicy(passwords: Passwords): PasswordPolicy | undefined {
  const { minLength, history, reuse, lifetime, failedLogins, lockTime } = passwords?.policy ?? {};
  const all = {
    minLength,
    history,
    reuseDays: parseDays(reuse),
    lifetimeDays: parseDays(lifetime),
    failedLogins,
    lockDays: parseDays(lockTime),
  };
  const configured = Object.entries(all).filter(([, value]) => value !== undefined);
  return configured.length === 0 ? undefined : (Object.fromEntries(configured) as PasswordPolicy);
}
