/**
 * A real API server must either accept common notations for numbers, sizes and durations unchanged, or reject
 * them with a single message.
 */
import { dump } from "js-yaml";
import { afterAll, beforeAll, expect, test } from "vitest";
import { startOperatorProcesses, type OperatorProcesses } from "../../../kit/apiserver/module";
import {
  installCrds,
  runKubectlWithConfig,
  startApiServer,
  type TestApiServer,
} from "../../../kit/apiserver/start";

let api: TestApiServer;
let porpoise: OperatorProcesses;

beforeAll(async () => {
  api = await startApiServer();
  await installCrds(api.kubeconfig);
  porpoise = await startOperatorProcesses(api.kubeconfig, { startsWebhooks: true });
}, 180_000);

afterAll(async () => {
  await porpoise?.stop();
  await api?.stop();
});

/** Applies the YAML spec as a dry run and returns kubectl's output. */
function apply(spec: string): Promise<string> {
  const head = dump({ apiVersion: "porpoise.dev/v1", kind: "MySQLCluster", metadata: { name: "shop" } });
  return runKubectlWithConfig(
    api.kubeconfig,
    ["apply", "--dry-run=server", "-o", "json", "-f", "-"],
    `${head}spec: ${spec}\n`,
  );
}

test.each([
  ["{ resources: { requests: { cpu: 0.25 } } }", { resources: { requests: { cpu: 0.25 } } }],
  [
    "{ resources: { limits: { cpu: 1.5, memory: 1.5Gi } } }",
    { resources: { limits: { cpu: 1.5, memory: "1.5Gi" } } },
  ],
  ["{ resources: { requests: { memory: '2e9' } } }", { resources: { requests: { memory: "2e9" } } }],
  ["{ resources: { requests: { memory: 1e9 } } }", { resources: { requests: { memory: 1_000_000_000 } } }],
  ["{ storage: { size: 21474836480 } }", { storage: { size: 21_474_836_480 } }],
  ["{ storage: { size: 10G } }", { storage: { size: "10G" } }],
  ["{ version: 9.7 }", { version: 9.7 }],
  ["{ services: { replicas: { maxLag: 5 m } } }", { services: { replicas: { maxLag: "5 m" } } }],
  ["{ readReplicas: [{ name: late, delay: 1h30m }] }", { readReplicas: [{ name: "late", delay: "1h30m" }] }],
  ["{ config: { innodb_buffer_pool_size: 512Mi } }", { config: { innodb_buffer_pool_size: "512Mi" } }],
])("accepts %s", async (written, stored) => {
  expect(JSON.parse(await apply(written))).toMatchObject({ spec: stored });
});

test.each([
  [
    "{ resources: { requests: { cpu: half } } }",
    "spec.resources.requests.cpu: must be a number of cores; got half.",
  ],
  [
    "{ services: { replicas: { maxLag: 90 } } }",
    "spec.services.replicas.maxLag: must be a whole number of ms, s, m, h or d; got 90.",
  ],
  [
    "{ readReplicas: [{ name: late, delay: 90 }] }",
    "spec.readReplicas[0].delay: must be a whole number of s, m, h or d; got 90.",
  ],
  [
    "{ config: { wait_timeout: 7d } }",
    "spec.config.wait_timeout: must be 1 to 31536000; got 7d. Set 604800.",
  ],
])("rejects %s with a single message", async (written, expectedMessage) => {
  const refused: unknown = await apply(written).then(() => "taken", String);
  expect(refused).toContain(expectedMessage);
  expect(String(refused).match(/must be/g)).toHaveLength(1);
});
