import { expect, test } from "vitest";
import { parseOwnedGtids } from "./gtidSets";

const [A, B] = ["15cc357b-00d8-11f2-8bad-d6ae3c5acd24", "2703beaa-4652-414a-acec-e6a6b070994b"];

test.each([
  ["", ""],
  [`${A}:4097#61:4095#63:4096#62`, `${A}:4095-4097`],
  [`${A}:4095#63${B}:9000064#70`, `${A}:4095,${B}:9000064`],
  [`${A}:7#63,${B}:tag:2#70`, `${A}:7,${B}:tag:2`],
])("parses the gtid_owned value %j", (owned, set) => expect(parseOwnedGtids(owned)).toBe(set));
