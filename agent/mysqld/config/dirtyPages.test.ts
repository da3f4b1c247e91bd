import { expect, test } from "vitest";
import { computeDirtyPageOptions } from "./dirtyPages";

const [MAX_PCT, LOW_WATER_MARK] = ["innodb_max_dirty_pages_pct", "innodb_max_dirty_pages_pct_lwm"];

test("allows no dirty pages while flushing for a shutdown, whatever the user set", () => {
  expect(computeDirtyPageOptions({ [MAX_PCT]: "75", [LOW_WATER_MARK]: "20" }, true)).toEqual({
    [MAX_PCT]: "0",
    [LOW_WATER_MARK]: "0",
  });
});

test("uses the user's dirty page limits or MySQL's defaults, keeping the low water mark within the maximum", () => {
  expect(computeDirtyPageOptions({}, false)).toEqual({ [MAX_PCT]: "90", [LOW_WATER_MARK]: "10" });
  expect(computeDirtyPageOptions({ [MAX_PCT]: "75", [LOW_WATER_MARK]: "20" }, false)).toEqual({
    [MAX_PCT]: "75",
    [LOW_WATER_MARK]: "20",
  });
  expect(computeDirtyPageOptions({ [MAX_PCT]: "5.5" }, false)).toEqual({
    [MAX_PCT]: "5.5",
    [LOW_WATER_MARK]: "5.5",
  });
});
