import { once } from "node:events";
import { createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { probePeer } from "./handshake";

const HOST = "127.0.0.1";
const TIMEOUT_MS = 10_000;

async function listen() {
  const server = createServer((socket) => socket.on("error", () => undefined)).listen(0, HOST);
  await once(server, "listening");
  onTestFinished(() => void server.close());
  return server;
}

async function findClosedPort() {
  const server = await listen();
  const { port } = server.address();
  await new Promise((resolve) => server.close(resolve));
  return port;
}

test("reports an agent that accepts connections as listening, although it never responds", async () => {
  const { port } = (await listen()).address();
  expect(await probePeer(HOST, port, TIMEOUT_MS, await findClosedPort())).toBe("listening");
});

test("reports a machine without a running agent as refusing", async () => {
  const port = await findClosedPort();
  expect(await probePeer(HOST, port, TIMEOUT_MS, port)).toBe("refusing");
});

test("does not trust a handshake if any port accepts one, as behind a service mesh", async () => {
  const { port } = (await listen()).address();
  expect(await probePeer(HOST, port, TIMEOUT_MS, port)).toBe("refusing");
});
