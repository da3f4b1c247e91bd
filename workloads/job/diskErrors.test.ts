import { expect, test } from "vitest";
import { translateDiskError, appendDiskFullHint } from "./diskErrors";

test.each([
  [
    "Clone estimated database size is 106.55 MiB. Available space 40.00 KiB is not enough.",
    /Use a larger volume$/,
  ],
  ["the donor closed the connection", /^the donor closed the connection$/],
])("appends a remedy only if the disk is full: %s", (text, expectedMessage) =>
  expect(appendDiskFullHint(text)).toMatch(expectedMessage),
);

test("translates disk errors and ignores other errors", () => {
  const full = Object.assign(new Error("ENOSPC: no space left on device, write"), { code: "ENOSPC" });
  expect(translateDiskError(full)?.message).toBe("the volume is full. Use a larger volume (ENOSPC)");
  expect(translateDiskError(new Error("refused"))).toBeUndefined();
});
