import assert from "node:assert/strict";
import { formatTableName, parseTableName } from "../../api/mysql/tableName";

export const TABLE_NAME_CORPUS = ["shop.orders", "`sales.2026`.`a``b`", "café.order items"].map((text) =>
  Buffer.from(text),
);

export function checkTableName(text: string): void {
  const table = parseTableName(text);
  if (table)
    assert.deepEqual(parseTableName(formatTableName(table)), table, "the name changed in a round trip");
}
