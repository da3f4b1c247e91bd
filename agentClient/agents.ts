/** The agents, in our words: mutual TLS with the cluster's own CA, one second a call. */
import https from "node:https";
import { createSecureContext } from "node:tls";
import type { AccountsReport } from "../api/wire/accountsReport";
import type { PasswordsAnswer, ToldPasswords } from "../api/wire/passwords";
import type { UpgradeFinding } from "../api/wire/upgradeCheck";
import type { VerifyReport, VerifyRequest } from "../api/wire/verification";
import type { WantedAccounts } from "../api/wire/users";
import { AGENT_PORT } from "../api/wire/agent";
import type { Intent, IntentAnswer } from "../api/wire/intent";
import type { MemberStatus } from "../api/wire/memberStatus";
import type { Recovered, RecoverPlan, RecoverRequest } from "../api/wire/recovery";
import type { RenewAnswer } from "../api/wire/renewal";
import type { Transfer, TransferAnswer } from "../api/wire/transfer";
import type { RestoreAnswer, RestoreRequest } from "../api/wire/restore";
import type { SiteAnswer, SiteRequest } from "../api/wire/site";
import {
  readAccountsReport,
  readGoneAnswer,
  readIntentAnswer,
  readPasswordsAnswer,
  readRecovered,
  readRecoverPlan,
  readRenewAnswer,
  readRestoreAnswer,
  readSiteAnswer,
  readStatus,
  readTransferAnswer,
  readVerifyReport,
  reasonIn,
} from "./agentAnswers";
import { exchange } from "../api/wire/exchange";
import { instanceHost } from "../api/kinds/names";
import { errorText } from "../api/kinds/errorText";

/** PEM; the controller shows the agents' own certificate. */
export interface Credentials {
  readonly certificate: string;
  readonly key: string;
  readonly authority: string;
}

export interface AgentAddress {
  /** Pod IP: a DNS name that did not exist yet would be remembered as absent. */
  readonly ip: string;
  /** Name that the agent's certificate must have. */
  readonly host: string;
}

/** Where an instance's agent answers; undefined while its pod has no address. */
export function addressOf(
  { name, namespace }: { readonly name: string; readonly namespace: string },
  instance: { readonly name: string; readonly pod?: { readonly ip?: string } },
): AgentAddress | undefined {
  const ip = instance.pod?.ip ?? "";
  return ip === "" ? undefined : { ip, host: instanceHost(name, instance.name, namespace) };
}

export interface Agents {
  /** @throws when the agent does not answer in time. */
  status(address: AgentAddress, credentials: Credentials): Promise<MemberStatus>;
  /** @returns the generation the agent holds now: ours, or a newer one that it keeps. */
  putIntent(address: AgentAddress, credentials: Credentials, intent: Intent): Promise<IntentAnswer>;
  /** Asks a leader to hand over. A refusal is an answer, with the reason. */
  transfer(address: AgentAddress, credentials: Credentials, wanted: Transfer): Promise<TransferAnswer>;
  /** Puts a bundle in place of the running agent's; mysqld runs on. @throws with the agent's reason. */
  renew(address: AgentAddress, credentials: Credentials, bundle: AgentBundle): Promise<RenewAnswer>;
  /**
   * A restore in place on the member's volume. A refusal is an answer. @throws when it is not known whether
   * it was heard
   */
  restore(
    address: AgentAddress,
    credentials: Credentials,
    wanted: RestoreRequest,
  ): Promise<RestoreAnswer | { readonly refused: string }>;
  /**
   * What of the member's accounts and data a MySQL of that series no longer has, a phrase each. @throws
   * OldAgent
   */
  goneIn(address: AgentAddress, credentials: Credentials, series: string): Promise<readonly UpgradeFinding[]>;
  /**
   * After the loss of a majority: what this member could go on with alone, and what may be lost by it. A
   * refusal is an answer, with the reason.
   */
  planRecovery(
    address: AgentAddress,
    credentials: Credentials,
  ): Promise<RecoverPlan | { readonly refused: string }>;
  /** It does so, by the token of that plan. @throws when it is not known whether it was heard */
  recover(
    address: AgentAddress,
    credentials: Credentials,
    token: string,
  ): Promise<Recovered | { readonly refused: string }>;
  /** Begins to compare all members' data, and says how far it is. A refusal is an answer. @throws OldAgent */
  verify(
    address: AgentAddress,
    credentials: Credentials,
    wanted: VerifyRequest,
  ): Promise<VerifyReport | { readonly refused: string }>;
  /** The writer of two clusters changes: an order to one's leader. @throws with its reason; OldAgent */
  orderSite(address: AgentAddress, credentials: Credentials, request: SiteRequest): Promise<SiteAnswer>;
  /** What the leader has of declared accounts and databases, of which there are so many. @throws OldAgent */
  accounts(address: AgentAddress, credentials: Credentials, count: number): Promise<AccountsReport>;
  /**
   * Tells the leader what is wanted of them. @throws OldAgent; with the agent's reason where it does not lead
   */
  putAccounts(
    address: AgentAddress,
    credentials: Credentials,
    wanted: WantedAccounts,
  ): Promise<AccountsReport>;
  /** Tells a member more passwords of declared accounts. @throws OldAgent */
  putPasswords(
    address: AgentAddress,
    credentials: Credentials,
    told: ToldPasswords,
  ): Promise<PasswordsAnswer>;
}

