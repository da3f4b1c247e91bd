import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { streamTextLines } from "./stream";

test("reading a log fails if the server stops sending", async () => {
  const server = createServer((_request, response) => response.write("first\n")).listen(0, "127.0.0.1");
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, "listening");
  const url = new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}/log`);
  const listener = { onLine: () => undefined };
  const stream = { listener, createError: () => new Error("rejected"), idleLimitMs: 50 };
  await expect(streamTextLines(url, {}, stream)).rejects.toThrow("no data from /log");
}, 10_000);
