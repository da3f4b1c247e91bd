/** Generates seeded tables of every column type with minimum, maximum and unusual values. */
import { escape, type SqlValue } from "mysql2";
import { TESTED_SERIES_FEATURES } from "../process/mysqlPackage";
import type { RandomNumberSource } from "../random";

/** A column type and a generator of values that MySQL accepts for it outside strict mode. */
interface ColumnGenerator {
  readonly type: string;
  value(random: RandomNumberSource): unknown;
}

const ROWS = 40;
const randomInteger = (random: RandomNumberSource, below: number): number => Math.floor(random() * below);

function pick<T>(random: RandomNumberSource, among: readonly T[]): T {
  const found = among[randomInteger(random, among.length)];
  if (found === undefined) throw new Error("nothing to choose from");
  return found;
}

const randomBytes = (random: RandomNumberSource, maxLength: number): Buffer =>
  Buffer.from(Array.from({ length: randomInteger(random, maxLength + 1) }, () => randomInteger(random, 256)));

/** Returns a boundary value, or a finite number with a random bit pattern. */
function randomFloat(random: RandomNumberSource, size: 4 | 8): string {
  const found = pick(random, BOUNDARY_FLOATS[size]);
  if (random() < 0.5) return found;
  const bits = Buffer.from(Array.from({ length: size }, () => randomInteger(random, 256)));
  const value = size === 4 ? bits.readFloatBE() : bits.readDoubleBE();
  return Number.isFinite(value) ? String(value) : found;
}
const BOUNDARY_FLOATS = {
  4: [
    "-0",
    "0",
    "16777216",
    "123456.789",
    "3.4028234663852886e38",
    "-3.4028234663852886e38",
    "1.401298464324817e-45",
    "1.1754943508222875e-38",
    "0.1",
  ],
  8: [
    "-0",
    "0",
    "9007199254740993",
    "1.7976931348623157e308",
    "-1.7976931348623157e308",
    "5e-324",
    "2.2250738585072014e-308",
    "0.1",
    "1e22",
    "1e23",
  ],
} as const;

const digits = (random: RandomNumberSource, count: number): string =>
  Array.from({ length: count }, () => randomInteger(random, 10)).join("");
const integer =
  (bits: number): ColumnGenerator["value"] =>
  (random) =>
    pick(random, [
      "0",
      "1",
      "-1",
      String(2n ** BigInt(bits) - 1n),
      String(2n ** BigInt(bits - 1) - 1n),
      String(-(2n ** BigInt(bits - 1))),
    ]);
const decimal =
  (before: number, scale: number): ColumnGenerator["value"] =>
  (random) =>
    `${pick(random, ["", "-"])}${pick(random, ["0", "9".repeat(before), digits(random, before)])}.${pick(random, ["0", "9".repeat(scale), digits(random, scale)])}`;

const DATES = [
  "0000-00-00",
  "1000-01-01",
  "9999-12-31",
  "2020-00-31",
  "2023-02-31",
  "2024-02-29",
  "0001-01-01",
];
const TIMES = ["00:00:00", "23:59:59.999999", "12:34:56.789", "02:30:00.000001"];
const randomDateTime = (random: RandomNumberSource): string =>
  `${pick(random, DATES)} ${pick(random, TIMES)}`;

const NUMERIC_COLUMNS: readonly ColumnGenerator[] = [
  ...Object.entries({ tinyint: 8, smallint: 16, mediumint: 24, int: 32, bigint: 64 }).flatMap(
    ([type, bits]) =>
      ["", " unsigned", " unsigned zerofill"].map((attributes) => ({
        type: `${type}${attributes}`,
        value: integer(bits),
      })),
  ),
  ...(
    [
      [65, 30],
      [65, 0],
      [10, 2],
      [30, 30],
      [1, 0],
    ] as const
  ).map(([all, scale]) => ({ type: `decimal(${all},${scale})`, value: decimal(all - scale, scale) })),
  ...["float", "float unsigned", "float(7,4)", "float(20,3)"].map((type) => ({
    type,
    value: (random: RandomNumberSource) => randomFloat(random, 4),
  })),
  ...["double", "double unsigned", "double(20,5)", "double(255,30)"].map((type) => ({
    type,
    value: (random: RandomNumberSource) => randomFloat(random, 8),
  })),
  ...[1, 5, 8, 39, 64].map((length) => ({
    type: `bit(${length})`,
    value: (random: RandomNumberSource) =>
      pick(random, [Buffer.alloc(8, 0xff), Buffer.alloc(8), Buffer.from("27"), Buffer.from("5c0a", "hex")]),
  })),
  { type: "bool", value: (random) => randomInteger(random, 2) },
  { type: "year", value: (random) => pick(random, [0, 1901, 2155, 1999]) },
];

const TEMPORAL_COLUMNS: readonly ColumnGenerator[] = [
  { type: "date", value: (random) => pick(random, DATES) },
  ...[0, 3, 6].flatMap((length): ColumnGenerator[] => [
    { type: `datetime(${length})`, value: randomDateTime },
    {
      type: `time(${length})`,
      value: (random) =>
        pick(random, ["-838:59:59", "838:59:59", "-00:00:00.000001", "00:00:00", "12:00:00.5"]),
    },
    {
      type: `timestamp(${length}) null`,
      value: (random) =>
        pick(random, [
          "1970-01-01 00:00:01",
          "2038-01-19 03:14:07",
          "0000-00-00 00:00:00",
          "2023-10-29 02:30:00.123456",
          "2023-03-26 01:59:59",
        ]),
    },
  ]),
];

