/**
 * A MySQL JSON document holds more types than its text shows, such as DECIMAL and TIME. Parsing the text
 * turns 1.50 into 1.5 and loses half the digits of a 30-digit number. This module builds SQL that puts such
 * values back with their original types.
 */
import { buildQuoteExpression } from "./quoted";

/** The types that change when a document is parsed from text. */
const LOSSY_TYPES = "'DECIMAL','DATE','TIME','DATETIME','BLOB','OPAQUE'";

const isLossy = (value: string): string => `JSON_TYPE(${value}) IN (${LOSSY_TYPES})`;

const containsLossy = (value: string, path: string): string =>
  `EXISTS (SELECT 1 FROM JSON_TABLE(${value},'${path}' COLUMNS (v JSON PATH '$')) x WHERE ${isLossy("x.v")})`;

const TEXT = "JSON_UNQUOTE(w.v)";
const LITERALS_BY_TYPE: Readonly<Record<string, string>> = {
  // Without a decimal point the value would become an integer.
  DECIMAL: `CONCAT(${TEXT},IF(LOCATE('.',${TEXT}),'','.'))`,
  DATE: `CONCAT('DATE''',${TEXT},'''')`,
  TIME: `CONCAT('TIME''',${TEXT},'''')`,
  DATETIME: `CONCAT('TIMESTAMP''',${TEXT},'''')`,
};

const BASE64_VALUE = `SUBSTRING_INDEX(${TEXT},':',-1)`;
const LENGTH = `LENGTH(FROM_BASE64(${BASE64_VALUE}))`;

/**
 * A binary value records the type of the column that it came from: `base64:type252:3q2+7w==`. JSON_TABLE can
 * produce only these types.
 */
const COLUMN_TYPES: Readonly<Record<string, string>> = {
  "15": "'VARBINARY(65535)'",
  "252": "'BLOB'",
  "254": `CONCAT('BINARY(',${LENGTH},')')`,
};
const CASES = Object.entries(COLUMN_TYPES).map(([code, type]) => `WHEN '${code}' THEN ${type}`);
const CODE = `SUBSTRING_INDEX(SUBSTRING_INDEX(${TEXT},':',2),':type',-1)`;
const COLUMN_TYPE = `CASE ${CODE} ${CASES.join(" ")} END`;

/** Recreates a binary value from a column of its original type. Values of other types become text. */
const BINARY = `CONCAT('(SELECT c FROM JSON_TABLE(JSON_ARRAY(FROM_BASE64(''',REPLACE(${BASE64_VALUE},0x0A,''),''')),''$[0]'' COLUMNS (c ',${COLUMN_TYPE},' PATH ''$'')) x)')`;

/** Converts ASCII to the session's character set, which MySQL 8.4 does not mix with that of JSON. */
const plainText = (text: string): string => `CAST(${text} AS CHAR)`;

const LEAF = `CASE JSON_TYPE(w.v) ${Object.entries(LITERALS_BY_TYPE)
  .map(([type, literal]) => `WHEN '${type}' THEN ${plainText(literal)}`)
  .join(" ")} ELSE IFNULL(${plainText(BINARY)},${buildQuoteExpression(`CAST(${TEXT} AS BINARY)`)}) END`;

/** Lists all values in a document with their paths. */
const walk = (value: string): string => `WITH RECURSIVE w (p, v) AS (
  SELECT CAST('$' AS CHAR(1000000) CHARACTER SET utf8mb4), ${value}
  UNION ALL
  SELECT CONCAT(w.p, IF(JSON_TYPE(w.v)='ARRAY', CONCAT(_utf8mb4'[',t.n-1,_utf8mb4']'), CONCAT(_utf8mb4'.',JSON_QUOTE(t.k)))),
    JSON_EXTRACT(w.v, IF(JSON_TYPE(w.v)='ARRAY', CONCAT(_utf8mb4'$[',t.n-1,_utf8mb4']'), CONCAT(_utf8mb4'$.',JSON_QUOTE(t.k))))
  FROM w, JSON_TABLE(IF(JSON_TYPE(w.v)='ARRAY', w.v, JSON_KEYS(w.v)), '$[*]' COLUMNS (n FOR ORDINALITY, k LONGTEXT CHARACTER SET utf8mb4 PATH '$')) t
  WHERE JSON_TYPE(w.v) IN ('ARRAY','OBJECT'))`;

export function buildJsonLiteralExpression(value: string): string {
  const plain = buildQuoteExpression(`CAST(CAST(${value} AS CHAR CHARACTER SET utf8mb4) AS BINARY)`);
  const leaves = `GROUP_CONCAT(',',${buildQuoteExpression("CAST(w.p AS BINARY)")},',',${LEAF} SEPARATOR '')`;
  const literal = `CONCAT('JSON_REPLACE(',${plain},(${walk(value)} SELECT ${leaves} FROM w WHERE ${isLossy("w.v")}),')')`;
  const has = [isLossy(value), containsLossy(value, "$**.*"), containsLossy(value, "$**[*]")].join(" OR ");
  return `IF(${has},${literal},${plain})`;
}
