/**
 * JSON documents of MySQL hold more types than their text tells: of 1.50 a number of the database's own, of a
 * time a time. Read back from the text, 1.50 is 1.5, and a number of thirty digits has lost half of them. So
 * these are put into the document anew. Pure.
 */
import { quoted } from "./quoted";

/** As text they would come back as another type. */
const LOST = "'DECIMAL','DATE','TIME','DATETIME','BLOB','OPAQUE'";

const isLost = (value: string): string => `JSON_TYPE(${value}) IN (${LOST})`;

const anyLost = (value: string, path: string): string =>
  `EXISTS (SELECT 1 FROM JSON_TABLE(${value},'${path}' COLUMNS (v JSON PATH '$')) x WHERE ${isLost("x.v")})`;

const TEXT = "JSON_UNQUOTE(w.v)";
const OF_TYPE: Readonly<Record<string, string>> = {
  // With a point also where there is nothing behind it: else it would be an integer.
  DECIMAL: `CONCAT(${TEXT},IF(LOCATE('.',${TEXT}),'','.'))`,
  DATE: `CONCAT('DATE''',${TEXT},'''')`,
  TIME: `CONCAT('TIME''',${TEXT},'''')`,
  DATETIME: `CONCAT('TIMESTAMP''',${TEXT},'''')`,
};

const CODED = `SUBSTRING_INDEX(${TEXT},':',-1)`;
const LENGTH = `LENGTH(FROM_BASE64(${CODED}))`;

/**
 * Binary values remember the type of the column that they came from: `base64:type252:3q2+7w==`. JSON_TABLE
 * has these alone.
 */
const COLUMN_TYPES: Readonly<Record<string, string>> = {
  "15": "'VARBINARY(65535)'",
  "252": "'BLOB'",
  "254": `CONCAT('BINARY(',${LENGTH},')')`,
};
const CASES = Object.entries(COLUMN_TYPES).map(([code, type]) => `WHEN '${code}' THEN ${type}`);
const CODE = `SUBSTRING_INDEX(SUBSTRING_INDEX(${TEXT},':',2),':type',-1)`;
const COLUMN_TYPE = `CASE ${CODE} ${CASES.join(" ")} END`;

/** So they come from such a column again; others become their text. */
const BINARY = `CONCAT('(SELECT c FROM JSON_TABLE(JSON_ARRAY(FROM_BASE64(''',REPLACE(${CODED},0x0A,''),''')),''$[0]'' COLUMNS (c ',${COLUMN_TYPE},' PATH ''$'')) x)')`;

/** ASCII in the session's character set: MySQL 8.4 does not mix that of JSON with it. */
const plainText = (text: string): string => `CAST(${text} AS CHAR)`;

const LEAF = `CASE JSON_TYPE(w.v) ${Object.entries(OF_TYPE)
  .map(([type, made]) => `WHEN '${type}' THEN ${plainText(made)}`)
  .join(" ")} ELSE IFNULL(${plainText(BINARY)},${quoted(`CAST(${TEXT} AS BINARY)`)}) END`;

/** All values of a document with their paths. */
const walk = (value: string): string => `WITH RECURSIVE w (p, v) AS (
  SELECT CAST('$' AS CHAR(1000000) CHARACTER SET utf8mb4), ${value}
  UNION ALL
  SELECT CONCAT(w.p, IF(JSON_TYPE(w.v)='ARRAY', CONCAT(_utf8mb4'[',t.n-1,_utf8mb4']'), CONCAT(_utf8mb4'.',JSON_QUOTE(t.k)))),
    JSON_EXTRACT(w.v, IF(JSON_TYPE(w.v)='ARRAY', CONCAT(_utf8mb4'$[',t.n-1,_utf8mb4']'), CONCAT(_utf8mb4'$.',JSON_QUOTE(t.k))))
  FROM w, JSON_TABLE(IF(JSON_TYPE(w.v)='ARRAY', w.v, JSON_KEYS(w.v)), '$[*]' COLUMNS (n FOR ORDINALITY, k LONGTEXT CHARACTER SET utf8mb4 PATH '$')) t
  WHERE JSON_TYPE(w.v) IN ('ARRAY','OBJECT'))`;

export function jsonLiteral(value: string): string {
  const plain = quoted(`CAST(CAST(${value} AS CHAR CHARACTER SET utf8mb4) AS BINARY)`);
  const leaves = `GROUP_CONCAT(',',${quoted("CAST(w.p AS BINARY)")},',',${LEAF} SEPARATOR '')`;
  const made = `CONCAT('JSON_REPLACE(',${plain},(${walk(value)} SELECT ${leaves} FROM w WHERE ${isLost("w.v")}),')')`;
  const has = [isLost(value), anyLost(value, "$**.*"), anyLost(value, "$**[*]")].join(" OR ");
  return `IF(${has},${made},${plain})`;
}
