/** Tests complete renewals. A pod must never serve a certificate that the API server does not trust. */
import { X509Certificate } from "node:crypto";
import { beforeEach, expect, test } from "vitest";
import type { KubeObject, KubeObjectRef } from "../../../lib/kube/objects";
import {
  PEPR_MODULE_NAME,
  OPERATOR_NAMESPACE,
  WEBHOOK_TLS_SECRET,
  WEBHOOK_KINDS,
} from "../../../api/kinds/installationNames";
import { WebhookCertificateRenewer, createWebhookCertificate } from "./renewal";
import { KubeError } from "../../../lib/kube/port";

const DAY_MS = 86_400_000;
const base64 = (text: string) => Buffer.from(text).toString("base64");
const decode = (text: string) => Buffer.from(text, "base64").toString();

interface Configuration extends KubeObject {
  readonly webhooks: {
    readonly name: string;
    readonly clientConfig: { readonly caBundle: string; readonly path?: string };
  }[];
}

/** Holds the API server's objects, and every leaf that a pod may still serve. */
class FakeInstallation {
  readonly objects = new Map<string, KubeObject>();
  readonly leafCertificates = new Set<string>();
  readonly log: string[] = [];
  rejectedObject?: string;
  /** The invariant applies only once the installation is complete. */
  isComplete = true;
  nowMs = Date.parse("2026-11-21T12:00:00Z");
  sleepCount = 0;

  async get<T extends KubeObject>({ kind, name }: KubeObjectRef): Promise<T | undefined> {
    return this.objects.get(`${kind} ${name}`) as T | undefined;
  }

  async apply<T extends KubeObject>(object: T): Promise<T> {
    const key = `${object.kind} ${object.metadata.name}`;
    if (this.rejectedObject === key) throw new KubeError(500, `apply ${key}`, "refused by the test");
    if (object.kind === "Secret")
      this.leafCertificates.add(
        decode((object as unknown as { data: Record<string, string> }).data["tls.crt"]),
      );
    const merged = object.kind === "Secret" ? object : { ...this.objects.get(key), ...object };
    this.objects.set(key, merged);
    this.check();
    return object;
  }

  bundles(): string[] {
    return WEBHOOK_KINDS.flatMap((kind) => {
      const found = this.objects.get(`${kind} ${PEPR_MODULE_NAME}`) as Configuration | undefined;
      return (found?.webhooks ?? []).map(({ clientConfig }) => decode(clientConfig.caBundle));
    });
  }

  /** Asserts that every webhook trusts every leaf. */
  private check(): void {
    for (const bundle of this.isComplete ? this.bundles() : []) {
      const trusted = (bundle.match(/-----BEGIN[\s\S]+?-----END CERTIFICATE-----/g) ?? []).map(
        (pem) => new X509Certificate(pem),
      );
      for (const leaf of this.leafCertificates) {
        const isTrusted = trusted.some((ca) => new X509Certificate(leaf).verify(ca.publicKey));
        if (!isTrusted) throw new Error("a pod serves a leaf that a webhook does not trust");
      }
    }
  }

  install(bundle: string): void {
    for (const kind of WEBHOOK_KINDS) {
      const webhooks = [{ name: `${PEPR_MODULE_NAME}.pepr.dev`, clientConfig: { caBundle: base64(bundle) } }];
      const object = {
        apiVersion: "admissionregistration.k8s.io/v1",
        kind,
        metadata: { name: PEPR_MODULE_NAME },
        webhooks,
      };
      this.objects.set(`${kind} ${PEPR_MODULE_NAME}`, object);
    }
  }

  store(certificate: string, authority?: string): void {
    const data = {
      "tls.crt": base64(certificate),
      ...(authority !== undefined && { "ca.crt": base64(authority) }),
    };
    const metadata = { name: WEBHOOK_TLS_SECRET, namespace: OPERATOR_NAMESPACE };
    this.objects.set(`Secret ${WEBHOOK_TLS_SECRET}`, {
      apiVersion: "v1",
      kind: "Secret",
      metadata,
      data,
    } as KubeObject);
    this.leafCertificates.add(certificate);
  }
}

let installed: FakeInstallation;
let certificates: WebhookCertificateRenewer;
const certificateEvents: object[] = [];

beforeEach(() => {
  installed = new FakeInstallation();
  certificateEvents.length = 0;
  const line = (details: object, message: string) =>
    void installed.log.push(`${message} ${JSON.stringify(details)}`);
  certificates = new WebhookCertificateRenewer({
    kube: installed,
    log: { info: line, warn: line, error: line },
    now: () => new Date(installed.nowMs),
    sleep: async () => void (installed.sleepCount += 1),
    onCertificate: (event) => void certificateEvents.push(event),
  });
});

test("renews by trusting both CAs, storing the leaf, and dropping the old CA a day later", async () => {
  const old = await createWebhookCertificate(new Date(installed.nowMs - 61 * DAY_MS));
  installed.install(old.authority);
  installed.store(old.leaf.certificate); // `pepr build` stores no ca.crt.
  expect(await certificates.check()).toBe(false);
  expect(installed.sleepCount).toBe(1);
  expect(installed.leafCertificates.size).toBe(2);
  expect(certificateEvents.at(-1)).toMatchObject({
    renewed: true,
    expiresAt: new Date(Math.floor((installed.nowMs + 90 * DAY_MS) / 1_000) * 1_000),
  });
  expect(await certificates.check()).toBe(true);
  expect(new Set(installed.bundles().map((bundle) => bundle.split("BEGIN").length - 1))).toEqual(
    new Set([2]),
  );
  installed.nowMs += 1.1 * DAY_MS;
  installed.leafCertificates.delete(old.leaf.certificate); // The kubelet has updated every pod.
  await certificates.check();
  expect(new Set(installed.bundles().map((bundle) => bundle.split("BEGIN").length - 1))).toEqual(
    new Set([1]),
  );
  expect(await certificates.check()).toBe(true);
  expect(installed.log.join("\n")).not.toContain("PRIVATE KEY");
});

test("keeps every leaf trusted when a renewal is interrupted, and completes it later", async () => {
  const old = await createWebhookCertificate(new Date(installed.nowMs - 61 * DAY_MS));
  installed.install(old.authority);
  installed.store(old.leaf.certificate, old.authority);
  installed.rejectedObject = `Secret ${WEBHOOK_TLS_SECRET}`;
  await expect(certificates.check()).rejects.toThrow("refused by the test");
  installed.rejectedObject = `ValidatingWebhookConfiguration ${PEPR_MODULE_NAME}`;
  await expect(certificates.check()).rejects.toThrow("refused by the test");
  installed.rejectedObject = undefined;
  await certificates.check();
  expect(installed.leafCertificates.size).toBe(2);
  await certificates.check();
  expect(await certificates.check()).toBe(true);
});

test("creates the Secret first in a new installation, and sets the CA bundle once the webhooks exist", async () => {
  installed.isComplete = false;
  expect(await certificates.check()).toBe(false);
  expect(installed.sleepCount).toBe(0);
  expect(installed.leafCertificates.size).toBe(1);
  installed.install("");
  expect(await certificates.check()).toBe(false);
  expect(installed.bundles().every((bundle) => bundle.includes("BEGIN CERTIFICATE"))).toBe(true);
  expect(await certificates.check()).toBe(true);
});
