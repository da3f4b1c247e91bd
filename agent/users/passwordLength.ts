/**
 * Enforces a minimum length for passwords that users set in SQL. The validate_password component is loaded
 * only on the primary and only until mysqld exits. If it stayed in mysql.component, it would load with its
 * default rules at the next start, including on clones.
 */
import { errorText } from "../../api/kinds/errorText";
import type { Server } from "../mysqld/server";

const LIMIT_MS = 10_000;
const READ =
  "SELECT variable_value length FROM performance_schema.global_variables WHERE variable_name = 'validate_password.length'";
const URN = "file://component_validate_password";
const LOAD = [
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
export function lengthKeeper(server: Server): (least: number | undefined) => Promise<void> {
  let isAsked = false;
  return async (least) => {
    if (least === undefined && !isAsked) return;
    // Use a separate session, so that a failure partway cannot leave binary logging off for other statements.
    const session = server.session("passwordLength");
    try {
      const [found] = await session.query(READ, LIMIT_MS);
      const wanted = least ?? 0;
      if (found && Number(found["length"]) === wanted) return;
      await session.batch(
        [...(found ? [] : LOAD), `SET GLOBAL validate_password.length=${wanted}`],
        LIMIT_MS,
      );
      isAsked = least !== undefined;
    } catch (error) {
      server.options.log("failed to set the minimum password length", { error: errorText(error) });
    }
  };
}
