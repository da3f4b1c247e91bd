/** Digests must identify a provisioned account without making its password easy to guess. */
import { createHash } from "node:crypto";
import { expect, test } from "vitest";
import {
  buildWriteAccountDigestSql,
  SHA256_DIGESTS_QUERY,
  buildScryptUpgradeSql,
  compareAccountDigests,
} from "./accountDigests";
import type { SqlRow } from "../connections/session";

const app = { name: "app:app", content: JSON.stringify(["hunter2", "app"]) };
const sha256 = (salt: string, text: string) => createHash("sha256").update(salt).update(text).digest("hex");

/** Returns the row that the statement would store, under the given name. */
async function buildDigestRow(useScrypt: boolean, name = app.name): Promise<SqlRow> {
  if (!useScrypt) return { name, salt: "salt", digest: sha256("salt", app.content) };
  const values = /SELECT 'app:app', '(\w+)', '([^']+)'$/.exec(await buildWriteAccountDigestSql(app)) ?? [];
  return { name, salt: values[1], digest: values[2] };
}

test.each([{ slow: true }, { slow: false }])(
  "distinguishes an account's current, previous and unknown content: %o",
  async ({ slow }) => {
    const [row, former] = [await buildDigestRow(slow), await buildDigestRow(slow, `before ${app.name}`)];
    expect(await compareAccountDigests([row], app)).toBe("made");
    expect(await compareAccountDigests([former], app)).toBe("outdated");
    expect(await compareAccountDigests([row, former], app)).toBe("made");
    expect(await compareAccountDigests([row], { ...app, content: "another" })).toBe("missing");
    expect(await compareAccountDigests([], app)).toBe("missing");
  },
);

test("a scrypt digest does not contain the password's SHA-256 hash", async () => {
  const { salt, digest } = await buildDigestRow(true);
  expect(digest).toMatch(/^scrypt:[\w-]{43}$/); // The column has 64 characters.
  expect(digest).not.toContain(sha256(String(salt), app.content));
});

test("SHA-256 digests can be upgraded to scrypt without the password", async () => {
  const former = await buildDigestRow(false);
  const [, digest] =
    /CASE digest WHEN '(?:\w{64})' THEN '(scrypt:[^']+)' END WHERE digest IN \('\w{64}'\)$/.exec(
      await buildScryptUpgradeSql([former]),
    ) as string[];
  const renewed = { ...former, digest };
  expect(await compareAccountDigests([renewed], app)).toBe("made");
  expect(await compareAccountDigests([renewed], { ...app, content: "another" })).toBe("missing");
  expect(SHA256_DIGESTS_QUERY).toContain("NOT LIKE 'scrypt:%'");
});
