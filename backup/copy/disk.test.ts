import { expect, test } from "vitest";
import { diskError, withRoom } from "./disk";

test.each([
  [
    "Clone estimated database size is 106.55 MiB. Available space 40.00 KiB is not enough.",
    /Use a larger volume$/,
  ],
  ["the donor closed the connection", /^the donor closed the connection$/],
])("appends a remedy only if the disk is full: %s", (text, says) => expect(withRoom(text)).toMatch(says));

test("translates disk errors and ignores other errors", () => {
  const full = Object.assign(new Error("ENOSPC: no space left on device, write"), { code: "ENOSPC" });
  expect(diskError(full)?.message).toBe("the volume is full. Use a larger volume (ENOSPC)");
  expect(diskError(new Error("refused"))).toBeUndefined();
});
