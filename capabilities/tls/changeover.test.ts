import { expect, test } from "vitest";
import { planCertificateChange, CA_PROPAGATION_MS, type ServedCertificate } from "./changeover";

const DAY_MS = 86_400_000;
const old: ServedCertificate = { certificate: "1", clients: ["A"], changedMs: 0, isGood: true };

test("a CA change publishes both CAs, then switches the certificate, then removes the old CA", () => {
  const next = { certificate: "2", clients: ["B"] };
  expect(planCertificateChange(old, next, 9e9)).toEqual({ do: "tell", clients: ["A", "B"] });
  const told = { ...old, clients: ["A", "B"], changedMs: 1_000 };
  expect(planCertificateChange(told, next, 2_000)).toEqual({
    do: "wait",
    untilMs: 1_000 + CA_PROPAGATION_MS,
  });
  expect(planCertificateChange(told, next, 1_000 + CA_PROPAGATION_MS)).toEqual({
    do: "show",
    clients: ["B", "A"],
  });
  const shown = { ...told, ...next, clients: ["B", "A"], changedMs: 5_000 };
  expect(planCertificateChange(shown, next, 6_000)).toEqual({ do: "nothing" });
  expect(planCertificateChange(shown, next, 5_000 + DAY_MS)).toEqual({ do: "forget", clients: ["B"] });
  expect(planCertificateChange({ ...shown, clients: ["B"] }, next, 9e9)).toEqual({ do: "nothing" });
});

test("a renewal by the same CA is served immediately", () => {
  expect(planCertificateChange(old, { certificate: "2", clients: ["A"] }, 9e9)).toEqual({
    do: "show",
    clients: ["A"],
  });
});

test("an expired certificate is replaced immediately, even by one from a new CA", () => {
  const ended = { ...old, isGood: false };
  expect(planCertificateChange(ended, { certificate: "2", clients: ["B"] }, 1)).toEqual({
    do: "show",
    clients: ["B", "A"],
  });
});
