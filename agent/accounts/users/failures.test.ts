import { expect, test } from "vitest";
import { PlanFailures } from "./failures";

const GRANT = { sql: "GRANT", description: "" };
const REVOKE = { sql: "REVOKE", description: "", withdraws: { user: "api", host: "%", withGrantees: true } };

test.each([
  ["a blocked grant waits for its lock", false, [GRANT], true],
  ["a withdrawal does not wait for the lock that blocks a grant", false, [GRANT, REVOKE], false],
  ["a blocked withdrawal waits for its own lock", true, [GRANT, REVOKE], true],
])("%s", (_, isWithdrawal, changes, isWaiting) => {
  const failures = new PlanFailures();
  const blocked = { description: "", databases: [], holder: undefined, isWithdrawal };
  failures.record("user", "digest", { blocked, waitingGrants: [] });
  expect(failures.isWaitingForLock({ key: "user", changes })).toBe(isWaiting);
});
