/**
 * Rejects reserved names in the Secrets `<c>-root` and `<c>-app`. A tool that can write these Secrets, for
 * example to rotate passwords, must not gain access to the data: `database: mysql` would give the application
 * all privileges, and `username: porpoise_repl` would give it the replication account.
 */
import { quoteString } from "../../../api/mysql/quote";
import {
  isHarmlessReservedName,
  isReservedAccount,
  isReservedDatabase,
} from "../../../api/kinds/reservedNames";
import type { AccountSecrets } from "../options";
import type { SqlRow } from "../connections/session";
import { listAgentUsernames } from "../sql";

export interface ReservedNameInSecret {
  readonly secret: "root" | "app";
  readonly key: "username" | "database";
  readonly name: string;
}

/** The name `root` is allowed in `<c>-root` only. */
export function findReservedNamesInSecrets(secrets: AccountSecrets): ReservedNameInSecret[] {
  const { root, app } = secrets;
  const agentUsers = listAgentUsernames(secrets);
  const isTaken = (name: string): boolean => agentUsers.includes(name) || isReservedAccount(name);
  const found: ReservedNameInSecret[] = [];
  if (root !== undefined && root.username !== "root" && isTaken(root.username))
    found.push({ secret: "root", key: "username", name: root.username });
  if (app !== undefined && isTaken(app.username))
    found.push({ secret: "app", key: "username", name: app.username });
  if (app !== undefined && isReservedDatabase(app.database))
    found.push({ secret: "app", key: "database", name: app.database });
  return found;
}

/** Checks whether 0.1.0 already created the database, or the account according to its digest. */
export const buildReservedNameExistsQuery = ({ secret, key, name }: ReservedNameInSecret): string =>
  key === "database"
    ? `SELECT 1 FROM information_schema.schemata WHERE schema_name = ${quoteString(name)}`
    : `SELECT 1 FROM porpoise.account WHERE name = ${quoteString(`${secret}:${name}`)}`;

/** A cluster that already uses a reserved name may keep it if the name is harmless. */
export const mayKeepReservedName = (
  { name }: ReservedNameInSecret,
  secrets: AccountSecrets,
  existingRows: readonly SqlRow[],
): boolean =>
  existingRows.length > 0 && isHarmlessReservedName(name) && !listAgentUsernames(secrets).includes(name);

export function omitSecretsWithReservedNames(
  secrets: AccountSecrets,
  refused: readonly ReservedNameInSecret[],
): AccountSecrets {
  const isRefused = (which: ReservedNameInSecret["secret"]): boolean =>
    refused.some(({ secret }) => secret === which);
  return {
    ...secrets,
    root: isRefused("root") ? undefined : secrets.root,
    app: isRefused("app") ? undefined : secrets.app,
  };
}
