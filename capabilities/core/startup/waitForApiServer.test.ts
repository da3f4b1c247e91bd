import { expect, test } from "vitest";
import { waitForApiServer } from "./waitForApiServer";
import { KubeError } from "../../../lib/kube/port";

const cases: readonly (readonly [string, readonly number[], number])[] = [
  ["responds immediately", [], 1],
  ["has no PeprStore yet", [404], 1],
  ["denies access", [403], 1],
  ["becomes available after an outage", [0, 0, 503, 429], 5],
  ["denies access after an outage", [0, 401], 2],
];

test.each(cases)("stops waiting when the API server %s", async (_case, statuses, tries) => {
  let requests = 0;
  const reportedErrors: unknown[] = [];
  const kube = {
    get: async () => {
      const status = statuses[requests++];
      if (status !== undefined) throw new KubeError(status, "get PeprStore", `HTTP ${status}`);
      return undefined;
    },
  };
  await waitForApiServer(
    kube,
    (error) => void reportedErrors.push(error),
    async () => undefined,
  );
  expect(requests).toBe(tries);
  expect(reportedErrors).toHaveLength(tries > 1 ? 1 : 0);
});
