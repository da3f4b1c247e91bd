import { beforeEach, expect, test } from "vitest";
import { describeObjectRef, toObjectRef, type KubeObject } from "../../../lib/kube/objects";
import { FakeKube } from "../../../test/kit/controller/fakes";
import { applyManifests } from "./apply";
import type { KubernetesManifest } from "../../install/manifest";
import { KubeError } from "../../../lib/kube/port";

const webhook = (caBundle?: string): KubernetesManifest => ({
  apiVersion: "admissionregistration.k8s.io/v1",
  kind: "ValidatingWebhookConfiguration",
  metadata: { name: "pepr-porpoise" },
  webhooks: [{ name: "pepr-porpoise.pepr.dev", clientConfig: { service: { path: "/validate" }, caBundle } }],
});

/** Like the real API server, rejects a stale resourceVersion with a conflict. */
class Server extends FakeKube {
  beforeApply = (): void => undefined;

  override async apply<T extends KubeObject>(object: T): Promise<T> {
    this.beforeApply();
    const key = describeObjectRef(toObjectRef(object));
    const sent = object.metadata.resourceVersion;
    if (sent !== undefined && sent !== this.objects.get(key)?.metadata.resourceVersion)
      throw new KubeError(409, `apply ${key}`, "the object has been modified");
    return super.apply(object);
  }

  caBundle(): string | undefined {
    const stored = this.find<KubernetesManifest & KubeObject>("ValidatingWebhookConfiguration pepr-porpoise");
    return (stored?.["webhooks"] as { clientConfig: { caBundle?: string } }[] | undefined)?.[0]?.clientConfig
      .caBundle;
  }
}

let kube: Server;
beforeEach(() => {
  kube = new Server();
});

test("applying a webhook keeps the current CA bundle, not the one from the start of the installation", async () => {
  kube.put(webhook("OLD"));
  kube.put(webhook("NEW"));
  await applyManifests(kube, [webhook()]);
  expect(kube.caBundle()).toBe("NEW");
});

test("applying a webhook keeps a CA bundle that is renewed between the read and the write", async () => {
  kube.put(webhook("OLD"));
  const renewals = ["NEW", "NEWER"];
  kube.beforeApply = () => {
    const next = renewals.shift();
    if (next !== undefined) kube.put(webhook(next));
  };
  await applyManifests(kube, [webhook()]);
  expect(kube.caBundle()).toBe("NEWER");
});

test("a first installation applies the webhook without a CA bundle", async () => {
  await applyManifests(kube, [webhook()]);
  expect(kube.caBundle()).toBeUndefined();
});

test("a permanent apply error is reported without retries", async () => {
  kube.rejectedKeys.add("ValidatingWebhookConfiguration pepr-porpoise");
  await expect(applyManifests(kube, [webhook()])).rejects.toThrow("refused by the test");
});
