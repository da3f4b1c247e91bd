/**
 * Tests the notations of numbers, sizes and durations. test/process/long/core/scalarFormats.test.ts covers the API
 * server's part.
 */
import { expect, test } from "vitest";
import { computeEffectiveOptions } from "../../api/plan/effectiveOptions";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { formatValidationProblem } from "../../api/kinds/problem";
import { buildShopCluster } from "../../test/samples/webhookCluster";
import { validateCluster } from "./validate";

const GIB = 2 ** 30;
const validate = (spec: object): string[] =>
  validateCluster(buildShopCluster(spec as MySQLClusterSpec))
    .filter(({ path }) => path[0] === "spec")
    .map(formatValidationProblem);
const config = (options: object) => ({ config: options });

test.each([
  { resources: { requests: { cpu: 0.25 }, limits: { cpu: 1.5 } } },
  { resources: { requests: { cpu: "1e-1", memory: "2e9" } } },
  { version: 9.7 },
  { readReplicas: [{ name: "late", delay: "1h30m" }] },
  { readReplicas: [{ name: "late", delay: 0 }] },
  config({ innodb_buffer_pool_size: "512Mi", max_allowed_packet: "0.5G", wait_timeout: 600 }),
])("accepts %j", (spec) => expect(validate(spec)).toEqual([]));

test.each([
  [
    { resources: { limits: { cpu: 0.25 } } },
    "spec.resources.limits.cpu: is below the request of 500m; got 0.25. Set 500m or more, or lower the request.",
  ],
  [
    { resources: { requests: { cpu: {} } } },
    "spec.resources.requests.cpu: must be a number of cores; got {}. Use a value such as 4 or 500m.",
  ],
  [
    { version: 9.1 },
    "spec.version: is not a supported MySQL version; got 9.1. Supported versions: 8.0, 8.4, 9.7.",
  ],
  [
    { readReplicas: [{ name: "late", delay: "99999d" }] },
    "spec.readReplicas[0].delay: must be a whole number of s, m, h or d; got 99999d. Use a value such as 1h.",
  ],
  [
    config({ innodb_buffer_pool_size: "2Gi" }),
    "spec.config.innodb_buffer_pool_size: needs more than the container's memory of 1Gi; got 2Gi. Set 768M or less.",
  ],
  [
    config({ binlog_expire_logs_seconds: "7d" }),
    "spec.config.binlog_expire_logs_seconds: must be 0 to 4294967295; got 7d. Set 604800.",
  ],
  [
    config({ wait_timeout: "10m" }),
    "advice: config.wait_timeout is in seconds, and MySQL reads 10m as 10485760 seconds. Set 600.",
  ],
])("reports exactly one problem for %j", (spec, sentence) => expect(validate(spec)).toEqual([sentence]));

test("converts sizes to mysqld's notation and leaves strings unchanged", () => {
  const written = {
    innodb_buffer_pool_size: "512Mi",
    max_allowed_packet: "2.5M",
    sort_buffer_size: "2M",
    init_connect: "SET @a = '5 Gi'",
  };
  expect(computeEffectiveOptions(written, 4 * GIB)).toMatchObject({
    innodb_buffer_pool_size: "512M",
    max_allowed_packet: "2621440",
    sort_buffer_size: "2M",
    init_connect: "SET @a = '5 Gi'",
  });
});
