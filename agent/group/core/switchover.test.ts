import { expect, test } from "vitest";
import { findPrimaryChangeObstacle } from "./switchover";

const buildRow = (uuid: string, version: string, state = "ONLINE") => ({
  uuid,
  host: uuid,
  state,
  version,
  isPrimary: uuid === "a",
});

test.each(["RECOVERING", "UNREACHABLE"])("a member that is %s prevents a change of primary", (state) => {
  const members = [buildRow("a", "9.7.4"), buildRow("b", "9.7.4"), buildRow("c", "9.7.4", state)];
  expect(findPrimaryChangeObstacle(members, "b")).toContain(`c is ${state}`);
});

test("only a member with the oldest version can become the primary", () => {
  const members = [buildRow("a", "8.4.2"), buildRow("b", "8.4.2"), buildRow("c", "9.7.4")];
  expect(findPrimaryChangeObstacle(members, "b")).toBeUndefined();
  expect(findPrimaryChangeObstacle(members, "c")).toContain("a still runs 8.4.2");
});
