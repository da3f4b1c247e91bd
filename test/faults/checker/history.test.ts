/** Tests that the linearizability checker rejects each kind of anomaly and accepts valid histories. */
import { beforeAll, expect, test } from "vitest";
import { buildLinearizabilityChecker, checkLinearizability, type HistoryOperation } from "../members/history";

let checker: string;
beforeAll(async () => {
  checker = await buildLinearizabilityChecker();
}, 120_000);

let clock = 0;
/** Operations are sequential unless `call` and `return` are overridden. */
function operation(
  kind: HistoryOperation["kind"],
  value: string,
  change: Partial<HistoryOperation> = {},
): HistoryOperation {
  clock += 10;
  const object = kind === "append" ? "list" : "register";
  const times = { call: clock, return: clock + 5 };
  return {
    client: 1,
    object,
    key: 1,
    kind,
    value,
    expected: "",
    found: false,
    unknown: false,
    ...times,
    ...change,
  };
}
const list = { object: "list" } as const;
const result = async (...history: HistoryOperation[]) =>
  (await checkLinearizability(checker, history)).result;

test("accepts a sequential history as linearizable", async () => {
  expect(
    await result(
      operation("read", ""),
      operation("write", "1"),
      operation("cas", "2", { expected: "1", found: true }),
      operation("cas", "3", { expected: "1", found: false }),
      operation("read", "2"),
      operation("append", "x"),
      operation("append", "y"),
      operation("read", "x,y", list),
    ),
  ).toBe("ok");
});

test("detects a stale read", async () => {
  const history = [operation("write", "1"), operation("write", "2"), operation("read", "1")];
  expect(await result(...history)).toBe("illegal");
});

test("detects a lost write", async () => {
  expect(await result(operation("write", "1"), operation("read", ""))).toBe("illegal");
  expect(await result(operation("append", "x"), operation("append", "y"), operation("read", "y", list))).toBe(
    "illegal",
  );
});

test("detects a value that reappears after being overwritten", async () => {
  const history = [
    operation("write", "1"),
    operation("write", "2"),
    operation("read", "2"),
    operation("read", "1"),
  ];
  expect(await result(...history)).toBe("illegal");
});

test("detects a list that is read in a different order from its appends", async () => {
  const history = [operation("append", "x"), operation("append", "y"), operation("read", "y,x", list)];
  expect(await result(...history)).toBe("illegal");
});

test("detects a compare-and-swap that matched a value that was never written", async () => {
  expect(await result(operation("write", "1"), operation("cas", "3", { expected: "2", found: true }))).toBe(
    "illegal",
  );
});

test("allows a write with unknown outcome to apply late or never, but not to be reverted", async () => {
  const lost = operation("write", "1", { unknown: true, return: 0 });
  expect(await result(lost, operation("read", ""))).toBe("ok");
  expect(await result(lost, operation("read", "1"))).toBe("ok");
  expect(await result(lost, operation("read", ""), operation("read", "1"))).toBe("ok");
  expect(await result(lost, operation("read", "1"), operation("read", ""))).toBe("illegal");
});

test("detects reads that disagree about an append with unknown outcome", async () => {
  const lost = operation("append", "x", { unknown: true, return: 0 });
  const y = operation("append", "y");
  expect(await result(lost, y, operation("read", "x,y", list))).toBe("ok");
  expect(await result(lost, y, operation("read", "y,x", list))).toBe("ok");
  expect(await result(lost, y, operation("read", "y", list), operation("read", "x,y", list))).toBe("illegal");
  expect(await result(lost, y, operation("read", "x,y", list), operation("read", "y", list))).toBe("illegal");
});

test("allows a compare-and-swap to fail because of an unread write with unknown outcome", async () => {
  const [one, lost] = [operation("write", "1"), operation("write", "2", { unknown: true, return: 0 })];
  const failed = operation("cas", "3", { expected: "1", found: false });
  expect(await result(one, lost, failed)).toBe("ok");
  expect(await result(one, failed)).toBe("illegal");
});

// Without reduction there would be 2^40 histories, and the checker would time out with "unknown".
test("decides a history with 40 operations of unknown outcome", async () => {
  const lost = Array.from({ length: 40 }, (_, at) =>
    operation("append", `u${at}`, { unknown: true, return: 0 }),
  );
  const values = Array.from({ length: 60 }, (_, at) => `v${at}`);
  const acknowledged = values.flatMap((value, at) => [
    operation("append", value),
    operation("read", values.slice(0, at + 1).join(","), list),
  ]);
  expect(await result(...lost, ...acknowledged)).toBe("ok");
});

test("allows either order for concurrent writes", async () => {
  const [a, b] = [
    operation("write", "1", { call: 1, return: 9 }),
    operation("write", "2", { call: 2, return: 8 }),
  ];
  expect(await result(a, b, operation("read", "1"))).toBe("ok");
  expect(await result(a, b, operation("read", "2"))).toBe("ok");
});

test("checks each object separately and names the one that is not linearizable", async () => {
  const found = await checkLinearizability(checker, [
    operation("write", "1"),
    operation("write", "1", { key: 2 }),
    operation("read", "", { key: 2 }),
  ]);
  expect(found).toMatchObject({ result: "illegal", operations: 3, illegal: ["register 2"] });
});
