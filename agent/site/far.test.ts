/** What a leader makes of the primary of a cluster in another Kubernetes. */
import { expect, test } from "vitest";
import { depositionIn } from "../../api/wire/site";
import { farAnswer } from "./far";

const [A, B] = ["aaaaaaaa-0000-4000-8000-000000000001", "bbbbbbbb-0000-4000-8000-000000000002"];
const row = (epoch: number, writer: string, how = "given", gtids = "") => ({
  ...{ epoch: String(epoch), writer, former: writer === A ? B : A, how, gtids },
});
/** As A reads B. */
const read = (rows: ReturnType<typeof row>[], more = {}) =>
  farAnswer({ gtids: `${A}:1-7`, purged: "", rows, asks: [], isReadOnly: false, ...more }, `${A}:1-9`, {
    ids: [A],
    other: B,
  });

test.each([
  ["follows", [row(0, A)], true],
  ["closed", [row(0, A), row(1, B)], true],
  ["writes", [row(0, A), row(1, B)], false],
  ["writes", [], false],
  ["returns", [row(1, B), row(2, A, "undone")], true],
  ["follows", [row(1, B), row(2, A, "undone"), row(2, A, "taken")], true],
])("it %s", (phase, rows, isReadOnly) => {
  expect(read(rows, { isReadOnly })).toMatchObject({ status: { phase }, missing: 2 });
});

test("only the cluster that the spec names is heard when it asks", () => {
  expect(read([row(0, A)], { asks: ["another"] }).asks).toBe(false);
  expect(read([row(0, A)], { asks: ["its new id", B] }).asks).toBe(true);
});

test("what it has undone is noted before the rest, and nothing once it follows", () => {
  const undone = row(2, A, "undone", `${B}:5`);
  expect(read([undone]).toNote).toEqual([`${B}:5`, `${A}:1-7`]);
  expect(read([undone, row(2, A, "taken")]).toNote).toBeUndefined();
  expect(read([undone, row(3, B)]).toNote).toBeUndefined();
});

test("a writer is deposed by a forced promotion of a later epoch alone", () => {
  const word = (rows: ReturnType<typeof row>[], epoch: number) =>
    depositionIn(read(rows).status, { ids: [A], epoch });
  expect(word([row(1, B, "taken")], 0)).toEqual({ epoch: 1, writer: B });
  expect(word([row(1, B, "taken")], 2)).toBeUndefined();
  expect(word([row(1, B, "taken"), row(2, A)], 0)).toBeUndefined();
  expect(word([row(1, A, "taken")], 0)).toBeUndefined();
  expect(word([row(1, B)], 0)).toBeUndefined();
});
