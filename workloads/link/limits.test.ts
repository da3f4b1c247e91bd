/** Tests the limits on resources that an unauthenticated client can use. */
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createConnection } from "mysql2/promise";
import { afterAll, beforeAll, expect, test } from "vitest";
import { createTestCa, writeCertificates } from "../../test/kit/certificates";
import { waitUntil } from "../../test/kit/waits";
import { buildPacketHeader } from "../../lib/mysqlProtocol/packets";
import { runReplicationLink } from "./link";

const listen = { host: "127.0.0.1", port: 29_583 };
const LIMIT_MS = 10_000;
const folder = mkdtempSync(join(tmpdir(), "porpoise-link-"));
const stop = new AbortController();

beforeAll(async () => {
  const authority = await createTestCa();
  await writeCertificates(folder, await authority.issue(["link"], [listen.host]), authority.certificate);
  writeFileSync(join(folder, "repl-username"), "repl");
  writeFileSync(join(folder, "repl-password"), "password");
  const config = { listen, own: { account: folder, tls: folder }, agents: [] };
  // Its first log line says that it listens.
  await new Promise(
    (log, reject) => void runReplicationLink(config, { signal: stop.signal, log }).catch(reject),
  );
});

afterAll(() => {
  stop.abort();
  rmSync(folder, { recursive: true });
});

async function openSocket(): Promise<Socket> {
  const socket = connect(listen).on("error", () => undefined);
  await once(socket, "data");
  return socket;
}

function logIn() {
  const [ca, cert, key] = ["ca.crt", "tls.crt", "tls.key"].map((name) => readFileSync(join(folder, name)));
  return createConnection({ ...listen, user: "repl", password: "password", ssl: { ca, cert, key } });
}

test("closes a connection that announces a large packet before TLS", async () => {
  const socket = await openSocket();
  socket.write(buildPacketHeader(1_000_000, 1));
  await waitUntil("the link to close the connection", () => socket.closed, LIMIT_MS);
});

test("closes the oldest unauthenticated connections, and keeps serving members", async () => {
  const earlier = await logIn();
  const idle: Socket[] = [];
  while (idle.length < 70) idle.push(await openSocket());
  await waitUntil("the oldest to be closed", () => idle.slice(0, 6).every(({ closed }) => closed), LIMIT_MS);
  expect(idle.filter(({ closed }) => !closed)).toHaveLength(64);
  for (const member of [earlier, await logIn()]) {
    await member.ping();
    member.destroy();
  }
});

test("keeps serving while a packet arrives in parts", async () => {
  const socket = await openSocket();
  socket.write(Buffer.concat([buildPacketHeader(32, 1), Buffer.alloc(1)]));
  (await logIn()).destroy();
  socket.write(Buffer.alloc(31));
  expect(String(await once(socket, "data"))).toContain("requires TLS");
});
