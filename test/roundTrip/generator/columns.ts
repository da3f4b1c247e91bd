/** The types of the MySQL manual's chapter "Data Types", with boundary values and expressions over them. Pure. */

export interface ColumnType {
  readonly definitions: readonly string[];
  /** SQL expressions that mean the same in every `sql_mode`. */
  readonly values: readonly string[];
  /** In the following templates, `#` stands for the column's name. */
  readonly indexes?: readonly string[];
  readonly generated?: readonly string[];
  readonly check?: string;
}

export const encodeText = (text: string): string => `_utf8mb4 X'${Buffer.from(text).toString("hex")}'`;
const quoteAll = (...values: string[]): string[] => values.map((value) => `'${value}'`);

const PLAIN_INDEXES = ["KEY (#)", "KEY (# DESC)", "UNIQUE KEY (#, id)", "KEY (#) INVISIBLE"];
const AWKWARD_TEXTS = [
  "",
  "NULL",
  "go",
  "Go ",
  'it\'s \\ "q"',
  "a\0b\r\n\x1a",
  "; -- /*! */",
  "DEFINER=`a`@`b`",
];

const defineNumber = (definitions: string[], values: string): ColumnType => ({
  definitions,
  values: values.split(" "),
  indexes: PLAIN_INDEXES,
});

const defineText = (collations: string[], texts: string[]): ColumnType => ({
  definitions: collations.flatMap((collation) =>
    ["CHAR(40)", "VARCHAR(60)", "TINYTEXT", "MEDIUMTEXT"].map((type) => `${type} COLLATE ${collation}`),
  ),
  values: [...AWKWARD_TEXTS, ...texts, ...texts].map(encodeText),
  indexes: ["KEY (#(5))", "KEY ((CHAR_LENGTH(#)))"],
  generated: ["VARCHAR(80) CHARSET utf8mb4 AS (UPPER(#))", "CHAR(64) AS (SHA2(#, 256))"],
  check: "# <> 'forbidden'",
});

/** The last two values are in the hours that New York and Berlin repeat in autumn. */
export const TIMESTAMP_TYPE: ColumnType = {
  definitions: ["TIMESTAMP NULL", "TIMESTAMP(6) NULL", "TIMESTAMP(3) NULL DEFAULT '2020-02-02 02:02:02'"],
  values: quoteAll(
    "2026-03-01 00:15:00",
    "2026-02-28 23:30:00.5",
    "1970-01-02 05:00:00",
    "2038-01-17 21:00:00",
    "2025-11-02 06:30:00+00:00",
    "2025-10-26 01:30:00+00:00",
  ),
  indexes: [...PLAIN_INDEXES, "KEY ((HOUR(#)))"],
  generated: ["DATE AS (DATE(#))", "INT AS (HOUR(#))"],
};

