/** Builds an error in the API server's format. test/installation/doctor.test.ts uses a real API server. */
import { describe, expect, test } from "vitest";
import { buildOperatorNetworkPolicies } from "./networkPolicies";
import {
  diagnoseWebhookFailure,
  type ObservedNetworkPolicy,
  type WebhookNetworkState,
} from "./diagnoseWebhooks";
import { parseInstallOptions } from "./options";

const buildWebhookError = (answer: string) =>
  'Internal error occurred: failed calling webhook "pepr-porpoise.pepr.dev": failed to call webhook: Post ' +
  `"https://pepr-porpoise.pepr-system.svc:443/mutate/porpoise?timeout=10s": ${answer}`;

const buildPolicies = (environment: Record<string, string> = {}) =>
  buildOperatorNetworkPolicies(
    parseInstallOptions(environment),
  ) as unknown as readonly ObservedNetworkPolicy[];
const network: WebhookNetworkState = { port: 3000, readyPods: 2, policies: buildPolicies() };
const diagnose = (answer: string, overrides: Partial<WebhookNetworkState> = {}) =>
  diagnoseWebhookFailure({ status: 500, reason: buildWebhookError(answer) }, { ...network, ...overrides });

describe("webhook diagnosis", () => {
  test.each<[string, Partial<WebhookNetworkState>, string]>([
    [
      "context deadline exceeded",
      {},
      "port 3000 of the admission pods is closed to the API server. Open it in the firewall, or install with PORPOISE_WEBHOOK_PORT=10250",
    ],
    [
      "dial tcp 10.96.4.1:443: i/o timeout",
      { port: 10_250, policies: buildPolicies({ PORPOISE_WEBHOOK_PORT: "10250" }) },
      "port 10250 of the admission pods is closed to the API server. Open it in the firewall: see",
    ],
    [
      "dial tcp 10.244.1.7:3000: connect: no route to host",
      { policies: [] },
      "port 3000 of the admission pods is closed",
    ],
    [
      "context deadline exceeded",
      { policies: buildPolicies({ PORPOISE_API_SERVER_ADDRESSES: "10.9.0.0/28" }) },
      "the network policies (pepr-porpoise) allow only 10.9.0.0/28 to reach port 3000",
    ],
    [
      "context deadline exceeded",
      { policies: [{ metadata: { name: "deny-all" }, spec: { podSelector: {} } }] },
      "the network policies (deny-all) block all traffic to port 3000",
    ],
    ["context deadline exceeded", { readyPods: 0 }, "no admission pod is ready"],
    ['no endpoints available for service "pepr-porpoise"', { readyPods: 0 }, "no admission pod is ready"],
    [
      "dial tcp 10.96.4.1:443: connect: connection refused",
      {},
      "the webhook Service does not reach any admission pod",
    ],
    [
      "tls: failed to verify certificate: x509: certificate signed by unknown authority",
      {},
      "the API server does not trust the webhooks' certificate",
    ],
    [
      "proxyconnect tcp: dial tcp 10.1.1.1:3128: i/o timeout",
      {},
      "the API server calls the webhooks through a proxy",
    ],
    ["EOF", {}, "the webhooks did not return a valid response"],
  ])('explains "%s" with the network state %j', (answer, overrides, expectedMessage) => {
    const { problem, reachedPorpoise } = diagnose(answer, overrides);
    expect(problem.startsWith(expectedMessage)).toBe(true);
    // The API server's message is kept, because users search for it.
    expect(problem).toContain(answer);
    expect(reachedPorpoise).toBe(true);
  });

  test("does not blame network policies if one of them allows all sources", () => {
    const denies: ObservedNetworkPolicy = { metadata: { name: "deny-all" }, spec: { podSelector: {} } };
    expect(diagnose("context deadline exceeded", { policies: [denies, ...buildPolicies()] }).problem).toMatch(
      /^port 3000 /,
    );
  });
});

describe("errors that are not attributed to Porpoise", () => {
  test.each([
    [403, 'mysqlclusters.porpoise.dev is forbidden: User "ann" cannot create resource "mysqlclusters"'],
    [400, 'admission webhook "validate.kyverno.svc-fail" denied the request: label team is required'],
    [
      500,
      'Internal error occurred: failed calling webhook "validate.kyverno.svc-fail": context deadline exceeded',
    ],
  ])("%d %s", (status, reason) => {
    const diagnosis = diagnoseWebhookFailure({ status, reason }, network);
    expect(diagnosis.reachedPorpoise).toBe(false);
    expect(diagnosis.problem).toContain(reason);
  });
});

test("a missing CRD is attributed to Porpoise, so that the installer waits for it", () => {
  const reason = "the server could not find the requested resource";
  expect(diagnoseWebhookFailure({ status: 404, reason }, network)).toEqual({
    problem: `the MySQLCluster CRD is missing: install Porpoise (${reason})`,
    reachedPorpoise: true,
  });
});
