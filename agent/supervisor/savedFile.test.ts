import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { createTemporaryDirectory } from "../../test/kit/temporaryDirectory";
import { BackgroundJsonWriter } from "./savedFile";

test("writes only the newest of the contents that arrive during a write", async () => {
  const folder = createTemporaryDirectory();
  const writer = new BackgroundJsonWriter(join(folder, "state.json"));
  const serialised = [];
  for (let n = 0; n <= 1_000; n++) {
    writer.save({ toJSON: () => serialised.push(n) && n });
    await Promise.resolve();
  }
  await writer.waitUntilSaved();
  expect(serialised).toEqual([0, 1_000]);
  expect(readFileSync(join(folder, "state.json"), "utf8")).toBe("1000");
});
