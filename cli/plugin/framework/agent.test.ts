/** Runs the in-pod request script against a server that, like an agent, requires mutual TLS. */
import { execFile } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer, type Server } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TLSSocket } from "node:tls";
import { afterAll, beforeAll, expect, test } from "vitest";
import { buildInstanceHostname } from "../../../api/kinds/names";
import { createTestCa, writeCertificates } from "../../../test/kit/certificates";
import { buildAgentRequestScript } from "./agent";

const HOST = buildInstanceHostname("shop", "shop-1", "retail");
let tls: string;
let server: Server;

beforeAll(async () => {
  tls = await mkdtemp(join(tmpdir(), "agent-tls-"));
  const authority = await createTestCa();
  const agent = await authority.issue([HOST]);
  await writeCertificates(tls, agent, authority.certificate);
  const options = { key: agent.key, cert: agent.certificate, ca: authority.certificate };
  server = createServer({ ...options, requestCert: true, rejectUnauthorized: true }, (request, response) => {
    const caller = (request.socket as TLSSocket).getPeerCertificate().subject.CN;
    const { url, method, headers } = request;
    request
      .setEncoding("utf8")
      .on("data", (body: string) =>
        response.end(JSON.stringify({ caller, url, method, type: headers["content-type"], body })),
      );
  });
  await new Promise<void>((listening) => server.listen(0, "127.0.0.1", listening));
});

afterAll(async () => {
  server.close();
  await rm(tls, { recursive: true });
});

function runScript(host: string): Promise<{ readonly out: string; readonly err: string }> {
  const script = buildAgentRequestScript(tls, (server.address() as AddressInfo).port);
  return new Promise((resolve) => {
    const child = execFile(process.execPath, ["-e", script, host, "/v1/recover"], (_, out, err) =>
      resolve({ out, err }),
    );
    child.stdin?.end('{"step":"plan"}');
  });
}

test("the in-pod script authenticates with the agent's certificate and prints the response", async () => {
  expect(JSON.parse((await runScript(HOST)).out)).toEqual({
    caller: HOST,
    url: "/v1/recover",
    method: "POST",
    type: "application/json",
    body: '{"step":"plan"}',
  });
});

test("the in-pod script rejects a server certificate for another instance", async () => {
  const { out, err } = await runScript(buildInstanceHostname("shop", "shop-2", "retail"));
  expect(out).toBe("");
  expect(err).toContain("does not match certificate's altnames");
});
