/** Implements the handlers of both HTTP servers, using the topology, the intent and the mysqld snapshot. */
import { randomUUID } from "node:crypto";
import type { Intent } from "../../api/wire/intent";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { errorText } from "../../api/kinds/errorText";
import { TOLD_PASSWORDS } from "../../api/wire/passwords";
import { messageIn } from "../../api/wire/schema";
import { SITE_REQUEST } from "../../api/wire/site";
import { TRANSFER } from "../../api/wire/transfer";
import { WANTED_ACCOUNTS } from "../../api/wire/users";
import { inForceDigest } from "../../api/plan/inForce";
import { privateBytes, type HostStats } from "../hostStats";
import type { LoginsPort } from "../users/logins/keeper";
import type { GonePort } from "../mysqld/gone";
import type { DeclaredPort, SitePort, TablesPort } from "../replication/control";
import type { MysqldSnapshot } from "../mysqld/snapshot";
import type { CertificateSource } from "../peers";
import type { Publisher, RouteTeller } from "../publish";
import type { Topology } from "../topology/topology";
import { messageOfCluster } from "./ofCluster";
import type { AgentApi, Probes } from "./apps";
import type { IntentStore } from "./intent";
import type { Metrics } from "./metrics";
import type { Recovery } from "./recovery";
import type { Renewal } from "./renewal";
import type { Restoring } from "./restore";
import { memberStatus, toldToAll } from "./status";
import type { Verification } from "../verify/job";
import { answerChecksum } from "../verify/reader";
import type { StatementsPort } from "../statements/keeper";
import type { TransferCheck } from "./transferCheck";

export interface AgentParts {
  readonly instance: string;
  readonly version: string;
  readonly topology: Topology;
  readonly mysql: { snapshot(): MysqldSnapshot } & DeclaredPort &
    LoginsPort &
    GonePort &
    SitePort &
    TablesPort;
  readonly intents: IntentStore;
  readonly hostStats: HostStats;
  readonly publisher: Publisher;
  readonly proxies: Pick<RouteTeller, "answer">;
  readonly certificates: Pick<CertificateSource, "current">;
  readonly recovery: Recovery;
  readonly renewal: Renewal;
  readonly restoring: Restoring;
  readonly verification: Verification;
  readonly transferCheck: TransferCheck;
  readonly statements: StatementsPort;
  /** SHA-256 of the running bundle. */
  readonly sha256: string;
  /** Returns the reason why the last uploaded bundle is not in use. */
  readonly refusedBundle: () => string | undefined;
  /** Passes a changed intent to the topology and to mysqld. */
  readonly onIntent: (intent: Intent) => void;
  /** Monotonic ms. */
  readonly now: () => number;
}

/**
 * An event loop that spends longer than this on one event is stuck, usually on a disk, and the pod must be
 * restarted.
 */
const STUCK_MS = 30_000;

/** Identifies this process, so that the controller resends the passwords after an agent restart. */
const SINCE = randomUUID();

const certificatesOf = ({ cert, ca }: ReturnType<CertificateSource["current"]>): string =>
  inForceDigest(cert, ca);

export function statusOf(
  parts: Omit<
    AgentParts,
    | "onIntent"
    | "proxies"
    | "recovery"
    | "renewal"
    | "restoring"
    | "verification"
    | "transferCheck"
    | "statements"
  >,
): MemberStatus {
  const { topology, mysql, intents, hostStats } = parts;
  const snapshot = mysql.snapshot();
  return memberStatus({
    member: topology.member(),
    report: topology.report(),
    ready: topology.isReady(),
    bundle: { sha256: parts.sha256, refused: parts.refusedBundle() },
    unpublished: parts.publisher.unpublished(),
    certificates: certificatesOf(parts.certificates.current()),
    instance: parts.instance,
    agentVersion: parts.version,
    snapshot,
    history: topology.history(),
    intent: intents.current(),
    foreign: intents.foreign(),
    disk: hostStats.disk(),
    pid: process.pid,
    rssBytes: process.memoryUsage.rss(),
    supervisorRssBytes: hostStats.supervisorRssBytes(),
    mysqldBytes: snapshot.pid === undefined ? undefined : privateBytes(snapshot.pid),
  });
}