/** Its release does not know what it is asked (api/wire/earlierReleases.ts). */
export class OldAgent extends Error {}

/** The agent that this release brings. */
export interface AgentBundle {
  readonly code: Buffer;
  /** Hex. */
  readonly sha256: string;
}

/** Whose answer it is that cannot be read. */
function told<T>({ host }: AgentAddress, what: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw new Error(`${what} of ${host}: ${errorText(error)}`, { cause: error });
  }
}

/**
 * A healthy agent answers in milliseconds; one that takes a second is not healthy, and the others are
 * waiting.
 */
const CALL_TIMEOUT_MS = 1_000;
/** A leader hands over before it answers. */
const ACT_TIMEOUT_MS = 15_000;
/** It tries the bundle before it takes it, too. */
const RENEW_TIMEOUT_MS = 40_000;
/** Thousands of accounts are a long document. */
const ACCOUNTS_TIMEOUT_MS = 5_000;
const ANSWER_MAX_BYTES = 1_048_576;
/** What is said of one account: mostly 100 bytes, with MySQL's reason up to so many. */
const ACCOUNT_MAX_BYTES = 2_000;

/** A cluster that nobody asks about is gone. */
const UNUSED_MS = 600_000;

interface Connections {
  readonly certificate: string;
  readonly agent: https.Agent;
  /** ms since 1970. */
  readonly usedMs: number;
}

interface AgentCall {
  readonly method: string;
  readonly path: string;
  readonly payload?: string | Buffer;
  readonly headers?: Readonly<Record<string, string>>;
  readonly timeoutMs?: number;
  /** Of the answer. */
  readonly mostBytes?: number;
  /** HTTP states that are an answer, too. */
  readonly alsoFine?: readonly number[];
}

export class HttpAgents implements Agents {
  private readonly pool = new Map<string, Connections>();

  constructor(private readonly port: number = AGENT_PORT) {}

  async status(address: AgentAddress, credentials: Credentials): Promise<MemberStatus> {
    const { body } = await this.call(address, credentials, { method: "GET", path: "/v1/status" });
    return told(address, "status", () => readStatus(body));
  }

  async putIntent(address: AgentAddress, credentials: Credentials, intent: Intent): Promise<IntentAnswer> {
    const request = { method: "PUT", path: "/v1/intent", payload: JSON.stringify(intent) };
    const { body } = await this.call(address, credentials, request);
    return told(address, "intent", () => readIntentAnswer(body));
  }

  async transfer(address: AgentAddress, credentials: Credentials, wanted: Transfer): Promise<TransferAnswer> {
    const payload = JSON.stringify(wanted);
    const request = { method: "POST", path: "/v1/transfer", payload, timeoutMs: ACT_TIMEOUT_MS };
    const { body } = await this.call(address, credentials, request);
    return told(address, "transfer", () => readTransferAnswer(body));
  }

