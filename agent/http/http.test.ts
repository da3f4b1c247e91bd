import { readFile, writeFile } from "node:fs/promises";
import * as path from "node:path";
import type { Express } from "express";
import { afterEach, expect, test } from "vitest";
import { createTemporaryDirectory } from "../../test/kit/temporaryDirectory";
import { CLUSTER_INTENT_SCHEMA, type ClusterIntent } from "../../api/wire/intent";
import { parseWireMessage } from "../../api/wire/schema";
import type { MemberStatus } from "../../api/wire/memberStatus";
import type { AgentRoute } from "../../api/wire/route";
import { EMPTY_MEMBER_HISTORY } from "../topology/history";
import { createAgentHealthApp, createAgentApiApp, type AgentApi, type AgentHealthEndpoints } from "./apps";
import { decideIntentUpdate, openIntentStore } from "./intent";
import { createAgentMetrics } from "./metrics";
import { listenWithoutTls, type HttpListener } from "./servers";

const intent: ClusterIntent = {
  epoch: 1_000,
  generation: 4,
  clusterId: "0b5f8f3c-9f5e-4d5e-8a53-0c8a3b7d9f10",
  members: [
    { name: "shop-0", role: "voter" },
    { name: "shop-1", role: "voter" },
    { name: "shop-2", role: "witness" },
    { name: "shop-r0", role: "learner", delayMs: 60_000 },
  ],
  formerClusterIds: [],
  initialised: false,
  timing: { heartbeatMs: 150, electionTimeoutMs: 1000 },
  autoFailover: true,
  maxLagMs: 10_000,
  usePrimary: "fallback",
  onlineConfig: { max_connections: "300" },
};
const status: MemberStatus = {
  name: "shop-0",
  memberId: "shop-0.a",
  agentVersion: "1",
  generation: 4,
  role: "replica",
  term: 3,
  ready: true,
  phase: "replicates from shop-1",
  mysqld: "running",
  errant: "",
  lagMs: 1500,
};

const listening: HttpListener[] = [];
afterEach(async () => {
  await Promise.all(listening.splice(0).map((each) => each.close()));
});

async function sendRequest(
  app: Express,
  method: string,
  where: string,
  body?: unknown,
): Promise<{ status: number; body: unknown }> {
  const server = await listenWithoutTls(app, { host: "127.0.0.1", port: 0 });
  listening.push(server);
  const init = {
    method,
    headers: { "content-type": "application/json" },
    body: body === undefined ? undefined : JSON.stringify(body),
  };
  const reply = await fetch(`http://127.0.0.1:${server.port}${where}`, init);
  const text = await reply.text();
  const json = reply.headers.get("content-type")?.includes("json");
  return { status: reply.status, body: json ? (JSON.parse(text) as unknown) : text };
}

const no = (): never => {
  throw new Error("not expected");
};

function stubApi(change: Partial<AgentApi> = {}): AgentApi {
  return {
    status: () => status,
    putIntent: no,
    intentGeneration: () => 4,
    switchover: no,
    membersPort: () => undefined,
    handlePeerMessage: no,
    publish: no,
    recover: no,
    upgradeAgent: no,
    countConnections: no,
    drainConnections: no,
    handleSiteCommand: no,
    readPrimaryAddresses: no,
    listAccountHosts: no,
    drainForwardedConnections: no,
    probeService: no,
    restore: no,
    verify: no,
    testDisk: no,
    checksum: no,
    checksumTables: no,
    findRemovedFeatures: no,
    topStatements: no,
    statementExample: no,
    listSessions: no,
    killSessions: no,
    accounts: no,
    putAccounts: no,
    inspectAccounts: no,
    putPasswords: no,
    ...change,
  };
}
const allowAll = (): boolean => true;
const createApp = (change?: Partial<AgentApi>): Express => createAgentApiApp(stubApi(change), allowAll);

test("PUT /v1/intent returns the current generation, even when it rejects an older intent", async () => {
  const taken = createApp({ putIntent: async () => ({ accepted: true, changed: true, intent }) });
  expect(await sendRequest(taken, "PUT", "/v1/intent", intent)).toEqual({
    status: 200,
    body: { generation: 4 },
  });
  const older = createApp({ putIntent: async () => ({ accepted: false, status: 409, reason: "older" }) });
  expect(await sendRequest(older, "PUT", "/v1/intent", intent)).toEqual({
    status: 409,
    body: { generation: 4, reason: "older" },
  });
});

