import { expect, test } from "vitest";
import type { MySQLCluster, MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { formatValidationProblem } from "../../api/kinds/problem";
import { rejectEncryptedSource, warnEncryptionKeyLoss, validateEncryptionOptions } from "./encryption";
import { reviewClusterChange } from "./validate";
import { buildShopCluster as build, runRule } from "../../test/samples/webhookCluster";

const encryption = { keyring: { secretName: "vault" } };

test("warns about losing the encryption key only on creation", () => {
  expect(runRule(warnEncryptionKeyLoss, { encryption })).toEqual([
    "advice: if the encryption key (Secret vault, entry key) is lost, the data and its backups are unrecoverable. Keep a copy elsewhere.",
  ]);
  expect(runRule(warnEncryptionKeyLoss, { encryption }, { encryption })).toEqual([]);
  expect(runRule(warnEncryptionKeyLoss, {})).toEqual([]);
});

test("rejects options that would disable encryption", () => {
  const validate = (spec: MySQLClusterSpec) => runRule(validateEncryptionOptions, spec);
  expect(validate({ encryption, config: { "default-table-encryption": false } })).toEqual([
    "spec.config.default-table-encryption: must be ON when spec.encryption is set; got OFF. Remove it.",
  ]);
  expect(validate({ encryption, config: { innodb_file_per_table: 0 } })).toHaveLength(1);
  expect(validate({ encryption, config: { innodb_undo_log_encrypt: "ON" } })).toEqual([]);
  expect(validate({ config: { default_table_encryption: "OFF" } })).toEqual([]);
});

test("an existing cluster stays editable with settings that its pods now ignore", () => {
  const spec = {
    encryption: { ...encryption, binlog: false },
    config: { tmpdir: "/data/tmp" },
    backup: { unencrypted: true },
  };
  const listErrors = (previous?: MySQLCluster) =>
    reviewClusterChange(build({ ...spec, instances: 5 }), previous)
      .filter(({ severity }) => severity === "error")
      .map(formatValidationProblem);
  expect(listErrors()).toEqual([
    "spec.encryption.binlog: would store every changed row in plain text; got false. Remove it.",
    "spec.config.tmpdir: could write rows to disk in plain text despite spec.encryption. Remove it.",
    "spec.backup.unencrypted: would store the rows of an encrypted cluster in plain text; got true. Remove it.",
  ]);
  expect(listErrors(build(spec))).toEqual([]);
});

test("a plain cluster may name an encrypted source only to hand over to it", () => {
  const facts = { encryptedSources: [{ path: ["spec", "replicaOf", "cluster"], name: "green" }] };
  const next = build({ replicaOf: { cluster: "green" } });
  expect(rejectEncryptedSource({ next, facts }).map(formatValidationProblem)).toEqual([
    "spec.replicaOf.cluster: is encrypted, and this cluster would store its rows in plain text; got green. Set spec.encryption.",
  ]);
  expect(rejectEncryptedSource({ next, previous: build({}), facts })).toMatchObject([{ severity: "advice" }]);
});
