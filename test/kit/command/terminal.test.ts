import { expect, test } from "vitest";
import { formatMsAsSeconds, truncateToolOutput, formatTextTable } from "./terminal";

test("formatTextTable aligns columns left or right and trims trailing spaces", () => {
  expect(
    formatTextTable(
      ["fault", "outage", "term"],
      [
        ["mysqld-sigkill", "812 ms", "2"],
        ["pod", "9 ms", "10"],
      ],
      [1],
    ),
  ).toEqual([
    "fault            outage   term",
    "mysqld-sigkill   812 ms   2",
    "pod                9 ms   10",
  ]);
});

test("formatMsAsSeconds rounds to one decimal", () => expect(formatMsAsSeconds(1260)).toBe("1.3 s"));

test("truncateToolOutput drops npm warnings and keeps the first 20 lines", () => {
  expect(truncateToolOutput("npm warn x\n\nTypeScript failed:\na.ts(1,1): error\n")).toBe(
    "TypeScript failed:\na.ts(1,1): error",
  );
  expect(truncateToolOutput("x\n".repeat(25)).split("\n").at(-1)).toBe("… 5 more lines");
});
