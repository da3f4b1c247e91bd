import { expect, test } from "vitest";
import { sessionToEnd } from "./spill";

const MIB = 2 ** 20;
type Clients = Readonly<Record<number, number>>;
const sizes = (clients: Clients) =>
  new Map(Object.entries(clients).map(([id, mib]) => [Number(id), mib * MIB]));
const look = (bytes: number, written: Clients, held: Clients = {}) => ({
  bytes: bytes * MIB,
  written: sizes(written),
  held: sizes(held),
});

test.each([
  [
    "a large sort beside small commits",
    look(900, { 7: 900, 8: 50 }),
    look(950, { 7: 950, 8: 51 }),
    "QUERY 7",
  ],
  [
    "one that has written much before, and sorts nothing now",
    look(900, { 7: 9, 8: 5_000 }),
    look(950, { 7: 59, 8: 5_000 }),
    "QUERY 7",
  ],
  [
    "a transaction that holds much and waits, beside a bulk load",
    look(900, { 7: 900, 8: 50 }),
    look(900, { 7: 900, 8: 90 }),
    undefined,
  ],
  [
    "many at once: nobody stands out",
    look(900, { 7: 1, 8: 1, 9: 1 }),
    look(990, { 7: 31, 8: 31, 9: 31 }),
    undefined,
  ],
  ["whoever came in between is not known yet", look(900, {}), look(950, { 7: 50 }), undefined],
  [
    "a table for a result between two steps, which the server writes",
    look(900, { 7: 1 }, { 7: 850, 8: 20 }),
    look(900, { 7: 1 }, { 7: 850, 8: 20 }),
    "CONNECTION 7",
  ],
])("the temporary space limit %s", (_, before, after, expected) => {
  const found = sessionToEnd(before, after);
  expect(found && `${found.end} ${found.id}`).toBe(expected);
});
