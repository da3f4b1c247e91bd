/**
 * A store without a Secret uses the pod's cloud identity. Tests the AWS, Google and Azure libraries with the
 * environment variables that those clouds set and simulated services, in a network namespace that has only
 * loopback.
 */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { bundlePodPrograms, bundleEntryPoint } from "../../../../scripts/images/bundle";
import { POD_NODEJS_BINARY } from "../../../../scripts/images/node";
import { createTestCa } from "../../../kit/certificates";
import type { CloudIdentityScenario } from "../../../kit/stores/identities.main";
import { CHECKOUT_ROOT } from "../../../../scripts/lib/directories";

const folder = mkdtempSync(join(tmpdir(), "identities-"));
const at = (name: string): string => join(folder, name);
const TOKEN = at("token");

const S3 = {
  kind: "s3",
  bucket: "backups",
  prefix: "",
  endpoint: "@HTTP",
  pathStyle: true,
  region: "eu-west-1",
};
const GCS = { kind: "gcs", bucket: "backups", prefix: "", endpoint: "@HTTP" };
const AZURE = { kind: "azure", container: "backups", prefix: "", endpoint: "@HTTPS/account" };
const IRSA = {
  AWS_ROLE_ARN: "arn:aws:iam::1:role/backups",
  AWS_WEB_IDENTITY_TOKEN_FILE: TOKEN,
  AWS_ENDPOINT_URL_STS: "@HTTP",
  AWS_REGION: "eu-west-1",
};
const POD_IDENTITY = {
  AWS_CONTAINER_CREDENTIALS_FULL_URI: "@HTTP/v1/credentials",
  AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: TOKEN,
};
const WORKLOAD = {
  AZURE_CLIENT_ID: "client",
  AZURE_TENANT_ID: "tenant",
  AZURE_FEDERATED_TOKEN_FILE: TOKEN,
  AZURE_AUTHORITY_HOST: "@HTTP/",
  NODE_EXTRA_CA_CERTS: at("ca.crt"),
};

beforeAll(async () => {
  await bundlePodPrograms();
  await bundleEntryPoint(CHECKOUT_ROOT, "test/kit/stores/identities.main.ts", at("played.js"));
  const authority = await createTestCa("a cloud");
  const { certificate, key } = await authority.issue(["127.0.0.1"], ["127.0.0.1"]);
  const files = { "ca.crt": authority.certificate, "tls.crt": certificate, "tls.key": key };
  for (const [name, content] of Object.entries(files)) writeFileSync(at(name), content);
  writeFileSync(TOKEN, "the pod's token");
  writeFileSync(at("other"), "another pod's token");
});
afterAll(() => rmSync(folder, { recursive: true }));

/** Returns the output of `backup.js list` for each case. */
function listBackups(cases: CloudIdentityScenario["cases"]): unknown[] {
  const scenario: CloudIdentityScenario = {
    folder,
    cases,
    program: join(CHECKOUT_ROOT, "dist/agent/backup.js"),
    tls: { key: at("tls.key"), cert: at("tls.crt") },
  };
  writeFileSync(at("played.json"), JSON.stringify(scenario));
  const inside = `ip link set lo up && exec "${POD_NODEJS_BINARY}" "${at("played.js")}" "${at("played.json")}"`;
  const output = execFileSync("unshare", ["--net", "sh", "-c", inside], { encoding: "utf8" });
  return output
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line) as unknown);
}

test("IRSA, EKS Pod Identity, GKE and Azure Workload Identity authenticate to a store", () => {
  const all = listBackups([
    { store: S3, env: IRSA },
    { store: S3, env: POD_IDENTITY },
    { store: GCS, env: { GCE_METADATA_HOST: "@HOST" } },
    { store: AZURE, env: WORKLOAD },
  ]);
  expect(all).toEqual(all.map(() => ({ backups: 0, bytes: 0 })));
}, 600_000);

test("a credentials error names the identity and the endpoint that were tried", () => {
  const other = { AWS_WEB_IDENTITY_TOKEN_FILE: at("other"), AZURE_FEDERATED_TOKEN_FILE: at("other") };
  const errors = listBackups([
    { store: S3, env: { ...IRSA, ...other } },
    { store: S3, env: { ...POD_IDENTITY, AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: at("other") } },
    { store: S3, env: {} },
    { store: GCS, env: {} },
    { store: AZURE, env: { NODE_EXTRA_CA_CERTS: at("ca.crt") } },
    { store: AZURE, env: { ...WORKLOAD, ...other } },
  ]).map((one) => (one as { readonly error?: string }).error);
  expect(errors).toEqual(
    [
      /looked for arn:aws:iam::1:role\/backups using the token of the pod's ServiceAccount \(IRSA\) at http\S+ \(Not authorized/,
      /looked for the EKS Pod Identity of the pod's ServiceAccount at http\S+\/v1\/credentials/,
      /looked for AWS_ROLE_ARN \(IRSA\) and AWS_CONTAINER_CREDENTIALS_FULL_URI \(EKS Pod Identity\)/,
      /looked for the Workload Identity of the pod's ServiceAccount at metadata.google.internal/,
      /looked for AZURE_CLIENT_ID, AZURE_TENANT_ID, AZURE_FEDERATED_TOKEN_FILE \(Azure Workload Identity\)/,
      /^Azure rejected client, the identity of the pod's ServiceAccount, at http\S+ \(AADSTS700213/,
    ].map((pattern) => expect.stringMatching(pattern) as string),
  );
}, 900_000);
