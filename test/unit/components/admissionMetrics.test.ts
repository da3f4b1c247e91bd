/** Sends requests to a server that responds like Pepr and checks the admission metrics. */
import express from "express";
import { createServer, request, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { runAdmissionReview } from "../../../webhooks/decision";
import { AdmissionMetrics, parseDeniedField } from "../../../webhooks/metrics";
import { sleep } from "../../kit/waits";

let metrics: AdmissionMetrics;
let server: Server;
let answer: { status: number; body: unknown };

beforeEach(async () => {
  metrics = new AdmissionMetrics(() => 1_800_000_000);
  const app = express();
  app.use(express.json());
  app.post("/{*any}", (_request, response) => void response.status(answer.status).send(answer.body));
  server = createServer(app);
  metrics.instrumentServer(server);
  await new Promise<void>((up) => server.listen(0, "127.0.0.1", up));
});
afterEach(() => {
  server.close();
});

async function send(path: string, body: object): Promise<void> {
  const { port } = server.address() as AddressInfo;
  await new Promise<void>((done, reject) => {
    const headers = { "content-type": "application/json" };
    const sent = request(
      { host: "127.0.0.1", port, path, method: "POST", headers, agent: false },
      (response) => {
        response.resume();
        response.on("end", done);
      },
    );
    sent.on("error", reject);
    sent.end(JSON.stringify(body));
  });
  await sleep(20); // Wait for the response's "close" event.
}

const review = (kind: string, operation = "CREATE") => ({ request: { kind: { kind }, operation } });
const lines = async (name: string) => {
  const text = await metrics.registry.getSingleMetricAsString(name);
  return text.split("\n").filter((line) => line.startsWith(`${name}{`) || line.startsWith(`${name} `));
};

test("admission metrics count requests, denials and warnings", async () => {
  answer = {
    status: 200,
    body: { response: { allowed: true, warnings: ["plan: x", "plan: y", "advice: z"] } },
  };
  await send("/validate/token", review("MySQLCluster", "UPDATE"));
  answer = {
    status: 200,
    body: {
      response: {
        allowed: false,
        status: {
          message:
            "spec.storage.size: volumes cannot shrink; got 1Gi.\nspec.config.max_connections: no\nMySQLUser: not yet",
        },
      },
    },
  };
  await send("/validate/token", review("MySQLCluster"));
  answer = { status: 500, body: "Internal Server Error" };
  await send("/mutate/token", review("MySQLUser", "DELETE"));
  expect((await lines("porpoise_admission_requests_total")).filter((line) => !line.endsWith(" 0"))).toEqual([
    'porpoise_admission_requests_total{webhook="validate",kind="MySQLCluster",operation="UPDATE",result="allowed"} 1',
    'porpoise_admission_requests_total{webhook="validate",kind="MySQLCluster",operation="CREATE",result="denied"} 1',
    'porpoise_admission_requests_total{webhook="mutate",kind="MySQLUser",operation="DELETE",result="failed"} 1',
  ]);
  expect(await lines("porpoise_admission_denials_total")).toEqual([
    'porpoise_admission_denials_total{kind="MySQLCluster",rule="spec.storage"} 1',
    'porpoise_admission_denials_total{kind="MySQLCluster",rule="spec.config"} 1',
    'porpoise_admission_denials_total{kind="MySQLCluster",rule="object"} 1',
  ]);
  expect(await lines("porpoise_admission_warnings_total")).toEqual([
    'porpoise_admission_warnings_total{kind="MySQLCluster",severity="plan"} 2',
    'porpoise_admission_warnings_total{kind="MySQLCluster",severity="advice"} 1',
  ]);
  const seconds = await metrics.registry.getSingleMetricAsString("porpoise_admission_seconds");
  expect(seconds).toContain('porpoise_admission_seconds_count{webhook="validate",kind="MySQLCluster"} 2');
});

test("an exception in a rule counts as a failure, not a denial, and the counter starts at 0", async () => {
  const failed =
    'porpoise_admission_requests_total{webhook="validate",kind="MySQLCluster",operation="CREATE",result="failed"}';
  answer = { status: 200, body: { response: { allowed: true } } };
  await send("/validate/token", review("MySQLCluster"));
  expect(await lines("porpoise_admission_requests_total")).toContain(`${failed} 0`);
  const { allowed, ...status } = await runAdmissionReview(() => Promise.reject(new Error("no such field")));
  answer = { status: 200, body: { response: { allowed, status } } };
  await send("/validate/token", review("MySQLCluster"));
  expect(await lines("porpoise_admission_requests_total")).toContain(`${failed} 1`);
  expect(await lines("porpoise_admission_denials_total")).toEqual([]);
});

test("admission metrics ignore probes and limit the number of kind labels", async () => {
  answer = { status: 200, body: { response: { allowed: true } } };
  await send("/healthz", {});
  for (let i = 0; i < 64; i++) await send("/validate/token", review(`Kind${i}`));
  const counted = (await lines("porpoise_admission_requests_total")).filter((line) => !line.endsWith(" 0"));
  expect(counted).toHaveLength(61);
  expect(counted.at(-1)).toContain('kind="other"');
});

describe("the rule label is derived from the denied field", () => {
  test.each([
    ["spec.instances: must be odd; got 2.", "spec.instances"],
    ["spec.pod.env[0].name: reserved", "spec.pod"],
    ["spec.readReplicas[1].name: taken", "spec.readReplicas"],
    ["metadata.annotations[porpoise.dev/allow]: no", "metadata.annotations"],
    ["Porpoise could not check this: x", "object"],
  ])("%s", (line, rule) => expect(parseDeniedField(line)).toBe(rule));
});
