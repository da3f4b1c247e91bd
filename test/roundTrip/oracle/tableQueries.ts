/** Builds the queries that read a table's values exactly, and that search through each of its indexes. Pure. */

/** A row of information_schema. */
export type CatalogueRow = Readonly<Record<string, string | null>>;

export const quoteName = (name: string | null | undefined): string =>
  `\`${String(name).replaceAll("`", "``")}\``;

/** MySQL's own text form would round a FLOAT, and hide JSON types and the repeated hour in autumn. */
export function buildValueExpression(column: CatalogueRow): string {
  const name = quoteName(column["COLUMN_NAME"]);
  const type = column["DATA_TYPE"] ?? "";
  if (/^(float|double)$/.test(type)) return `CAST(${name} AS DOUBLE)`;
  if (/^(enum|set|bit)$/.test(type)) return `${name} + 0`;
  if (type === "timestamp")
    return `CONCAT_WS(' or ', UNIX_TIMESTAMP(${name}), UNIX_TIMESTAMP(DEFAULT(${name})))`;
  if (type === "json") return `CONCAT_WS(' ', ${name}, JSON_TYPE(${name}->'$.v'))`;
  if (type === "longblob") return `SHA2(${name}, 256)`;
  return /int$|^(decimal|date|time|year)/.test(type) ? name : `HEX(${name})`;
}

/** A short word, a stop word, a long word and others. */
const SEARCH_WORDS = ["tv", "about", "cats", "database", "internationalisation", "東京", "東京都"];

/** `index` describes the first key part, and `column` is absent if that part is an expression. */
export function buildIndexQuery(
  table: string,
  index: CatalogueRow,
  column: CatalogueRow | undefined,
): string {
  const forced = `${table} found FORCE INDEX (${quoteName(index["INDEX_NAME"])})`;
  const search = (...conditions: string[]): string =>
    conditions
      .map((condition, at) => `SELECT ${at}, id FROM ${forced} WHERE ${condition}`)
      .join(" UNION ALL ");
  if (column === undefined) {
    // information_schema escapes the quotes of an expression, and encodes its names twice.
    const expression = Buffer.from(String(index["EXPRESSION"]), "latin1").toString().replaceAll("\\'", "'");
    const [, array] = /^cast\((.+) as unsigned array\)$/.exec(expression) ?? [];
    if (array === undefined)
      return search(`${expression} < 1`, `${expression} BETWEEN 1 AND 8`, `${expression} > 8`);
    return search(...[0, 3, 20].map((value) => `${value} MEMBER OF (${array})`));
  }
  const name = quoteName(column["COLUMN_NAME"]);
  if (index["INDEX_TYPE"] === "FULLTEXT") {
    const words = SEARCH_WORDS.filter(
      (word) => column["CHARACTER_SET_NAME"] === "utf8mb4" || /^\w/.test(word),
    );
    return search(...words.map((word) => `MATCH (${name}) AGAINST ('${word}')`));
  }
  if (index["INDEX_TYPE"] === "SPATIAL")
    return search(
      `MBRIntersects(${name}, ST_GeomFromText('POLYGON((0 0,9 0,9 9,0 9,0 0))', ${column["SRS_ID"]}))`,
    );
  return `SELECT scanned.id, found.id FROM ${table} scanned USE INDEX () STRAIGHT_JOIN ${forced} ON found.${name} <=> scanned.${name}`;
}
