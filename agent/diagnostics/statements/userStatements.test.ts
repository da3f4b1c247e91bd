import { expect, test } from "vitest";
import { isUserStatement } from "./userStatements";

test.each([
  ["app", "COMMIT", true],
  [undefined, "SELECT * FROM `app` . `orders`", true],
  [undefined, "INSERT INTO `my_schema` . `t` SELECT * FROM `mysql` . `user`", true],
  [undefined, "SELECT `o` . `id` , `o` . `note` ,", true],
  [undefined, "DO `SLEEP` (?)", false],
  [undefined, "SELECT @@GLOBAL . `gtid_executed`", false],
  [undefined, "GRANT ALL ON `app` . * TO ? @?", false],
  ["mysql", "SELECT `t` . `name` FROM `performance_schema` . `threads` `t`", false],
])("in database %s, %s is a user's statement: %s", (database, text, expected) => {
  expect(isUserStatement(database, text)).toBe(expected);
});
