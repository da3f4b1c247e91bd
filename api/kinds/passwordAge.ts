import { parseDurationMs } from "./duration";
import type { MySQLClusterSpec } from "./mysqlcluster";

/**
 * Returns the age at which a generated password is rotated, so that it never expires, or undefined if there
 * is no limit.
 * @param userInterval `spec.rotate` of the MySQLUser
 */
export function computeMaxPasswordAgeMs(
  userInterval: string | undefined,
  passwords: MySQLClusterSpec["passwords"],
): number | undefined {
  const rotate = userInterval ?? passwords?.rotate;
  const ages = [rotate, passwords?.policy?.lifetime].flatMap((age) =>
    age === undefined ? [] : [parseDurationMs(age)],
  );
  return ages.length === 0 ? undefined : Math.min(...ages);
}
