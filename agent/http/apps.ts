/**
 * The agent's two Express applications, which handle HTTP and delegate the work to AgentApi. The protocol is
 * in api/wire/agent.ts.
 */
import type { IncomingMessage } from "node:http";
import express, { type Express, type NextFunction, type Request, type Response } from "express";
import type { AccountsInspection } from "../../api/wire/accountsInspection";
import type { AccountsReport } from "../../api/wire/accountsReport";
import {
  ACCOUNT_HOSTS_PATH,
  DRAIN_PATH,
  FORWARDED_DRAIN_PATH,
  type AccountHosts,
  type DrainResponse,
} from "../../api/wire/drain";
import type { PasswordsResponse } from "../../api/wire/passwords";
import type { IntentResponse } from "../../api/wire/intent";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { SESSIONS_PATH, type KillResponse, type SessionList } from "../../api/wire/sessions";
import type { StatementExample, TopStatementsReport } from "../../api/wire/statements";
import type { UpgradeCheckResponse } from "../../api/wire/upgradeCheck";
import {
  PRIMARY_ADDRESSES_PATH,
  PUBLISH_REQUEST_SCHEMA,
  SERVICE_PROBE_PATH,
  type PrimaryAddressesResponse,
  type ServiceProbeResponse,
  type PublishEndpointsRequest,
} from "../../api/wire/publish";
import { parseWireMessage } from "../../api/wire/schema";
import { DISK_TEST_PATH } from "../../api/wire/diskProbe";
import type { AgentUpdateResponse } from "../../api/wire/agentUpdate";
import { ROUTE_PATH, type AgentRoute } from "../../api/wire/route";
import type { SwitchoverResponse } from "../../api/wire/transfer";
import { IN_PLACE_REBUILD_PATH } from "../../api/wire/rebuild";
import type { QuorumRecoveryResult, QuorumRecoveryPlan } from "../../api/wire/recovery";
import type { InPlaceRestoreResponse } from "../../api/wire/restore";
import { READ_SERVICES_PATH, type ReadServicesResponse } from "../../api/wire/readServices";
import { WITHDRAWALS_PATH, type WithdrawalsResponse } from "../../api/wire/withdrawals";
import type { EndpointPublishOutcome } from "../routing/publish/conditionalWrite";
import { MEMBERS_PORT_HEADER } from "../peers";
import { MAX_PEER_MESSAGE_BYTES } from "../peers/frames";
import type { PeerMessageSender, PeerMessageRejection } from "../topology/topology";
import type { AccountsRequestRejection } from "./accountsRequest";
import type { WriterRoleResponse } from "../../api/wire/site";
import type { IntentUpdateResult } from "./intent";
import type { QuorumRecoveryRejection } from "./recovery";
import type { AgentUpgradeRejection } from "./agentUpgrade";
import type { InPlaceRestoreRejection } from "./restore";
import type {
  ChecksumResponse,
  DataVerificationReport,
  TableChecksumsResponse,
} from "../../api/wire/verification";
import type { VerificationRejection } from "../diagnostics/verify/job";

type TransferResult = SwitchoverResponse | string;

interface ErrorResponse {
  readonly status: number;
  readonly reason: string;
}

