/** Tests the controller's agent client against the agent's real HTTP server, with mutual TLS. */
import { createHash } from "node:crypto";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import type { AgentUpdateResponse } from "../../../api/wire/agentUpdate";
import { buildInstanceHostname } from "../../../api/kinds/names";
import { createAgentApiApp, type AgentApi } from "../../../agent/http/apps";
import { listenWithMutualTls, type HttpListener } from "../../../agent/http/servers";
import {
  HttpAgentClient,
  type AgentAddress,
  type AgentTlsCredentials,
} from "../../../lib/agentClient/client";
import { buildSampleMemberStatus } from "../../kit/controller/fakes";
import { createTestCa } from "../../kit/certificates";

const host = buildInstanceHostname("shop", "shop-0", "retail");
const address: AgentAddress = { ip: "127.0.0.1", host };
const status: MemberStatus = buildSampleMemberStatus("shop-0", { role: "primary" });

let server: HttpListener;
let agents: HttpAgentClient;
let credentials: AgentTlsCredentials;
let handlers: Partial<AgentApi> = {};

beforeAll(async () => {
  const authority = await createTestCa();
  const pair = await authority.issue([`*.${host.split(".").slice(1).join(".")}`]);
  const own = { cert: pair.certificate, key: pair.key, ca: authority.certificate };
  const failUnexpectedCall = (): never => {
    throw new Error("not expected");
  };
  const api: AgentApi = {
    status: () => status,
    putIntent: failUnexpectedCall,
    intentGeneration: () => 1,
    switchover: (body) => (handlers.switchover ?? failUnexpectedCall)(body),
    membersPort: () => undefined,
    handlePeerMessage: failUnexpectedCall,
    publish: failUnexpectedCall,
    recover: failUnexpectedCall,
    upgradeAgent: (bundle, sha256) => (handlers.upgradeAgent ?? failUnexpectedCall)(bundle, sha256),
  };
  const certificates = { current: () => own, onChange: () => undefined };
  const app = createAgentApiApp(api, () => true);
  server = await listenWithMutualTls(app, certificates as never, { host: "127.0.0.1", port: 0 });
  agents = new HttpAgentClient(server.port);
  credentials = { certificate: pair.certificate, key: pair.key, authority: authority.certificate };
});
afterAll(() => server.close());

test("the agent client reads a member's status", async () => {
  expect(await agents.status(address, credentials)).toEqual(status);
});

test("a switchover request is accepted, or rejected with the agent's reason", async () => {
  handlers = { switchover: () => ({ accepted: true, term: 7 }) };
  const wanted = { reason: "rolling restart" };
  expect(await agents.transfer(address, credentials, wanted)).toEqual({ accepted: true, term: 7 });
  const refusal = { accepted: false, reason: "shop-1 lags by 4 s" } as const;
  handlers = { switchover: () => refusal };
  expect(await agents.transfer(address, credentials, wanted)).toEqual(refusal);
});

test("a bundle of several megabytes arrives intact with its checksum", async () => {
  const code = Buffer.alloc(3_500_000, "agent ");
  const sha256 = createHash("sha256").update(code).digest("hex");
  let got: string | undefined;
  handlers = {
    upgradeAgent: async (bundle, named): Promise<AgentUpdateResponse> => {
      got = `${createHash("sha256").update(bundle).digest("hex")} ${named}`;
      return { sha256, restarts: true };
    },
  };
  expect(await agents.upgradeAgent(address, credentials, { code, sha256 })).toEqual({
    sha256,
    restarts: true,
  });
  expect(got).toBe(`${sha256} ${sha256}`);
});

test.each([409, 422, 503] as const)(
  "a bundle rejected with status %i produces the agent's reason",
  async (code) => {
    handlers = { upgradeAgent: async () => ({ status: code, reason: "the bundle does not start" }) };
    const bundle = { code: Buffer.from("x"), sha256: "0" };
    await expect(agents.upgradeAgent(address, credentials, bundle)).rejects.toThrow(
      "the bundle does not start",
    );
  },
);
