import { expect, test } from "vitest";
import { formatProblem, formatWarnings } from "../../api/kinds/problem";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { shop } from "./sample";
import { reviewChange, validateCluster } from "./validate";

const pod = (terminationGracePeriodSeconds: number) => ({ pod: { terminationGracePeriodSeconds } });
const told = (spec: MySQLClusterSpec): string[] => validateCluster(shop(spec)).map(formatProblem);
const advice = (seconds: number): string =>
  `advice: MySQL may be killed after ${seconds} s and need crash recovery. Set terminationGracePeriodSeconds: 60 or more.`;

test("accepts a short grace period with a warning that fits on one line", () => {
  expect(told(pod(10))).toEqual([advice(10)]);
  expect(formatWarnings(reviewChange(shop(pod(59))))).toContain(advice(59));
  expect(told({ readReplicas: [{ name: "eu", ...pod(30) }] })).toEqual([advice(30)]);
});

test("does not warn about a grace period of 60 s, or about a witness, which runs no MySQL", () => {
  expect(told(pod(60))).toEqual([]);
  expect(told({ instances: 2, witness: pod(10) })).toEqual([]);
});
