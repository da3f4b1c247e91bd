import { expect, test } from "vitest";
import { formatTableName, parseTableName } from "./tableName";

test.each([
  ["shop.orders", "shop", "orders"],
  ["café.order items", "café", "order items"],
  ["`sales.2026`.orders", "sales.2026", "orders"],
  ["shop.`a``b`", "shop", "a`b"],
])("parses and prints %s", (text, database, name) => {
  expect(parseTableName(text)).toEqual({ database, name });
  expect(formatTableName({ database, name })).toBe(text);
});

test.each(["", "orders", "shop.", ".orders", "a.b.c", "``.orders", "`shop.orders`", "shop.`a`b`"])(
  "rejects the table name %j",
  (text) => expect(parseTableName(text)).toBeUndefined(),
);