  async renew(
    address: AgentAddress,
    credentials: Credentials,
    { code, sha256 }: AgentBundle,
  ): Promise<RenewAnswer> {
    const headers = { "content-type": "application/octet-stream", "x-sha256": sha256 };
    const request = { method: "PUT", path: "/v1/agent", payload: code, headers, timeoutMs: RENEW_TIMEOUT_MS };
    const { status, body } = await this.call(address, credentials, request);
    return readRenewAnswer(status, body);
  }

  async restore(
    address: AgentAddress,
    credentials: Credentials,
    wanted: RestoreRequest,
  ): Promise<RestoreAnswer | { readonly refused: string }> {
    const payload = JSON.stringify(wanted);
    const request = { method: "POST", path: "/v1/restore", payload, timeoutMs: ACT_TIMEOUT_MS };
    const { status, body } = await this.call(address, credentials, request);
    return told(address, "restore", () => readRestoreAnswer(status, body));
  }

  async goneIn(
    address: AgentAddress,
    credentials: Credentials,
    series: string,
  ): Promise<readonly UpgradeFinding[]> {
    const path = `/v1/gone/${encodeURIComponent(series)}`;
    const request = { method: "GET", path, timeoutMs: ACT_TIMEOUT_MS, alsoFine: [404] };
    const { status, body } = await this.call(address, credentials, request);
    if (status === 404) throw new OldAgent(`the agent of ${address.host} is of an older release`);
    if (status === 409) throw new Error(reasonIn(body) ?? "the agent could not look");
    const { findings } = told(address, "what is gone", () => readGoneAnswer(body));
    if (!findings) throw new OldAgent(`the agent of ${address.host} is of an older release`);
    return findings;
  }

  async planRecovery(
    address: AgentAddress,
    credentials: Credentials,
  ): Promise<RecoverPlan | { readonly refused: string }> {
    const { status, body } = await this.recovery(address, credentials, { step: "plan" });
    return told(address, "plan", () => readRecoverPlan(status, body));
  }

  async recover(
    address: AgentAddress,
    credentials: Credentials,
    token: string,
  ): Promise<Recovered | { readonly refused: string }> {
    const accepted = { step: "execute", token, acceptDataLoss: true } as const;
    const { status, body } = await this.recovery(address, credentials, accepted);
    return told(address, "recovery", () => readRecovered(status, body));
  }

  private recovery(
    address: AgentAddress,
    credentials: Credentials,
    request: RecoverRequest,
  ): Promise<{ status: number; body: string }> {
    const call = { method: "POST", path: "/v1/recover", payload: JSON.stringify(request) };
    return this.call(address, credentials, { ...call, timeoutMs: ACT_TIMEOUT_MS });
  }

  async verify(
    address: AgentAddress,
    credentials: Credentials,
    wanted: VerifyRequest,
  ): Promise<VerifyReport | { readonly refused: string }> {
    const request = { method: "POST", path: "/v1/verify", payload: JSON.stringify(wanted), alsoFine: [404] };
    const { status, body } = await this.call(address, credentials, request);
    if (status === 404) throw new OldAgent(`the agent of ${address.host} is of an older release`);
    return told(address, "comparison", () => readVerifyReport(status, body));
  }

  async orderSite(address: AgentAddress, credentials: Credentials, wanted: SiteRequest): Promise<SiteAnswer> {
    const payload = JSON.stringify(wanted);
    const request = { method: "POST", path: "/v1/site", payload, timeoutMs: ACT_TIMEOUT_MS, alsoFine: [404] };
    const { status, body } = await this.call(address, credentials, request);
    if (status === 404) throw new OldAgent(`the agent of ${address.host} is of an older release`);
    if (status === 409) throw new Error(reasonIn(body) ?? "the agent refused");
    return told(address, "site", () => readSiteAnswer(body));
  }

  accounts(address: AgentAddress, credentials: Credentials, count: number): Promise<AccountsReport> {
    return this.accountsCall(address, credentials, { ...accountsLimits(count), method: "GET" });
  }

  putAccounts(
    address: AgentAddress,
    credentials: Credentials,
    wanted: WantedAccounts,
  ): Promise<AccountsReport> {
    const limits = accountsLimits(wanted.users.length + wanted.databases.length);
    const payload = JSON.stringify(wanted);
    return this.accountsCall(address, credentials, { ...limits, method: "PUT", payload });
  }

