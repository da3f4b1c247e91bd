/** Uses real sockets. Like two pods, the old and the new primary share a port number on two addresses. */
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Server, type Socket } from "node:net";
import { afterEach, expect, vi } from "vitest";
import { testOnLinux } from "../../../test/kit/platform";
import { silentLog } from "../../runtime/log";
import { mayForwardClient } from "./accountHosts";
import { ServiceProbe } from "./serviceProbe";
import { forwardBesideMysqld, forwardFromTerminatingPod, type ClientForwardingOptions } from "./forward";

const test = testOnLinux("other systems do not configure the addresses 127.83.0.x");

const FORMER = "127.83.0.1";
const NEXT = "127.83.0.2";
const WAIT_OPTIONS = { timeout: 10_000, interval: 5 };

const cleanups: (() => void)[] = [];
const receivedStatements: string[] = [];
afterEach(() => {
  cleanups.splice(0).forEach((end) => end());
  receivedStatements.length = 0;
});

/** Starts a server that sends a greeting, as mysqld does, and delays its response to `slow`. */
async function serve(host: string, port: number, name: string, reusePort = false): Promise<Server> {
  const server = createServer((socket) => {
    socket.on("error", () => undefined);
    socket.write(`${name};`);
    socket.on("data", (chunk) => {
      const statement = String(chunk);
      receivedStatements.push(statement);
      setTimeout(() => socket.write(`${name} did ${statement};`), statement === "slow" ? 200 : 0);
    });
  });
  cleanups.push(() => server.close());
  server.listen({ port, host, reusePort });
  await once(server, "listening");
  return server;
}

interface Client {
  readonly socket: Socket;
  receivedText(): string;
  readonly closed: Promise<unknown>;
}

function connectClient(host: string, port: number, from?: string): Client {
  let receivedText = "";
  const socket = connect({ host, port, localAddress: from });
  socket.on("data", (chunk) => (receivedText += String(chunk))).on("error", () => undefined);
  cleanups.push(() => socket.destroy());
  return {
    socket,
    receivedText: () => receivedText,
    closed: new Promise((resolve) => socket.once("close", resolve)),
  };
}

async function connectWithRetry(port: number): Promise<Client> {
  return vi.waitFor(async () => {
    const client = connectClient(FORMER, port);
    await once(client.socket, "connect");
    return client;
  }, WAIT_OPTIONS);
}

interface Fixture {
  readonly port: number;
  readonly formerPrimary: Server;
  readonly options: ClientForwardingOptions;
  forward(options?: Partial<ClientForwardingOptions>): Promise<number>;
}

async function createFixture({ sharesPort = false } = {}): Promise<Fixture> {
  // Like a wildcard, the IPv6 form of the address gives way to the IPv4 form.
  const formerPrimary = await serve(sharesPort ? `::ffff:${FORMER}` : FORMER, 0, "former", sharesPort);
  const { port } = formerPrimary.address() as AddressInfo;
  await serve(NEXT, port, "next");
  const options: ClientForwardingOptions = {
    port,
    ownAddresses: [FORMER],
    readAccountHosts: () => Promise.resolve({ hosts: ["%", "localhost"], resolvesNames: false }),
    probeService: () => Promise.resolve(false),
    closeIdleSessions: () => Promise.resolve(),
    signal: new AbortController().signal,
    now: () => performance.now(),
    readPrimaryAddresses: () => Promise.resolve([NEXT]),
    isWritablePrimary: () => Promise.resolve(true),
    listMemberAddresses: () => [],
    getNewPrimaryTimeoutMs: () => 10_000,
    log: silentLog,
  };
  return {
    port,
    formerPrimary,
    options,
    forward: (other) => forwardFromTerminatingPod({ ...options, ...other }),
  };
}

test("forwards new clients to the new primary as soon as mysqld releases its port", async () => {
  const { port, formerPrimary, forward } = await createFixture();
  const forwarded = forward();
  const early = connectClient(FORMER, port);
  await vi.waitFor(() => expect(early.receivedText()).toBe("former;"), WAIT_OPTIONS);
  early.socket.destroy();
  formerPrimary.close();
  const client = await connectWithRetry(port);
  client.socket.write("insert");
  await vi.waitFor(() => expect(client.receivedText()).toBe("next;next did insert;"), WAIT_OPTIONS);
  await client.closed;
  expect(await forwarded).toBe(1);
});

test("briefly holds clients that connect before the new primary is known and writable", async () => {
  const { port, formerPrimary, forward } = await createFixture();
  formerPrimary.close();
  let primaryAddresses = [FORMER];
  let polls = 0;
  let isOpen = false;
  const forwarded = forward({
    isWritablePrimary: () => Promise.resolve(isOpen),
    readPrimaryAddresses: () => {
      polls += 1;
      return polls === 1
        ? Promise.reject(new Error("the API server is unavailable"))
        : Promise.resolve(primaryAddresses);
    },
  });
  const early = await connectWithRetry(port);
  await early.closed;
  expect(early.receivedText()).toBe("");
  primaryAddresses = [NEXT];
  await vi.waitFor(async () => {
    const greeted = await connectWithRetry(port);
    greeted.socket.write("too early");
    await greeted.closed;
    expect(greeted.receivedText()).toBe("next;");
  }, WAIT_OPTIONS);
  expect(receivedStatements).toEqual([]);
  isOpen = true;
  await vi.waitFor(async () => {
    const client = await connectWithRetry(port);
    await Promise.race([client.closed, once(client.socket, "data")]);
    expect(client.receivedText()).toBe("next;");
  }, WAIT_OPTIONS);
  await forwarded;
});

