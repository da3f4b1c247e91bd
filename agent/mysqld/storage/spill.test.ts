import { expect, test } from "vitest";
import { selectTemporarySpaceOffender } from "./spill";

const MIB = 2 ** 20;
type Clients = Readonly<Record<number, number>>;
const sizes = (clients: Clients) =>
  new Map(Object.entries(clients).map(([id, mib]) => [Number(id), mib * MIB]));
const buildSample = (bytes: number, written: Clients, held: Clients = {}, transactions: Clients = {}) => ({
  bytes: bytes * MIB,
  writtenByConnection: sizes(written),
  tempTablesByConnection: sizes(held),
  transactionByConnection: new Map(Object.entries(transactions).map(([id, event]) => [Number(id), event])),
});

test.each([
  [
    "kills a large sort, not the small commits alongside it",
    buildSample(900, { 7: 900, 8: 50 }),
    buildSample(950, { 7: 950, 8: 51 }),
    "QUERY 7",
  ],
  [
    "spares small commits while the large transaction gets no CPU time",
    buildSample(900, { 7: 900, 8: 50 }),
    buildSample(900.03, { 7: 900.01, 8: 50.02 }),
    undefined,
  ],
  [
    "spares small commits that write the redo log of a large transaction",
    buildSample(900, { 7: 900, 8: 50 }, {}, { 7: 12, 8: 400 }),
    buildSample(910, { 7: 914, 8: 60 }, {}, { 7: 12, 8: 430 }),
    "QUERY 7",
  ],
  [
    "kills a slow sort, not a bulk load that writes more to other files",
    buildSample(900, { 7: 900, 8: 50 }),
    buildSample(905, { 7: 905, 8: 90 }),
    "QUERY 7",
  ],
  [
    "spares a session that wrote a lot earlier but is not writing now",
    buildSample(900, { 7: 9, 8: 5_000 }),
    buildSample(950, { 7: 59, 8: 5_000 }),
    "QUERY 7",
  ],
  [
    "kills nothing if a large transaction is idle during a bulk load",
    buildSample(900, { 7: 900, 8: 50 }),
    buildSample(900, { 7: 900, 8: 90 }),
    undefined,
  ],
  [
    "kills nothing if no session dominates the growth",
    buildSample(900, { 7: 1, 8: 1, 9: 1 }),
    buildSample(990, { 7: 31, 8: 31, 9: 31 }),
    undefined,
  ],
  [
    "spares a session that connected between the two samples",
    buildSample(900, {}),
    buildSample(950, { 7: 50 }),
    undefined,
  ],
  [
    "kills the connection that holds a large internal temporary table",
    buildSample(900, { 7: 1 }, { 7: 850, 8: 20 }),
    buildSample(900, { 7: 1 }, { 7: 850, 8: 20 }),
    "CONNECTION 7",
  ],
  [
    "kills the largest of many connections whose temporary tables together hold the space",
    buildSample(900, {}, { 7: 250, 8: 300, 9: 280 }),
    buildSample(900, {}, { 7: 250, 8: 300, 9: 280 }),
    "CONNECTION 8",
  ],
])("the temporary space limit %s", (_, before, after, expected) => {
  const found = selectTemporarySpaceOffender(before, after);
  expect(found && `${found.scope} ${found.id}`).toBe(expected);
});
