/** Tests values that MySQL accepts but that would break a cluster or an account. */
import { expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { validateMysqlConfig } from "./config";
import { buildShopCluster, runRule } from "../../test/samples/webhookCluster";

const validate = (spec: MySQLClusterSpec): string[] => runRule(validateMysqlConfig, spec);

test.each([
  ["mysql_native_password", false],
  ["", false],
  [",caching_sha2_password", false],
  ["*,*,*,*", false],
  ["*", true],
  ["*:caching_sha2_password,,", true],
  ["CACHING_SHA2_PASSWORD,*", true],
  ["authentication_ldap_simple", true],
])("validates authentication_policy %s (accepted: %s)", (authentication_policy, isAccepted) => {
  const got = authentication_policy || '""';
  expect(validate({ config: { authentication_policy } })).toEqual(
    isAccepted
      ? []
      : [
          `spec.config.authentication_policy: must name authentication plugins that this MySQL version provides; got ${got}. Set caching_sha2_password, or remove it.`,
        ],
  );
  // A cluster that already has the value can still be changed.
  const taken = buildShopCluster(
    { config: { authentication_policy } },
    { metadata: { generation: 1 }, status: { observedGeneration: 1 } },
  );
  const next = buildShopCluster({ config: { authentication_policy }, instances: 5 });
  expect(validateMysqlConfig({ next, previous: taken, facts: {} })).toEqual([]);
});

test("requires collation_server to match character_set_server if both are set", () => {
  const collation_server = "latin1_swedish_ci";
  expect(validate({ config: { collation_server } })).toEqual([]);
  expect(validate({ config: { collation_server, character_set_server: "latin1" } })).toEqual([]);
  expect(validate({ config: { collation_server, character_set_server: "utf8mb4" } })).toEqual([
    "spec.config.collation_server: does not match character_set_server; got latin1_swedish_ci. Remove one of the two.",
  ]);
});

test("allows an empty tls_ciphersuites only if TLS 1.3 is disabled", () => {
  expect(validate({ config: { tls_ciphersuites: "", "tls-version": "TLSv1.2" } })).toEqual([]);
  expect(validate({ config: { tls_ciphersuites: "", tls_version: "TLSv1.2,TLSv1.3" } })).toHaveLength(1);
});

test.each([
  ["default_storage_engine", "MyISAM", "InnoDB"],
  ["default_time_zone", "Europe/Berln", "Europe/Berlin"],
  ["default_time_zone", "+15:00", "-05:30"],
  ["innodb_redo_log_encrypt", true, false],
  ["thread_handling", "no-threads", "one-thread-per-connection"],
  ["tls_version", "", "TLSv1.3"],
  ["tls_version", "TLSv1.1,TLSv1.2", "TLSv1.2,TLSv1.3"],
  ["protocol_compression_algorithms", "zlib", "zlib,uncompressed"],
  ["ndbcluster", "ON", "OFF"],
  ["tls_ciphersuites", "", "TLS_AES_128_CCM_SHA256:TLS_AES_256_GCM_SHA384"],
  ["tls_ciphersuites", "TLS_AES_128_CCM_SHA256", "TLS_AES_256_GCM_SHA384"],
  ["tls_ciphersuites", "ECDHE-RSA-AES256-GCM-SHA384", "TLS_CHACHA20_POLY1305_SHA256"],
])("rejects %s = %s but accepts %s", (name, bad, good) => {
  expect(validate({ config: { [name]: bad } })).toHaveLength(1);
  expect(validate({ config: { [name]: good } })).toEqual([]);
});

const NATIVE = "mysql_native_password";

test.each<[string, NonNullable<MySQLClusterSpec["config"]>, number]>([
  ["8.0", { authentication_policy: NATIVE }, 0],
  ["8.0", { default_authentication_plugin: NATIVE }, 0],
  ["8.0", { default_authentication_plugin: "mysql_native_pasword" }, 1],
  ["8.4", { authentication_policy: NATIVE }, 1],
  ["8.4", { authentication_policy: NATIVE, [NATIVE]: true }, 0],
])("validates authentication plugins by series: %s with %j", (version, config, refusals) => {
  expect(validate({ version, config })).toHaveLength(refusals);
});

test("rejects an upgrade to a series without the configured authentication plugin", () => {
  const on = (version: string) => ({ version, config: { authentication_policy: NATIVE } });
  expect(runRule(validateMysqlConfig, on("8.4"), on("8.0"))).toEqual([
    expect.stringContaining("must name authentication plugins that this MySQL version provides"),
  ]);
});

test.each([
  ["replica_compressed_protocol", true, "uncompressed", 2],
  ["loose-slave-compressed-protocol", 1, "zstd,uncompressed", 2],
  ["replica_compressed_protocol", "ON", "ZLIB,uncompressed", 0],
  ["replica_compressed_protocol", "OFF", "uncompressed", 0],
  ["clone_enable_compression", "ON", "zstd,uncompressed", 0],
])("validates %s = %s with the compression algorithms %s", (name, value, algorithms, errors) => {
  expect(validate({ config: { [name]: value } })).toEqual([]);
  expect(validate({ config: { [name]: value, protocol_compression_algorithms: algorithms } })).toEqual(
    Array(errors).fill(expect.stringContaining("compressed replication requires zlib")),
  );
});

function listRejectedUpdates(config, changes) {
  const previous = { ...buildShopCluster({ version: "8.4", config }), status: { effective: config } };
  const next = buildShopCluster({ version: "8.4", config: { ...config, ...changes } });
  return validateMysqlConfig({ next, previous, facts: {} }).map(({ path }) => path.at(-1));
}

test.each([
  [{ collation_server: "utf8mb4_bin" }, { character_set_server: "latin1" }],
  [{ tls_ciphersuites: "", tls_version: "TLSv1.2" }, { tls_version: "TLSv1.3" }],
  [{ authentication_policy: NATIVE, [NATIVE]: "ON" }, { [NATIVE]: "OFF" }],
  [{ replica_compressed_protocol: "ON" }, { protocol_compression_algorithms: "uncompressed" }],
])("a cluster with %j rejects %j, unless an earlier release accepted both", (config, changes) => {
  expect(listRejectedUpdates(config, changes)).toContain(Object.keys(config)[0]);
  expect(listRejectedUpdates({ ...config, ...changes }, { wait_timeout: 60 })).toEqual([]);
});
