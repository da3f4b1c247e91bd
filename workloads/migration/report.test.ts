/** Tests the parts of the preflight report that need no server. */
import { describe, expect, test } from "vitest";
import type { AcceptedDifference } from "../../api/kinds/dataDifferences";
import { BEHAVIOUR_VARIABLE_DEFAULTS } from "../../api/mysql/behaviourVariables";
import { formatMigrationReportLine, parseMigrationReportLine } from "../../api/wire/migrationReport";
import { disableUnsafeEvents } from "./events";
import { describeProgramRisks } from "./programWarnings";
import { buildMigrationReport, describeSchemaScope, summariseMigrationReport } from "./report";
import { fixSchema } from "./schemaFixes";
import { compareSettings, type SourceSettings } from "./settings";
import { listDefinitionWords } from "./trial/definitionWords";
import { formatRejection } from "./trial/describeFailure";
import { findChangedValueOptions } from "./valueOptions";
import { compareVariables } from "./variables";

describe("time zone and sql_mode", () => {
  const sampleTimes = ["2027-01-15", "2027-07-15"].map((day) => Date.parse(day) / 1_000);
  const UTC: SourceSettings = {
    sqlMode: "",
    timeZone: "SYSTEM",
    sampleTimes,
    zoneOffsets: [0, 0],
    systemOffsets: [0, 0],
  };
  const zoneOffsets = [3_600, 7_200];

  test.each<[string, Partial<SourceSettings>, Parameters<typeof compareSettings>[1], object]>([
    ["accepts UTC on both sides", {}, {}, {}],
    ["accepts another name for the same offsets", { zoneOffsets }, { timeZone: "europe/oslo" }, {}],
    [
      "recommends the source's named zone",
      { zoneOffsets, timeZone: "Europe/Rome" },
      {},
      { default_time_zone: "Europe/Rome" },
    ],
    [
      "notices that a fixed offset lacks summer time",
      { zoneOffsets, timeZone: "Europe/Rome" },
      { timeZone: "+01:00" },
      { default_time_zone: "Europe/Rome" },
    ],
    ["recommends a fixed offset", { zoneOffsets: [-12_600, -12_600] }, {}, { default_time_zone: "-03:30" }],
    [
      "omits modes that the cluster cannot have",
      { sqlMode: "STRICT_TRANS_TABLES,NO_AUTO_CREATE_USER,NO_ENGINE_SUBSTITUTION" },
      {},
      { sql_mode: "STRICT_TRANS_TABLES" },
    ],
    [
      "expands a combined mode",
      { sqlMode: "REAL_AS_FLOAT,PIPES_AS_CONCAT,ANSI_QUOTES,IGNORE_SPACE,ONLY_FULL_GROUP_BY,ANSI" },
      { sqlMode: "ansi" },
      {},
    ],
  ])("%s", (_, source, cluster, config) => {
    expect(compareSettings({ ...UTC, ...source }, { sqlMode: "", ...cluster }).config).toEqual(config);
  });

  test("a MariaDB mode that changes values is a difference", () => {
    expect(compareSettings({ ...UTC, sqlMode: "EMPTY_STRING_IS_NULL" }, { sqlMode: "" }).differences).toEqual(
      [{ kind: "options", message: expect.stringContaining("EMPTY_STRING_IS_NULL") as string }],
    );
  });
});

