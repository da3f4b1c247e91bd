/**
 * The agent's two Express applications, which handle HTTP and delegate the work to AgentApi. The protocol is
 * in api/wire/agent.ts.
 */
import type { IncomingMessage } from "node:http";
import express, { type Express, type NextFunction, type Request, type Response } from "express";
import type { AccountsReport } from "../../api/wire/accountsReport";
import type { PasswordsAnswer } from "../../api/wire/passwords";
import type { IntentAnswer } from "../../api/wire/intent";
import type { MemberStatus } from "../../api/wire/memberStatus";
import type { StatementExample, Statements } from "../../api/wire/statements";
import type { GoneAnswer } from "../../api/wire/upgradeCheck";
import { PUBLISH_REQUEST, type PublishRequest } from "../../api/wire/publish";
import { messageIn } from "../../api/wire/schema";
import type { RenewAnswer } from "../../api/wire/renewal";
import { ROUTE_PATH, type Route } from "../../api/wire/route";
import type { TransferAnswer } from "../../api/wire/transfer";
import type { Recovered, RecoverPlan } from "../../api/wire/recovery";
import type { RestoreAnswer } from "../../api/wire/restore";
import type { PublishOutcome } from "../publish/conditionalWrite";
import { MEMBERS_PORT } from "../peers";
import { MESSAGE_BYTES_MAX } from "../peers/frames";
import type { Caller, Refusal } from "../topology/topology";
import type { AccountsRefused } from "./ofCluster";
import type { SiteAnswer } from "../../api/wire/site";
import type { PutResult } from "./intent";
import type { RecoveryRefused } from "./recovery";
import type { RenewRefused } from "./renewal";
import type { RestoreRefused } from "./restore";
import type { ChecksumAnswer, VerifyReport } from "../../api/wire/verification";
import type { VerifyRefused } from "../verify/job";

/** A response, or a validation error. */
type Transferred = TransferAnswer | string;

interface Unanswered {
  readonly status: number;
  readonly reason: string;
}

export interface AgentApi {
  /**
   * Returns the port on which the local mysqld accepts other members, or undefined if it is not known yet.
   */
  membersPort(): number | undefined;
  status(): MemberStatus;
  putIntent(body: unknown): Promise<PutResult>;
  /** Returns the generation of the current intent. */
  generation(): number;
  transfer(body: unknown): Transferred | Promise<Transferred>;
  /** Handles a message from a peer. Returns undefined if it was accepted. */
  raft(body: unknown, caller: Caller): Refusal | undefined;
  /** Runs one step of a switchover between a source cluster and its standby. */
  site(body: unknown): Promise<SiteAnswer | Unanswered>;
  publish(request: PublishRequest): Promise<PublishOutcome>;
  recover(body: unknown): Promise<RecoverPlan | Recovered | RecoveryRefused>;
  restore(body: unknown): Promise<RestoreAnswer | RestoreRefused>;
  verify(body: unknown): VerifyReport | VerifyRefused;
  checksum(body: unknown): Promise<ChecksumAnswer | VerifyRefused>;
  renew(bundle: Buffer, sha256: string): Promise<RenewAnswer | RenewRefused>;
  /** Lists the features in use here that the given MySQL series has removed. */
  gone(series: string): Promise<GoneAnswer | Unanswered>;
  /** Returns the most expensive recent statements. */
  statements(): Promise<Statements | Unanswered>;
  /** Returns a sample statement for the digest, with its execution plan. */
  example(digest: string): Promise<StatementExample | Unanswered>;
  accounts(): AccountsReport;
  putAccounts(body: unknown): AccountsReport | AccountsRefused;
  putPasswords(body: unknown): PasswordsAnswer | AccountsRefused;
}

export interface Probes {
  /** True while the agent's event loop is making progress. */
  live(): boolean;
  ready(): boolean;
  primary(): boolean;
  /** True if the member serves reads and is within the lag limit. */
  replica(): boolean;
  /**
   * Long-polls for the route: resolves when its tag differs from `after`, or after a timeout. `holder` is the
   * name of a proxy that can pause its clients (publish/pauseProxies.ts).
   */
  route(after?: string, holder?: string): Promise<Route>;
  status(): MemberStatus;
  metrics(): Promise<string>;
  readonly metricsType: string;
}

/** The GTID sets of old clusters reach a few hundred kB, so no valid request is as large as 1 MiB. */
const BODY_MAX = "1mb";
/**
 * A declared account takes about 400 bytes, so this allows 10,000. A larger document would not fit into the
 * agent's memory (96 MB).
 */
const ACCOUNTS_MAX = "4mb";
/** The agent bundle is about 3 MB. */
const BUNDLE_MAX = "32mb";

/** Checks whether the caller presented this cluster's agent certificate, which the controller also uses. */
export type IsAgent = (request: IncomingMessage) => boolean;

