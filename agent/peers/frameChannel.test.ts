import { mkdtemp, rm } from "node:fs/promises";
import { connect, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import * as path from "node:path";
import { PassThrough } from "node:stream";
import { afterAll, afterEach, beforeAll, expect, test, vi } from "vitest";
import { createTestCa, writeCertificates } from "../../test/kit/certificates";
import { sleep } from "../../test/kit/waits";
import { createAgentApiApp, type AgentApi } from "../http/apps";
import { createAgentIdentityCheck, listenWithMutualTls } from "../http/servers";
import { silentLog } from "../runtime/log";
import { createAddressCache, createPeerNetwork, watchCertificates, type CertificateSource } from ".";
import { serialisePeerFrame, MAX_PEER_MESSAGE_BYTES, readPeerFrames, type PeerFrame } from "./frames";
import { CALLER_INSTANCE_HEADER, FRAME_CHANNEL_PROTOCOL } from "./frameChannel";

const HOST = "localhost";
const LONG_WAIT = { timeout: 10_000 };

let directory: string;
let agents: CertificateSource;
let others: CertificateSource;
const open: { close(): unknown }[] = [];

beforeAll(async () => {
  const authority = await createTestCa();
  directory = await mkdtemp(path.join(tmpdir(), "wire-"));
  const source = async (name: string) => {
    await writeCertificates(path.join(directory, name), await authority.issue([name]), authority.certificate);
    return watchCertificates(path.join(directory, name), silentLog);
  };
  [agents, others] = await Promise.all([source(HOST), source("console.shop")]);
});
afterEach(async () => void (await Promise.all(open.splice(0).map((each) => each.close()))));
afterAll(() => rm(directory, { recursive: true }));

/** Starts a TCP proxy to an agent's port. After `hold`, data on the existing connections never arrives. */
async function startProxy() {
  const sockets = new Set<Socket>();
  const ends = { to: 0 };
  const server = createServer((clientSocket) => {
    const serverSocket = connect(ends.to, "127.0.0.1");
    for (const socket of [clientSocket, serverSocket]) sockets.add(socket.on("error", () => undefined));
    clientSocket.pipe(serverSocket).pipe(clientSocket);
  });
  await new Promise<void>((done) => server.listen(0, "127.0.0.1", done));
  open.push({ close: () => (sockets.forEach((socket) => socket.destroy()), server.close()) });
  const hold = () => sockets.forEach((socket) => socket.unpipe());
  return Object.assign(ends, { port: (server.address() as { port: number }).port, hold });
}

type Transport = "request" | "wire" | "answer";

/** Starts an agent that replies to each `ask` immediately and records how each message arrived. */
async function startAgent(
  ownInstance: string,
  port: number,
  { hasWires = true, certificates = agents } = {},
) {
  const addresses = createAddressCache(() => Promise.resolve("127.0.0.1"));
  const options = { ownInstance, certificates, addresses, port, log: silentLog, getHost: () => HOST };
  const peers = createPeerNetwork({ ...options, timeoutMs: 1_500, keepAliveIntervalMs: 0 });
  const other = ownInstance === "shop-0" ? "shop-1" : "shop-0";
  const received: { transport: Transport; ask?: number; reply?: number }[] = [];
  const onMessage = (transport: Transport, body: unknown) => {
    const { ask, reply } = body as { ask?: number; reply?: number };
    received.push({ transport, ask, reply });
    if (ask !== undefined) peers.sendByName(other, { reply: ask });
    return undefined;
  };
  if (hasWires) peers.listen((body, { address }) => onMessage(address === "" ? "answer" : "wire", body));
  const api = {
    membersPort: () => undefined,
    handlePeerMessage: (body: unknown) => onMessage("request", body),
  };
  const isAgent = createAgentIdentityCheck(() => [HOST]);
  const server = await listenWithMutualTls(
    createAgentApiApp(api as Partial<AgentApi> as AgentApi, isAgent),
    agents,
    { host: "127.0.0.1", port: 0, ...(hasWires && { peerHandlers: { isAgent, peers } }) },
  );
  const close = () => (peers.close(), server.close());
  open.push({ close });
  let asked = 0;
  /** Sends a message and returns the transport that its reply used. */
  const ask = async (): Promise<Transport> => {
    const ask = (asked += 1);
    peers.sendByName(other, { ask });
    return (await vi.waitUntil(() => received.find(({ reply }) => reply === ask), LONG_WAIT)).transport;
  };
  return { peers, heard: received, port: server.port, ask, close };
}

async function startAgentPair(second = {}) {
  const [there, back] = [await startProxy(), await startProxy()];
  const [a, b] = [await startAgent("shop-0", there.port), await startAgent("shop-1", back.port, second)];
  [there.to, back.to] = [b.port, a.port];
  return { a, b, there, back };
}

type Agent = Awaited<ReturnType<typeof startAgent>>;
const waitForPiggybackedReply = (a: Agent) =>
  vi.waitUntil(async () => (await a.ask()) === "answer", LONG_WAIT);

test("a reply is carried in the response frame once its sender has used an outgoing connection", async () => {
  const { a, b } = await startAgentPair();
  expect(await a.ask()).toBe("request");
  await waitForPiggybackedReply(a);
  expect(b.heard.at(-1)?.transport).toBe("wire");
  expect(b.heard.map(({ ask }) => ask)).toEqual(a.heard.map(({ reply }) => reply));
});

test("both sides learn each other's mysqld port from frames", async () => {
  const { a, b } = await startAgentPair();
  await waitForPiggybackedReply(a);
  a.peers.advertisePort(() => 3306);
  b.peers.advertisePort(() => 33062);
  await waitForPiggybackedReply(a);
  expect([a.peers.mysqldPort("shop-1"), b.peers.mysqldPort("shop-0")]).toEqual([33062, 3306]);
});

test("an agent without frame channels sends and receives messages as HTTP requests", async () => {
  const { a, b } = await startAgentPair({ hasWires: false });
  for (let turn = 0; turn < 5; turn += 1) expect(await a.ask()).toBe("request");
  expect(new Set(b.heard.map(({ transport }) => transport))).toEqual(new Set(["request"]));
});

test("messages bypass a hung frame channel, and a new channel replaces it", async () => {
  const { a, b, there } = await startAgentPair();
  await waitForPiggybackedReply(a);
  there.hold();
  a.peers.sendByName("shop-1", { ask: -1 });
  await sleep(150);
  await a.ask();
  expect(b.heard.at(-1)?.transport).toBe("request");
  await waitForPiggybackedReply(a);
  expect(b.heard.map(({ ask }) => ask)).not.toContain(-1);
});

test("the first message after a peer restarts is delivered although its frame channel is dead", async () => {
  const { a, b, there, back } = await startAgentPair();
  await waitForPiggybackedReply(a);
  there.to = (await startAgent("shop-1", back.port)).port;
  void b.close();
  expect(await a.ask()).toBe("request");
});

test("a certificate that does not name an agent cannot open a frame channel", async () => {
  const { a, b } = await startAgentPair({ certificates: others });
  const headers = {
    connection: "upgrade",
    upgrade: FRAME_CHANNEL_PROTOCOL,
    [CALLER_INSTANCE_HEADER]: "shop-1",
  };
  const asked = { method: "GET", path: "/v1/raft", headers, timeoutMs: 5_000 } as const;
  expect((await b.peers.request("shop-0", asked)).status).toBe(403);
  expect((await a.peers.request("shop-1", asked)).status).toBe(101);
});

async function read(pieces: readonly (string | Buffer)[]) {
  const socket = new PassThrough().on("error", () => undefined);
  const frames: PeerFrame[] = [];
  readPeerFrames(socket, (frame) => frames.push(frame));
  for (const piece of pieces) socket.write(piece);
  await new Promise(setImmediate);
  return { frames, isEnded: socket.destroyed };
}

test("frames are parsed wherever the stream is split", async () => {
  const text = Buffer.from(
    serialisePeerFrame(['{"a":"ä\\n"}', "2"], 3306, "400: no") + serialisePeerFrame([], undefined),
  );
  const frames = [{ messages: [{ a: "ä\n" }, 2], port: "3306", refused: "400: no" }, { messages: [] }];
  for (let at = 0; at < text.length; at += 1)
    expect(await read([text.subarray(0, at), text.subarray(at)])).toEqual({ frames, isEnded: false });
});

test.each([
  ["is not JSON", "GET / HTTP/1.1\n"],
  ["is not an object", "null\n"],
  ["has no message list", '{"messages":1}\n'],
  ["is too long", "x".repeat(MAX_PEER_MESSAGE_BYTES + 1)],
])("a frame that %s closes the connection", async (_what, text) => {
  expect(await read([text, serialisePeerFrame(["1"], undefined)])).toEqual({ frames: [], isEnded: true });
});
