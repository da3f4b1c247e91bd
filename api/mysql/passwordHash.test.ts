import { expect, test } from "vitest";
import { isHashOf, passwordHash, shaCrypt } from "./passwordHash";

test("the digest matches OpenSSL's SHA-crypt", () => {
  // openssl passwd -5 -salt saltstring "Hello world!"
  expect(shaCrypt("Hello world!", "saltstring")).toBe("5B8vYYiY.CVt1RlTTf8KbXBH3hsxY/GNooZaBBGWEc5");
});

test("a password hash has MySQL's format and a random salt", () => {
  expect(passwordHash("p")).toMatch(/^\$A\$005\$[A-Za-z0-9]{20}[./A-Za-z0-9]{43}$/);
  expect(passwordHash("p")).not.toBe(passwordHash("p"));
});

test("a hash matches only its own password", () => {
  const hash = passwordHash("p");
  expect([isHashOf(hash, "p"), isHashOf(hash, "q"), isHashOf("", "p")]).toEqual([true, false, false]);
});