export interface AgentApi {
  /** The port on which the local mysqld accepts other members, once it is known. */
  membersPort(): number | undefined;
  status(): MemberStatus;
  putIntent(body: unknown): Promise<IntentUpdateResult>;
  intentGeneration(): number;
  switchover(body: unknown): TransferResult | Promise<TransferResult>;
  countConnections(): Promise<DrainResponse | ErrorResponse>;
  drainConnections(): Promise<DrainResponse | ErrorResponse>;
  listAccountHosts(): Promise<AccountHosts | ErrorResponse>;
  drainForwardedConnections(body: unknown): Promise<DrainResponse | ErrorResponse>;
  probeService(body: unknown): Promise<ServiceProbeResponse | ErrorResponse>;
  reportStaleness(body: unknown): ReadServicesResponse | ErrorResponse;
  /** Handles a message from a peer. Returns undefined if it was accepted. */
  handlePeerMessage(body: unknown, caller: PeerMessageSender): PeerMessageRejection | undefined;
  /** Runs one step of a switchover between a source cluster and its standby, or skips a transaction. */
  handleSiteCommand(body: unknown, kind?: "skip"): Promise<WriterRoleResponse | ErrorResponse>;
  publish(request: PublishEndpointsRequest): Promise<EndpointPublishOutcome>;
  readPrimaryAddresses(): Promise<PrimaryAddressesResponse | ErrorResponse>;
  recover(body: unknown): Promise<QuorumRecoveryPlan | QuorumRecoveryResult | QuorumRecoveryRejection>;
  /** Returns undefined if the request was accepted. */
  rebuild(body: unknown): ErrorResponse | undefined;
  restore(body: unknown): Promise<InPlaceRestoreResponse | InPlaceRestoreRejection>;
  verify(body: unknown): DataVerificationReport | VerificationRejection;
  /** Starts a write test of the data volume, and returns at once. */
  testDisk(): void;
  checksum(body: unknown): Promise<ChecksumResponse | VerificationRejection>;
  checksumTables(body: unknown): Promise<TableChecksumsResponse | VerificationRejection>;
  upgradeAgent(bundle: Buffer, sha256: string): Promise<AgentUpdateResponse | AgentUpgradeRejection>;
  findRemovedFeatures(series: string): Promise<UpgradeCheckResponse | ErrorResponse>;
  topStatements(): Promise<TopStatementsReport | ErrorResponse>;
  statementExample(digest: string): Promise<StatementExample | ErrorResponse>;
  listSessions(): Promise<SessionList | ErrorResponse>;
  killSessions(body: unknown): Promise<KillResponse | ErrorResponse>;
  listWithdrawals(after: number): Promise<WithdrawalsResponse | ErrorResponse>;
  accounts(): AccountsReport;
  putAccounts(body: unknown): AccountsReport | AccountsRequestRejection;
  inspectAccounts(
    body: unknown,
  ): Promise<AccountsInspection | { readonly status: number; readonly reason: string }>;
  putPasswords(body: unknown): PasswordsResponse | AccountsRequestRejection;
}

export interface AgentHealthEndpoints {
  /** True while the agent's event loop is making progress. */
  isLive(): boolean;
  isReady(): boolean;
  isPrimary(): boolean;
  servesReads(): boolean;
  /**
   * Long-polls for the route: resolves when its tag differs from `after`, or after a timeout. `holder` is the
   * name of a proxy that can pause its clients (publish/pauseProxies.ts).
   */
  pollRoute(after?: string, holder?: string, isPreparing?: boolean): Promise<AgentRoute>;
  /** Only proxies poll the route with `after`, so this is how a member learns their addresses. */
  recordProxy?(address: string): Promise<void>;
  status(): MemberStatus;
  metrics(): Promise<string>;
  readonly metricsContentType: string;
}

/** The GTID sets of old clusters reach a few hundred kB, so no valid request is as large as 1 MiB. */
const MAX_BODY_SIZE = "1mb";
/**
 * A declared account takes about 400 bytes, so this allows 10,000. A larger document would not fit into the
 * agent's memory (96 MB).
 */
const MAX_ACCOUNTS_SIZE = "4mb";
/** The agent bundle is about 3 MB. */
const MAX_BUNDLE_SIZE = "32mb";

/** Checks whether the caller presented this cluster's agent certificate, which the controller also uses. */
export type AgentIdentityCheck = (request: IncomingMessage) => boolean;

