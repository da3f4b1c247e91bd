import { createHash } from "node:crypto";
import { expect, test } from "vitest";
import { findKeyChangeProblem, isSuspectKey } from "./keyChange";

const FILE = { file: "/keys/keyring" };
const SECRET = { secretName: "keys", key: "key", secret: "/secret" };
const [OLD, NEW] = ["0a".repeat(32), "1b".repeat(32)];
const DENIED = '{"errors":["permission denied"]}';
const renderDefaultTemplate = (version: number): string =>
  `data: map[keyring:${OLD}]\nmetadata: map[custom_metadata:<nil> deletion_time: destroyed:false version:${version}]`;
const toChange = (inUse: string | undefined, current: string, former?: string) => ({
  current: Buffer.from(current),
  inUse: inUse === undefined ? undefined : Buffer.from(inUse),
  former: former === undefined ? undefined : Buffer.from(former),
});

test.each([
  DENIED,
  "permission denied",
  "AccessDeniedException",
  renderDefaultTemplate(1),
  `keyring: ${NEW}`,
  `{"data":{"keyring":"${NEW}"}}`,
  "<html>\n<h1>502 Bad Gateway</h1>\n</html>",
  "'openssl' is not recognized as an internal or external command,",
  "No such file or directory",
  "$(openssl rand -base64 32)",
  "`openssl rand -hex 32`",
  "$MYSQL_KEYRING_KEY",
  "%MYSQL_KEYRING_KEY%",
  "{{ .Data.data.keyring }}",
])("the output %j is suspect, and replaces no key even during a rotation", (text) => {
  for (const source of [FILE, SECRET]) {
    expect(isSuspectKey(source, Buffer.from(text))).toBe(true);
    for (const former of [undefined, OLD, text])
      expect(findKeyChangeProblem(source, toChange(OLD, text, former))).toContain("instead of a key");
  }
});

test.each(["no healthy upstream", `\n${NEW}`, `${NEW} `, `"${NEW}"`, `KEY=${NEW}`])(
  "the text %j is suspect only in a file",
  (text) =>
    expect([FILE, SECRET].map((source) => isSuspectKey(source, Buffer.from(text)))).toEqual([true, false]),
);

test("generated keys are not suspect in any common encoding", () => {
  const keys = Array.from({ length: 2_000 }, (_, seed) =>
    createHash("sha512").update(String(seed)).digest(),
  ).flatMap((bytes) => [
    bytes.subarray(0, 32),
    ...(["hex", "base64", "base64url"] as const).map((encoding) =>
      Buffer.from(bytes.toString(encoding, 0, 32)),
    ),
    Buffer.from(bytes.toString("base64").replace(/.{64}/, "$&\n")),
  ]);
  expect(keys.filter((key) => isSuspectKey(FILE, key))).toEqual([]);
});

test.each([
  ["a rotation", toChange(OLD, NEW, OLD), true],
  ["a rotation to a passphrase", toChange(OLD, "the second key of all", OLD), true],
  ["a new key alone", toChange(OLD, NEW), false],
  ["a new key with an unrelated previous one", toChange(OLD, NEW, "2c".repeat(32)), false],
  ["a truncated key", toChange(OLD, OLD.slice(0, 20)), false],
  ["the rest of a half-written key", toChange(NEW.slice(0, 20), NEW), true],
  ["a key with appended text", toChange(OLD, `${OLD} renewed`), false],
  ["a new key in both files", toChange(undefined, NEW, NEW), true],
  ["a message in both files", toChange(OLD, "no healthy upstream", "no healthy upstream"), false],
  ["a key after an error message", toChange(DENIED, NEW), true],
  [
    "the next version of Vault's default output",
    toChange(renderDefaultTemplate(1), renderDefaultTemplate(2)),
    true,
  ],
  ["an error after Vault's default output", toChange(renderDefaultTemplate(1), DENIED), false],
])("decides whether a key file is followed for %s", (_, change, isFollowed) => {
  expect(findKeyChangeProblem(FILE, change) === undefined).toBe(isFollowed);
});
