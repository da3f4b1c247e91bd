/**
 * A user-supplied CA also signs certificates for other workloads. Those must not be able to control an agent
 * or read its state. The controller uses the agents' own certificate (capabilities/tls).
 */
import * as https from "node:https";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { buildInstanceHostname } from "../../../api/kinds/names";
import type { ClusterIntent } from "../../../api/wire/intent";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { createHttpsClient } from "../../../agent/runtime/httpsClient";
import { createAgentApiApp, type AgentApi } from "../../../agent/http/apps";
import {
  createAgentIdentityCheck,
  listenWithMutualTls,
  type HttpListener,
} from "../../../agent/http/servers";
import {
  HttpAgentClient,
  type AgentAddress,
  type AgentTlsCredentials,
} from "../../../lib/agentClient/client";
import { buildSampleMemberStatus } from "../../kit/controller/fakes";
import { listAgentCertificateNames } from "../../../capabilities/tls/names";
import { shouldSendIntent } from "../../../capabilities/failover/members/reconcile";
import { createTestCa } from "../../kit/certificates";

const host = buildInstanceHostname("shop", "shop-0", "retail");
const address: AgentAddress = { ip: "127.0.0.1", host };
const status: MemberStatus = buildSampleMemberStatus("shop-0", { role: "primary" });
/** The requests that passed the agent's authentication. */
const handledRequests: string[] = [];

let server: HttpListener;
let controller: AgentTlsCredentials;
const foreignCredentials: Record<string, AgentTlsCredentials> = {};

beforeAll(async () => {
  const authority = await createTestCa("Bank CA");
  const issueCredentials = async (names: readonly string[]): Promise<AgentTlsCredentials> => ({
    ...(await authority.issue(names)),
    authority: authority.certificate,
  });
  controller = await issueCredentials(listAgentCertificateNames("shop", "retail", "cluster.local"));
  foreignCredentials["another workload"] = await issueCredentials(["billing.retail.svc"]);
  foreignCredentials["a cluster of the same name elsewhere"] = await issueCredentials(
    listAgentCertificateNames("shop", "wholesale", "cluster.local"),
  );
  const note =
    <T>(what: string, answer: T) =>
    (): T => {
      handledRequests.push(what);
      return answer;
    };
  const api: AgentApi = {
    status: note("status", status),
    putIntent: note(
      "intent",
      Promise.resolve({ accepted: true, changed: true, intent: {} as ClusterIntent }),
    ),
    intentGeneration: () => 1,
    switchover: note("transfer", { accepted: true, term: 7 }),
    membersPort: () => undefined,
    handlePeerMessage: note("raft", undefined),
    publish: note("publish", Promise.resolve({ result: "written" })),
    recover: note("recover", Promise.resolve({ status: 409, reason: "no" })),
    upgradeAgent: note("renew", Promise.resolve({ sha256: "", restarts: false })),
  };
  const own = { cert: controller.certificate, key: controller.key, ca: authority.certificate };
  const certificates = { current: () => own, onChange: () => undefined };
  const checkIdentity = createAgentIdentityCheck(() => [host]);
  const app = createAgentApiApp(api, checkIdentity);
  server = await listenWithMutualTls(app, certificates as never, { host: "127.0.0.1", port: 0 });
});
afterAll(() => server.close());

test("an agent accepts the controller's certificate", async () => {
  const agents = new HttpAgentClient(server.port);
  expect(await agents.status(address, controller)).toEqual(status);
  expect(await agents.putIntent(address, controller, {} as ClusterIntent)).toEqual({ generation: 1 });
  expect(await agents.transfer(address, controller, { reason: "test" })).toEqual({ accepted: true, term: 7 });
});

test("the controller uses a corrected CA bundle even if its own certificate is unchanged", async () => {
  const agents = new HttpAgentClient(server.port);
  const { certificate: authority } = await createTestCa("Other CA");
  await expect(agents.status(address, { ...controller, authority })).rejects.toThrow("certificate");
  expect(await agents.status(address, controller)).toEqual(status);
});

test("the controller resends the intent to an agent that reports an unknown epoch", () => {
  const intent = { epoch: 2, generation: 3 } as ClusterIntent;
  const last = JSON.stringify(intent);
  expect(shouldSendIntent({ epoch: 9e15, generation: 3 }, intent, last)).toBe(true);
  expect(shouldSendIntent({ epoch: 2, generation: 3 }, intent, last)).toBe(false);
});

describe.each(["another workload", "a cluster of the same name elsewhere"])(
  "%s with a certificate of the same CA",
  (clientKind) => {
    const requestStatus = async (method: "GET" | "PUT" | "POST", path: string): Promise<number> => {
      const { certificate: cert = "", key = "", authority: ca = "" } = foreignCredentials[clientKind] ?? {};
      const createHttpsAgent = (): https.Agent => new https.Agent({ cert, key, ca, servername: host });
      const client = createHttpsClient({ port: server.port, createHttpsAgent, resetOnFailure: false });
      const body = method === "GET" ? undefined : JSON.stringify({ stopped: true, epoch: 9e15 });
      try {
        return (await client.request(address.ip, { method, path, body, timeoutMs: 5_000 })).status;
      } finally {
        client.close();
      }
    };

    test.each([
      ["PUT", "/v1/intent"],
      ["POST", "/v1/transfer"],
      ["GET", "/v1/status"],
      ["POST", "/v1/recover"],
      ["PUT", "/v1/agent"],
      ["POST", "/v1/raft"],
      ["POST", "/v1/publish"],
      ["GET", "/v1/primary-addresses"],
      ["POST", "/v1/service-probe"],
      ["POST", "/v1/drain/forwarded"],
      ["GET", "/v1/account-hosts"],
    ] as const)("%s %s is rejected", async (method, path) => {
      handledRequests.length = 0;
      expect(await requestStatus(method, path)).toBe(403);
      expect(handledRequests).toEqual([]);
    });

    test("may ping the agent", async () => {
      expect(await requestStatus("GET", "/v1/ping")).toBe(204);
    });
  },
);
