/** Tests the token exchange of Azure workload identity against a server on loopback. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { createAzureWorkloadCredential } from "./azureIdentity";

const SCOPE = "https://storage.azure.com/.default";
const folder = mkdtempSync(join(tmpdir(), "identity-"));
let authority: Server;
let responseBody: object;
let lastRequest: { url: string | undefined; form: Record<string, string> };
let env: Record<string, string>;

beforeAll(async () => {
  authority = createServer(async (request, response) => {
    lastRequest = { url: request.url, form: Object.fromEntries(new URLSearchParams(await text(request))) };
    response.end(JSON.stringify(responseBody));
  });
  await new Promise<void>((listening) => authority.listen(0, "127.0.0.1", listening));
  const file = join(folder, "token");
  writeFileSync(file, "the pod's token\n");
  env = {
    AZURE_AUTHORITY_HOST: `http://127.0.0.1:${(authority.address() as AddressInfo).port}/`,
    AZURE_CLIENT_ID: "client",
    AZURE_TENANT_ID: "tenant",
    AZURE_FEDERATED_TOKEN_FILE: file,
  };
});
afterAll(() => {
  authority.close();
  rmSync(folder, { recursive: true });
});

test("exchanges the ServiceAccount token for an Azure access token", async () => {
  responseBody = { access_token: "azure's", expires_in: 3_600 };
  const { token, expiresOnTimestamp } = await createAzureWorkloadCredential(env).getToken(SCOPE);
  expect(token).toBe("azure's");
  expect(expiresOnTimestamp - Date.now()).toBeGreaterThan(3_500_000);
  expect(lastRequest.url).toBe("/tenant/oauth2/v2.0/token");
  expect(lastRequest.form).toMatchObject({
    client_id: "client",
    client_assertion: "the pod's token",
    scope: SCOPE,
  });
});

test("reports why Azure rejected the workload identity", async () => {
  responseBody = {
    error: "invalid_client",
    error_description: "AADSTS70021: no matching credential\r\nTrace ID: 1",
  };
  await expect(createAzureWorkloadCredential(env).getToken(SCOPE)).rejects.toThrow(
    /^Azure rejected client, the identity of the pod's ServiceAccount, at http:\/\/127\S+ \(AADSTS70021: no matching credential\); check/,
  );
});

test("lists the missing variables when the pod has no Azure workload identity", async () => {
  await expect(createAzureWorkloadCredential({}).getToken(SCOPE)).rejects.toThrow(
    "looked for AZURE_CLIENT_ID, AZURE_TENANT_ID, AZURE_FEDERATED_TOKEN_FILE (Azure Workload Identity)",
  );
});
