/**
 * Enforces a minimum length for passwords that users set in SQL. The validate_password component is loaded
 * only on the primary and only until mysqld exits. If it stayed in mysql.component, it would load with its
 * default rules at the next start, including on clones.
 */
import { getErrorMessage } from "../../../utils/errorMessage";
import type { MysqldServer } from "../../mysqld/server";

const QUERY_TIMEOUT_MS = 10_000;
const SELECT_LENGTH_SQL =
  "SELECT variable_value length FROM performance_schema.global_variables WHERE variable_name = 'validate_password.length'";
const URN = "file://component_validate_password";
const LOAD_COMPONENT_SQL = [
  "SET SESSION sql_log_bin=0",
  `INSTALL COMPONENT '${URN}'`,
  `DELETE FROM mysql.component WHERE component_urn = '${URN}'`,
  // Disable every rule except the length.
  "SET GLOBAL validate_password.policy=LOW",
  "SET GLOBAL validate_password.check_user_name=OFF",
  ...["mixed_case_count", "number_count", "special_char_count"].map(
    (kind) => `SET GLOBAL validate_password.${kind}=0`,
  ),
];

/** Returns a function that sets the minimum length, or removes it if given undefined. */
export function createPasswordLengthEnforcer(
  server: MysqldServer,
): (minLength: number | undefined) => Promise<void> {
  let isEnforced = false;
  return async (minLength) => {
    if (minLength === undefined && !isEnforced) return;
    // Use a separate session, so that a failure partway cannot leave binary logging off for other statements.
    const session = server.session("passwordLength");
    try {
      const [found] = await session.query(SELECT_LENGTH_SQL, QUERY_TIMEOUT_MS);
      const wanted = minLength ?? 0;
      if (found && Number(found["length"]) === wanted) return;
      await session.batch(
        [...(found ? [] : LOAD_COMPONENT_SQL), `SET GLOBAL validate_password.length=${wanted}`],
        QUERY_TIMEOUT_MS,
      );
      isEnforced = minLength !== undefined;
    } catch (error) {
      server.options.log("failed to set the minimum password length", { error: getErrorMessage(error) });
    }
  };
}
