import { expect, test } from "vitest";
import { createPrimaryGate } from "./gate";

test("the primary gate is closed initially and after each close", () => {
  const gate = createPrimaryGate();
  const seen = [gate.isOpen()];
  gate.open(3);
  seen.push(gate.isOpen());
  gate.close();
  seen.push(gate.isOpen());
  expect(seen).toEqual([false, true, false]);
});
