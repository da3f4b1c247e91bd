/**
 * Compares admission's advice on options, grants and hosts with a real mysqld of the series that MYSQL selects.
 * UPDATE_GOLDEN=1 records that series' names in api/generated/vocabulary.json.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { createConnection } from "mysql2/promise";
import { afterAll, beforeAll, expect, test } from "vitest";
import { applyClusterDefaults, type MySQLClusterSpec } from "../../../../api/kinds/mysqlcluster";
import { findPrivilegeViolation, isUnsafePrivilege } from "../../../../api/mysql/grantRules";
import { removeOptionModifier } from "../../../../api/mysql/optionSpellings";
import { findMysqlOptionInfo, listMysqlOptionNames } from "../../../../api/mysql/options";
import { STATIC_PRIVILEGES } from "../../../../api/mysql/privilegeNames";
import { isReservedOption } from "../../../../api/mysql/reservedOptions";
import { parseGrantScope } from "../../../../api/mysql/scopes";
import { ALL_VOCABULARIES } from "../../../../api/mysql/vocabulary";
import { collectRequestedOptions } from "../../../../api/plan/effectiveOptions";
import { listMysqlDefaults, warnIneffectiveOptions } from "../../../../webhooks/mysqlcluster/optionAdvice";
import { validateCluster } from "../../../../webhooks/mysqlcluster/validate";
import { warnIneffectiveGrants } from "../../../../webhooks/mysqluser/grantAdvice";
import { warnUnmatchableHosts } from "../../../../webhooks/mysqluser/hosts";
import { promoteAlone, waitForBuiltInAccounts } from "../../../kit/lab/firstTerm";
import { LONG_FENCE_TIMEOUTS, MysqldLab, type LabMember } from "../../../kit/lab/mysqldLab";
import { TESTED_MYSQL_SERIES as version } from "../../../kit/process/mysqlPackage";
import { printServerOptions, probeServerVocabulary } from "../../../kit/process/serverVocabulary";
import { buildShopCluster, formatErrors } from "../../../samples/webhookCluster";

const VOCABULARY_PATH = join(__dirname, "../../../../api/generated/vocabulary.json");

let lab: MysqldLab;
let server: LabMember;

beforeAll(async () => {
  lab = await MysqldLab.open();
  server = await lab.memberWithData(1, { limits: LONG_FENCE_TIMEOUTS });
  await server.startMysqld(0);
  await promoteAlone(server, 1);
  await waitForBuiltInAccounts(server);
}, 300_000);
afterAll(() => lab.close());

const succeeds = (statement: string): Promise<boolean> =>
  server.sql(statement).then(
    () => true,
    () => false,
  );

type Config = MySQLClusterSpec["config"];
const listAdvice = (config: Config) => warnIneffectiveOptions(applyClusterDefaults({ version, config }));
const listErrors = (config: Config) => formatErrors(validateCluster(buildShopCluster({ version, config })));
const isAdmittedSilently = (config: Config): boolean =>
  listErrors(config).length + listAdvice(config).length === 0;

const OPTIONS = listMysqlOptionNames(version).filter(
  (name) => !isReservedOption(name) && !name.startsWith("ndb"),
);

test("the recorded vocabulary is that of the server", async () => {
  const found = await probeServerVocabulary(version, (statement) => server.sql(statement));
  const read = () => JSON.parse(readFileSync(VOCABULARY_PATH, "utf8")) as Record<string, unknown>;
  if (process.env["UPDATE_GOLDEN"] === "1")
    writeFileSync(VOCABULARY_PATH, `${JSON.stringify({ ...read(), [version]: found }, null, 1)}\n`);
  expect(read()[version]).toEqual(found);
}, 180_000);

test("no default value gets advice, and an unquoted 64-bit default is accepted", () => {
  const defaults = [...printServerOptions(version)].filter(
    ([name, value]) => OPTIONS.includes(name) && value !== "(No default value)",
  );
  const large = defaults.filter(([, value]) => /^\d{19,}$/.test(value));
  expect(Object.fromEntries(defaults)).toMatchObject(listMysqlDefaults(version));
  expect(large.length).toBeGreaterThan(3);
  expect(listAdvice(Object.fromEntries(defaults))).toEqual([]);
  expect(large.flatMap(([name, value]) => listErrors({ [name]: Number(value) }))).toEqual([]);
});

test.each(["skip", "disable", "enable"])(
  "the prefix %s means what it means to mysqld, for every switch",
  (prefix) => {
    const keys = OPTIONS.map((name) => `${prefix}-${name}`).filter(
      (key) => removeOptionModifier(key) !== key && listErrors({ [key]: true }).length === 0,
    );
    const resolved = collectRequestedOptions({ config: Object.fromEntries(keys.map((key) => [key, true])) });
    const plain = Object.entries(resolved).map(([name, value]) => `--${name}=${value ? "ON" : "OFF"}`);
    const expected = printServerOptions(version, ...keys.map((key) => `--${key}`));
    expect(expected.get("external_locking")).toBe(prefix === "enable" ? "TRUE" : "FALSE");
    expect(printServerOptions(version, ...plain)).toEqual(expected);
  },
);

/** These name engines, counters, directories or hosts that only a running server can check, or are obsolete. */
const UNCHECKED_OPTIONS =
  /^(clone_|external_table_|innodb_monitor_|innodb_redo_log_archive_dirs|innodb_tmpdir|slave_rows_search_algorithms)/;