describe("variables", () => {
  const MYSQL_8 = {
    default_collation_for_utf8mb4: "utf8mb4_0900_ai_ci",
    information_schema_stats_expiry: "86400",
  };
  const compare = (source: Record<string, string>, options = {}) =>
    compareVariables({ ...MYSQL_8, ...source }, { series: "9.7", options });

  test("every variable that differs is reported", () => {
    const names = Object.keys(BEHAVIOUR_VARIABLE_DEFAULTS);
    const getFindings = (name: string): string => {
      const { notes, differences } = compare({ [name]: "7777777777" });
      return JSON.stringify([notes, differences]);
    };
    expect(names.filter((name) => !getFindings(name).includes(name))).toEqual([]);
    expect(compare(BEHAVIOUR_VARIABLE_DEFAULTS)).toEqual({ notes: [], config: {}, differences: [] });
  });

  test.each<[Record<string, string>, object, object]>([
    [{ max_allowed_packet: "4194304" }, {}, {}],
    [{ local_infile: "ON" }, { local_infile: "<secret>" }, {}],
    [
      { group_concat_max_len: "1048576", local_infile: "ON" },
      { group_concat_max_len: "1M", local_infile: "1" },
      {},
    ],
    [{ wait_timeout: "28800" }, { wait_timeout: "60" }, { wait_timeout: "28800" }],
    [
      { character_set_server: "utf8", collation_server: "utf8_general_ci" },
      { character_set_server: "utf8" },
      {},
    ],
    [{ max_statement_time: "1.500000" }, {}, { max_execution_time: "1500" }],
    [{ event_scheduler: "DISABLED" }, {}, { event_scheduler: "OFF" }],
  ])("for the source %j and the options %j, recommends %j", (source, options, config) =>
    expect(compare(source, options).config).toEqual(config),
  );

  test.each([
    ["init_connect", 1],
    ["innodb_ft_server_stopword_table", 1],
    ["default_regex_flags", 1],
    ["mandatory_roles", 0],
  ])("%s, which spec.config cannot simply copy, gives %i differences", (name, count) =>
    expect(compare({ [name]: "x" }).differences).toHaveLength(count),
  );

  test("the statements in init_connect do not appear in the report", () => {
    expect(JSON.stringify(compare({ init_connect: "SET @key = 'hunter2'" }))).not.toContain("hunter2");
  });
});

const buildProgram = (kind: "EVENT" | "PROCEDURE", text: string) =>
  ({ kind, db: "d", name: "p", sessionSettings: [], definition: Buffer.from(text) }) as const;

test.each([
  ["EVERY 1 DAY ON COMPLETION NOT PRESERVE", true, "DISABLE"],
  ["EVERY 1 DAY ON COMPLETION PRESERVE", false, "ENABLE"],
  ["AT '2037-01-01' ON COMPLETION NOT PRESERVE", false, "ENABLE"],
  ["AT '2037-01-01' ON COMPLETION PRESERVE", false, "DISABLE"],
])("an enabled event with %s (new scheduler: %s) is copied with %s", (schedule, enablesScheduler, status) => {
  const define = (word: string): string =>
    `CREATE EVENT \`PRESERVE ENABLE\` ON SCHEDULE ${schedule} ${word} DO DO 'ü'`;
  const { programs, notes } = disableUnsafeEvents([buildProgram("EVENT", define("ENABLE"))], {
    enablesScheduler,
  });
  expect(String(programs[0]?.definition)).toBe(define(status));
  expect(notes).toHaveLength(Number(status === "DISABLE"));
});

test.each([
  ["BEGIN SET x = sha1(1); END", "9.7", /calls MD5/],
  ["BEGIN SET x = sha1(1); END", "8.4", /^$/],
  ["BEGIN SET @@GLOBAL.x := 1; END", "8.4", /sets a global/],
  ["BEGIN SELECT 1 INTO OUTFILE 'a'; END", "8.4", /uses files/],
  ["BEGIN SELECT * FROM `mysql`.user; END", "8.4", /refers to the database mysql/],
  ["BEGIN SET global = @@GLOBAL.x; SELECT 'MD5(', d.md5(1), mysql FROM t; END", "9.7", /^$/],
])("the warning about %j on MySQL %s matches %s", (text, series, warning) => {
  const schema = { programs: [buildProgram("PROCEDURE", text)], omittedDatabases: ["mysql"] };
  expect(describeProgramRisks(schema, series).join()).toMatch(warning);
});

describe("automatic fixes", () => {
  const fix = (...tables: (readonly [db: string, name: string, text: string])[]): string[] =>
    fixSchema(
      {
        tables: tables.map(([db, name, text]) => ({ db, name, definition: Buffer.from(text), columns: [] })),
        programs: [],
      },
      { owner: "app", isLegacySource: true, systemTimeZone: "SYSTEM" },
    ).objects.map(({ definition }) => definition.toString());
  const check = (name: string): string => `  CONSTRAINT \`${name}\` CHECK (1)`;

  test("renames only CHECK constraints that clash within a database, to names that are free", () => {
    expect(
      fix(["a", "ä", check("c")], ["a", "t", check("C")], ["a", "u", check("t_c")], ["b", "t", check("c")]),
    ).toEqual(["ä_c", "t_C_2", "t_c", "c"].map(check));
  });

  test("keeps new constraint names within 64 characters", () => {
    const long = "x".repeat(64);
    const both = `${check("c")}\n${check("d")}`;
    expect(fix(["a", long, both], ["a", "t", both])[0]).toBe(
      `${check(long)}\n${check(`${long.slice(2)}_2`)}`,
    );
  });

  test("removes storage options, but not the same text in a comment", () => {
    const text = ") ENGINE=InnoDB PAGE_CHECKSUM=1 COMMENT='it''s PAGE_CHECKSUM=1' `PAGE_COMPRESSED`='ON'";
    expect(fix(["a", "t", text])).toEqual([") ENGINE=InnoDB COMMENT='it''s PAGE_CHECKSUM=1'"]);
  });
});

