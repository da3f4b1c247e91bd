/** Applies `default_time_zone` to a server whose time zone tables may be empty. */
import { quoteString } from "../../../api/mysql/quote";
import { getErrorMessage } from "../../../utils/errorMessage";
import { SELECT_ANY_TIME_ZONE, buildTimeZoneStatements } from "../../../api/mysql/timeZones";
import { getMysqlErrorNumber, type MysqlSession } from "../connections/session";

const UNKNOWN_ZONE = 1298;

/**
 * Sets the global time zone. If the zone is unknown and the tables are empty, loads them with `write` first.
 * @returns MySQL's error if it still does not know the zone
 * @throws any other error
 */
export async function setGlobalTimeZone(
  session: Pick<MysqlSession, "query">,
  zone: string,
  write: (statements: readonly string[]) => Promise<void>,
): Promise<string | undefined> {
  const set = (): Promise<string | undefined> =>
    session.query(`SET GLOBAL time_zone=${quoteString(zone)}`).then(
      () => undefined,
      (error: unknown) => {
        if (getMysqlErrorNumber(error) !== UNKNOWN_ZONE) throw error;
        return getErrorMessage(error);
      },
    );
  const refused = await set();
  if (refused === undefined || (await session.query(SELECT_ANY_TIME_ZONE)).length > 0) return refused;
  await write(buildTimeZoneStatements());
  return set();
}
