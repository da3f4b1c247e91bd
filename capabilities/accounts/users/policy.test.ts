import { expect, test } from "vitest";
import { createPasswordGenerator } from "../connection/password";
import { buildPasswordPolicy } from "./policy";

test("converts policy durations to days, and an empty policy to undefined", () => {
  expect(buildPasswordPolicy({ policy: { minLength: 12, lifetime: "180d", lockTime: "2d" } })).toEqual({
    minLength: 12,
    lifetimeDays: 180,
    lockDays: 2,
  });
  expect(buildPasswordPolicy({ policy: {} })).toBeUndefined();
  expect(buildPasswordPolicy(undefined)).toBeUndefined();
});

test("a generated password has the configured length and symbols, and starts with a letter", () => {
  expect(createPasswordGenerator(undefined)()).toMatch(/^[A-Za-z][\w-]{23}$/);
  expect(createPasswordGenerator({ length: 64, symbols: "" })()).toMatch(/^[A-Za-z][A-Za-z0-9]{63}$/);
  expect(createPasswordGenerator({ length: 16, symbols: "!", policy: { minLength: 30 } })()).toHaveLength(30);
  const many = Array.from({ length: 50 }, createPasswordGenerator({ symbols: "!#" })).join("");
  expect(many).toMatch(/[!#]/);
  expect(many).not.toMatch(/[-_]/);
});
