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
      wanted: () => undefined,
      mysqld: reader("one that logs in"),
      often: reader("open"),
      ownUsers: async () => [],
      isExcludedLogin: () => false,
      print: () => undefined,
      about: { cluster: "shop", instance: "shop-0" },
      file: "/nowhere/logs.json",
      log: silentLog,
    },
    { everyMs: 1_000, askMs: 0, fileBytes: 1, entries: 1 },
  );
  await watch.poll();
  await watch.poll();
  expect(asked).toEqual(["open", "open"]);
});
