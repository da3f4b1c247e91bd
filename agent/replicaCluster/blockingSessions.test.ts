import { expect, test } from "vitest";
import { isReplicationWaiting } from "./blockingSessions";

test.each([
  ["system user", "Waiting for table metadata lock", true],
  ["system user", "Waiting for table flush", true],
  ["agent", "Waiting for global read lock", true],
  ["system user", "Waiting for preceding transaction to commit", false],
  ["agent", "User lock", false],
  ["app", "Waiting for table metadata lock", false],
])("%s in the state %j blocks a promotion: %s", (User, State, expected) => {
  expect(isReplicationWaiting([[{ Id: 5, User, State }], [{ id: 6 }]], ["agent"])).toBe(expected);
});

test("an applier's wait for a row lock is recognised by its transaction", () => {
  expect(isReplicationWaiting([[{ Id: 5, User: "system user", State: "updating" }], [{ id: 5 }]], [])).toBe(
    true,
  );
});
