import { expect, test } from "vitest";
import type { RaftAnnouncement } from "../core/types";
import { buildAnnouncementEvent } from "./eventTexts";

test("a failed mysqld action emits no event, and long GTID sets are truncated", () => {
  expect(
    buildAnnouncementEvent({ type: "VerbFailed", verb: "clone", reason: "x" }, "shop-0"),
  ).toBeUndefined();
  const announcement: RaftAnnouncement = {
    type: "TransactionsDiscarded",
    gtids: "u:1,".repeat(500),
    savedCopyMessage: "",
  };
  expect(buildAnnouncementEvent(announcement, "shop-0")?.message.length).toBeLessThan(500);
});

test("events list the discarded GTIDs and where they were saved", () => {
  const fate = { gtids: "u:1", savedCopyMessage: "kept in discarded/x.binlog" };
  expect(buildAnnouncementEvent({ type: "TransactionsDiscarded", ...fate }, "shop-0")).toEqual({
    type: "Warning",
    reason: "TransactionsDiscarded",
    message:
      "shop-0 is being cloned, which discards transactions that are not on the primary: u:1; kept in discarded/x.binlog",
  });
  expect(buildAnnouncementEvent({ type: "Rewound", ...fate }, "shop-0")?.message).toMatch(
    /: u:1; kept in discarded/,
  );
});

test.each([
  ["restart", "Normal", "PrimaryElected"],
  ["leader-silent", "Warning", "FailedOver"],
])("an election with the cause %s is recorded as %s %s", (cause, type, reason) => {
  const announcement = {
    type: "FailedOver",
    term: 2,
    reason: "the previous primary stopped responding",
  } as const;
  const record = { term: 2, reason: cause };
  expect(buildAnnouncementEvent(announcement, "shop-0", record)).toMatchObject({ type, reason });
});

test.each([
  ["FailedOver", "the previous primary stopped responding"],
  ["SwitchedOver", "planned switchover"],
] as const)("%s after several elections gives the original cause of the outage", (type, reason) => {
  expect(buildAnnouncementEvent({ type, term: 4, reason }, "shop-0", { term: 4, reason: "stalled" })).toEqual(
    {
      type: "Warning",
      reason: "FailedOver",
      message: "shop-0 took over as primary in term 4 (the previous primary could not make progress)",
    },
  );
});