/** Creates the application for port 9443. */
export function createAgentApiApp(api: AgentApi, isAgent: AgentIdentityCheck): Express {
  const app = createBaseApp();
  const agentsOnly = (request: Request, response: Response, next: NextFunction): void => {
    if (isAgent(request)) return next();
    response
      .status(403)
      .json({ reason: "the client certificate is not an agent certificate of this cluster" });
  };
  app.use((_request, response, next) => {
    const port = api.membersPort();
    if (port !== undefined) response.setHeader(MEMBERS_PORT_HEADER, String(port));
    next();
  });
  app.get("/v1/ping", (_request, response) => void response.status(204).end());
  // All other routes change or reveal state, and the same CA may have issued certificates to other clients.
  app.use(agentsOnly);
  app.post("/v1/raft", express.json({ limit: MAX_PEER_MESSAGE_BYTES }), (request, response) => {
    const caller = {
      address: request.socket.remoteAddress ?? "",
      membersPort: request.get(MEMBERS_PORT_HEADER),
    };
    const rejection = api.handlePeerMessage(request.body, caller);
    if (rejection) response.status(rejection.status).json({ reason: rejection.reason });
    else response.status(204).end();
  });
  app.get("/v1/gone/:series", async (request, response) => {
    send(response, await api.findRemovedFeatures(request.params.series));
  });
  app.get("/v1/statements", async (_request, response) => send(response, await api.topStatements()));
  app.get("/v1/statements/:digest", async (request, response) => {
    send(response, await api.statementExample(request.params.digest));
  });
  app.get(WITHDRAWALS_PATH, async (request, response) =>
    send(response, await api.listWithdrawals(Number(request.query["after"]))),
  );
  app.get("/v1/accounts", (_request, response) => void response.json(api.accounts()));
  app.put("/v1/accounts", express.json({ limit: MAX_ACCOUNTS_SIZE }), (request, response) => {
    send(response, api.putAccounts(request.body));
  });
  app.post(
    "/v1/accounts/inspection",
    express.json({ limit: MAX_ACCOUNTS_SIZE }),
    async (request, response) => {
      send(response, await api.inspectAccounts(request.body));
    },
  );
  app.use(express.json({ limit: MAX_BODY_SIZE }));
  app.post("/v1/passwords", (request, response) => send(response, api.putPasswords(request.body)));
  app.get("/v1/status", (_request, response) => void response.json(api.status()));
  app.put("/v1/intent", async (request, response) => {
    const result = await api.putIntent(request.body);
    const answer: IntentResponse = { generation: api.intentGeneration() };
    if (result.accepted) response.json(answer);
    else response.status(result.status).json({ ...answer, reason: result.reason });
  });
  app.post("/v1/transfer", async (request, response) => {
    const answer = await api.switchover(request.body);
    if (typeof answer === "string") response.status(400).json({ reason: answer });
    else response.status(answer.accepted ? 200 : 409).json(answer);
  });
  app.get(DRAIN_PATH, async (_request, response) => send(response, await api.countConnections()));
  app.post(DRAIN_PATH, async (_request, response) => send(response, await api.drainConnections()));
  app.get(ACCOUNT_HOSTS_PATH, async (_request, response) => send(response, await api.listAccountHosts()));
  app.post(FORWARDED_DRAIN_PATH, async (request, response) =>
    send(response, await api.drainForwardedConnections(request.body)),
  );
  app.post(SERVICE_PROBE_PATH, async (request, response) =>
    send(response, await api.probeService(request.body)),
  );
  app.post(READ_SERVICES_PATH, (request, response) => send(response, api.reportStaleness(request.body)));
  app.get(SESSIONS_PATH, async (_request, response) => send(response, await api.listSessions()));
  app.post(SESSIONS_PATH, async (request, response) => send(response, await api.killSessions(request.body)));
  app.post("/v1/site", async (request, response) =>
    send(response, await api.handleSiteCommand(request.body)),
  );
  app.post("/v1/skip", async (request, response) =>
    send(response, await api.handleSiteCommand(request.body, "skip")),
  );
  app.post("/v1/recover", async (request, response) => send(response, await api.recover(request.body)));
  app.post(IN_PLACE_REBUILD_PATH, (request, response) => {
    const rejection = api.rebuild(request.body);
    if (rejection === undefined) response.status(204).end();
    else send(response, rejection);
  });
  app.post("/v1/verify", (request, response) => send(response, api.verify(request.body)));
  app.post(DISK_TEST_PATH, (_request, response) => {
    api.testDisk();
    response.status(204).end();
  });
  app.post("/v1/checksum", async (request, response) => {
    send(response, await api.checksum(request.body));
  });
  app.post("/v1/checksums", async (request, response) => {
    send(response, await api.checksumTables(request.body));
  });
  app.post("/v1/restore", async (request, response) => {
    send(response, await api.restore(request.body));
  });
  app.put(
    "/v1/agent",
    express.raw({ limit: MAX_BUNDLE_SIZE, type: () => true }),
    async (request, response) => {
      const bundle: unknown = request.body;
      if (!Buffer.isBuffer(bundle) || bundle.length === 0)
        return void response.status(400).json({ reason: "the request body must contain an agent bundle" });
      send(response, await api.upgradeAgent(bundle, request.get("x-sha256") ?? ""));
    },
  );
  app.get(PRIMARY_ADDRESSES_PATH, async (_request, response) =>
    send(response, await api.readPrimaryAddresses()),
  );
  app.post("/v1/publish", async (request, response) => {
    const publishRequest = parseWireMessage(PUBLISH_REQUEST_SCHEMA, request.body);
    if (typeof publishRequest === "string") return void response.status(400).json({ reason: publishRequest });
    const outcome = await api.publish(publishRequest);
    if (outcome.result === "superseded" || outcome.result === "foreign") response.status(409).json(outcome);
    else if (outcome.result === "unreachable") response.status(502).json(outcome);
    else response.status(204).end();
  });
  return addErrorHandlers(app);
}

