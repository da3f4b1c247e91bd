/** Summarises a source account, so that the cutover check can tell whether it has changed since the copy. Pure. */
import { createHash, pbkdf2Sync } from "node:crypto";
import type { AccountFingerprint } from "../../api/wire/externalServer";
import { buildAccountOptions } from "./accountOptions";
import type { ExternalAccount } from "./sourceAccounts";

/** As many as caching_sha2_password uses, so that the fingerprint is no shortcut to guessing the password. */
const HASH_ROUNDS = 5_000;

const digest = (parts: string[]): string =>
  createHash("sha256").update(parts.sort().join()).digest("hex").slice(0, 16);

/** Returns undefined for an account that does not exist. */
export function computeAccountFingerprint({
  name,
  userRow,
  privilegeRows,
  roles,
  defaultRoles = [],
  adminRoles = [],
}: ExternalAccount): AccountFingerprint | undefined {
  if (!userRow) return undefined;
  const privileges = [
    // Accounts that an earlier release copied are compared with this digest too, so its input cannot grow.
    ...privilegeRows
      .filter(({ what, kind }) => kind === undefined || what === "EXECUTE")
      .map(({ what, db, name: object, field }) => JSON.stringify([what, db, object, field])),
    ...roles,
  ];
  return {
    password: pbkdf2Sync(`${userRow["plugin"]}:${userRow["hash"]}`, name, HASH_ROUNDS, 4, "sha256").toString(
      "hex",
    ),
    privileges: digest(privileges),
    options: digest([
      buildAccountOptions({ ...userRow, account_locked: "N" }),
      `expired ${userRow["password_expired"]}`,
      ...new Set(
        privilegeRows
          .filter(({ grantable }) => grantable === "YES")
          .map(({ db, name: object }) => `grant ${db}.${object}`),
      ),
      ...defaultRoles.map((role) => `default ${role}`),
      ...adminRoles.map((role) => `admin ${role}`),
    ]),
    isLocked: userRow["account_locked"] === "Y",
  };
}
