import { expect, test } from "vitest";
import { isFailoverError } from "./primary";

test.each([
  ["Duplicate entry '2013' for key 'PRIMARY'", { errno: 1062 }, false],
  ["ERROR 1062 (23000) at line 1290: Duplicate entry 'ERROR 2013 Connection lost'", {}, false],
  ["ERROR 2013 (HY000) at line 7: Lost connection to MySQL server during query", {}, true],
  ["The MySQL server is running with the --super-read-only option", { errno: 1290 }, true],
  ["Can't add new command when connection is in closed state", {}, true],
  ["read ECONNRESET", { code: "ECONNRESET", errno: -104 }, true],
  ["cannot rename the table", { cause: Object.assign(new Error("shutdown"), { errno: 1053 }) }, true],
])("isFailoverError for %s with %j is %s", (message, properties, expected) => {
  expect(isFailoverError(Object.assign(new Error(message), properties))).toBe(expected);
});
