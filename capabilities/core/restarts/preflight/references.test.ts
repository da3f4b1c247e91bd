import { expect, test } from "vitest";
import type { KubeClient } from "../../../../lib/kube/port";
import { findMissingReference } from "./references";

const kube = { get: () => Promise.resolve(undefined) } as unknown as KubeClient;
const SECRETS_STORE = { driver: "secrets-store.csi.k8s.io" };
const FROM_SECRET = { secretRef: { name: "keys" } };

test.each([
  ["accepts a Secret that the Secrets Store driver creates later", SECRETS_STORE, FROM_SECRET, undefined],
  ["requires the Secret with another driver", { driver: "other" }, FROM_SECRET, "Secret keys does not exist"],
  [
    "requires a ConfigMap with the Secrets Store driver",
    SECRETS_STORE,
    { configMapRef: { name: "settings" } },
    "ConfigMap settings does not exist",
  ],
  [
    "requires the Secrets Store driver's own credentials",
    { ...SECRETS_STORE, nodePublishSecretRef: { name: "login" } },
    FROM_SECRET,
    "Secret login does not exist",
  ],
])("%s", async (_, csi, source, cause) => {
  const spec = { containers: [{ name: "mysql", envFrom: [source] }], volumes: [{ name: "vault", csi }] };
  expect((await findMissingReference({ kube, namespace: "retail" }, spec))?.cause).toBe(cause);
});
