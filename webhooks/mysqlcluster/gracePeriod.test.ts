import { expect, test } from "vitest";
import { formatValidationProblem, formatAdmissionWarnings } from "../../api/kinds/problem";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { buildShopCluster } from "../../test/samples/webhookCluster";
import { reviewClusterChange, validateCluster } from "./validate";

const pod = (terminationGracePeriodSeconds: number) => ({ pod: { terminationGracePeriodSeconds } });
const validate = (spec: MySQLClusterSpec): string[] =>
  validateCluster(buildShopCluster(spec)).map(formatValidationProblem);
const advice = (seconds: number): string =>
  `advice: MySQL may be killed after ${seconds} s and need crash recovery. Set terminationGracePeriodSeconds: 60 or more.`;

test("accepts a short grace period with a warning that fits on one line", () => {
  expect(validate(pod(10))).toEqual([advice(10)]);
  expect(formatAdmissionWarnings(reviewClusterChange(buildShopCluster(pod(59))))).toContain(advice(59));
  expect(validate({ readReplicas: [{ name: "eu", ...pod(30) }] })).toEqual([advice(30)]);
});

test("does not warn about a grace period of 60 s, or about a witness, which runs no MySQL", () => {
  expect(validate(pod(60))).toEqual([]);
  expect(validate({ instances: 2, witness: pod(10) })).toEqual([]);
});
