/** Digests must identify a provisioned account without making its password easy to guess. */
import { createHash } from "node:crypto";
import { expect, test } from "vitest";
import { writeDigest, READ_SHA256_DIGESTS, toScrypt, digestState } from "./accountDigests";
import type { Row } from "./session";

const app = { name: "app:app", content: JSON.stringify(["hunter2", "app"]) };
const sha256 = (salt: string, text: string) => createHash("sha256").update(salt).update(text).digest("hex");

/** Returns the row that the statement would store, under the given name. */
async function noted(slow: boolean, name = app.name): Promise<Row> {
  const values = /SELECT 'app:app', '(\w+)', '([^']+)'$/.exec(await writeDigest(app, { slow })) ?? [];
  return { name, salt: values[1], digest: values[2] };
}

/** Checks a row as 0.1.0 does. */
const isKnownToFormer = ({ salt, digest }: Row, content: string): boolean =>
  sha256(String(salt), content) === digest;

test.each([{ slow: true }, { slow: false }])(
  "distinguishes an account's current, previous and unknown content: %o",
  async ({ slow }) => {
    const [row, former] = [await noted(slow), await noted(slow, `before ${app.name}`)];
    expect(await digestState([row], app)).toBe("made");
    expect(await digestState([former], app)).toBe("outdated");
    expect(await digestState([row, former], app)).toBe("made");
    expect(await digestState([row], { ...app, content: "another" })).toBe("missing");
    expect(await digestState([], app)).toBe("missing");
  },
);

test("a scrypt digest does not contain the password's SHA-256 hash", async () => {
  const { salt, digest } = await noted(true);
  expect(digest).toMatch(/^scrypt:[\w-]{43}$/); // The column has 64 characters.
  expect(digest).not.toContain(sha256(String(salt), app.content));
});

test("SHA-256 digests are readable by 0.1.0 and can be upgraded to scrypt without the password", async () => {
  const former = await noted(false);
  expect(isKnownToFormer(former, app.content)).toBe(true);
  const [, digest] =
    /CASE digest WHEN '(?:\w{64})' THEN '(scrypt:[^']+)' END WHERE digest IN \('\w{64}'\)$/.exec(
      await toScrypt([former]),
    ) as string[];
  const renewed = { ...former, digest };
  expect(await digestState([renewed], app)).toBe("made");
  expect(await digestState([renewed], { ...app, content: "another" })).toBe("missing");
  expect(READ_SHA256_DIGESTS).toContain("NOT LIKE 'scrypt:%'");
});
