import { expect, test } from "vitest";
import { nextStep, TOLD_MS, type Shown } from "./changeover";

const DAY_MS = 86_400_000;
const old: Shown = { certificate: "1", clients: ["A"], changedMs: 0, isGood: true };

test("a CA change publishes both CAs, then switches the certificate, then removes the old CA", () => {
  const next = { certificate: "2", clients: ["B"] };
  expect(nextStep(old, next, 9e9)).toEqual({ do: "tell", clients: ["A", "B"] });
  const told = { ...old, clients: ["A", "B"], changedMs: 1_000 };
  expect(nextStep(told, next, 2_000)).toEqual({ do: "wait", untilMs: 1_000 + TOLD_MS });
  expect(nextStep(told, next, 1_000 + TOLD_MS)).toEqual({ do: "show", clients: ["B", "A"] });
  const shown = { ...told, ...next, clients: ["B", "A"], changedMs: 5_000 };
  expect(nextStep(shown, next, 6_000)).toEqual({ do: "nothing" });
  expect(nextStep(shown, next, 5_000 + DAY_MS)).toEqual({ do: "forget", clients: ["B"] });
  expect(nextStep({ ...shown, clients: ["B"] }, next, 9e9)).toEqual({ do: "nothing" });
});

test("a renewal by the same CA is served immediately", () => {
  expect(nextStep(old, { certificate: "2", clients: ["A"] }, 9e9)).toEqual({
    do: "show",
    clients: ["A"],
  });
});

test("an expired certificate is replaced immediately, even by one from a new CA", () => {
  const ended = { ...old, isGood: false };
  expect(nextStep(ended, { certificate: "2", clients: ["B"] }, 1)).toEqual({
    do: "show",
    clients: ["B", "A"],
  });
});