const unanswered = (error: unknown) => ({ status: 409, reason: errorText(error) });

/** Creates the handlers of port 9443. */
export function agentApi(parts: AgentParts): AgentApi {
  const { topology, intents, publisher, onIntent } = parts;
  return {
    status: () => statusOf(parts),
    generation: () => intents.current()?.generation ?? 0,
    putIntent: (body) => intents.put(body, onIntent),
    async transfer(body) {
      const wanted = messageIn(TRANSFER, body);
      if (typeof wanted === "string") return wanted;
      const first = topology.successor(wanted.to);
      if ("reason" in first) return { accepted: false, reason: first.reason };
      const verdict = await parts.transferCheck(wanted);
      if ("accepted" in verdict) return verdict;
      const target = topology.successor(wanted.to); // The state may have changed during the check.
      if ("reason" in target) return { accepted: false, reason: target.reason };
      const { loses } = verdict;
      const reason = loses === undefined ? wanted.reason : `${wanted.reason}; interrupted: ${loses}`;
      topology.transfer({ to: target.to, reason });
      return { accepted: true, term: topology.member().epoch, loses };
    },
    membersPort: () => parts.mysql.snapshot().membersPort,
    raft: (body, caller) => topology.hear(body, caller),
    publish: (request) => publisher.writeFor(request),
    async site(body) {
      const wanted = messageIn(SITE_REQUEST, body);
      return typeof wanted === "string"
        ? { status: 400, reason: wanted }
        : parts.mysql.orderSite(wanted).catch(unanswered);
    },
    recover: (body) => parts.recovery.handle(body),
    restore: (body) => parts.restoring.handle(body),
    verify: (body) => parts.verification.handle(body),
    async checksum(body) {
      const answer = await answerChecksum(parts.mysql.tables, body);
      return typeof answer === "string" ? { status: 400, reason: answer } : answer;
    },
    renew: (bundle, sha256) => parts.renewal.renew(bundle, sha256),
    gone: (series) =>
      parts.mysql
        .gone(series)
        .then(
          (findings) => ({ gone: findings.map(({ message }) => message), findings: [...findings] }),
          unanswered,
        ),
    statements: () => parts.statements.now().catch(unanswered),
    example: (digest) => parts.statements.example(digest).catch(unanswered),
    accounts: () => parts.mysql.declared(),
    putAccounts(body) {
      const wanted = messageOfCluster(WANTED_ACCOUNTS, body, intents.current()?.clusterId);
      if ("reason" in wanted) return wanted;
      const reason = parts.mysql.declare(wanted);
      return reason === undefined ? parts.mysql.declared() : { status: 409, reason };
    },
    putPasswords(body) {
      const told = messageOfCluster(TOLD_PASSWORDS, body, intents.current()?.clusterId);
      return "reason" in told ? told : { since: SINCE, known: parts.mysql.know(told.passwords) };
    },
  };
}

/**
 * Checks whether clients may read from this member. A replica must be replicating and within the lag limit.
 */
export function mayBeRead({
  topology,
  intents,
  mysql,
}: {
  readonly topology: Pick<Topology, "member" | "canCommit">;
  readonly intents: Pick<IntentStore, "current">;
  readonly mysql: { snapshot(): Pick<MysqldSnapshot, "lagMs"> };
}): boolean {
  const member = topology.member();
  const intent = intents.current();
  if (member.role === "primary") return intent?.usePrimary === "always" && topology.canCommit();
  const lagMs = mysql.snapshot().lagMs ?? member.lagMs;
  return member.servesReads && lagMs <= (intent?.maxLagMs ?? Infinity);
}

/** Creates the handlers of port 8080. */
export function probesOf(parts: AgentParts, metrics: Metrics): Probes {
  const { topology, now } = parts;
  return {
    live() {
      const since = topology.busySince();
      return since === undefined || now() - since < STUCK_MS;
    },
    ready: () => topology.isReady(),
    primary: () => topology.canCommit(),
    replica: () => mayBeRead(parts),
    route: (after, holder) => parts.proxies.answer(after, { holder }),
    status: () => toldToAll(statusOf(parts)),
    metrics: () => metrics.text(),
    metricsType: metrics.contentType,
  };
}