test("disconnects a client whose account could differ, or if the accounts are unknown", async () => {
  const { port, formerPrimary, forward } = await createFixture();
  const from = "127.83.0.9";
  let hosts: string[] | undefined;
  const ended = new AbortController();
  formerPrimary.close();
  const forwarded = forward({
    signal: ended.signal,
    now: () => 0,
    readAccountHosts: async () => ({
      hosts: hosts ?? (await Promise.reject(new Error())),
      resolvesNames: false,
    }),
  });
  await connectWithRetry(port);
  for (hosts of [undefined, ["%", FORMER], ["%", from]]) {
    const client = connectClient(FORMER, port, from);
    await Promise.race([client.closed, once(client.socket, "data")]);
    expect(client.receivedText()).toBe("");
  }
  hosts = ["%", "127.83.%", "10.%"];
  await vi.waitFor(async () => {
    const client = connectClient(FORMER, port, from);
    await Promise.race([client.closed, once(client.socket, "data")]);
    expect(client.receivedText()).toBe("next;");
  }, WAIT_OPTIONS);
  ended.abort();
  await forwarded;
});

test("forwards no client if an account's host may be a name that MySQL resolves", () => {
  const mayForward = (host: string, resolvesNames: boolean): boolean =>
    mayForwardClient({ hosts: ["%", "localhost", host], resolvesNames }, "10.0.0.1", "10.0.0.2");
  const hosts = ["10.%", "10.0.0.0/8", "fd00:%", "app.example", "%.example", "1st.example"];
  expect(hosts.filter((host) => mayForward(host, false))).toEqual(hosts);
  expect(hosts.filter((host) => mayForward(host, true))).toEqual(hosts.slice(0, 3));
});

test("delivers the response to every forwarded statement before closing", async () => {
  const { port, formerPrimary, forward } = await createFixture();
  formerPrimary.close();
  const forwarded = forward();
  const client = await connectWithRetry(port);
  const answers = (): number => client.receivedText().split("did slow;").length - 1;
  while (!client.socket.destroyed) {
    const before = answers();
    client.socket.write("slow");
    await Promise.race([client.closed, vi.waitFor(() => expect(answers()).toBe(before + 1), WAIT_OPTIONS)]);
  }
  await forwarded;
  expect(answers()).toBeGreaterThan(0);
  expect(receivedStatements).toHaveLength(answers());
});

test("never forwards a member, which would replicate from an unexpected source", async () => {
  const { port, formerPrimary, forward } = await createFixture();
  formerPrimary.close();
  const member = "127.83.0.3";
  const forwarded = forward({ listMemberAddresses: () => [member] });
  await connectWithRetry(port);
  const replica = connectClient(FORMER, port, member);
  await replica.closed;
  expect(replica.receivedText()).toBe("");
  expect(await forwarded).toBe(1);
});

test("stops forwarding in time if there is no new primary or mysqld keeps its port", async () => {
  const { port, formerPrimary, forward } = await createFixture();
  const none = { readPrimaryAddresses: () => Promise.resolve([FORMER]), getNewPrimaryTimeoutMs: () => 100 };
  expect(await forward()).toBe(0);
  formerPrimary.close();
  const forwarded = forward(none);
  const client = await connectWithRetry(port);
  await client.closed;
  expect(client.receivedText()).toBe("");
  expect(await forwarded).toBe(0);
});

const readGreeting = (port: number): Promise<string> =>
  once(connectClient(FORMER, port).socket, "data").then(String);

/** Probes a primary Service that routes to `address`. */
function probeThrough(address: string, port: number): () => Promise<boolean> {
  const probe = new ServiceProbe({
    instance: "shop-0",
    intent: () => ({ members: [], servicePorts: { primary: port } }),
    defaultPort: 1,
    resolve: () => Promise.resolve(address),
    probeViaPeer: () => Promise.reject(new Error("there are no peers")),
  });
  return () => probe.probe("primary");
}

test("forwards beside a running mysqld while the Service routes here, and then returns the port", async () => {
  const { port, options } = await createFixture({ sharesPort: true });
  const abort = new AbortController();
  const probed = Promise.withResolvers<boolean>();
  const probeService = () =>
    probeThrough(FORMER, port)().finally(() => setImmediate(() => probed.resolve(true)));
  const forwarded = forwardBesideMysqld({ ...options, probeService, signal: abort.signal });
  await probed.promise;
  expect(await readGreeting(port)).toBe("next;");
  abort.abort();
  expect(await readGreeting(port)).toBe("former;");
  expect(await forwarded).toBe(1);
});

for (const { when, sharesPort, routesTo } of [
  { when: "the Service routes to the new primary", sharesPort: true, routesTo: NEXT },
  { when: "the Service refuses connections", sharesPort: true, routesTo: "127.83.0.4" },
  { when: "mysqld does not share its port", sharesPort: false, routesTo: FORMER },
])
  test(`leaves clients to a running mysqld if ${when}`, async () => {
    const { port, options } = await createFixture({ sharesPort });
    const log = { ...silentLog, info: vi.fn() };
    await forwardBesideMysqld({ ...options, probeService: probeThrough(routesTo, port), log });
    expect([await readGreeting(port), log.info.mock.calls]).toEqual(["former;", []]);
  });
