/** The API server's CA may be rotated, and the token may expire, while the agent is running. */
import { writeFile } from "node:fs/promises";
import * as https from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { createTemporaryDirectory } from "../../../test/kit/temporaryDirectory";
import { connectPublishTarget } from "../../../test/samples/publishTargets";
import { createTestCa, type TestCertificateAuthority } from "../../../test/kit/certificates";
import type { EndpointPublishTarget } from "./target";

let directory: string;
let server: https.Server;
let former: TestCertificateAuthority;
let next: TestCertificateAuthority;
let target: EndpointPublishTarget;
let token: string;

const save = (name: string, text: string) => writeFile(join(directory, name), text);
const issueServerCertificate = async (authority: TestCertificateAuthority) => {
  const { certificate: cert, key } = await authority.issue(["kubernetes"], ["127.0.0.1"]);
  return { cert, key };
};

beforeEach(async () => {
  [former, next] = await Promise.all([createTestCa("former"), createTestCa("next")]);
  directory = createTemporaryDirectory();
  token = "token-1";
  await Promise.all([save("ca.crt", former.certificate), save("token", `${token}\n`)]);
  server = https.createServer(await issueServerCertificate(former), ({ headers }, response) => {
    response.writeHead(headers.authorization === `Bearer ${token}` ? 404 : 401).end("{}");
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  target = await connectPublishTarget((server.address() as AddressInfo).port, directory, 5_000);
  expect(await read()).toBeUndefined();
});
afterEach(async () => {
  vi.useRealTimers();
  target.close();
  server.closeAllConnections();
  await new Promise((resolve) => server.close(resolve));
});

/** Resolves to undefined if the request was authenticated, because the slice does not exist. */
const read = () => target.slices.read("primary");

test("a CA rotation fails at most one request", async () => {
  await save("ca.crt", next.certificate);
  server.setSecureContext(await issueServerCertificate(next));
  server.closeAllConnections();
  await read().catch(() => undefined);
  expect(await read()).toBeUndefined();
});

test("a CA that has been on disk for a minute is loaded without a failed request", async () => {
  vi.useFakeTimers({ toFake: ["performance"] });
  await save("ca.crt", next.certificate);
  server.setSecureContext(await issueServerCertificate(next));
  vi.advanceTimersByTime(3_600_000); // The fake clock starts at 0.
  expect(await read()).toBeUndefined();
  server.closeAllConnections();
  expect(await read()).toBeUndefined();
});

test("does not connect to an API server with an untrusted certificate", async () => {
  server.setSecureContext(await issueServerCertificate(next));
  server.closeAllConnections();
  for (let tries = 0; tries < 3; tries += 1) await expect(read()).rejects.toThrow(/certificate/);
});

test("an expired token fails at most one request", async () => {
  token = "token-2";
  await save("token", token);
  await read().catch(() => undefined);
  expect(await read()).toBeUndefined();
});
