/**
 * The two Express applications (api/wire/agent.ts has the protocol). They know HTTP; the AgentApi does the
 * work.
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

/** An answer, or what is wrong with the request. */
type Transferred = TransferAnswer | string;

/** Why mysqld gave no answer. */
interface Unanswered {
  readonly status: number;
  readonly reason: string;
}

export interface AgentApi {
  /** At which the own mysqld lets members in; undefined = not known yet. */
  membersPort(): number | undefined;
  status(): MemberStatus;
  putIntent(body: unknown): Promise<PutResult>;
  /** The generation held now. */
  generation(): number;
  transfer(body: unknown): Transferred | Promise<Transferred>;
  /** Takes a message of a peer; undefined = taken. */
  raft(body: unknown, caller: Caller): Refusal | undefined;
  /** What changes the writer of two clusters. */
  site(body: unknown): Promise<SiteAnswer | Unanswered>;
  publish(request: PublishRequest): Promise<PublishOutcome>;
  recover(body: unknown): Promise<RecoverPlan | Recovered | RecoveryRefused>;
  restore(body: unknown): Promise<RestoreAnswer | RestoreRefused>;
  verify(body: unknown): VerifyReport | VerifyRefused;
  checksum(body: unknown): Promise<ChecksumAnswer | VerifyRefused>;
  renew(bundle: Buffer, sha256: string): Promise<RenewAnswer | RenewRefused>;
  /** What a MySQL of that series no longer has of what is used here. */
  gone(series: string): Promise<GoneAnswer | Unanswered>;
  /** What cost most lately. */
  statements(): Promise<Statements | Unanswered>;
  /** One as it was sent, and its plan. */
  example(digest: string): Promise<StatementExample | Unanswered>;
  accounts(): AccountsReport;
  putAccounts(body: unknown): AccountsReport | AccountsRefused;
  putPasswords(body: unknown): PasswordsAnswer | AccountsRefused;
}

export interface Probes {
  /** The agent's loop turns. */
  live(): boolean;
  ready(): boolean;
  primary(): boolean;
  /** Serves reads within the lag limit. */
  replica(): boolean;
  /**
   * Where clients are to go; answers when it is another than the answer with this tag, or after a while.
   * `holder`: the name of a proxy that lets its clients wait (publish/holders.ts).
   */
  route(after?: string, holder?: string): Promise<Route>;
  status(): MemberStatus;
  metrics(): Promise<string>;
  readonly metricsType: string;
}

/** Received GTID sets of old clusters have up to some 100 kB; a request of 1 MiB is not one of ours. */
const BODY_MAX = "1mb";
/**
 * A declared account has some 400 bytes: room for 10,000. A longer document would not fit into the agent's
 * memory (96 MB) with all else.
 */
const ACCOUNTS_MAX = "4mb";
/** The agent's bundle has 3 MB. */
const BUNDLE_MAX = "32mb";

/** Whether the caller showed the certificate of this cluster's agents, as the controller does, too. */
export type IsAgent = (request: IncomingMessage) => boolean;

/** Port 9443. */
export function secureApp(api: AgentApi, isAgent: IsAgent): Express {
  const app = newApp();
  const agentsOnly = (request: Request, response: Response, next: NextFunction): void => {
    if (isAgent(request)) return next();
    response.status(403).json({ reason: "the certificate is not one of an agent of this cluster" });
  };
  app.use((_request, response, next) => {
    const port = api.membersPort();
    if (port !== undefined) response.setHeader(MEMBERS_PORT, String(port));
    next();
  });
  app.get("/v1/ping", (_request, response) => void response.status(204).end());
  // Everything else changes or reveals something, and others may have certificates of the same CA.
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
      return void response.status(400).json({ reason: "the body is not a bundle" });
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

/** An answer, or a refusal with its reason. */
function send(response: Response, answer: object): void {
  if (!("reason" in answer && "status" in answer)) return void response.json(answer);
  response.status(Number(answer.status)).json({ reason: answer.reason });
}

/** Port 8080: plain, read-only, nothing in it that a network policy should hide. */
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

/** As Express throws it. */
type HttpError = Error & { readonly status?: number; readonly type?: string };

/** Any other request gets one sentence; an error never shows its stack. */
function finish(app: Express): Express {
  app.use((request: Request, response: Response) => {
    response.status(404).json({ reason: `no ${request.method} ${request.path} here` });
  });
  app.use((error: HttpError, _request: Request, response: Response, next: NextFunction) => {
    if (response.headersSent) return next(error);
    // JavaScript's own error would quote the text, which may have passwords.
    const reason = error.type === "entity.parse.failed" ? "the request is not JSON" : error.message;
    response.status(error.status ?? 500).json({ reason });
  });
  return app;
}
