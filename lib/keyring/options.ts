/** The mysqld options for encryption at rest. Pure. */

/**
 * Encrypts all tables, the redo and undo logs, and optionally the binary and relay logs. The server needs a
 * keyring.
 */
export const buildEncryptionOptions = (binlog: boolean): Readonly<Record<string, string>> => ({
  default_table_encryption: "ON",
  // Otherwise any account that may create a table could create an unencrypted one.
  table_encryption_privilege_check: "ON",
  innodb_redo_log_encrypt: "ON",
  innodb_undo_log_encrypt: "ON",
  // The change buffer holds index entries in the system tablespace, which cannot be encrypted.
  innodb_change_buffering: "none",
  binlog_encryption: binlog ? "ON" : "OFF",
});
