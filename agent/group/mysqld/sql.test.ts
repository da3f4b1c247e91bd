/** Checks the exact text of the Group Replication statements, and the parsing of their results. */
import { expect, test } from "vitest";
import { buildSetReadOnlySql, buildSetGlobalSql } from "../../mysqld/sql";
import { parseGroupObservation } from "./observation";
import {
  buildBootstrapFlagSql,
  buildUpdateLeaderRowSql,
  buildAutoIncrementOptions,
  buildSetConsistencySql,
  buildSetPrimarySql,
  buildGroupSettingsSql,
  buildStartGroupSql,
  buildSwitchGroupModeSql,
  type GroupJoinSettings,
} from "./sql";

const [A, B, C] = ["a", "b", "c"].map((letter) => `${letter.repeat(8)}-0000-4000-8000-000000000001`);

const joinSettings: GroupJoinSettings = {
  clusterId: "0b5f8f3c-9f5e-4d5e-8a53-0c8a3b7d9f10",
  address: "shop-0:3306",
  seeds: ["shop-0:3306", "shop-1:3306", "shop-2:3306"],
  tls: "/tls",
  forceClone: false,
  isMultiPrimary: false,
};

test("the Group Replication statements match the golden file", async () => {
  const text = [
    ...buildGroupSettingsSql(joinSettings),
    ...buildGroupSettingsSql({ ...joinSettings, forceClone: true, isMultiPrimary: true, tls: undefined }),
    buildBootstrapFlagSql(true),
    buildStartGroupSql({ username: "porpoise_repl", password: "it's" }),
    buildSetPrimarySql(String(A), 5),
    buildSetConsistencySql("beforeOnPrimaryFailover"),
    buildSetConsistencySql(undefined),
    ...[true, false].map(buildSwitchGroupModeSql),
    ...buildSetGlobalSql(buildAutoIncrementOptions(2)),
    buildSetReadOnlySql(false),
    buildUpdateLeaderRowSql({ epoch: 0, holder: "" }, { epoch: 1, holder: "shop-0.a" }),
    buildUpdateLeaderRowSql({ epoch: 4, holder: "shop-1.b" }, { epoch: 6, holder: "shop-0.a" }),
  ];
  await expect(`${text.join("\n").replaceAll(", GLOBAL", ",\n  GLOBAL")}\n`).toMatchFileSnapshot(
    "testdata/group.sql",
  );
});

const row = (uuid: string | undefined, state: string, role = "SECONDARY") => ({
  uuid,
  host: "h",
  state,
  role,
});
const self = { executed: `${C}:1-5`, purged: "", readOnly: 0, offline: 1, uuid: A, version: "9.7.4" };
const observe = (members: object[], received = "") =>
  parseGroupObservation([members as never, [{ view: "17661:12" }], [{ received }], [self]]);

test.each([
  ["in no group", [], "out"],
  ["OFFLINE", [row(A, "OFFLINE")], "out"],
  ["recovering", [row(A, "RECOVERING"), row(B, "ONLINE", "PRIMARY")], "joins"],
  ["all members online", [row(A, "ONLINE"), row(B, "ONLINE", "PRIMARY"), row(C, "ONLINE")], "in"],
  [
    "one of three members unreachable",
    [row(A, "ONLINE"), row(B, "ONLINE", "PRIMARY"), row(C, "UNREACHABLE")],
    "in",
  ],
  ["one of two members unreachable", [row(A, "ONLINE", "PRIMARY"), row(B, "UNREACHABLE")], "lost"],
  ["expelled", [row(A, "ERROR")], "lost"],
])("derives the membership state from MySQL's member list: %s", (_, members, memberState) => {
  expect(observe(members)).toMatchObject({
    memberState,
    viewNumber: 12,
    isExpelled: memberState === "lost" && members.length === 1,
  });
});

test("the member list of a multi-primary group identifies no leader", () => {
  expect(observe([row(A, "ONLINE", "PRIMARY"), row(B, "ONLINE", "PRIMARY")]).primary).toBeUndefined();
});

test("the received set includes transactions that have not been applied yet", () => {
  expect(observe([], `${C}:6-7`)).toMatchObject({
    executed: `${C}:1-5`,
    received: `${C}:1-7`,
    offline: true,
  });
});