const TEXTS = [
  "",
  " ",
  'it\'s \\ "so" `x`',
  "a\nb\r\nc\td\0e\x1a",
  "Zürich, 東京, 🦬",
  "NULL",
  "\n;\n",
  "\nNULL\n",
  ",(1)\n,(2)",
  "DELIMITER ;;\nUSE `x`;\n",
];
const text = (random: RandomNumberSource): unknown =>
  random() < 0.5 ? pick(random, TEXTS) : randomBytes(random, 12);
const BINARY_COLUMNS: readonly ColumnGenerator[] = [
  ...["binary(3)", "varbinary(60)", "tinyblob", "blob", "mediumblob", "longblob"].map((type) => ({
    type,
    value: (random: RandomNumberSource) =>
      random() < 0.5 ? Buffer.from(pick(random, TEXTS)) : randomBytes(random, 60),
  })),
];
const ENUM_AND_SET_COLUMNS: readonly ColumnGenerator[] = [
  ["'a','b'", ""],
  ["'','a','?'", ""],
  ["'?','🐬','🐳','it''s','a\\\\b','\\n'", ""],
  ["'é','ü','€'", " character set latin1"],
  ["'東','京'", " character set cp932"],
  ["'东','京'", " character set gbk"],
  ["'🐬','b'", " character set utf16"],
].flatMap(([members = "", attributes = ""]) => [
  { type: `enum(${members})${attributes}`, value: (random) => randomInteger(random, 8) },
  { type: `set(${members})${attributes}`, value: (random) => randomInteger(random, 8) },
]);

const SPATIAL_COLUMNS: readonly ColumnGenerator[] = Object.entries({
  point: ["POINT(1e-300 -0)", "POINT(1.7976931348623157e308 5e-324)"],
  linestring: ["LINESTRING(0 0,1 0.1)"],
  polygon: ["POLYGON((0 0,1 0,1 1,0 0))"],
  multipoint: ["MULTIPOINT((1 1),(2 2))"],
  multilinestring: ["MULTILINESTRING((0 0,1 1),(2 2,3 3))"],
  multipolygon: ["MULTIPOLYGON(((0 0,1 0,1 1,0 0)))"],
  geometrycollection: ["GEOMETRYCOLLECTION EMPTY", "GEOMETRYCOLLECTION(POINT(1 2))"],
  geometry: ["POINT(82 39)", "POINT(10 13)"],
}).map(([type, all]) => ({
  type,
  value: (random) => ({
    toSqlString: () =>
      `ST_GeomFromText('${pick(random, all)}', ${type === "geometry" ? pick(random, [0, 4326]) : 0})`,
  }),
}));

const vector: ColumnGenerator = {
  type: "vector(3)",
  value: (random) =>
    Buffer.from(new Float32Array([randomFloat(random, 4), randomFloat(random, 4), "-0"].map(Number)).buffer),
};

const JSON_LEAVES = [
  "1.50",
  "CAST('5' AS DECIMAL(10,0))",
  "-0.000000000000000000000000000001",
  "12345678901234567890.123456789012345678901234567890",
  "-0e0",
  "1e0",
  "0.1e0",
  "1.7976931348623157e308",
  "5e-324",
  "18446744073709551615",
  "-9223372036854775808",
  "NULL",
  "TRUE",
  "''",
  "'a\\nb\\\\\"🦬'",
  "'1.50'",
  "DATE'2020-02-29'",
  `TIME'-${TESTED_SERIES_FEATURES.jsonHoursMax ?? 837}:59:59.000001'`,
  "TIMESTAMP'2020-01-01 00:00:00.123456'",
  "x'00ff27'",
  "b'101'",
  "JSON_ARRAY()",
  "JSON_OBJECT()",
] as const;
const KEYS = ["a", "", "a b", 'a"b', "a.b", "it\\'s", "ключ", "🦬", "$", "a\\\\b", "line\\nbreak"] as const;

function randomJson(random: RandomNumberSource, depth = 0): string {
  if (depth > 3 || random() < 0.4) return pick(random, JSON_LEAVES);
  const all = Array.from({ length: randomInteger(random, 4) }, () => randomJson(random, depth + 1));
  if (random() < 0.5) return `JSON_ARRAY(${all.join(",")})`;
  return `JSON_OBJECT(${all.map((value) => `'${pick(random, KEYS)}',${value}`).join(",")})`;
}

const documents: ColumnGenerator = {
  type: "json",
  value: (random) => ({ toSqlString: () => `JSON_EXTRACT(JSON_ARRAY(${randomJson(random)}),'$[0]')` }),
};

/**
 * Returns statements that create and fill one table per type family in an empty database. `charsets` lists
 * the server's character sets.
 */
export function buildExtremeValueStatements(
  random: RandomNumberSource,
  charsets: readonly string[],
): string[] {
  const texts = charsets.flatMap((charset) =>
    ["char(20)", "varchar(200)", "text"].map((type) => ({
      type: `${type} character set ${charset}`,
      value: text,
    })),
  );
  const groups = {
    numbers: NUMERIC_COLUMNS,
    moments: TEMPORAL_COLUMNS,
    texts,
    bytes: BINARY_COLUMNS,
    lists: ENUM_AND_SET_COLUMNS,
    spaces: SPATIAL_COLUMNS,
    ...(TESTED_SERIES_FEATURES.lacksTypes?.includes("vector") !== true && { vectors: [vector] }),
    documents: [documents],
  };
  return Object.entries(groups).flatMap(([name, kinds]) => [
    `CREATE TABLE ${name} (${kinds.map(({ type }, at) => `c${at} ${type}`).join(", ")})`,
    ...Array.from({ length: ROWS }, () => {
      const values = kinds.map((kind) => (random() < 0.1 ? null : kind.value(random)));
      return `INSERT INTO ${name} VALUES (${values.map((value) => escape(value as SqlValue)).join(",")})`;
    }),
  ]);
}
