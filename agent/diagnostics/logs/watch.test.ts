import { expect, test } from "vitest";
import { silentLog } from "../../runtime/log";
import type { SqlBatchRunner } from "../../member/control";
import { QueryLogWatcher } from "./watch";

const OFF = {
  slow_on: 0,
  slow_path: "slow.log",
  general_on: 0,
  general_path: "general.log",
  datadir: "/nowhere/",
};

test("uses only the session that is already open while both logs are disabled", async () => {
  const asked: string[] = [];
  const reader = (name: string): SqlBatchRunner => ({
    runBatch: async () => {
      asked.push(name);
      return [[OFF]];
    },
  });
  const watch = new QueryLogWatcher(
    {
      getSettings: () => undefined,
      mysqld: reader("one that logs in"),
      persistentSession: reader("open"),
      listOwnUsers: async () => [],
      isExcludedLogin: () => false,
      print: () => undefined,
      labels: { cluster: "shop", instance: "shop-0" },
      positionsFile: "/nowhere/logs.json",
      log: silentLog,
    },
    { intervalMs: 1_000, locateIntervalMs: 0, maxFileBytes: 1, maxEntries: 1 },
  );
  await watch.poll();
  await watch.poll();
  expect(asked).toEqual(["open", "open"]);
});
