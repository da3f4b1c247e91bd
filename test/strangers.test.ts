/**
 * A user-supplied CA also signs certificates for other workloads. Those must not be able to control an agent
 * or read its state. The controller uses the agents' own certificate (capabilities/tls).
 */
import * as https from "node:https";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { instanceHost } from "../api/kinds/names";
import type { Intent } from "../api/wire/intent";
import type { MemberStatus } from "../api/wire/memberStatus";
import { createHttpsClient } from "../agent/https";
import { secureApp, type AgentApi } from "../agent/http/apps";
import { agentChecker, listenSecure, type Listening } from "../agent/http/servers";
import { HttpAgents, type AgentAddress, type Credentials } from "../agentClient/agents";
import { member } from "../testkit/controller/fakes";
import { agentNames } from "../capabilities/tls/names";
import { mustTell } from "../capabilities/members/reconcile";
import { testAuthority } from "../testkit/certificates";

const host = instanceHost("shop", "shop-0", "retail");
const address: AgentAddress = { ip: "127.0.0.1", host };
const status: MemberStatus = member("shop-0", { role: "primary" });
/** The requests that passed the agent's authentication. */
const asked: string[] = [];

let server: Listening;
let controller: Credentials;
const strangers: Record<string, Credentials> = {};

beforeAll(async () => {
  const authority = await testAuthority("Bank CA");
  const show = async (names: readonly string[]): Promise<Credentials> => ({
    ...(await authority.issue(names)),
    authority: authority.certificate,
  });
  controller = await show(agentNames("shop", "retail", "cluster.local"));
  strangers["another workload"] = await show(["billing.retail.svc"]);
  strangers["a cluster of the same name elsewhere"] = await show(
    agentNames("shop", "wholesale", "cluster.local"),
  );
  const note =
    <T>(what: string, answer: T) =>
    (): T => {
      asked.push(what);
      return answer;
    };
  const api: AgentApi = {
    status: note("status", status),
    putIntent: note("intent", Promise.resolve({ taken: true, changed: true, intent: {} as Intent })),
    generation: () => 1,
    transfer: note("transfer", { accepted: true, term: 7 }),
    membersPort: () => undefined,
    raft: note("raft", undefined),
    publish: note("publish", Promise.resolve({ result: "written" })),
    recover: note("recover", Promise.resolve({ status: 409, reason: "no" })),
    renew: note("renew", Promise.resolve({ sha256: "", restarts: false })),
  };
  const own = { cert: controller.certificate, key: controller.key, ca: authority.certificate };
  const certificates = { current: () => own, onChange: () => undefined };
  const app = secureApp(
    api,
    agentChecker(() => [host]),
  );
  server = await listenSecure(app, certificates as never, { host: "127.0.0.1", port: 0 });
});
afterAll(() => server.close());

test("an agent accepts the controller's certificate", async () => {
  const agents = new HttpAgents(server.port);
  expect(await agents.status(address, controller)).toEqual(status);
  expect(await agents.putIntent(address, controller, {} as Intent)).toEqual({ generation: 1 });
  expect(await agents.transfer(address, controller, { reason: "test" })).toEqual({ accepted: true, term: 7 });
});

test("the controller resends the intent to an agent that reports an unknown epoch", () => {
  const intent = { epoch: 2, generation: 3 } as Intent;
  const last = JSON.stringify(intent);
  expect(mustTell({ epoch: 9e15, generation: 3 }, intent, last)).toBe(true);
  expect(mustTell({ epoch: 2, generation: 3 }, intent, last)).toBe(false);
});

describe.each(["another workload", "a cluster of the same name elsewhere"])(
  "%s with a certificate of the same CA",
  (who) => {
    const ask = async (method: "GET" | "PUT" | "POST", path: string): Promise<number> => {
      const { certificate: cert = "", key = "", authority: ca = "" } = strangers[who] ?? {};
      const newAgent = (): https.Agent => new https.Agent({ cert, key, ca, servername: host });
      const client = createHttpsClient({ port: server.port, newAgent, resetOnFailure: false });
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
    ] as const)("%s %s is rejected", async (method, path) => {
      asked.length = 0;
      expect(await ask(method, path)).toBe(403);
      expect(asked).toEqual([]);
    });

    test("may ping the agent", async () => {
      expect(await ask("GET", "/v1/ping")).toBe(204);
    });
  },
);
