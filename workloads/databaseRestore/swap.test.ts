import { expect, test } from "vitest";
import { formatLockHolders } from "./swap";

const connection = { id: 7, user: "web", host: "10.0.0.1", what: "shop.orders" };
const prepared = { data: "0x6162", gtrid_length: 2, formatID: 1 };

test.each([
  ["a connection", [connection], [], /^connection 7 .* shop\.orders\. Kill/],
  ["a prepared XA transaction", [], [prepared], /\(X'6162',X'',1\).* XA ROLLBACK$/],
  ["both kinds of lock holder", [connection], [prepared], /X'6162'.* connection 7/],
])("a blocked swap names %s", (_, connections, transactions, expected) => {
  expect(formatLockHolders(connections, transactions)).toMatch(expected);
});