test("GET /v1/status returns the member's status", async () => {
  expect(await sendRequest(createApp(), "GET", "/v1/status")).toEqual({ status: 200, body: status });
});

test("POST /v1/raft accepts larger bodies than other endpoints", async () => {
  const app = createApp({ handlePeerMessage: () => undefined });
  const knownUuids = Array.from({ length: 50_000 }, () => intent.clusterId);
  expect((await sendRequest(app, "POST", "/v1/raft", { knownUuids })).status).toBe(204);
  expect((await sendRequest(app, "POST", "/v1/transfer", { knownUuids })).status).toBe(413);
});

test("POST /v1/transfer returns the reason for a rejection", async () => {
  const app = createApp({ switchover: () => ({ accepted: false, reason: "shop-0 is not the leader" }) });
  expect(await sendRequest(app, "POST", "/v1/transfer", { reason: "test" })).toEqual({
    status: 409,
    body: { accepted: false, reason: "shop-0 is not the leader" },
  });
});

test("POST /v1/publish maps the outcome of the conditional write to an HTTP status", async () => {
  const request = {
    service: "primary",
    term: 4,
    leader: "shop-1.b",
    endpoints: [{ instance: "shop-1", pod: "shop-1-0", ip: "10.0.0.2" }],
  };
  const outcomes = [
    [{ result: "written" }, 204],
    [{ result: "superseded", term: 5 }, 409],
    [{ result: "foreign", reason: "not ours" }, 409],
    [{ result: "unreachable", reason: "no route" }, 502],
  ] as const;
  for (const [outcome, code] of outcomes) {
    const app = createApp({ publish: async () => outcome });
    expect((await sendRequest(app, "POST", "/v1/publish", request)).status).toBe(code);
  }
  const bad = await sendRequest(createApp(), "POST", "/v1/publish", { ...request, endpoints: [{}] });
  expect(bad).toEqual({ status: 400, body: { reason: "endpoints[0].instance must be a name; got nothing" } });
});

test("errors and unknown paths return a reason without a stack trace", async () => {
  const app = createApp();
  expect(await sendRequest(app, "POST", "/v1/transfer", {})).toEqual({
    status: 500,
    body: { reason: "not expected" },
  });
  expect(await sendRequest(app, "DELETE", "/v1/status")).toEqual({
    status: 404,
    body: { reason: "no DELETE /v1/status endpoint on this agent" },
  });
});

test("does not echo an invalid JSON body, which may contain passwords", async () => {
  const answer = await sendRequest(createApp(), "POST", "/v1/passwords", "hunter2");
  expect(answer).toEqual({ status: 400, body: { reason: "the request body is not valid JSON" } });
});

test("each probe returns 200 or 503 independently", async () => {
  const probes: AgentHealthEndpoints = {
    isLive: () => true,
    isReady: () => false,
    isPrimary: () => false,
    servesReads: () => true,
    status: () => status,
    metrics: async () => "",
    pollRoute: no,
    metricsContentType: "text/plain",
  };
  const codes = await Promise.all(
    ["/livez", "/readyz", "/primary", "/replica"].map(
      async (where) => (await sendRequest(createAgentHealthApp(probes), "GET", where)).status,
    ),
  );
  expect(codes).toEqual([200, 503, 503, 200]);
  expect((await sendRequest(createAgentHealthApp(probes), "GET", "/status")).body).toEqual(status);
});

test("only a long poll of the route marks its caller as a proxy", async () => {
  const recorded: string[] = [];
  const probes: Pick<AgentHealthEndpoints, "pollRoute" | "recordProxy"> = {
    pollRoute: async () => ({}) as AgentRoute,
    recordProxy: async (address) => void recorded.push(address),
  };
  const app = createAgentHealthApp(probes as AgentHealthEndpoints);
  expect((await sendRequest(app, "GET", "/route")).status).toBe(200);
  expect(recorded).toEqual([]);
  await sendRequest(app, "GET", "/route?after=");
  expect(recorded).toEqual(["127.0.0.1"]);
});

