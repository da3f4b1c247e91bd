import { PassThrough } from "node:stream";
import { expect, test } from "vitest";
import { PacketConnection } from "./connection";
import { detachSocket } from "./mysql2Client";
import { framePackets } from "./packets";

test("a socket that mysql2 was reading loses no packet after it is detached", async () => {
  const socket = new PassThrough().on("data", () => undefined);
  await new Promise(setImmediate);
  const connection = new PacketConnection(detachSocket(socket));
  setImmediate(() => socket.end(framePackets(1, [Buffer.from("first"), Buffer.from("second")])));
  expect([await connection.read(), await connection.read()].map(String)).toEqual(["first", "second"]);
});
