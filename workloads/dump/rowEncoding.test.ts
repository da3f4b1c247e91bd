import { expect, test } from "vitest";
import { buildInsertSyntax, LOAD_DATA_SYNTAX, RowBatchBuilder, type RowPacket } from "./rowEncoding";
import { TableChecksum } from "../dump/tableChecksum";

type Row = readonly (string | null)[];

function encodeRow(row: Row): RowPacket {
  const fields = row.flatMap((value) => {
    if (value === null) return [Buffer.of(0xfb)];
    const { length } = value;
    const prefix =
      length < 251
        ? [length]
        : length < 65_536
          ? [0xfc, length, length >> 8]
          : [0xfd, length, length >> 8, length >> 16];
    return [Buffer.from(prefix), Buffer.from(value, "latin1")];
  });
  const buffer = Buffer.concat([Buffer.from("before"), ...fields, Buffer.from("after")]);
  return { buffer, offset: "before".length, end: buffer.length - "after".length };
}

function computeChecksum(rows: readonly Row[], skippedFields = 0): string {
  const checksum = new TableChecksum(skippedFields);
  for (const row of rows) checksum.add(encodeRow(row));
  return String(checksum);
}

test.each([0, 250, 251, 65_535, 65_536, 300_000])(
  "escapes a value of %i quotes and backslashes",
  (length) => {
    const value = "'\\".repeat(length).slice(length);
    const builder = new RowBatchBuilder(buildInsertSyntax("VALUES"), ["number", "bytes", "literal"]);
    builder.add(encodeRow([null, null, "NULL"]));
    builder.add(encodeRow(["-1", value, "'a'"]));
    expect(builder.take()?.bytes.toString()).toBe(
      `VALUES (NULL,NULL,NULL),(-1,_binary'${value.replace(/./g, "\\$&")}','a')`,
    );
    expect(builder.take()).toBeUndefined();
  },
);

test("distinguishes NULL, separators and their look-alikes for LOAD DATA", () => {
  const builder = new RowBatchBuilder(LOAD_DATA_SYNTAX, ["bytes", "bytes"]);
  builder.add(encodeRow([null, "\\N"]));
  builder.add(encodeRow(["", "a\tb\n"]));
  expect(builder.take()).toEqual({ bytes: Buffer.from("\\N\t\\\\N\n\ta\\\tb\\\n\n"), rows: 2 });
});

test("rejects a value that the server could not format, and a row with too few fields", () => {
  const builder = new RowBatchBuilder(buildInsertSyntax("VALUES"), ["number", "literal"]);
  expect(() => builder.add(encodeRow(["1", null]))).toThrow("max_allowed_packet");
  expect(() => builder.add(encodeRow(["1"]))).toThrow("incomplete row");
});

test("the checksum ignores the order of the rows and the skipped fields", () => {
  expect(
    computeChecksum(
      [
        ["x", "1"],
        [null, "2"],
      ],
      1,
    ),
  ).toBe(
    computeChecksum(
      [
        ["y", "2"],
        ["zz", "1"],
      ],
      1,
    ),
  );
});

test("the checksum differs for every change of one or two bits in a row", () => {
  const checksums: string[] = [];
  const bits = 8 * 22;
  for (let first = 0; first < bits; first += 1)
    for (let second = first; second < bits; second += 1) {
      const value = Buffer.alloc(bits / 8);
      for (const bit of [first, second]) value[bit >> 3] = value.readUInt8(bit >> 3) | (1 << (bit % 8));
      checksums.push(computeChecksum([[value.toString("latin1")]]));
    }
  expect(new Set(checksums).size).toBe(checksums.length);
});

test.each<[string, Row[], Row[]]>([
  ["NULL and an empty string", [[null]], [[""]]],
  ["a byte that moves to the next field", [["ab", "c"]], [["a", "bc"]]],
  [
    "values that two rows exchange",
    [
      ["1", "a"],
      ["2", "b"],
    ],
    [
      ["1", "b"],
      ["2", "a"],
    ],
  ],
  ["different pairs of identical rows", [["1"], ["1"]], [["2"], ["2"]]],
])("the checksum distinguishes %s", (_, one, other) => {
  expect(computeChecksum(one)).not.toBe(computeChecksum(other));
});
