import { expect, onTestFinished, test, vi } from "vitest";
import type { MysqldServer } from "../../mysqld/server";
import { WriteProbe } from "./writeProbe";

function createProbe() {
  const [batch, abort, log] = [vi.fn(), vi.fn(), vi.fn()];
  const server = { session: () => ({ batch, abort }), options: { log } };
  return { batch, abort, log, probe: new WriteProbe(server as unknown as MysqldServer) };
}

test("a write probe that fails quickly is logged once, and reported from the second failure on", async () => {
  const { batch, log, probe } = createProbe();
  const error = "Table 'porpoise.nudge' doesn't exist";
  batch.mockRejectedValue(Object.assign(new Error(error), { errno: 1146 }));
  await probe.run();
  expect(probe.status).toEqual({});
  await probe.run();
  expect(probe.status).toEqual({ error });
  expect(log.mock.calls).toEqual([["the primary's write probe failed", { error }]]);
  batch.mockResolvedValue([]);
  await probe.run();
  expect(probe.status).toEqual({ latencyMs: expect.any(Number) });
});

test("a write probe that a lock blocks has neither an error nor a latency", async () => {
  const { batch, log, probe } = createProbe();
  batch.mockRejectedValue(Object.assign(new Error("Lock wait timeout exceeded"), { errno: 1205 }));
  expect([await probe.run(), await probe.run()]).toEqual(["locked", "locked"]);
  expect(probe.status).toEqual({});
  expect(log).not.toHaveBeenCalled();
});

test("a waiting write probe reports its age, and aborting it is not a failure", async () => {
  const now = vi.spyOn(performance, "now").mockReturnValue(0);
  onTestFinished(() => now.mockRestore());
  const { batch, abort, log, probe } = createProbe();
  batch.mockReturnValue(new Promise((_, reject) => abort.mockImplementation(reject)));
  const running = probe.run();
  now.mockReturnValue(1_500);
  expect(probe.status).toEqual({ latencyMs: 1_500 });
  probe.stop();
  await running;
  expect(probe.status).toEqual({});
  expect(log).not.toHaveBeenCalled();
});
