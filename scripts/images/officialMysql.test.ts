import { expect, test } from "vitest";
import { replaceStringInBinary } from "./officialMysql";

test("replaces a path in a binary with a shorter one without changing the binary's size", () => {
  const program = Buffer.from("\x7fELF\0/usr/lib/mysql/plugin\0next\0/usr/lib/mysql/plugin/x\0");
  const changed = replaceStringInBinary(program, "/usr/lib/mysql/plugin", "/lib64/mysql/plugin");
  expect(changed.toString()).toBe("\x7fELF\0/lib64/mysql/plugin\0\0\0next\0/usr/lib/mysql/plugin/x\0");
  expect(() => replaceStringInBinary(changed, "/usr/lib/mysql/plugin", "/x")).toThrow("does not contain");
  expect(() => replaceStringInBinary(program, "/x", "/longer")).toThrow("is longer than");
});
