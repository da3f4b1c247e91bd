/** Tests that supported SQL file formats decode to the same statements and that others are rejected. */
import { Readable } from "node:stream";
import { text, buffer } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import { describe, expect, test } from "vitest";
import { splitIntoChunks } from "../../test/kit/streams";
import { parseMysqlClientError } from "./client";
import { explainSqlError } from "./sqlErrorHints";
import { decodeSqlFile } from "./sqlText";

const SQL = "-- größe\nDELIMITER $$\nSELECT 'zwölf\n';\n$$\nSELECT 1";

/** Decodes a file that arrives in chunks of the given size. */
const read = async (file: Buffer, chunk = 7) =>
  String(await buffer(decodeSqlFile(splitIntoChunks(file, chunk))));

const utf16 = (text: string, isBig = false): Buffer => {
  const little = Buffer.from(text, "utf16le");
  return isBig ? little.swap16() : little;
};
const windows = SQL.replaceAll("\n", "\r\n");

describe("SQL file decoding", () => {
  test.each<[string, Buffer]>([
    ["plain UTF-8", Buffer.from(SQL)],
    ["a byte-order mark", Buffer.from(`\ufeff${SQL}`)],
    ["Windows line endings", Buffer.from(windows)],
    ["classic Mac OS line endings", Buffer.from(SQL.replaceAll("\n", "\r"))],
    ["UTF-16 from PowerShell", utf16(`\ufeff${windows}`)],
    ["big-endian UTF-16", utf16(`\ufeff${SQL}`, true)],
    ["gzip", gzipSync(SQL)],
    ["gzip-compressed UTF-16", gzipSync(utf16(`\ufeff${windows}`))],
  ])("decodes %s", async (_, file) => {
    for (const chunk of [1, 2, 7, 1_000]) expect(await read(file, chunk)).toBe(SQL);
  });

  test("leaves 8-bit text in another character set unchanged", async () => {
    const file = Buffer.from("SET NAMES latin1;\nSELECT 'zw\xf6lf'", "latin1");
    expect(await buffer(decodeSqlFile(Readable.from([file])))).toEqual(file);
  });

  test("decodes an empty file to no statements", async () => expect(await read(Buffer.alloc(0))).toBe(""));
});

test.each<[string, Buffer, RegExp]>([
  [
    "xz",
    Buffer.from("fd377a585a000004", "hex"),
    /^the file is compressed with xz, which is not supported\. Provide SQL text/,
  ],
  ["ZIP", Buffer.from("504b0304140000", "hex"), /^the file is a ZIP archive/],
  ["a binary log", Buffer.from("fe62696e00", "hex"), /^the file is a MySQL binary log/],
  [
    "truncated gzip",
    gzipSync(SQL).subarray(0, 30),
    /^the gzip file is corrupt or truncated .* Create it again$/,
  ],
  [
    "UTF-16 without a byte order mark",
    utf16(SQL),
    /^the file is neither UTF-8 nor UTF-16 with a byte order mark/,
  ],
  ["big-endian UTF-16 without a byte order mark", utf16(SQL, true), /Save it as UTF-8$/],
  ["truncated UTF-16", utf16(`\ufeff${SQL}`).subarray(0, 41), /^the UTF-16 file is corrupt or truncated/],
])("rejects %s as an SQL file", async (_, file, expectedMessage) => {
  await expect(read(file, 1_000)).rejects.toThrow(expectedMessage);
});

test("keeps Windows line endings on request, but still converts classic Mac OS ones", async () => {
  for (const [file, expected] of [
    [windows, windows],
    [SQL.replaceAll("\n", "\r"), SQL],
  ] as const) {
    const source = splitIntoChunks(Buffer.from(file), 1);
    expect(await text(decodeSqlFile(source, { keepsCrlf: true }))).toBe(expected);
  }
});

describe("SQL error messages", () => {
  test("parses the error and line number from the mysql client's output", () => {
    const complaints =
      "mysql: [Warning] Whatever.\nERROR 1146 (42S02) at line 3: Table 'shop.t' doesn't exist";
    expect(parseMysqlClientError(complaints, 1)).toMatchObject({
      line: 3,
      message: "ERROR 1146 (42S02): Table 'shop.t' doesn't exist",
    });
    expect(parseMysqlClientError("ERROR 2002 (HY000): Can't connect", 1)).toMatchObject({ line: undefined });
    expect(parseMysqlClientError("", null).message).toBe("the mysql client exited with code null");
  });

  test("adds a remedy to errors whose cause is not obvious", () => {
    const latin = "ERROR 1366 (HY000): Incorrect string value: '\\xF6\\xDFe' for column 'name' at row 1";
    expect(explainSqlError(latin, { isSecret: false })).toMatch(
      /at row 1\. The file is not in UTF-8: convert it/,
    );
    const hidden = "ERROR 1064 (42000): You have an error near '\u00a0(a INT)' at line 1";
    expect(explainSqlError(hidden, { isSecret: true })).toMatch(
      /near '…' at line 1\. The statement contains a non-breaking space/,
    );
    const message =
      "ERROR 1227 (42000): Access denied; you need (at least one of) the SUPER or ALLOW_NONEXISTENT_DEFINER privilege(s) for this operation";
    expect(explainSqlError(message, { isSecret: false })).toMatch(
      /operation\. Create the DEFINER account before it is used/,
    );
  });

  test("redacts quoted text for SQL from a Secret", () => {
    const message = "ERROR 1064 (42000): You have an error near 'IDENTIFED BY 'pass'word'' at line 1";
    expect(explainSqlError(message, { isSecret: true })).not.toMatch(/pass|word|IDENT/);
    expect(explainSqlError("ERROR 1062 (23000): Duplicate entry 'ann' for key 'a'", { isSecret: true })).toBe(
      "ERROR 1062 (23000): Duplicate entry '…' for key '…'",
    );
  });
});
