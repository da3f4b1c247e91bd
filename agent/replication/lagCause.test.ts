import { expect, test } from "vitest";
import { causeOf } from "./lagCause";

const lock = { name: "shop.orders", type: "TABLE", id: 36, user: "app", since: 1_766_406_960 };

test.each([
  {
    name: "a report left open",
    rows: [[lock], [], [{ name: "shop.orders" }]],
    says: "waits for table shop.orders that connection 36 of app has used since 12:36Z: there, as root, CALL porpoise.kill_connection(36)",
  },
  {
    name: "rows that somebody has locked",
    rows: [[], [{ ...lock, type: "ROWS", since: null }], []],
    says: "waits for rows of shop.orders that connection 36 of app has used: there, as root, CALL porpoise.kill_connection(36)",
  },
  {
    name: "a table without a key",
    rows: [[], [], [{ name: "lab.t" }]],
    says: "applies changes of lab.t, whose rows it searches one by one: no primary key",
  },
  { name: "load", rows: [[], [], []], says: undefined },
])("the lag diagnosis reports $name", ({ rows, says }) => expect(causeOf(rows)).toBe(says));