test("rejects an older intent, ignores an equal one and never resets initialised", () => {
  expect(decideIntentUpdate(intent, { ...intent, generation: 3 })).toMatchObject({
    accepted: false,
    status: 409,
  });
  expect(decideIntentUpdate(intent, { ...intent })).toMatchObject({ accepted: true, changed: false });
  const initialised = { ...intent, initialised: true };
  expect(decideIntentUpdate(intent, initialised)).toMatchObject({ accepted: true, changed: true });
  expect(decideIntentUpdate(initialised, { ...intent, generation: 5 })).toMatchObject({
    intent: { initialised: true, generation: 5 },
  });
});

test("the recovery and bundle endpoints return the handler's status and reject untrusted clients", async () => {
  const reason = "a majority answers";
  const bundles: Buffer[] = [];
  const asked = stubApi({
    recover: async () => ({ status: 409, reason }),
    upgradeAgent: async (bundle) => {
      bundles.push(bundle);
      return { sha256: "ab", restarts: true };
    },
  });
  const app = createAgentApiApp(asked, allowAll);
  expect(await sendRequest(app, "POST", "/v1/recover", { step: "plan" })).toEqual({
    status: 409,
    body: { reason },
  });
  const server = await listenWithoutTls(app, { host: "127.0.0.1", port: 0 });
  listening.push(server);
  const put = (body: string): Promise<Response> => {
    const headers = { "content-type": "application/octet-stream", "x-sha256": "ab" };
    return fetch(`http://127.0.0.1:${server.port}/v1/agent`, { method: "PUT", headers, body });
  };
  expect(await (await put("let it = 1;")).json()).toEqual({ sha256: "ab", restarts: true });
  expect(bundles.map(String)).toEqual(["let it = 1;"]);
  expect((await put("")).status).toBe(400);
  const closed = createAgentApiApp(asked, () => false);
  expect((await sendRequest(closed, "POST", "/v1/recover", { step: "plan" })).status).toBe(403);
  expect((await sendRequest(closed, "PUT", "/v1/agent", {})).status).toBe(403);
});

test("an intent with an epoch far in the future does not block the controller's next intent", () => {
  const forged = { ...intent, epoch: Number.MAX_SAFE_INTEGER, stopped: true };
  const [nowMs, dayMs] = [intent.epoch, 86_400_000];
  expect(decideIntentUpdate(forged, intent, nowMs)).toMatchObject({ accepted: true, changed: true });
  // A day of clock skew is tolerated.
  expect(decideIntentUpdate({ ...intent, epoch: nowMs + dayMs }, intent, nowMs)).toMatchObject({
    accepted: false,
  });
});

test("generation 1 of a recreated MySQLCluster supersedes every generation of the old one", () => {
  const recreated = { ...intent, epoch: 2_000, generation: 1 };
  expect(decideIntentUpdate(intent, recreated)).toMatchObject({ accepted: true, changed: true });
  expect(decideIntentUpdate(recreated, { ...intent, generation: 9 })).toEqual({
    accepted: false,
    status: 409,
    reason:
      "the desired state (generation 9 of epoch 1000) is older than the one that the agent has (generation 1 of epoch 2000)",
  });
});

test("reads every field of an intent stored by 0.1.0", async () => {
  const text = await readFile(path.join(__dirname, "testdata/intent-format1.json"), "utf8");
  expect(JSON.parse(JSON.stringify(parseWireMessage(CLUSTER_INTENT_SCHEMA, JSON.parse(text))))).toEqual(
    JSON.parse(text),
  );
});

test("rejects another cluster's intent, names the volume's cluster and still accepts its own intent", async () => {
  const directory = createTemporaryDirectory();
  const store = await openIntentStore(directory, () => intent.clusterId);
  await store.put(intent);
  const other = { ...intent, epoch: 2_000, clusterId: "ffffffff-9f5e-4d5e-8a53-0c8a3b7d9f10" };
  const reason =
    `the volume belongs to cluster ${intent.clusterId}, not to ${other.clusterId}: ` +
    "give the MySQLCluster the volume's cluster ID (docs/deletion.md), or delete the volume";
  expect(await store.put(other)).toEqual({ accepted: false, status: 409, reason });
  expect([store.current(), store.clusterMismatch()]).toEqual([intent, reason]);
  expect((await openIntentStore(directory)).current()).toEqual(intent);
  expect(await store.put({ ...intent, epoch: 3_000, generation: 1 })).toMatchObject({ accepted: true });
  expect(store.clusterMismatch()).toBeUndefined();
});

