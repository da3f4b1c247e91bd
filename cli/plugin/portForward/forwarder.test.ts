/** Tests the forwarder with loopback servers that greet with their instance's name and then echo. */
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import { afterEach, expect, test } from "vitest";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { LOOPBACK, PortForwarder, type Tunnel } from "./forwarder";

const withPrimary = (primary: string | undefined): MySQLCluster => {
  const members = ["a", "b", "c"].map((name) => ({
    name,
    ready: true,
    role: name === primary ? ("primary" as const) : ("replica" as const),
  }));
  return { ...buildSampleCluster(), status: { primary, members } };
};

let forwarder: PortForwarder;
afterEach(() => forwarder.close());

async function start(toReplicas: boolean, { failures = 0, waitMs = 50_000 } = {}) {
  const reports: string[] = [];
  const openTunnel = async (instance: string): Promise<Tunnel> => {
    if (failures-- > 0) throw new Error("the pod is not running");
    const server = createServer((socket) => {
      socket.on("error", () => undefined).write(instance);
      socket.pipe(socket);
    });
    await once(server.listen(0, LOOPBACK), "listening");
    const closed = once(server, "close").then(() => undefined);
    return { port: (server.address() as AddressInfo).port, closed, close: () => void server.close() };
  };
  forwarder = new PortForwarder({ toReplicas, openTunnel, report: (line) => reports.push(line), waitMs });
  const port = await forwarder.listen(0);
  forwarder.follow(withPrimary("a"));
  return { reports, open: (): Socket => connect(port, LOOPBACK).on("error", () => undefined) };
}

const receive = async (socket: Socket): Promise<string> => String((await once(socket, "data"))[0]);

test("closes connections to a former primary, and holds new ones until there is another", async () => {
  const { open, reports } = await start(false);
  const old = open();
  expect(await receive(old)).toBe("a");
  forwarder.follow(withPrimary(undefined));
  old.write("still open");
  expect(await receive(old)).toBe("still open");
  const waiting = open();
  await once(waiting, "connect");
  forwarder.follow(withPrimary("b"));
  expect((await Promise.all([receive(waiting), once(old, "close")]))[0]).toBe("b");
  expect(reports).toEqual([
    "Forwarding to a (primary)",
    "The cluster has no primary. New connections wait for one.",
    "Forwarding to b (primary)",
  ]);
});

test("distributes connections among the replicas, and leaves one that becomes the primary", async () => {
  const { open } = await start(true);
  const first = open();
  expect(await receive(first)).toBe("b");
  const second = open();
  expect(await receive(second)).toBe("c");
  forwarder.follow(withPrimary("b"));
  await once(first, "close");
  second.write("still open");
  expect(await receive(second)).toBe("still open");
});

test("retries a tunnel that fails to open", async () => {
  const { open } = await start(false, { failures: 1 });
  expect(await receive(open())).toBe("a");
});

test("closes a connection that cannot be forwarded in time, and says why", async () => {
  const { open, reports } = await start(false, { failures: Infinity, waitMs: 200 });
  await once(open().resume(), "close");
  expect(reports.at(-1)).toBe("Could not forward a connection: a: the pod is not running");
});
