/** Summarises a source account, so that the cutover check can tell whether it has changed since the copy. Pure. */
import { createHash, pbkdf2Sync } from "node:crypto";
import type { AccountFingerprint } from "../../api/wire/externalServer";

type TextRow = Readonly<Record<string, string>>;

interface SourceAccount {
  readonly name: string;
  readonly row?: TextRow;
  readonly rights: readonly TextRow[];
  readonly roles: readonly string[];
}

/** As many as caching_sha2_password uses, so that the fingerprint is no shortcut to guessing the password. */
const HASH_ROUNDS = 5_000;

/** Returns undefined for an account that does not exist. */
export function computeAccountFingerprint({
  name,
  row,
  rights,
  roles,
}: SourceAccount): AccountFingerprint | undefined {
  if (!row) return undefined;
  const privileges = [
    ...rights.map(({ what, db, name: object, field }) => JSON.stringify([what, db, object, field])),
    ...roles,
  ];
  return {
    password: pbkdf2Sync(`${row["plugin"]}:${row["hash"]}`, name, HASH_ROUNDS, 4, "sha256").toString("hex"),
    privileges: createHash("sha256").update(privileges.sort().join()).digest("hex").slice(0, 16),
    isLocked: row["account_locked"] === "Y",
  };
}
