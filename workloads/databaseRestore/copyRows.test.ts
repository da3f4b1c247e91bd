import { expect, test } from "vitest";
import { fitsRowsInMemory } from "./copyRows";
import { isFailoverError } from "./primary";

const MIB = 2 ** 20;

test.each([
  ["longblob", 64, true],
  ["longblob", 65, false],
  ["json", 1_024, false],
  ["multipolygon", 1_024, false],
  ["mediumtext", 1_024, true],
  ["mediumblob ".repeat(5).trim(), 1_024, false],
])(
  "rows with the columns %s fit into memory if max_allowed_packet is %d MiB: %s",
  (type, packetMib, expected) => {
    const columns = ["int", ...type.split(" ")].map((one) => ({
      name: one,
      type: one,
      fullType: one,
      charset: undefined,
    }));
    expect(fitsRowsInMemory({ columns }, packetMib * MIB)).toBe(expected);
  },
);

test("a load starts again if ProxySQL has found no primary", () => {
  expect(isFailoverError(new Error("ERROR 9001 (HY000): Max connect timeout reached"))).toBe(true);
});
