import { createServer, type Server, type Socket } from "node:net";
import * as path from "node:path";
import { afterEach, beforeAll, beforeEach, expect, test, vi } from "vitest";
import { createTemporaryDirectory } from "../../test/kit/temporaryDirectory";
import { createTestCa, writeCertificates, type TestCertificateAuthority } from "../../test/kit/certificates";
import { createAgentApiApp, type AgentApi } from "../http/apps";
import { createAgentIdentityCheck, listenWithMutualTls, type HttpListener } from "../http/servers";
import { silentLog } from "../runtime/log";
import type { RaftMessage } from "../raft/core/types";
import { createAddressCache, parseDnsSearchList, resolveInSearchOrder } from "./addressCache";
import { createPeerNetwork, watchCertificates, type CertificateSource, type PeerNetwork } from ".";
import { parseRaftMessage } from "../raft/loop/messages";
import { createSendQueue } from "./sendQueue";

/** The host of every instance. */
const HOST = "localhost";
/** These tests check delivery, not latency: a handshake can take a second on a busy machine. */
const LONG_WAIT = { timeout: 10_000 };
const clusterId = "0b5f8f3c-9f5e-4d5e-8a53-0c8a3b7d9f10";
const envelope = { clusterId, from: "shop-0.aaaa" } as const;
const vote = (term: number): RaftMessage => ({
  ...envelope,
  type: "vote",
  term,
  standing: { lastTerm: 1, received: "" },
  configTerm: 1,
  configVersion: 1,
  won: 0,
  transfer: 0,
  cause: "leader-silent",
});
const heartbeat = (round: number): RaftMessage => ({
  ...envelope,
  type: "heartbeat",
  term: 3,
  round,
  receivable: true,
  open: true,
  electedSet: "",
  serverUuid: "u",
  knownUuids: [],
  donor: "shop-0.aaaa",
  addresses: {},
  needed: false,
  config: { term: 3, version: 1, voters: ["shop-0.aaaa"], witnesses: [], k: 0 },
});

let authority: TestCertificateAuthority;
let directory: string;
let certificates: CertificateSource;
const open: { close(): unknown }[] = [];

beforeAll(async () => {
  authority = await createTestCa();
});

beforeEach(async () => {
  directory = createTemporaryDirectory();
  certificates = await createCertificateSource("agent", [HOST]);
});

afterEach(async () => {
  await Promise.all(open.splice(0).map((each) => each.close()));
});

async function createCertificateSource(
  name: string,
  sans: readonly string[],
  by = authority,
): Promise<CertificateSource> {
  await writeCertificates(path.join(directory, name), await by.issue(sans), by.certificate);
  const found = await watchCertificates(path.join(directory, name), silentLog, 20);
  open.push(found);
  return found;
}

interface Receiver extends HttpListener {
  readonly received: RaftMessage[];
}

/** Starts a real agent HTTPS server that records the messages it receives. */
async function startReceiver(port = 0, shown = certificates): Promise<Receiver> {
  const received: RaftMessage[] = [];
  const api = {
    membersPort: () => 3306,
    handlePeerMessage: (body: unknown) => {
      const parsed = parseRaftMessage(body, clusterId);
      if ("reason" in parsed) return parsed;
      received.push(parsed.message);
      return undefined;
    },
  } as Partial<AgentApi> as AgentApi;
  const app = createAgentApiApp(
    api,
    createAgentIdentityCheck(() => [HOST]),
  );
  const server = await listenWithMutualTls(app, shown, { host: "127.0.0.1", port });
  open.push(server);
  return { ...server, received };
}

function createSender(port: number, shown = certificates, timeoutMs = LONG_WAIT.timeout): PeerNetwork {
  const addresses = createAddressCache(() => Promise.resolve("127.0.0.1"));
  const peers = createPeerNetwork({
    ownInstance: "shop-0",
    certificates: shown,
    addresses,
    port,
    timeoutMs,
    getHost: () => HOST,
    log: silentLog,
    keepAliveIntervalMs: 0,
  });
  open.push(peers);
  return peers;
}

test("messages arrive over mutual TLS, each once", async () => {
  const server = await startReceiver();
  const peers = createSender(server.port);
  for (let term = 1; term <= 12; term += 1) peers.send("shop-1.bbbb", vote(term));
  await vi.waitFor(() => expect(server.received).toHaveLength(12), LONG_WAIT);
  expect(server.received.map((message) => "term" in message && message.term).sort()).toEqual(
    Array.from({ length: 12 }, (_, at) => at + 1).sort(),
  );
});

