/** The volume that release 0.1.0 wrote opens with the current code and contains the same rows. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { ReleaseFixtures } from "./fixtures";
import { ReleasedMember } from "./member";

test("a member starts on its volume, serves its rows and accepts writes", async () => {
  const directory = mkdtempSync(join(tmpdir(), "porpoise-released-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const fixtures = new ReleaseFixtures("23bafbb");
  const member = await ReleasedMember.start({
    fixtures,
    directory,
    name: "shop",
    volume: "volume",
    host: "127.0.186.1",
  });
  onTestFinished(() => member.close());
  const rows = await member.withSession(async (query) => {
    await query("INSERT INTO entry (note) VALUES ('new')");
    return query("SELECT note FROM entry ORDER BY id");
  });
  expect(rows).toEqual([{ note: "first" }, { note: "été 東京 😀" }, { note: "new" }]);
});
