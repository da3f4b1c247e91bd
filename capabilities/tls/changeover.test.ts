import { expect, test } from "vitest";
import { planCertificateChange, CA_PROPAGATION_MS, type ServedCertificate } from "./changeover";

const DAY_MS = 86_400_000;
const old: ServedCertificate = { certificate: "1", publishedCas: ["A"], changedMs: 0, isValid: true };

test("a CA change publishes both CAs, then switches the certificate, then removes the old CA", () => {
  const next = { certificate: "2", publishedCas: ["B"] };
  expect(planCertificateChange(old, next, 9e9)).toEqual({ do: "publishCa", publishedCas: ["A", "B"] });
  const published = { ...old, publishedCas: ["A", "B"], changedMs: 1_000 };
  expect(planCertificateChange(published, next, 2_000)).toEqual({
    do: "wait",
    untilMs: 1_000 + CA_PROPAGATION_MS,
  });
  expect(planCertificateChange(published, next, 1_000 + CA_PROPAGATION_MS)).toEqual({
    do: "serve",
    publishedCas: ["B", "A"],
  });
  const served = { ...published, ...next, publishedCas: ["B", "A"], changedMs: 5_000 };
  expect(planCertificateChange(served, next, 6_000)).toEqual({ do: "nothing" });
  expect(planCertificateChange(served, next, 5_000 + DAY_MS)).toEqual({ do: "forget", publishedCas: ["B"] });
  expect(planCertificateChange({ ...served, publishedCas: ["B"] }, next, 9e9)).toEqual({ do: "nothing" });
});

test("a renewal by the same CA is served immediately", () => {
  expect(planCertificateChange(old, { certificate: "2", publishedCas: ["A"] }, 9e9)).toEqual({
    do: "serve",
    publishedCas: ["A"],
  });
});

test("an expired certificate is replaced immediately, even by one from a new CA", () => {
  const ended = { ...old, isValid: false };
  expect(planCertificateChange(ended, { certificate: "2", publishedCas: ["B"] }, 1)).toEqual({
    do: "serve",
    publishedCas: ["B", "A"],
  });
});
