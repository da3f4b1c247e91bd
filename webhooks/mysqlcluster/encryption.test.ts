import { expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { formatProblem } from "../../api/kinds/problem";
import { adviseClearBackups, adviseEncryption, validateEncryption } from "./encryption";
import type { Rule } from "./rule";
import { shop } from "./sample";

const encryption: MySQLClusterSpec["encryption"] = { keyring: { secretName: "vault" } };
const said = (rule: Rule, spec: MySQLClusterSpec, previous?: MySQLClusterSpec): string[] =>
  rule({ next: shop(spec), ...(previous && { previous: shop(previous) }), facts: {} }).map(formatProblem);

test("warns about losing the encryption key only on creation", () => {
  expect(said(adviseEncryption, { encryption })).toEqual([
    "advice: if the encryption key (Secret vault, entry key) is lost, the data and its backups are unrecoverable. Keep a copy elsewhere.",
  ]);
  expect(said(adviseEncryption, { encryption }, { encryption })).toEqual([]);
  expect(said(adviseEncryption, {})).toEqual([]);
});

test("warns that dumps and binary logs are unencrypted without backup.encryption", () => {
  const stores = [{ name: "main", s3: { bucket: "shop" } }];
  expect(said(adviseClearBackups, { encryption, backup: { stores } })).toEqual([
    "advice: logical backups and archived binary logs are stored unencrypted. Set backup.encryption.",
  ]);
  expect(
    said(adviseClearBackups, { encryption, backup: { stores, encryption: { secretName: "lock" } } }),
  ).toEqual([]);
  expect(said(adviseClearBackups, { backup: { stores } })).toEqual([]);
});

test("rejects options that would disable encryption", () => {
  expect(said(validateEncryption, { encryption, config: { "default-table-encryption": false } })).toEqual([
    "spec.config.default-table-encryption: must be ON when spec.encryption is set; got OFF. Remove it.",
  ]);
  expect(said(validateEncryption, { encryption, config: { innodb_file_per_table: 0 } })).toHaveLength(1);
  expect(said(validateEncryption, { encryption, config: { innodb_undo_log_encrypt: "ON" } })).toEqual([]);
  expect(said(validateEncryption, { config: { default_table_encryption: "OFF" } })).toEqual([]);
});
