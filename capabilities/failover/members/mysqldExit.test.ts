import { expect, test } from "vitest";
import { OUT_OF_MEMORY_EXIT } from "../../../api/wire/startFailure";
import { buildMysqldExitEvents, getLastMysqldExit } from "./mysqldExit";

const GIB = 2 ** 30;
const at = "2026-12-21T14:07:16.000Z";
const suspect = { account: "app", digest: "0a1b", statement: "SELECT JSON_ARRAYAGG ( `v` ) FROM `o` " };
const OOM_KILL = { ...OUT_OF_MEMORY_EXIT, suspect };

function reportExit(exit: object, pod: object = {}, options: object = {}) {
  const instance = {
    name: "shop-0",
    member: { lastEnd: { at, how: "was terminated", errors: [], ...exit } },
    pod: { memoryBytes: GIB, ...pod },
    target: { options: { innodb_buffer_pool_size: "512M", ...options } },
  };
  const lastEnd = getLastMysqldExit(instance as never, { cluster: {} } as never);
  const [event] = buildMysqldExitEvents({
    before: { members: [{ name: "shop-0" }] },
    after: { members: [{ name: "shop-0", lastEnd }] },
    observed: { instances: [instance] },
  } as never);
  return { lastEnd, message: event?.message };
}

test.each([
  ["mysqld", OOM_KILL, {}],
  ["the whole container", { suspect }, { oomKill: { at } }],
])("after an OOM kill of %s, the event names the statement and recommends a limit", (_, exit, pod) => {
  expect(reportExit(exit, pod).message).toBe(
    "mysqld on shop-0 ran out of memory and was killed by the kernel (OOM kill). The likely cause is a statement of the account app with the digest 0a1b (SELECT JSON_ARRAYAGG ( `v` ) FROM `o`). To make MySQL disconnect such a session instead, add {connection_memory_limit: 16M, tmp_table_size: 4M} to spec.config. If it needs the memory, raise spec.resources.limits.memory.",
  );
});

test.each([
  ["an idle session", { suspect: { account: "app" } }, {}, "a session of the account app. To make"],
  ["a limit that is too high", {}, { connection_memory_limit: "1G" }, "{connection_memory_limit: 16M,"],
  ["small temporary tables", {}, { tmp_table_size: "2M" }, "{connection_memory_limit: 16M}"],
  ["a small buffer pool", {}, { innodb_buffer_pool_size: "128M" }, "limit: 16M, tmp_table_size: 4M}"],
  ["a huge buffer pool", {}, { innodb_buffer_pool_size: "1G" }, "limit: 4M, tmp_table_size: 1M}"],
  ["a limit that did not help", {}, { connection_memory_limit: "16M" }, "did not stop it"],
  ["a limit from a Secret", {}, { connection_memory_limit: "<secret>" }, "). Raise spec.resources"],
  ["no suspect", { suspect: undefined }, {}, "(OOM kill). Raise spec.resources.limits.memory"],
])("the event for an OOM kill accounts for %s", (...[, exit, options, expected]) => {
  expect(reportExit({ ...OOM_KILL, ...exit }, {}, options).message).toContain(expected);
});

test("no client is blamed for an exit that was not an OOM kill", () => {
  const { lastEnd, message } = reportExit({ suspect });
  expect(lastEnd?.suspect).toBeUndefined();
  expect(message).toBe("mysqld on shop-0 was terminated. It logged no errors just before.");
});

test.each([
  { addedAt: "2026-12-21T14:00:00Z", events: 1 },
  { addedAt: "2026-12-21T15:00:00Z", events: 0 },
])("an instance that was added at $addedAt reports $events exits from its volume", ({ addedAt, events }) => {
  const instance = { name: "shop-0", storedStatefulSet: { metadata: { creationTimestamp: addedAt } } };
  const change = {
    before: { members: [{ name: "shop-0" }] },
    after: { members: [{ name: "shop-0", lastEnd: { at } }] },
    observed: { instances: [instance] },
  };
  expect(buildMysqldExitEvents(change as never)).toHaveLength(events);
});
