import { expect, test } from "vitest";
import { listPrintedCommands, splitCommandLine } from "./printedCommands";

const PATCH = `kubectl patch mysql shop -n retail --type=merge -p '{"spec": {}}'`;
const DELETION = "kubectl delete pvc data-shop-2-0 --wait=false; kubectl delete pod shop-2-0 --force";

test.each([PATCH, DELETION, "kubectl porpoise rebuild shop-1 -n retail --accept-loss"])(
  "finds %s once, without the text around it",
  (line) => {
    const page = `Problems\n  Run ${line} and wait (${line}).\n    Action: run: ${line}; shop-0 is ready`;
    expect(listPrintedCommands(page, "shop")).toEqual([line]);
  },
);

test("ignores the commands in events, and those that change nothing", () => {
  const page = `Problems\n  Run kubectl porpoise logs shop\n\nEvents\n  Run ${PATCH}`;
  expect(listPrintedCommands(page, "shop")).toEqual([]);
});

test("splits a line into commands and arguments as a shell does", () => {
  expect(splitCommandLine(DELETION)[1]).toEqual(["delete", "pod", "shop-2-0", "--force"]);
  expect(splitCommandLine(PATCH)[0]?.at(-1)).toBe('{"spec": {}}');
});