  async putPasswords(
    address: AgentAddress,
    credentials: Credentials,
    told: ToldPasswords,
  ): Promise<PasswordsAnswer> {
    const request = { method: "POST", path: "/v1/passwords", payload: JSON.stringify(told), alsoFine: [404] };
    const { status, body } = await this.call(address, credentials, request);
    if (status === 404) throw new OldAgent(`${address.host} keeps no passwords`);
    if (status === 409) throw new Error(reasonIn(body) ?? "the agent is of another cluster");
    return readPasswordsAnswer(body);
  }

  private async accountsCall(
    address: AgentAddress,
    credentials: Credentials,
    request: Omit<AgentCall, "path">,
  ): Promise<AccountsReport> {
    const call = { ...request, path: "/v1/accounts", alsoFine: [404, 413] };
    const { status, body } = await this.call(address, credentials, call);
    if (status === 413)
      throw new Error(
        "all accounts and databases of the cluster are more than 4 MB in JSON; delete some of them",
      );
    if (status === 404) throw new OldAgent(`${address.host} knows no declared accounts`);
    if (status === 409) throw new Error(reasonIn(body) ?? "the agent does not lead");
    return told(address, "accounts", () => readAccountsReport(body));
  }

  private async call(
    { ip, host }: AgentAddress,
    credentials: Credentials,
    { method, path, payload, headers, ...limits }: AgentCall,
  ): Promise<{ status: number; body: string }> {
    const { timeoutMs = CALL_TIMEOUT_MS, mostBytes = ANSWER_MAX_BYTES, alsoFine = [] } = limits;
    const agent = this.connections(host, credentials);
    const failed = (why: string): Error => new Error(`${method} ${path} of ${host}: ${why}`);
    const where = { address: ip, port: this.port, servername: host };
    const { status, body } = await exchange(agent, {
      ...where,
      ...{ method, path, body: payload, headers, timeoutMs, mostBytes },
    }).catch((error: unknown) => {
      const isLate = (error as { readonly code?: unknown } | null)?.code === "ETIMEDOUT";
      throw failed(isLate ? "no answer in time" : errorText(error));
    });
    // 409 = the agent says why not: it holds a newer generation, it does not lead.
    if (status < 300 || status === 409 || alsoFine.includes(status)) return { status, body };
    throw failed([`HTTP ${status}`, reasonIn(body) ?? []].flat().join(": "));
  }

  /** Kept connections for each cluster, until its certificate changes or nobody has asked for a while. */
  private connections(host: string, credentials: Credentials): https.Agent {
    const cluster = host.slice(host.indexOf(".") + 1);
    const known = this.pool.get(cluster);
    this.pool.delete(cluster);
    const isSame = known?.certificate === credentials.certificate;
    if (!isSame) known?.agent.destroy();
    const agent = isSame ? known.agent : poolOf(credentials);
    const nowMs = Date.now();
    this.pool.set(cluster, { certificate: credentials.certificate, agent, usedMs: nowMs });
    this.forget(nowMs - UNUSED_MS);
    return agent;
  }

  /** The longest unused stand first. */
  private forget(beforeMs: number): void {
    for (const [cluster, { agent, usedMs }] of this.pool) {
      if (usedMs >= beforeMs) return;
      agent.destroy();
      this.pool.delete(cluster);
    }
  }
}

/**
 * Whoever runs a cluster chooses what its agents answer: that is no longer than its objects give reason for.
 */
const accountsLimits = (count: number): Pick<AgentCall, "timeoutMs" | "mostBytes"> => ({
  timeoutMs: ACCOUNTS_TIMEOUT_MS,
  mostBytes: ANSWER_MAX_BYTES + count * ACCOUNT_MAX_BYTES,
});

/**
 * One context for all connections of a cluster: to parse the same certificate and key for each is most of its
 * cost.
 */
function poolOf({ certificate: cert, key, authority: ca }: Credentials): https.Agent {
  const secureContext = createSecureContext({ cert, key, ca, minVersion: "TLSv1.2" });
  return new https.Agent({ secureContext, keepAlive: true, maxSockets: 2 });
}
