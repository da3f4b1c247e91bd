import { expect, test } from "vitest";
import type { MySQLClusterSpec } from "../kinds/mysqlcluster";
import { describeTakeOverStep, listCopiedAccountSteps, UNLOCK_STEP } from "./copiedAccounts";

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