test("a caller is rejected if its certificate is from another CA or does not name an agent", async () => {
  const server = await startReceiver();
  const stranger = createSender(
    server.port,
    await createCertificateSource("stranger", [HOST], await createTestCa("other")),
  );
  await expect(
    stranger.request("shop-1", { method: "GET", path: "/v1/ping", timeoutMs: 5_000 }),
  ).rejects.toThrow();
  const client = createSender(server.port, await createCertificateSource("client", ["console.shop"]));
  const options = {
    method: "POST",
    path: "/v1/raft",
    body: JSON.stringify(vote(1)),
    timeoutMs: 5_000,
  } as const;
  expect(await client.request("shop-1", options)).toMatchObject({ status: 403 });
  expect(server.received).toEqual([]);
});

test("a server is rejected if its certificate has the wrong name", async () => {
  const server = await startReceiver(0, await createCertificateSource("impostor", ["agent.other.porpoise"]));
  const peers = createSender(server.port);
  await expect(
    peers.request("shop-1", { method: "GET", path: "/v1/ping", timeoutMs: 5_000 }),
  ).rejects.toThrow(/altnames/i);
});

test("malformed messages and messages from another cluster are rejected with a reason", async () => {
  const server = await startReceiver();
  const peers = createSender(server.port);
  const post = async (body: object) => {
    const reply = await peers.request("shop-1", {
      method: "POST",
      path: "/v1/raft",
      body: JSON.stringify(body),
      timeoutMs: 5_000,
    });
    return [reply.status, (JSON.parse(reply.body || "{}") as { reason?: string }).reason];
  };
  expect(await post({ ...vote(1), term: "7" })).toEqual([
    400,
    'vote: term must be a whole number, 0 or more; got "7"',
  ]);
  expect(await post({ ...envelope, type: "constructor" })).toEqual([
    400,
    'unknown message type: "constructor"',
  ]);
  expect((await post({ ...vote(1), clusterId: "another" }))[0]).toBe(409);
  expect((await post({ ...vote(1), standing: { lastTerm: 1, received: "x".repeat(17 << 20) } }))[0]).toBe(
    413,
  );
  expect(server.received).toEqual([]);
});

/** Accepts connections but never responds, like a host behind a dead link. */
function startBlackHole(
  port = 0,
): Promise<{ port: number; sockets: Set<Socket>; connections: () => number; close: () => Promise<void> }> {
  const sockets = new Set<Socket>();
  let connections = 0;
  const server: Server = createServer((socket) => {
    connections += 1;
    sockets.add(socket);
    socket
      .on("error", () => undefined)
      .on("close", () => sockets.delete(socket))
      .resume();
  });
  return new Promise((resolve) => {
    server.listen(port, "127.0.0.1", () => {
      const close = () =>
        new Promise<void>((done) => {
          for (const socket of sockets) socket.destroy();
          server.close(() => done());
        });
      resolve({
        port: (server.address() as { port: number }).port,
        sockets,
        connections: () => connections,
        close,
      });
    });
  });
}

