import { expect, test } from "vitest";
import { graceMs, growthAfter, type LogGrowth } from "./logGrowth";

const MB = 2 ** 20;

/**
 * Feeds in binary log sizes in MB. A trailing "-" means that nothing has committed since the previous sample.
 */
const looks = (...all: readonly string[]): LogGrowth | undefined =>
  all.reduce<LogGrowth | undefined>(
    (last, look) => growthAfter(last, parseInt(look) * MB, !look.endsWith("-")),
    undefined,
  );

test.each([
  { name: "nothing is written", seen: ["500", "500", "500-"], seconds: 0 },
  {
    name: "many small commits, then a disk that hangs: the usual limit",
    seen: ["100", "120", "140-"],
    seconds: 0,
  },
  { name: "300 MB that everybody waits for", seen: ["100", "100", "250-", "400-", "400-"], seconds: 75 },
  { name: "the same, begun before anybody noticed", seen: ["100", "400", "400-"], seconds: 75 },
  { name: "they are through", seen: ["100", "400-", "400", "400"], seconds: 0 },
  { name: "in a new file", seen: ["127", "127", "80-"], seconds: 20 },
])("the disk gets $seconds extra seconds when $name", ({ seen, seconds }) => {
  expect(graceMs(looks(...seen))).toBe(seconds * 1_000);
});