test("admission objects to a meaningless word in every text option in which the server rejects it", async () => {
  const silent = OPTIONS.filter((name) => {
    const { type, isDynamic } = findMysqlOptionInfo(name, version) ?? {};
    return (
      type === "text" &&
      isDynamic &&
      !UNCHECKED_OPTIONS.test(name) &&
      isAdmittedSilently({ [name]: "nonsense" })
    );
  });
  expect(silent).toContain("init_connect");
  for (const name of silent) {
    expect.soft(await succeeds(`SET GLOBAL ${name} = 'nonsense'`), name).toBe(true);
    await server.sql(`SET GLOBAL ${name} = DEFAULT`);
  }
});

test.each([
  ["optimizer_switch", "MRR=off,skip_scan=default"],
  ["optimizer_switch", "mrr=off, skip_scan=off"],
  ["optimizer_switch", "mrr=false"],
  ["optimizer_switch", "mrr"],
  ["optimizer_switch", "mrr=off,mrr=on"],
  ["log_error_suppression_list", "1045"],
  ["optimizer_switch", "hash_set_operations=off"],
  ["optimizer_switch", "default"],
  ["optimizer_trace", "ON"],
  ["innodb_default_row_format", "DYNAMIC"],
  ["innodb_default_row_format", "compressed"],
  ["innodb_checksum_algorithm", "full_crc32"],
  ["lc_time_names", "de_de"],
  ["lc_messages", "en_US.UTF-8"],
  ["log_error_suppression_list", "MY-010055, 13360"],
  ["log_error_suppression_list", "[MY-010055]"],
  ["default_tmp_storage_engine", "Aria"],
  ["innodb_ft_server_stopword_table", "shop.words"],
  ["protocol_compression_algorithms", "gzip,uncompressed"],
])("admission and the server agree on %s = %s", async (name, value) => {
  expect(isAdmittedSilently({ [name]: value })).toBe(await succeeds(`SET GLOBAL ${name} = '${value}'`));
  await server.sql(`SET GLOBAL ${name} = DEFAULT`);
});

test("a privilege gets advice or a rejection at exactly the scopes at which the server rejects it", async () => {
  await server.sql("CREATE DATABASE shop");
  await server.sql("CREATE TABLE shop.orders (id INT PRIMARY KEY)");
  await server.sql("CREATE USER grantee");
  const dynamic = ALL_VOCABULARIES.flatMap(({ dynamicPrivileges }) => dynamicPrivileges);
  for (const scope of ["*.*", "shop.*", "shop.orders", "performance_schema.threads"])
    for (const name of new Set([
      ...STATIC_PRIVILEGES,
      ...dynamic,
      "ALL",
      "USAGE",
      "GRANT OPTION",
      "PROXY",
      "TRUNCATE",
    ])) {
      const advice = warnIneffectiveGrants({ grants: [{ scope, privileges: [name] }] }, version);
      const isGranted = await succeeds(`GRANT ${name} ON ${parseGrantScope(scope).text} TO grantee`);
      const isRejected = name !== "GRANT OPTION" && findPrivilegeViolation(name, scope) === "outOfScope";
      // Admission rejects an unsafe privilege at every scope, whatever the server would do.
      if (isUnsafePrivilege(name)) continue;
      expect.soft(advice.length === 0 && !isRejected, `${name} on ${scope}`).toBe(isGranted);
    }
}, 120_000);

test.each(["europe/berlin", "UTC", "EST", "Asia/Calcutta", "+05:30", "+0530", "IST", "PST"])(
  "admission and the server agree on the time zone %s",
  async (zone) => {
    expect(isAdmittedSilently({ default_time_zone: zone })).toBe(await succeeds(`SET time_zone = '${zone}'`));
  },
);

const CLIENT_ADDRESS = "127.1.2.3";

test.each([
  ...["127.1.2.3", "127.1.%", "%.%.%.%", "127.1.2._", "127.1", "127.1.0.0", "127.001.2.3", "127.1.2.3:3306"],
  ...[
    "127.1.0.0/16",
    "127.1.2.2/31",
    "127.1.2.3/16",
    "127.1.2.3/32",
    "127.1.2.3/33",
    "127.1.%/16",
    "127.1/16",
  ],
  ...["127.1.0.0/255.255.0.0", "127.1.2.3/255.255.255.255", "127.1.0.0/0.0.255.255", "127.0.2.0/255.0.255.0"],
  ...["0.0.0.0", "0.0.0.0/0.0.0.0", "::ffff:127.1.2.3", "%.example.com"],
])("host %s gets advice unless its client can log in", async (host) => {
  await server.sql(`CREATE USER visitor@'${host}'`);
  const stream = connect({ host: server.host, port: server.port, localAddress: CLIENT_ADDRESS });
  const client = await createConnection({ user: "visitor", stream }).catch(() => undefined);
  client?.destroy();
  stream.destroy();
  await server.sql(`DROP USER visitor@'${host}'`);
  expect(warnUnmatchableHosts({ hosts: [host] }).length === 0).toBe(client !== undefined);
});