test("heartbeats to an unresponsive peer do not pile up, and delivery resumes when it recovers", async () => {
  const hole = await startBlackHole();
  const limitMs = 150;
  const peers = createSender(hole.port, certificates, limitMs);
  const startedAt = performance.now();
  let round = 0;
  for (; round < 40; round += 1) {
    peers.send("shop-1.bbbb", heartbeat(round), "heartbeat");
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
  expect(hole.sockets.size).toBeLessThanOrEqual(8);
  // Each of the eight sockets reconnects at most once per timeout, however slow this machine is.
  const turns = 1 + (performance.now() - startedAt) / limitMs;
  expect(hole.connections()).toBeLessThanOrEqual(8 * turns);
  await hole.close();
  const server = await startReceiver(hole.port);
  const arrived = (): number[] => server.received.map((message) => ("round" in message ? message.round : -1));
  // Keep sending, as a leader does, because a heartbeat can exceed its 150 ms timeout on a busy machine.
  await vi.waitFor(() => {
    peers.send("shop-1.bbbb", heartbeat((round += 1)), "heartbeat");
    expect(arrived().some((one) => one > 40)).toBe(true);
  }, LONG_WAIT);
  // Of the old heartbeats, only those in flight and the newest queued one arrived.
  expect(arrived().filter((one) => one <= 40).length).toBeLessThanOrEqual(4);
});

test("a restarted peer is reached by the next message", async () => {
  const first = await startReceiver();
  const peers = createSender(first.port);
  peers.send("shop-1.bbbb", heartbeat(1));
  await vi.waitFor(() => expect(first.received).toHaveLength(1), LONG_WAIT);
  await first.close();
  peers.send("shop-1.bbbb", heartbeat(2));
  await new Promise((resolve) => setTimeout(resolve, 50));
  const second = await startReceiver(first.port);
  peers.send("shop-1.bbbb", heartbeat(3));
  await vi.waitFor(() => expect(second.received).toMatchObject([{ round: 3 }]), LONG_WAIT);
});

test("renewed certificates are used without a restart", async () => {
  const next = await createTestCa("next");
  const server = await startReceiver();
  const peers = createSender(server.port);
  const ping = { method: "GET", path: "/v1/ping", timeoutMs: 5_000 } as const;
  expect((await peers.request("shop-1", ping)).status).toBe(204);
  await writeCertificates(path.join(directory, "agent"), await next.issue([HOST]), next.certificate);
  await vi.waitFor(async () => {
    expect(certificates.current().ca.toString()).toBe(next.certificate);
    expect((await peers.request("shop-1", ping)).status).toBe(204);
  }, LONG_WAIT);
  const old = createSender(server.port, await createCertificateSource("old", [HOST]));
  await expect(old.request("shop-1", ping)).rejects.toThrow();
});

test("the send queue keeps the newest message of each kind and drops the oldest when full", () => {
  const delivered: string[] = [];
  const ends: (() => void)[] = [];
  const deliver = ({ body }: { body: string }) =>
    new Promise<void>((resolve) => (delivered.push(body), ends.push(resolve)));
  const queue = createSendQueue({ maxInFlight: 1, maxWaiting: 2, deliver });
  queue.put({ body: "first" });
  for (const body of ["h1", "h2", "h3"]) queue.put({ kind: "heartbeat", body });
  expect(queue.getSize()).toEqual({ inFlight: 1, waiting: 1 });
  queue.put({ body: "v1" });
  queue.put({ body: "v2" });
  expect(queue.getSize()).toEqual({ inFlight: 1, waiting: 2 });
  expect(delivered).toEqual(["first"]);
});

test("a cached address is used during a refresh, and a failure falls back to the peer's source address", async () => {
  const answers = ["10.0.0.1", "10.0.0.1"];
  let asked = 0;
  const addresses = createAddressCache(
    () => {
      asked += 1;
      const answer = answers.shift();
      return answer ? Promise.resolve(answer) : Promise.reject(new Error("SERVFAIL"));
    },
    0,
    0,
  );
  expect(addresses.get("shop-1")).toBeUndefined();
  await vi.waitFor(() => expect(addresses.get("shop-1")).toBe("10.0.0.1"), LONG_WAIT);
  await vi.waitFor(() => {
    addresses.get("shop-1");
    expect(asked).toBeGreaterThan(2);
  }, LONG_WAIT);
  expect(addresses.get("shop-1")).toBe("10.0.0.1"); // The last good address survives a DNS outage.
  addresses.setFromPeer("shop-1", "10.0.0.9");
  addresses.reportFailure("shop-1", "10.0.0.1");
  expect(addresses.get("shop-1")).toBe("10.0.0.9");
  expect(addresses.get("127.0.0.2")).toBe("127.0.0.2");
});

test("the address that the leader reports takes precedence over stale DNS until it fails", async () => {
  const addresses = createAddressCache(() => Promise.resolve("10.0.0.1"), 0, 0);
  expect(await addresses.wait("shop-1")).toBe("10.0.0.1");
  addresses.setFromLeader("shop-1", "10.0.0.7");
  expect(addresses.get("shop-1")).toBe("10.0.0.7");
  addresses.reportFailure("shop-1", "10.0.0.7");
  expect(addresses.get("shop-1")).toBe("10.0.0.1");
});

test("a member's address is remembered, and counts as reused once another member sends from it", () => {
  const peers = createSender(1);
  expect([peers.getLastAddress("shop-4.aaaa"), peers.isAddressReused("shop-4.aaaa", "10.0.0.4")]).toEqual([
    undefined,
    false,
  ]);
  peers.learnAddresses({ "shop-4.aaaa": "10.0.0.4" });
  peers.recordSender("shop-4.aaaa", "::ffff:127.0.0.6"); // Forwarded by a local proxy.
  expect(peers.getLastAddress("shop-4.aaaa")).toBe("10.0.0.4");
  expect(peers.isAddressReused("shop-4.aaaa", "10.0.0.4")).toBe(false);
  peers.recordSender("shop-1.bbbb", "::ffff:10.0.0.4");
  expect(peers.isAddressReused("shop-4.aaaa", "10.0.0.4")).toBe(true);
});

test("I6: an instance with a wiped volume is a new member with its own address", () => {
  const peers = createSender(1);
  peers.learnAddresses({ "shop-1.aaaa": "10.0.0.1" });
  peers.recordSender("shop-1.bbbb", "10.0.0.7");
  expect(peers.getLastAddress("shop-1.aaaa")).toBe("10.0.0.1");
  expect(peers.isAddressReused("shop-1.aaaa", "10.0.0.7")).toBe(true);
});

test("the search list of resolv.conf is parsed in the same way as by getaddrinfo", () => {
  const text =
    "nameserver 10.96.0.10\nsearch old\nsearch ns.svc.cluster.local svc.cluster.local cluster.local\noptions ndots:5\n";
  expect(parseDnsSearchList(text)).toEqual(["ns.svc.cluster.local", "svc.cluster.local", "cluster.local"]);
  expect(parseDnsSearchList("")).toEqual([]);
});

test("a peer lookup prefers the earliest search domain that answers to a faster wildcard domain", async () => {
  const search = ["svc.cluster.local", "cluster.local", "wildcard.example", "silent.example"];
  const resolve = async (name: string): Promise<string> => {
    if (name.endsWith(".wildcard.example")) return "192.0.2.1";
    if (name.endsWith(".silent.example")) return new Promise(() => undefined);
    await new Promise(setImmediate);
    if (name === "shop-1.svc.cluster.local") return "10.0.0.2";
    throw new Error("ENOTFOUND");
  };
  expect(await resolveInSearchOrder("shop-1.svc", search, resolve)).toBe("10.0.0.2");
  expect(await resolveInSearchOrder("shop-1.svc.cluster.local", [], resolve)).toBe("10.0.0.2");
  await expect(resolveInSearchOrder("shop-2.svc", ["cluster.local"], resolve)).rejects.toThrow("shop-2.svc");
});

test("an unknown lag survives JSON serialisation", () => {
  const health = { serving: false, lagMs: Infinity, address: "10.0.0.1" };
  const reply = {
    ...envelope,
    type: "heartbeatReply",
    term: 1,
    round: 1,
    receiving: 0,
    abstain: false,
    received: "",
    serverUuids: [],
    configTerm: 3,
    configVersion: 1,
    acknowledging: true,
    patienceMs: 600,
    canVote: false,
    dataless: false,
    health,
  };
  const parsed = parseRaftMessage(JSON.parse(JSON.stringify(reply)), clusterId);
  expect("message" in parsed && parsed.message).toMatchObject({ health });
});

test("mysqld connects to peers by address with an operator-managed CA, and otherwise by name", async () => {
  const getHost = (instance: string): string => `${instance}.shop`;
  const found = async (signer: string): Promise<string> => {
    const addresses = createAddressCache(() => Promise.reject(new Error("no DNS here")));
    const shown = await createCertificateSource(signer.replace("/", "."), [], await createTestCa(signer));
    const options = { ownInstance: "shop-0", port: 1, timeoutMs: 1, keepAliveIntervalMs: 0 };
    const peers = createPeerNetwork({ ...options, certificates: shown, addresses, getHost, log: silentLog });
    open.push(peers);
    expect(peers.mysqldHost("shop-1")).toBe("shop-1.shop"); // No address is known yet.
    peers.learnAddresses({ "shop-1.bbbb": "10.0.0.1" });
    return peers.mysqldHost("shop-1");
  };
  expect(await found("porpoise default/shop")).toBe("10.0.0.1");
  expect(await found("Bank")).toBe("shop-1.shop");
});