function send(response: Response, answer: object): void {
  if (!("reason" in answer && "status" in answer)) return void response.json(answer);
  response
    .status(Number(answer.status))
    .json({ reason: answer.reason, ...("code" in answer && { code: answer.code }) });
}

/** Port 8080 is plain HTTP, changes no data, and has nothing that a NetworkPolicy needs to hide. */
export function createAgentHealthApp(probes: AgentHealthEndpoints): Express {
  const app = createBaseApp();
  const probe = (path: string, check: () => boolean): void => {
    app.get(path, (_request, response) => {
      const isPassing = check();
      response
        .status(isPassing ? 200 : 503)
        .type("text/plain")
        .send(isPassing ? "yes\n" : "no\n");
    });
  };
  probe("/livez", probes.isLive);
  probe("/readyz", probes.isReady);
  probe("/primary", probes.isPrimary);
  probe("/replica", probes.servesReads);
  app.get("/status", (_request, response) => void response.json(probes.status()));
  app.get(ROUTE_PATH, async (request, response) => {
    const [after, holder] = [request.query["after"], request.query["holds"]].map((value) =>
      typeof value === "string" ? value : undefined,
    );
    const address = request.socket.remoteAddress?.replace(/^::ffff:/, "");
    if (address !== undefined && after !== undefined) await probes.recordProxy?.(address);
    response.json(await probes.pollRoute(after, holder, request.query["preparing"] === "1"));
  });
  app.get("/metrics", async (_request, response) => {
    response.type(probes.metricsContentType).send(await probes.metrics());
  });
  return addErrorHandlers(app);
}

function createBaseApp(): Express {
  const app = express();
  app.disable("x-powered-by");
  app.disable("etag");
  return app;
}

type HttpError = Error & { readonly status?: number; readonly type?: string };

/** Responds to unknown routes and errors with a one-line reason, never with a stack trace. */
function addErrorHandlers(app: Express): Express {
  app.use((request: Request, response: Response) => {
    // Released plugins recognise an unsupported endpoint by the prefix "no GET".
    response.status(404).json({ reason: `no ${request.method} ${request.path} endpoint on this agent` });
  });
  app.use((error: HttpError, _request: Request, response: Response, next: NextFunction) => {
    if (response.headersSent) return next(error);
    // The JSON parser's own error would quote the body, which may contain passwords.
    const reason =
      error.type === "entity.parse.failed" ? "the request body is not valid JSON" : error.message;
    response.status(error.status ?? 500).json({ reason });
  });
  return app;
}
