/**
 * Rejects reserved names in the Secrets `<c>-root` and `<c>-app`. A tool that can write these Secrets, for
 * example to rotate passwords, must not gain access to the data: `database: mysql` would give the application
 * all privileges, and `username: porpoise_repl` would give it the replication account.
 */
import { escape } from "mysql2";
import { isHarmless, isReservedAccount, isReservedDatabase } from "../../api/kinds/reservedNames";
import type { Secrets } from "./options";
import type { Row } from "./session";
import { usernamesOf } from "./sql";

export interface ReservedName {
  readonly secret: "root" | "app";
  readonly key: "username" | "database";
  readonly name: string;
}

/** The name `root` is allowed in `<c>-root` only. */
export function reservedNames(secrets: Secrets): ReservedName[] {
  const { root, app } = secrets;
  const own = usernamesOf(secrets);
  const isTaken = (name: string): boolean => own.includes(name) || isReservedAccount(name);
  const found: ReservedName[] = [];
  if (root !== undefined && root.username !== "root" && isTaken(root.username))
    found.push({ secret: "root", key: "username", name: root.username });
  if (app !== undefined && isTaken(app.username))
    found.push({ secret: "app", key: "username", name: app.username });
  if (app !== undefined && isReservedDatabase(app.database))
    found.push({ secret: "app", key: "database", name: app.database });
  return found;
}

/** Checks whether 0.1.0 already created the database, or the account according to its digest. */
export const readIsThere = ({ secret, key, name }: ReservedName): string =>
  key === "database"
    ? `SELECT 1 FROM information_schema.schemata WHERE schema_name = ${escape(name)}`
    : `SELECT 1 FROM porpoise.account WHERE name = ${escape(`${secret}:${name}`)}`;

/** A cluster that already uses a reserved name may keep it if the name is harmless. */
export const mayStay = ({ name }: ReservedName, secrets: Secrets, isThere: readonly Row[]): boolean =>
  isThere.length > 0 && isHarmless(name) && !usernamesOf(secrets).includes(name);

export function without(secrets: Secrets, refused: readonly ReservedName[]): Secrets {
  const isRefused = (which: ReservedName["secret"]): boolean =>
    refused.some(({ secret }) => secret === which);
  return {
    ...secrets,
    root: isRefused("root") ? undefined : secrets.root,
    app: isRefused("app") ? undefined : secrets.app,
  };
}