/** Creates the application for port 9443. */
export function secureApp(api: AgentApi, isAgent: IsAgent): Express {
  const app = newApp();
  const agentsOnly = (request: Request, response: Response, next: NextFunction): void => {
    if (isAgent(request)) return next();
    response
      .status(403)
      .json({ reason: "the client certificate is not an agent certificate of this cluster" });
  };
  app.use((_request, response, next) => {
    const port = api.membersPort();
    if (port !== undefined) response.setHeader(MEMBERS_PORT, String(port));
    next();
  });
  app.get("/v1/ping", (_request, response) => void response.status(204).end());
  // All other routes change or reveal state, and the same CA may have issued certificates to other clients.
  app.use(agentsOnly);
  app.post("/v1/raft", express.json({ limit: MESSAGE_BYTES_MAX }), (request, response) => {
    const caller = { address: request.socket.remoteAddress ?? "", membersPort: request.get(MEMBERS_PORT) };
    const refusal = api.raft(request.body, caller);
    if (refusal) response.status(refusal.status).json({ reason: refusal.refused });
    else response.status(204).end();
  });
  app.get("/v1/gone/:series", async (request, response) => {
    send(response, await api.gone(request.params.series));
  });
  app.get("/v1/statements", async (_request, response) => send(response, await api.statements()));
  app.get("/v1/statements/:digest", async (request, response) => {
    send(response, await api.example(request.params.digest));
  });
  app.get("/v1/accounts", (_request, response) => void response.json(api.accounts()));
  app.put("/v1/accounts", express.json({ limit: ACCOUNTS_MAX }), (request, response) => {
    send(response, api.putAccounts(request.body));
  });
  app.use(express.json({ limit: BODY_MAX }));
  app.post("/v1/passwords", (request, response) => send(response, api.putPasswords(request.body)));
  app.get("/v1/status", (_request, response) => void response.json(api.status()));
  app.put("/v1/intent", async (request, response) => {
    const result = await api.putIntent(request.body);
    const answer: IntentAnswer = { generation: api.generation() };
    if (result.taken) response.json(answer);
    else response.status(result.status).json({ ...answer, reason: result.reason });
  });
  app.post("/v1/transfer", async (request, response) => {
    const answer = await api.transfer(request.body);
    if (typeof answer === "string") response.status(400).json({ reason: answer });
    else response.status(answer.accepted ? 200 : 409).json(answer);
  });
  app.post("/v1/site", async (request, response) => send(response, await api.site(request.body)));
  app.post("/v1/recover", async (request, response) => send(response, await api.recover(request.body)));
  app.post("/v1/verify", (request, response) => send(response, api.verify(request.body)));
  app.post("/v1/checksum", async (request, response) => {
    send(response, await api.checksum(request.body));
  });
  app.post("/v1/restore", async (request, response) => {
    send(response, await api.restore(request.body));
  });
  app.put("/v1/agent", express.raw({ limit: BUNDLE_MAX, type: () => true }), async (request, response) => {
    const bundle: unknown = request.body;
    if (!Buffer.isBuffer(bundle) || bundle.length === 0)
      return void response.status(400).json({ reason: "the request body must contain an agent bundle" });
    send(response, await api.renew(bundle, request.get("x-sha256") ?? ""));
  });
  app.post("/v1/publish", async (request, response) => {
    const wanted = messageIn(PUBLISH_REQUEST, request.body);
    if (typeof wanted === "string") return void response.status(400).json({ reason: wanted });
    const outcome = await api.publish(wanted);
    if (outcome.result === "superseded" || outcome.result === "foreign") response.status(409).json(outcome);
    else if (outcome.result === "unreachable") response.status(502).json(outcome);
    else response.status(204).end();
  });
  return finish(app);
}

/** Sends a result, or an error status with its reason. */
function send(response: Response, answer: object): void {
  if (!("reason" in answer && "status" in answer)) return void response.json(answer);
  response.status(Number(answer.status)).json({ reason: answer.reason });
}

/**
 * Creates the application for port 8080: plain HTTP, read-only, and with nothing that a NetworkPolicy needs
 * to hide.
 */
export function healthApp(probes: Probes): Express {
  const app = newApp();
  const probe = (path: string, ask: () => boolean): void => {
    app.get(path, (_request, response) => {
      const yes = ask();
      response
        .status(yes ? 200 : 503)
        .type("text/plain")
        .send(yes ? "yes\n" : "no\n");
    });
  };
  probe("/livez", probes.live);
  probe("/readyz", probes.ready);
  probe("/primary", probes.primary);
  probe("/replica", probes.replica);
  app.get("/status", (_request, response) => void response.json(probes.status()));
  app.get(ROUTE_PATH, async (request, response) => {
    const [after, holder] = [request.query["after"], request.query["holds"]].map((value) =>
      typeof value === "string" ? value : undefined,
    );
    response.json(await probes.route(after, holder));
  });
  app.get("/metrics", async (_request, response) => {
    response.type(probes.metricsType).send(await probes.metrics());
  });
  return finish(app);
}

function newApp(): Express {
  const app = express();
  app.disable("x-powered-by");
  app.disable("etag");
  return app;
}

/** An error as Express throws it. */
type HttpError = Error & { readonly status?: number; readonly type?: string };

/** Responds to unknown routes and errors with a one-line reason, never with a stack trace. */
function finish(app: Express): Express {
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
