import { expect, test } from "vitest";
import type { DataOptions } from "../../api/mysql/dataOptions";
import { splitAtOptionChange } from "./optionChanges";

const SERVER = {
  values: { ngram_token_size: "3", partial_revokes: "ON" },
  startedMicros: 10,
  setMicros: new Map([["partial_revokes", 20]]),
};

test.each<[string, DataOptions | undefined, number[], [number, DataOptions]]>([
  ["stays whole if an option was set to the same value", SERVER.values, [5, 25], [2, SERVER.values]],
  ["has the current options if none were recorded", undefined, [5, 25], [2, SERVER.values]],
  ["ends at a restart with another value", {}, [5, 6, 15, 25], [2, {}]],
  ["ends at SET GLOBAL", {}, [15, 20, 25], [1, { ngram_token_size: "3" }]],
  ["drops an option that has returned to its default", { sql_mode: "" }, [25], [1, SERVER.values]],
])("a segment %s", (_, previous, times, [count, dataOptions]) => {
  const all = times.map((committedMicros) => ({ committedMicros }));
  expect(splitAtOptionChange(all, SERVER, previous)).toEqual({
    transactions: all.slice(0, count),
    dataOptions,
  });
});
