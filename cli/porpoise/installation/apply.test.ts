import { beforeEach, expect, test } from "vitest";
import { describeRef, refOf, type KubeObject } from "../../../kube/objects";
import { FakeKube } from "../../../testkit/controller/fakes";
import { applyAll } from "./apply";
import type { Manifest } from "../../../scripts/install/manifest";
import { KubeError } from "../../../kube/port";

const webhook = (caBundle?: string): Manifest => ({
  apiVersion: "admissionregistration.k8s.io/v1",
  kind: "ValidatingWebhookConfiguration",
  metadata: { name: "pepr-porpoise" },
  webhooks: [{ name: "pepr-porpoise.pepr.dev", clientConfig: { service: { path: "/validate" }, caBundle } }],
});

/**
 * A stale resourceVersion is a conflict, as for the real server's apply. `meanwhile` happens before each
 * apply.
 */
class Server extends FakeKube {
  meanwhile = (): void => undefined;

  override async apply<T extends KubeObject>(object: T): Promise<T> {
    this.meanwhile();
    const key = describeRef(refOf(object));
    const sent = object.metadata.resourceVersion;
    if (sent !== undefined && sent !== this.objects.get(key)?.metadata.resourceVersion)
      throw new KubeError(409, `apply ${key}`, "the object has been modified");
    return super.apply(object);
  }

  caBundle(): string | undefined {
    const stored = this.find<Manifest & KubeObject>("ValidatingWebhookConfiguration pepr-porpoise");
    return (stored?.["webhooks"] as { clientConfig: { caBundle?: string } }[] | undefined)?.[0]?.clientConfig
      .caBundle;
  }
}

let kube: Server;
beforeEach(() => {
  kube = new Server();
});

test("the CA is the one of this moment, not of minutes ago when the deployment began", async () => {
  kube.put(webhook("OLD"));
  kube.put(webhook("NEW"));
  await applyAll(kube, [webhook()]);
  expect(kube.caBundle()).toBe("NEW");
});

test("a certificate that is renewed between the look and the apply is not taken back", async () => {
  kube.put(webhook("OLD"));
  const renewals = ["NEW", "NEWER"];
  kube.meanwhile = () => {
    const next = renewals.shift();
    if (next !== undefined) kube.put(webhook(next));
  };
  await applyAll(kube, [webhook()]);
  expect(kube.caBundle()).toBe("NEWER");
});

test("a first installation has none, and is given none", async () => {
  await applyAll(kube, [webhook()]);
  expect(kube.caBundle()).toBeUndefined();
});

test("what is refused for another reason is told at once", async () => {
  kube.refused.add("ValidatingWebhookConfiguration pepr-porpoise");
  await expect(applyAll(kube, [webhook()])).rejects.toThrow("refused by the test");
});
