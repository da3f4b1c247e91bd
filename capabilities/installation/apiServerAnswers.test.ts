import { expect, test } from "vitest";
import { untilAnswered } from "./apiServerAnswers";
import { KubeError } from "../../kube/port";

const cases: readonly (readonly [string, readonly number[], number])[] = [
  ["answers at once", [], 1],
  ["has no store yet, or none for us", [404], 1],
  ["refuses", [403], 1],
  ["is away, then starts, then answers", [0, 0, 503, 429], 5],
  ["is away, then refuses", [0, 401], 2],
];

test.each(cases)("stops waiting when the API server %s", async (_case, statuses, tries) => {
  let asked = 0;
  const told: unknown[] = [];
  const kube = {
    get: async () => {
      const status = statuses[asked++];
      if (status !== undefined) throw new KubeError(status, "get PeprStore", `HTTP ${status}`);
      return undefined;
    },
  };
  await untilAnswered(
    kube,
    (error) => void told.push(error),
    async () => undefined,
  );
  expect(asked).toBe(tries);
  expect(told).toHaveLength(tries > 1 ? 1 : 0);
});
