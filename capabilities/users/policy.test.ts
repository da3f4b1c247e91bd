import { expect, test } from "vitest";
import { passwordMaker } from "../cluster/password";
import { policyOf } from "./policy";

test("converts policy durations to days, and an empty policy to undefined", () => {
  expect(policyOf({ policy: { minLength: 12, lifetime: "180d", lockTime: "2d" } })).toEqual({
    minLength: 12,
    lifetimeDays: 180,
    lockDays: 2,
  });
  expect([policyOf({ policy: {} }), policyOf(undefined)]).toEqual([undefined, undefined]);
});

test("a generated password has the configured length and symbols, and starts with a letter", () => {
  expect(passwordMaker(undefined)()).toMatch(/^[A-Za-z][\w-]{23}$/);
  expect(passwordMaker({ length: 64, symbols: "" })()).toMatch(/^[A-Za-z][A-Za-z0-9]{63}$/);
  expect(passwordMaker({ length: 16, symbols: "!", policy: { minLength: 30 } })()).toHaveLength(30);
  const many = Array.from({ length: 50 }, passwordMaker({ symbols: "!#" })).join("");
  expect(many).toMatch(/[!#]/);
  expect(many).not.toMatch(/[-_]/);
});