test("accepts an intent with the new cluster ID after a quorum recovery", async () => {
  const directory = createTemporaryDirectory();
  const store = await openIntentStore(directory, () => intent.clusterId);
  const recovered = {
    ...intent,
    clusterId: "ffffffff-9f5e-4d5e-8a53-0c8a3b7d9f10",
    formerClusterIds: [intent.clusterId],
  };
  expect(await store.put(recovered)).toMatchObject({ accepted: true, intent: recovered });
});

test.each([
  [{ ...intent, clusterId: "shop" }, 'clusterId must be a UUID; got "shop"'],
  [{ ...intent, members: [] }, "members has no voter"],
  [{ ...intent, members: [{ role: "voter" }] }, "members[0].name must be a name; got nothing"],
  [{ ...intent, members: ["shop-0"] }, 'members[0] must be an object; got "shop-0"'],
  [
    { ...intent, members: [{ name: "a", role: "king" }] },
    'members[0].role must be voter, witness or learner; got "king"',
  ],
  [
    { ...intent, members: [{ name: "a", role: "voter", delayMs: 5 }] },
    "members[0] has a delayMs, which is for learners only",
  ],
  [
    { ...intent, members: [{ name: "a", role: "learner", delayMs: -5 }] },
    "members[0].delayMs must be a whole number, 0 or more; got -5",
  ],
  [{ ...intent, members: [{ name: "a", role: "learner" }] }, "members has no voter"],
  [
    {
      ...intent,
      members: [
        { name: "a", role: "voter" },
        { name: "a", role: "witness" },
      ],
    },
    "members names a twice",
  ],
  [{ ...intent, formerClusterIds: ["old"] }, 'formerClusterIds[0] must be a UUID; got "old"'],
  [
    { ...intent, timing: { heartbeatMs: 150 } },
    "timing.electionTimeoutMs must be a whole number, 0 or more; got nothing",
  ],
  [{ ...intent, usePrimary: "sometimes" }, 'usePrimary must be never, fallback or always; got "sometimes"'],
  [[], "the message is not a JSON object"],
  ["text", "the message is not a JSON object"],
])("rejects a malformed intent: %#", (body, reason) => {
  expect(parseWireMessage(CLUSTER_INTENT_SCHEMA, body)).toBe(reason);
});

test("the intent survives an agent restart, and a corrupt intent file is ignored", async () => {
  const directory = createTemporaryDirectory();
  const store = await openIntentStore(directory);
  expect(store.current()).toBeUndefined();
  await store.put(intent);
  expect((await openIntentStore(directory)).current()).toEqual(intent);
  expect(JSON.parse(await readFile(path.join(directory, "intent.json"), "utf8"))).toEqual(intent);
  await writeFile(path.join(directory, "intent.json"), "{");
  expect((await openIntentStore(directory)).current()).toBeUndefined();
});

test("metrics report the role, the lag and the duration of mysqld actions", async () => {
  const metrics = createAgentMetrics({
    status: () => status,
    history: () => ({ ...EMPTY_MEMBER_HISTORY, electionsStarted: 2, electionsWon: 1, outageMs: 850 }),
    canCommit: () => false,
    waitingCommits: () => 3,
    certificateExpiresAt: () => 1_797_988_455_000,
  });
  metrics.metricsRecorder.recordAction("fence", "ok", 0.015);
  const text = await metrics.text();
  for (const line of [
    "porpoise_term 3",
    'porpoise_role{role="replica"} 1',
    'porpoise_role{role="primary"} 0',
    "porpoise_replication_lag_seconds 1.5",
    "porpoise_commits_waiting 3",
    "porpoise_last_outage_seconds 0.85",
    "porpoise_certificate_expiration_timestamp_seconds 1797988455",
    'porpoise_elections_total{result="won"} 1',
    'porpoise_verb_seconds_sum{verb="fence",result="ok"} 0.015',
  ])
    expect(text.split("\n")).toContain(line);
  expect((await metrics.text()).split("\n")).toContain('porpoise_elections_total{result="started"} 2');
});
