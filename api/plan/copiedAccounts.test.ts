import { expect, test } from "vitest";
import type { MySQLClusterSpec } from "../kinds/mysqlcluster";
import {
  decideAccountLocks,
  describeTakeOverStep,
  listCopiedAccountSteps,
  UNLOCK_STEP,
} from "./copiedAccounts";

const takeOver = describeTakeOverStep("copy");
const latest = { backup: "nightly", to: { latest: true } };

test.each<[string, MySQLClusterSpec, string[]]>([
  ["an empty cluster", {}, []],
  ["a backup", { bootstrap: { restore: { backup: "nightly" } } }, [takeOver, UNLOCK_STEP]],
  ["a snapshot", { storage: { dataSource: { name: "monday" } } }, [takeOver, UNLOCK_STEP]],
  ["the latest transaction", { bootstrap: { restore: latest } }, [takeOver]],
  ["a skip", { bootstrap: { restore: { ...latest, skipGtids: "a:1" } } }, [takeOver, UNLOCK_STEP]],
  ["a clone", { bootstrap: { clone: { cluster: "shop" } } }, [takeOver]],
  ["a replica cluster", { bootstrap: { restore: latest }, replicaOf: { cluster: "shop" } }, []],
])("lists the steps that open the accounts of %s", (_, spec, steps) => {
  const cluster = {
    apiVersion: "porpoise.dev/v1",
    kind: "MySQLCluster",
    metadata: { name: "copy" },
    spec,
  } as const;
  expect(listCopiedAccountSteps(cluster)).toEqual(steps);
});

const accounts = ["report@%"];

test.each([
  ["a new cluster with older data locks every account", {}, false, { accounts: [], locks: "all" }],
  ["a new cluster with the latest data keeps those made in SQL", {}, true, { accounts, locks: "managed" }],
  [
    "a replica cluster with older data waits for the accounts of its source",
    { follows: true },
    false,
    { accounts, follows: true, awaitsSource: true },
  ],
  [
    "a replica cluster with the latest data keeps its accounts",
    { follows: true },
    true,
    { accounts, follows: true },
  ],
  ["a rebuilt member keeps the accounts of its cluster", { joins: true }, false, { accounts }],
  ["an in-place restore leaves the accounts to the swap", { beside: true }, false, { accounts }],
])("%s", (_, config, isLatest, expected) => {
  expect(decideAccountLocks(config, { accounts, isLatest })).toEqual(expected);
});
