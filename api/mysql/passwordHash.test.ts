import { expect, test } from "vitest";
import { matchesPasswordHash, hashMysqlPassword, computeShaCryptDigest } from "./passwordHash";

test("the digest matches OpenSSL's SHA-crypt", () => {
  // openssl passwd -5 -salt saltstring "Hello world!"
  expect(computeShaCryptDigest("Hello world!", "saltstring")).toBe(
    "5B8vYYiY.CVt1RlTTf8KbXBH3hsxY/GNooZaBBGWEc5",
  );
});

test("a password hash has MySQL's format and a random salt", () => {
  expect(hashMysqlPassword("p")).toMatch(/^\$A\$005\$[A-Za-z0-9]{20}[./A-Za-z0-9]{43}$/);
  expect(hashMysqlPassword("p")).not.toBe(hashMysqlPassword("p"));
});

test("a hash matches only its own password", () => {
  const hash = hashMysqlPassword("p");
  expect([
    matchesPasswordHash(hash, "p"),
    matchesPasswordHash(hash, "q"),
    matchesPasswordHash("", "p"),
  ]).toEqual([true, false, false]);
});
