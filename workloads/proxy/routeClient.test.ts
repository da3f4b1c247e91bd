import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import type { AgentRoute } from "../../api/wire/route";
import { pollAgentRoute } from "./routeClient";

const replica = (instance: string, serves: boolean): AgentRoute => ({
  tag: "x",
  instance,
  serves,
  ip: `10.0.0.${instance.at(-1)}`,
  clusterId: "a",
  formerClusterIds: [],
  term: 3,
  leads: false,
  others: [],
});

/** Asks an agent that serves these bodies, by path. */
async function pollAgent(bodies: Record<string, object>): Promise<AgentRoute> {
  const server = createServer(({ url = "" }, response) => {
    const body = bodies[url.replace(/\?.*/, "")];
    response.writeHead(body ? 200 : 404, { connection: "close" }).end(JSON.stringify(body));
  }).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  return pollAgentRoute({
    address: "127.0.0.1",
    port: (server.address() as AddressInfo).port,
    lastRoutes: new Map(),
  });
}

test.each([
  { instance: "s-0; show info" },
  { instance: "s-0\n" },
  { ip: "10.0.0.1 port 1" },
  { ip: "fe80::1%eth0" },
  { ip: "", leads: true },
  { readers: [{ instance: "s-1;help", ip: "10.0.0.1" }] },
  { readers: [{ instance: "s-1", ip: "10.0.0.1\nhelp" }] },
  { others: ["db.example.com"] },
])("rejects a route with %j", async (fields) => {
  await expect(pollAgent({ "/route": { ...replica("s-1", true), ...fields } })).rejects.toThrow(/invalid/);
});

test.each([
  ["an IPv6 member", { ip: "fd00::1", others: ["fd00::2", "::ffff:10.0.0.2"] }],
  ["a fenced member, which has no address", { ip: "", serves: false }],
])("accepts the route of %s", async (_, fields) => {
  const route = { ...replica("s-1", true), ...fields };
  expect(await pollAgent({ "/route": route })).toEqual(route);
});
