import { buffer } from "node:stream/consumers";
import { expect, test } from "vitest";
import { analyseExpressions } from "../../lib/sqlDump/expressions";
import {
  buildRowSettingsStatement,
  DEFAULT_ROW_SETTINGS,
  deriveRowSettings,
} from "../../lib/sqlDump/rowSettings";
import { splitIntoChunks } from "../../test/kit/streams";
import { TableRewriter } from "./rewriteTables";

const TOKYO = deriveRowSettings("Asia/Tokyo", "STRICT_ALL_TABLES");
const DAY = "`day` date GENERATED ALWAYS AS (cast(`ts` as date))";

const define = (...lines: readonly string[]): string =>
  `CREATE TABLE \`t\` (\n  ${["`n` text", "`ts` timestamp NULL", ...lines].join(",\n  ")}\n) ENGINE=InnoDB;\n`;

const buildDump = (rows: string, before = "", after = ""): string =>
  `USE \`shop\`;\n${define(`${DAY} STORED`)}\n${before}LOCK TABLES \`t\` WRITE;\n/*!40000 ALTER TABLE \`t\` DISABLE KEYS */;\n` +
  `INSERT INTO \`t\` (\`n\`,\`ts\`) VALUES ${rows}\n;\n/*!40000 ALTER TABLE \`t\` ENABLE KEYS */;\nUNLOCK TABLES;${after}\n`;

const rewrite = async (rewriter: TableRewriter, dump: string): Promise<string> =>
  String(await buffer(rewriter.rewrite(splitIntoChunks(Buffer.from(dump), 7))));

test.each([
  ["a stored column", true, [`${DAY} STORED`]],
  ["an indexed virtual column", true, [`${DAY} VIRTUAL`, "KEY `k` (`n`(3),`day`)"]],
  ["a functional index", true, ["KEY `k` (`n`(3),(hour(`ts`)))"]],
  ["a check", true, ["CONSTRAINT `c` CHECK ((hour(`TS`) > 8))"]],
  ["FROM_UNIXTIME", true, ["`at` datetime GENERATED ALWAYS AS (from_unixtime(`n`)) STORED"]],
  ["a generated TIMESTAMP", true, ["`at` timestamp GENERATED ALWAYS AS (`n`) STORED NULL"]],
  ["a virtual column without an index", false, [`${DAY} VIRTUAL COMMENT ') STORED'`]],
  ["an ordinary index", false, ["UNIQUE KEY `k` (`n`(3),`ts`)"]],
  [
    "a check that is not enforced",
    false,
    ["CONSTRAINT `c` CHECK ((hour(`ts`) > 8)) /*!80016 NOT ENFORCED */"],
  ],
  ["a name inside a string", false, ["CONSTRAINT `c` CHECK ((`n` <> _utf8mb4'\\'`ts`'))"]],
])("whether %s makes a load depend on the time zone: %s", (_, expected, lines) => {
  expect(analyseExpressions(define(...lines)).usesTimeZone).toBe(expected);
});

test("a released dump gets the assumed time zone, and an offset on each TIMESTAMP other than zero", async () => {
  const buildRows = (offset: string): string =>
    `('2026-03-01 05:00:00','2026-03-01 05:00:00${offset}')\n,('\\',(\\\\',NULL)\n,('','0000-00-00 00:00:00')\n` +
    `,(JSON_REPLACE('[1]','$[0]',TIMESTAMP'2026-03-01 05:00:00'),'2026-03-01 05:00:00.5${offset}')`;
  expect(await rewrite(new TableRewriter({ assumedSettings: TOKYO }), buildDump(buildRows("")))).toBe(
    buildDump(
      buildRows("+00:00"),
      `${buildRowSettingsStatement(TOKYO)}; `,
      ` ${buildRowSettingsStatement(DEFAULT_ROW_SETTINGS)};`,
    ),
  );
});

test("a dump that names its own settings is loaded unchanged", async () => {
  const dump = buildDump(
    "('',NULL)",
    `${buildRowSettingsStatement(TOKYO)};\n`,
    `\n${buildRowSettingsStatement(DEFAULT_ROW_SETTINGS)};`,
  );
  const rewriter = new TableRewriter({});
  expect(await rewrite(rewriter, dump)).toBe(dump);
  expect(rewriter.tables).toMatchObject([{ database: "shop", name: "t", settings: TOKYO }]);
});

test("the body of a stored program is never rewritten", async () => {
  const dump = `DELIMITER ;;\n${buildDump("('','2026-03-01 05:00:00')")}DELIMITER ;\n`;
  expect(await rewrite(new TableRewriter({ assumedSettings: TOKYO, isRelaxed: () => true }), dump)).toBe(
    dump,
  );
});

test("a relaxed load keeps the constraints that do not depend on the session", async () => {
  const kept = [`${DAY} STORED`, "UNIQUE KEY `a` (`ts`)", "CONSTRAINT `b` CHECK ((`n` > 0))"];
  const check = "CONSTRAINT `c` CHECK ((`day` > 0))";
  expect(
    await rewrite(
      new TableRewriter({ isRelaxed: () => true }),
      define(...kept, "PRIMARY KEY (`day`)", "UNIQUE KEY `d` (`day`)", check),
    ),
  ).toBe(define(...kept, "KEY `porpoise_primary` (`day`)", "KEY `d` (`day`)", `${check} NOT ENFORCED`));
});
