import { expect, test } from "vitest";
import { countWriteErrors, WriteLoop, type WriteLoopOptions } from "./writeLoop";

const READ_ONLY = Object.assign(new Error("read-only"), { errno: 1290, code: "READ_ONLY" });
const LOST = Object.assign(new Error("connection lost"), { code: "LOST" });

/** Runs one writer, whose first connection is refused, until it has sent a statement for each response. */
async function runWriter(
  responses: (Error | "ok")[],
  keepsConnection?: WriteLoopOptions<unknown, { id: string }>["keepsConnection"],
) {
  const events: string[] = [];
  const loop = new WriteLoop({
    async connect(_, number) {
      if (number === 0) throw LOST;
      events.push(`open ${number}`);
      return { destroy: () => events.push(`close ${number}`) };
    },
    async write(_, { seq }): Promise<{ id: string }> {
      const response = responses.shift();
      if (responses.length === 0) void loop.stop();
      if (response instanceof Error) throw response;
      return { id: `row-${seq}` };
    },
    getPauseMs: () => 0,
    keepsConnection,
  });
  await loop.finished;
  return { loop, events };
}

test("the write loop records each write once, as acknowledged, failed or unknown", async () => {
  const { loop, events } = await runWriter(["ok", LOST, READ_ONLY, "ok"]);
  expect(loop.acknowledged.map(({ id }) => id)).toEqual(["row-2", "row-5"]);
  expect(loop.unacknowledged).toMatchObject([
    { seq: 1, outcome: "failed", stage: "connect" },
    { seq: 3, outcome: "unknown", stage: "laterStatement" },
    { seq: 4, outcome: "failed", stage: "firstStatement" },
  ]);
  expect(countWriteErrors(loop.unacknowledged, "code")).toEqual({ LOST: 2, READ_ONLY: 1 });
  expect(events).toEqual(["open 1", "close 1", "open 2", "close 2", "open 3", "close 3"]);
});

test("a writer can keep its connection after an error", async () => {
  const { events } = await runWriter([READ_ONLY, "ok"], () => true);
  expect(events).toEqual(["open 1", "close 1"]);
});
