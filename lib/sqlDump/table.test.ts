import { expect, test } from "vitest";
import { DEFAULT_ROW_SETTINGS, UTC } from "./rowSettings";
import { adaptToPrimaryZone, type DumpedTable } from "./table";

const ZONE = "America/New_York";

const buildTable = (...lines: readonly string[]): DumpedTable => ({
  definition: `CREATE TABLE \`t\` (\n  ${["`ts` timestamp NULL", ...lines].join(",\n  ")}\n)`,
  columns: [{ name: "ts", type: "timestamp", fullType: "timestamp", charset: undefined }],
});

test("an ordinary table is created and loaded in the primary's zone, with offsets on its timestamps", () => {
  const withDefaults = (offset: string): DumpedTable =>
    buildTable(
      `\`it's\` timestamp(1) NOT NULL DEFAULT '2026-11-01 06:30:00.5${offset}' COMMENT 'a'`,
      "`zero` timestamp NOT NULL DEFAULT '0000-00-00 00:00:00'",
      "`noted` timestamp NULL DEFAULT NULL COMMENT 'was DEFAULT ''2026-11-01'''",
      "`local` datetime DEFAULT '2026-11-01 06:30:00'",
    );
  expect(adaptToPrimaryZone(withDefaults(""), ZONE)).toMatchObject({
    definition: `SET time_zone='${ZONE}';\n${withDefaults(UTC).definition}`,
    columns: [{ needsOffset: true }],
    rowSettings: { ...DEFAULT_ROW_SETTINGS, timeZone: ZONE },
  });
});

test("rows whose expressions use the time zone keep the zone in which they were written", () => {
  const table = buildTable("`h` int GENERATED ALWAYS AS (hour(`ts`)) STORED");
  const { columns, rowSettings } = adaptToPrimaryZone({ ...table, rowSettings: DEFAULT_ROW_SETTINGS }, ZONE);
  expect([columns, rowSettings]).toEqual([table.columns, DEFAULT_ROW_SETTINGS]);
});

test("a table is unchanged for a primary in UTC", () => {
  expect(adaptToPrimaryZone(buildTable(), UTC)).toEqual(buildTable());
});