test.each([
  ["SELECT encode (a), 'x(', `y`(1), db.z(1) -- w(\n/* v( */", true, ["ENCODE"]],
  ["INSERT INTO area(x) SELECT area(g)", true, ["AREA"]],
  ["SELECT 'a\\', x(p), ''", false, ["X"]],
])("finds the function calls in %j", (sql, backslashEscapes, calls) => {
  expect(
    listDefinitionWords(sql, { backslashEscapes }).flatMap(({ word, isCall }) => (isCall ? [word] : [])),
  ).toEqual(calls);
});

test("a syntax error does not reveal the strings in a definition", () => {
  const message = "You have an error in your SQL syntax; check the manual near 'BY 'hunter2'; END' at line 3";
  expect(formatRejection({ errno: 1064, message })).toBe('error 1064: syntax error at line 3 near "BY"');
});

test("a long report is complete in the log, and its summary fits into a termination message", () => {
  const blockers = Array.from({ length: 500 }, (_, at) => `The table "注文${at}"\nis rejected.`);
  const report = buildMigrationReport({ source: "db:3306", target: "9.7" }, [{ blockers, notes: [] }]);
  expect(parseMigrationReportLine(`2027-01-01T00:00:00Z ${formatMigrationReportLine(report)}`)).toEqual(
    report,
  );
  const error = summariseMigrationReport(report);
  expect(error).toMatch(/^found 500 problems .+ kubectl porpoise preflight/s);
  expect(Buffer.byteLength(JSON.stringify({ error }))).toBeLessThan(3_000);
});

describe("options that differ from the source's", () => {
  const buildReport = (differing: Record<string, string>, accepted?: readonly AcceptedDifference[]) =>
    buildMigrationReport(
      { source: "db:3306", target: "9.7" },
      [{ blockers: [], notes: [], differences: findChangedValueOptions(differing, {}) }],
      accepted,
    );

  test.each([
    ["default_time_zone", "Europe/Berlin"],
    ["group_concat_max_len", "1048576"],
    ["innodb_rollback_on_timeout", "ON"],
    ["sql_mode", "PIPES_AS_CONCAT"],
  ])("%s: %s stops the copy unless it is accepted", (name, value) => {
    const remedy = `Set ${name}: "${value}" in spec.config.`;
    expect(buildReport({ [name]: value }, ["collations"])).toMatchObject({
      problems: [expect.stringContaining(`${remedy} To accept this, add options to spec.acceptDifferences.`)],
      warnings: [],
    });
    for (const accepted of ["options", "all"] as const)
      expect(buildReport({ [name]: value }, [accepted])).toMatchObject({
        problems: [],
        warnings: [expect.stringContaining(remedy)],
      });
  });

  test("do not stop the copy if they can only make a statement fail", () => {
    expect(buildReport({ sql_mode: "STRICT_ALL_TABLES", wait_timeout: "60" }).problems).toEqual([]);
  });
});

test("a column whose definition may have lost an emoji stops the migration until that is accepted", () => {
  const schema = { tables: [{ uncertainColumns: ["`app`.`t`.`mood`"] }], programs: [] };
  const findings = [describeSchemaScope(schema, { series: "9.7" })];
  const servers = { source: "5.7.29", target: "9.7.4" };
  expect(buildMigrationReport(servers, findings).problems).toEqual([
    expect.stringMatching(/`mood` contains a question mark.* add definitions to spec.acceptDifferences/),
  ]);
  expect(buildMigrationReport(servers, findings, ["definitions"]).problems).toEqual([]);
});
