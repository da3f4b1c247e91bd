import { expect, test } from "vitest";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { buildStartupConditions } from "./startup";

const ENCRYPTED = { encryption: { keyring: { secretName: "vault" } } };
const COMPLETE = { keyring: { tablespaces: { plain: 0, examples: [] } } };
const PARTIAL = { keyring: { tablespaces: { plain: 40, examples: ["shop/a"], error: "table is full" } } };

/** `undefined` stands for an instance that does not answer. The cluster also has a witness. */
function findings(statuses, spec = ENCRYPTED, conditions = []) {
  const all = statuses.map((status, index) => {
    const name = `shop-${index}`;
    return { name, kind: "voter", member: status && { name, ...status } };
  });
  const answers = all.flatMap(({ member }) => member ?? []);
  const members = { all: [...all, { name: "shop-witness", kind: "witness" }], statuses: answers };
  return buildStartupConditions({
    cluster: { ...buildSampleCluster(spec), status: { conditions } },
    members,
  });
}

test.each([
  ["True", "no instance has plain tablespaces", [COMPLETE, COMPLETE], /every instance/],
  [
    "False",
    "one instance has plain tablespaces",
    [undefined, PARTIAL],
    /shop-1 stores shop\/a and 39 more .*table is full.*kubectl porpoise restart shop -n /,
  ],
  ["Unknown", "an agent has not checked yet", [COMPLETE, { keyring: {} }], /of shop-1 have not/],
  ["Unknown", "an instance does not answer", [undefined, COMPLETE], /of shop-0 have not/],
])("Encrypted is %s when %s", (status, _, statuses, message) => {
  expect(findings(statuses)).toMatchObject([
    { type: "Encrypted", status, message: expect.stringMatching(message) },
  ]);
});

test("Encrypted stays False until every instance has reported otherwise", () => {
  const before = findings([COMPLETE, PARTIAL]);
  expect(findings([COMPLETE, undefined], ENCRYPTED, before)).toEqual(before);
  expect(findings([COMPLETE, COMPLETE], ENCRYPTED, before)).toMatchObject([{ status: "True" }]);
});

test("a cluster without encryption has no Encrypted condition, and stalls on a failed startup step", () => {
  expect(findings([{}], {})).toEqual([]);
  expect(findings([{ startupFailure: "startup failed while setting the time zone: lost" }], {})).toEqual([
    {
      type: "Stalled",
      status: "True",
      reason: "StartupFailed",
      message:
        "shop-0 is not accepting clients and will retry: startup failed while setting the time zone: lost.",
    },
  ]);
});

test.each(["down", "cloning"])("a failed clone is reported as a retry while mysqld is %s", (mysqld) => {
  expect(
    findings([{ mysqld, cause: "failed to clone from shop-1: lost", causeReason: "CloneFailed" }], {})[0]
      .message,
  ).toBe(
    "Waiting for the clone of shop-0, which is retried automatically. Last error: failed to clone from shop-1: lost.",
  );
});
