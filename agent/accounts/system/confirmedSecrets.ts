/**
 * A cluster that was promoted has the passwords that its source set, and may have older ones in its mounted Secrets.
 * It therefore applies the application and root Secrets only as the controller has confirmed them (docs/adr/0058).
 */
import { computeLoginFingerprint } from "../../../api/mysql/loginFingerprint";
import { matchesPasswordHash } from "../../../api/mysql/passwordHash";
import { EXTERNAL_SERVER_ID } from "../../../api/wire/externalServer";
import { BUILT_IN_SECRET, type BuiltInSecret } from "../../../api/wire/users";
import type { MysqlSession } from "../../mysqld/connections/session";
import type { AccountSecrets } from "../../mysqld/options";
import type { MysqldServer } from "../../mysqld/server";
import { buildPasswordHashesQuery } from "../../mysqld/sql";
import { ignoreMissingTable } from "../../mysqld/withdrawal/table";
import { findLatestSiteRow, parseSiteRow, SELECT_SITE_ROWS_SQL } from "../../mysqld/siteRows";

const QUERY_TIMEOUT_MS = 30_000;

/** Returns the Secrets that must not be applied yet. @throws the server's error */
export async function listUnconfirmedSecrets(
  server: MysqldServer,
  session: MysqlSession,
  mounted: AccountSecrets,
): Promise<readonly BuiltInSecret[]> {
  const rows = await session.query(SELECT_SITE_ROWS_SQL, QUERY_TIMEOUT_MS).catch(ignoreMissingTable);
  const promotion = findLatestSiteRow(rows.map(parseSiteRow), server.clusterIds);
  // A migration does not replicate accounts.
  if (promotion === undefined || promotion.former === EXTERNAL_SERVER_ID) return [];
  const { secrets = [], logins = [] } = server.getDeclaredAccounts() ?? {};
  const unconfirmed: BuiltInSecret[] = [];
  for (const secret of BUILT_IN_SECRET.options) {
    const login = mounted[secret];
    if (login === undefined) continue;
    const fingerprint = computeLoginFingerprint(login);
    // The controller's own change keeps the previous password for the overlap, so it has to come first.
    const awaitsOverlap = async (): Promise<boolean> =>
      logins.some(({ name }) => name === login.username) &&
      (await session.query(buildPasswordHashesQuery(login), QUERY_TIMEOUT_MS)).some(
        ({ hash }) => !matchesPasswordHash(String(hash), login.password),
      );
    const isConfirmed = secrets.some((one) => one.secret === secret && one.fingerprint === fingerprint);
    if (!isConfirmed || (await awaitsOverlap())) unconfirmed.push(secret);
  }
  return unconfirmed;
}
