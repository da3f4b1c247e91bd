import { expect, test } from "vitest";
import { computeMaxPasswordAgeMs } from "./passwordAge";

test("a generated password is rotated within the policy's lifetime", () => {
  const days = (own: string | undefined, rotate?: string, lifetime?: string): number | undefined => {
    const ms = computeMaxPasswordAgeMs(own, {
      ...(rotate && { rotate }),
      policy: { ...(lifetime && { lifetime }) },
    });
    return ms && ms / 86_400_000;
  };
  expect([days(undefined), days("10d", "90d"), days(undefined, "90d")]).toEqual([undefined, 10, 90]);
  expect([days("100d", "90d", "60d"), days(undefined, undefined, "60d")]).toEqual([60, 60]);
});
