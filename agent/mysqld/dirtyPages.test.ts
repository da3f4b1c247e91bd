import { expect, test } from "vitest";
import { dirtyPages } from "./dirtyPages";

const [MOST, BEGIN] = ["innodb_max_dirty_pages_pct", "innodb_max_dirty_pages_pct_lwm"];

test("allows no dirty pages while flushing for a shutdown, whatever the user set", () => {
  expect(dirtyPages({ [MOST]: "75", [BEGIN]: "20" }, true)).toEqual({ [MOST]: "0", [BEGIN]: "0" });
});

test("uses the user's dirty page limits or MySQL's defaults, keeping the low water mark within the maximum", () => {
  expect(dirtyPages({}, false)).toEqual({ [MOST]: "90", [BEGIN]: "10" });
  expect(dirtyPages({ [MOST]: "75", [BEGIN]: "20" }, false)).toEqual({ [MOST]: "75", [BEGIN]: "20" });
  expect(dirtyPages({ [MOST]: "5.5" }, false)).toEqual({ [MOST]: "5.5", [BEGIN]: "5.5" });
});
