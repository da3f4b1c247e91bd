import { expect, test } from "vitest";
import { isExcludedObject, type ExcludableObject } from "./migrationExclusions";

const exclude = { tables: ["shop.log"], routines: ["shop.Tidy"] };

test.each<[string, ExcludableObject, string, boolean]>([
  ["excludes a listed table", { kind: "TABLE", db: "shop", name: "log" }, "0", true],
  [
    "keeps a procedure with a listed table's name",
    { kind: "PROCEDURE", db: "shop", name: "log" },
    "0",
    false,
  ],
  ["keeps a table in another letter case", { kind: "TABLE", db: "shop", name: "Log" }, "0", false],
  ["ignores case with lower_case_table_names", { kind: "TABLE", db: "SHOP", name: "Log" }, "1", true],
  ["ignores the case of a routine's name", { kind: "FUNCTION", db: "shop", name: "TIDY" }, "0", true],
  ["respects the case of a routine's database", { kind: "FUNCTION", db: "Shop", name: "Tidy" }, "0", false],
  ["excludes a listed table's trigger", { kind: "TRIGGER", db: "shop", name: "t", table: "log" }, "0", true],
])("%s", (_, object, lowerCaseTableNames, expected) => {
  expect(isExcludedObject(object, { exclude, lowerCaseTableNames })).toBe(expected);
});
