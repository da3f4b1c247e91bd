/** Unauthenticated clients cannot exhaust the agent's connections. */
import express from "express";
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import { afterEach, expect, test } from "vitest";
import { listenWithoutTls, type HttpListener } from "./servers";
import { limitUnauthenticatedConnections } from "./connectionLimits";

const open: { close(): unknown }[] = [];
afterEach(() => Promise.all(open.splice(0).map((one) => one.close())));

async function openIdleSocket(port: number): Promise<Socket> {
  const socket = connect({ host: "127.0.0.1", port });
  open.push({ close: () => socket.destroy() });
  socket.on("error", () => undefined);
  await once(socket, "connect");
  return socket;
}

test("closes the oldest unauthenticated connection over the limit and keeps authenticated ones", async () => {
  const server = createServer((socket) => {
    socket.once("data", () => server.emit("greeted", socket));
    socket.on("error", () => undefined);
  });
  limitUnauthenticatedConnections(server, { limit: 2, authenticatedEvent: "greeted" });
  await new Promise<void>((done) => server.listen(0, "127.0.0.1", done));
  open.push(server);
  const { port } = server.address() as AddressInfo;
  const authenticated = await openIdleSocket(port);
  const greeted = once(server, "greeted");
  authenticated.write("hello");
  await greeted;
  const oldest = await openIdleSocket(port);
  const gone = once(oldest, "close");
  const others = [await openIdleSocket(port), await openIdleSocket(port)];
  await gone;
  expect([authenticated, ...others].map(({ destroyed }) => destroyed)).toEqual([false, false, false]);
});

test("closes an idle connection and keeps serving requests", async () => {
  const app = express().get("/livez", (_, response) => void response.send("ok"));
  const listening: HttpListener = await listenWithoutTls(app, { host: "127.0.0.1", port: 0 });
  open.push(listening);
  const quiet = await openIdleSocket(listening.port);
  quiet.resume();
  await once(quiet, "close");
  const answer = await fetch(`http://127.0.0.1:${listening.port}/livez`);
  expect(await answer.text()).toBe("ok");
}, 60_000);
