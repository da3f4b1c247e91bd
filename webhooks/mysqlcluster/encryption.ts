/** Warnings about `spec.encryption`, and rejection of settings that would store rows in plain text. */
import { toBareOptionName } from "../../api/mysql/options";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { createAdvice, rejectField, type ValidationProblem } from "../../api/kinds/problem";
import { isPlainFileOption } from "../../api/plan/encryption";
import type { ClusterAdmissionChange } from "./rule";

const PATH = ["spec", "encryption"] as const;

/** Warns only on creation, because the choice cannot be changed later. */
export function warnEncryptionKeyLoss({
  next: { spec },
  previous,
}: ClusterAdmissionChange): ValidationProblem[] {
  if (spec.encryption === undefined || previous !== undefined) return [];
  const { file, secretName, key = "key" } = spec.encryption.keyring;
  const keyLocation = file === undefined ? `Secret ${secretName}, entry ${key}` : `file ${file}`;
  const lost = `if the encryption key (${keyLocation}) is lost, the data and its backups are unrecoverable. Keep a copy elsewhere.`;
  return [createAdvice(PATH, lost)];
}

const REQUIRED_ENCRYPTION_OPTIONS =
  /^(default_table_encryption|table_encryption_privilege_check|innodb_(redo|undo)_log_encrypt|innodb_file_per_table)$/;

/**
 * Turning these options off online would let mysqld write plaintext, or would make CREATE TABLE fail because
 * the shared tablespace is not encrypted.
 */
export function validateEncryptionOptions({ next: { spec } }: ClusterAdmissionChange): ValidationProblem[] {
  if (spec.encryption === undefined) return [];
  return Object.entries(spec.config ?? {})
    .filter(
      ([key, value]) =>
        REQUIRED_ENCRYPTION_OPTIONS.test(toBareOptionName(key)) && !/^(on|1|true)$/i.test(String(value)),
    )
    .map(([key, value]) => {
      const got = value === false ? "OFF" : value;
      return rejectField(["spec", "config", key], "must be ON when spec.encryption is set", {
        got,
        remedy: "Remove it.",
      });
    });
}

/** An existing cluster keeps working with such an option, because it is ignored (`collectRequestedOptions`). */
export function rejectPlainFileOptions({ spec }: MySQLCluster): ValidationProblem[] {
  if (spec.encryption === undefined) return [];
  return Object.keys(spec.config ?? {})
    .filter(isPlainFileOption)
    .map((key) =>
      rejectField(["spec", "config", key], "could write rows to disk in plain text despite spec.encryption", {
        remedy: "Remove it.",
      }),
    );
}

/** An existing cluster keeps working with this field, because its pods encrypt the store regardless. */
export function rejectPlainStore({ spec }: MySQLCluster): ValidationProblem[] {
  if (spec.encryption === undefined || spec.backup?.unencrypted !== true) return [];
  const problem = "would store the rows of an encrypted cluster in plain text";
  return [rejectField(["spec", "backup", "unencrypted"], problem, { got: true, remedy: "Remove it." })];
}

/** The field is immutable, so an existing cluster keeps it. Its pods ignore the value. */
export function rejectPlainBinlogs({ next, previous }: ClusterAdmissionChange): ValidationProblem[] {
  if (previous !== undefined || next.spec.encryption?.binlog !== false) return [];
  const problem = "would store every changed row in plain text";
  return [rejectField([...PATH, "binlog"], problem, { got: "false", remedy: "Remove it." })];
}

/** An existing cluster may name an encrypted source in order to hand over to it. It receives no rows afterwards. */
export function rejectEncryptedSource({ previous, facts }: ClusterAdmissionChange): ValidationProblem[] {
  return (facts.encryptedSources ?? []).map(({ path, name }) =>
    previous === undefined
      ? rejectField(path, "is encrypted, and this cluster would store its rows in plain text", {
          got: name,
          remedy: "Set spec.encryption.",
        })
      : createAdvice(
          path,
          `${name} is encrypted, so this cluster can hand over to it but cannot replicate from it.`,
        ),
  );
}
