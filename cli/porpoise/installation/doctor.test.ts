import { expect, test, vi } from "vitest";
import type { KubeObject } from "../../../lib/kube/objects";
import { FakeKube } from "../../../test/kit/controller/fakes";
import { diagnoseWebhooks } from "./doctor";
import { KubeError } from "../../../lib/kube/port";

/** Responds to dry runs with the given results in order, and then repeats the last one. */
class Server extends FakeKube {
  readonly dryRuns: string[] = [];
  constructor(private readonly answers: readonly ("passes" | "unasked" | KubeError)[]) {
    super();
    // One pod that is ready, behind the Service.
    const labels = { "kubernetes.io/service-name": "pepr-porpoise" };
    this.put({
      apiVersion: "discovery.k8s.io/v1",
      kind: "EndpointSlice",
      metadata: { name: "pepr-porpoise-x", namespace: "pepr-system", labels },
      ports: [{ name: "https", port: 3000 }],
      endpoints: [{ conditions: { ready: true } }],
    } as KubeObject);
  }

  override async dryRunCreate<T extends KubeObject>(object: T): Promise<T> {
    const answer = this.answers[Math.min(this.dryRuns.length, this.answers.length - 1)];
    this.dryRuns.push(`${object.kind} ${object.metadata.namespace}/${object.metadata.name}`);
    if (answer instanceof KubeError) throw answer;
    const labels = answer === "passes" ? { "porpoise.dev/cluster": object.metadata.name } : undefined;
    return { ...object, metadata: { ...object.metadata, labels } };
  }
}

const unreached = new KubeError(
  500,
  "try",
  'failed calling webhook "pepr-porpoise.pepr.dev": context deadline exceeded',
);

test("doctor retries until the dry run passes and prints each problem once", async () => {
  vi.useFakeTimers();
  const kube = new Server([unreached, unreached, "unasked", "passes"]);
  const messages: string[] = [];
  const done = diagnoseWebhooks(kube, (line) => void messages.push(line));
  await vi.advanceTimersByTimeAsync(5_000);
  expect(await done).toBeUndefined();
  vi.useRealTimers();
  expect(messages).toEqual([
    expect.stringContaining("waiting for the webhooks: port 3000 of the admission pods is closed"),
    "waiting for the webhooks: the API server did not call the admission webhooks; check that Porpoise is installed",
  ]);
});

test("doctor returns the remaining problem after its timeout", async () => {
  const diagnosis = await diagnoseWebhooks(new Server([unreached]), () => undefined, -1);
  expect(diagnosis?.problem).toContain("port 3000");
  expect(diagnosis?.reachedPorpoise).toBe(true);
});

test("doctor reports a missing user permission immediately, and not as a Porpoise fault", async () => {
  const kube = new Server([new KubeError(403, "try", 'User "ann" cannot create resource "mysqlclusters"')]);
  expect(await diagnoseWebhooks(kube, () => undefined)).toMatchObject({ reachedPorpoise: false });
  expect(kube.dryRuns).toEqual(["MySQLCluster default/porpoise-dry-run"]);
});

test("doctor runs its dry run in a namespace that Porpoise watches", async () => {
  const kube = new Server(["passes"]);
  const matchExpressions = [{ operator: "In", values: ["retail", "shop"] }];
  kube.put({
    apiVersion: "admissionregistration.k8s.io/v1",
    kind: "ValidatingWebhookConfiguration",
    metadata: { name: "pepr-porpoise" },
    webhooks: [{ namespaceSelector: { matchExpressions } }],
  } as KubeObject);
  expect(await diagnoseWebhooks(kube, () => undefined)).toBeUndefined();
  expect(kube.dryRuns).toEqual(["MySQLCluster retail/porpoise-dry-run"]);
});