export const COLUMN_TYPES: readonly ColumnType[] = [
  {
    ...defineNumber(["TINYINT", "SMALLINT DEFAULT 7", "MEDIUMINT", "INT DEFAULT (1 + 2)"], "-128 0 1 22 127"),
    indexes: [...PLAIN_INDEXES, "KEY ((ABS(#) % 24))"],
    generated: ["DOUBLE AS (# / 7)", "VARCHAR(60) AS (# / 7)", "BIGINT AS (# * 2)"],
    check: "# < 128",
  },
  defineNumber(["BIGINT"], "-9223372036854775808 9223372036854775807 9007199254740993"),
  defineNumber(["BIGINT UNSIGNED", "BIT(64)"], "0 39 92 18446744073709551615"),
  defineNumber(["BIT(1)", "BOOLEAN", "INT(6) ZEROFILL", "BIT(9) DEFAULT b'101'"], "0 1"),
  defineNumber(["DECIMAL(65,30)"], `0 -0.${"0".repeat(29)}1 ${"9".repeat(35)}.${"9".repeat(30)}`),
  defineNumber(["FLOAT", "FLOAT DEFAULT 1.5"], "16777215 0.1 1.17549435e-38 -3.4028234e38 1.2345678"),
  defineNumber(["DOUBLE"], "0.30000000000000004e0 1.7976931348623157e308 5e-324 -1e15"),
  defineNumber(["FLOAT(9,3)", "DOUBLE(12,4)", "DECIMAL(10,3)"], "0.001 123456.789 -2.5"),
  defineNumber(["YEAR"], "0 1901 2155"),
  defineNumber(
    ["ENUM('2','1','','it''s','é') CHARSET utf8mb4", "SET('a','b c','é') CHARSET latin1"],
    "1 2 3 4 5",
  ),
  TIMESTAMP_TYPE,
  {
    definitions: ["DATE", "DATETIME", "DATETIME(6) DEFAULT NOW(6) ON UPDATE NOW(6)"],
    values: quoteAll("1000-01-01", "9999-12-30", "2024-02-29", "2026-03-08 02:30:00.7", "2023-01-01"),
    indexes: [...PLAIN_INDEXES, "KEY ((WEEK(#)))"],
    generated: [
      "INT AS (WEEK(#))",
      "VARCHAR(30) CHARSET utf8mb4 AS (MONTHNAME(#))",
      "VARCHAR(40) CHARSET utf8mb4 AS (DATE_FORMAT(#, '%W %e'))",
      "DATETIME AS (#)",
    ],
  },
  {
    definitions: ["TIME", "TIME(6)"],
    values: quoteAll("-838:59:59", "838:59:59", "-00:00:00.000001", "12:00:00.9"),
    indexes: PLAIN_INDEXES,
    generated: ["TIME AS (#)"],
  },
  defineText(
    ["utf8mb4_0900_ai_ci", "utf8mb4_bin", "utf8mb4_unicode_ci", "utf8mb4_tr_0900_ai_ci"],
    ["😀 東京", "ıİß"],
  ),
  defineText(["latin1_swedish_ci", "latin1_german2_ci", "utf8mb3_general_ci"], ["été €", "Ã©"]),
  defineText(
    ["sjis_japanese_ci", "gbk_chinese_ci", "gb18030_bin", "utf16_general_ci", "utf32_bin"],
    ["予定表", "真誠"],
  ),
  {
    definitions: ["BINARY(8)", "VARBINARY(20) DEFAULT 0xFF00", "BLOB"],
    values: ["X''", "X'00'", "X'00FF275C0A0D1A20'", "X'C328'", "'NULL'"],
    indexes: ["KEY (#(4))"],
    generated: ["VARCHAR(40) AS (HEX(#))", "VARBINARY(64) AS (AES_ENCRYPT(#, 'key'))"],
  },
  { definitions: ["LONGBLOB"], values: ["REPEAT(X'005CFF27', 20000)", "X''"] },
  {
    definitions: ["JSON", "JSON DEFAULT (JSON_OBJECT())"],
    values: [
      "1.50",
      "1e0",
      "18446744073709551615",
      "DATE '2026-01-02'",
      "X'FF00'",
      "NULL",
      encodeText('😀"\\'),
    ].map((value, at) => `JSON_OBJECT('v', ${value}, 'tags', JSON_ARRAY(${at}, 20))`),
    indexes: ["KEY ((CAST(#->'$.tags' AS UNSIGNED ARRAY)))"],
    generated: ["VARCHAR(60) CHARSET utf8mb4 AS (#->>'$.v')", "VARCHAR(20) AS (JSON_TYPE(#->'$.v'))"],
  },
];

export const VECTOR_TYPE: ColumnType = {
  definitions: ["VECTOR(3)"],
  values: ["STRING_TO_VECTOR('[0.1, -16777215, 3e-20]')", "STRING_TO_VECTOR('[1]')"],
};

export const FULL_TEXT_TYPE: ColumnType = {
  definitions: ["TEXT CHARSET utf8mb4", "VARCHAR(100) COLLATE utf8mb4_bin"],
  values: ["tv about database", "the internationalisation of tv", "東京都 about cats", "cats"].map(
    encodeText,
  ),
  indexes: ["FULLTEXT (#)", "FULLTEXT (#)", "FULLTEXT (#) WITH PARSER ngram"],
};

const SHAPES = [
  "POINT(1.1 2.000000000000001)",
  "POINT(50 60)",
  "LINESTRING(1 1,3 4)",
  "POLYGON((0 0,4 0,4 4,0 0))",
];

export const SPATIAL_TYPES: readonly ColumnType[] = [0, 4326].map((srid) => ({
  definitions: [`GEOMETRY NOT NULL SRID ${srid}`],
  values: SHAPES.map((shape) => `ST_GeomFromText('${shape}', ${srid})`),
  indexes: ["SPATIAL KEY (#)"],
}));
