import { expect, test } from "vitest";
import {
  quoteAccountText,
  quoteDumpString,
  quoteQualifiedName,
  quoteStandardString,
  quoteString,
  quoteStringList,
} from "./quote";

const SPECIAL = "\0\b\t\n\r\x1a\"'\\%_é";

test.each([
  ["a qualified name", quoteQualifiedName("a.b", "c`d"), "`a.b`.`c``d`"],
  ["a string", quoteString(SPECIAL), "'\\0\\b\\t\\n\\r\\Z\\\"\\'\\\\%_é'"],
  ["a string in a dump", quoteDumpString(SPECIAL), "'\\0\b\t\\n\\r\\Z\"\\'\\\\%_é'"],
  ["a standard SQL string", quoteStandardString("it's \\"), "'it''s \\'"],
  ["a list", quoteStringList(["a", ""]), "'a', ''"],
  ["an account whose user name contains an @", quoteAccountText("o'b@corp@%"), "'o\\'b@corp'@'%'"],
])("quotes %s", (_, actual, expected) => expect(actual).toBe(expected));
