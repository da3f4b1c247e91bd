/** Checks that an account keeps its audit and its session limits on every route, and its hosts when it is forwarded. */
import { readFile } from "node:fs/promises";
import { waitFor } from "../kit/waits";
import { applyOrThrow, applyResource, deleteResource, findResource } from "./admission";
import { runQuery, tryLogin, type Credentials } from "./client";
import type { History } from "./history";
import { logIn } from "./model/expectations";
import { judgeLogin } from "./model/routes";
import type { User } from "./model/state";
import { CLIENT_ADDRESSES, CLUSTER_NAMESPACE } from "./model/steps";
import type { Route } from "./routes";
import type { SharedCluster } from "./sharedCluster";

type ForEachHistory = (what: string, work: (history: History) => Promise<void>) => Promise<void>;

const STATEMENT_LIMIT_SECONDS = 1;
/** A limited statement gets longer, because its cancellation can be late on a busy machine. */
const SLEEP_SECONDS = { exempt: 6, limited: 25 };
const AUDIT_TIMEOUT_MS = 30_000;
const AUDIT_ENTRY = '"log":"audit"';

const buildLogin = (user: User, address: string) => ({
  address,
  transport: user.require === "x509" ? user.require : ("ssl" as const),
  password: user.passwords[0] ?? 0,
});

/** Few generated users can both stream the binary log and use the gateway, so this one always does. */
const CONSUMER = { kind: "MySQLUser", namespace: CLUSTER_NAMESPACE, name: "consumer" } as const;
const EXEMPTION = { limits: { exempt: true } };

/** Audits all users and limits all statements for a moment, and runs a long statement on every route. */
export async function checkAuditAndLimits(
  shared: SharedCluster,
  histories: readonly History[],
  forEach: ForEachHistory,
): Promise<void> {
  const { cluster, controller } = shared;
  await applyOrThrow(controller.kube, CONSUMER, { grants: [{ scope: "*.*", preset: "cdc" }], ...EXEMPTION });
  const exempt = new Map<string, () => Promise<void>>();
  await forEach("exemptions", async (history) => {
    for (const { user } of history.listUsers().filter((_, at) => (history.seed + at) % 4 > 0)) {
      const id = { kind: "MySQLUser", namespace: user.namespace, name: user.name } as const;
      const spec = findResource(controller.kube, id)?.spec;
      // Admission does not let a tenant exempt itself.
      if (spec && !(await applyResource(controller.kube, id, { ...spec, ...EXEMPTION })))
        exempt.set(user.name, () => applyOrThrow(controller.kube, id, spec));
    }
    await history.check();
  });
  const { logs, onlineConfig, sessionLimits } = cluster.intent;
  const names = histories.flatMap((one) => one.listUsers().map(({ user }) => user.name));
  await cluster.putIntent({
    logs: { audit: true, auditUsers: [CONSUMER.name, ...names] },
    onlineConfig: { ...onlineConfig, general_log: "ON" },
    sessionLimits: { ...sessionLimits, statementTime: STATEMENT_LIMIT_SECONDS },
  });
  for (const member of shared.members)
    await waitFor(`the audit log of ${member.name}`, { deadlineMs: AUDIT_TIMEOUT_MS }, async () => {
      await (await member.connect()).end();
      return (await readFile(member.logFile, "utf8")).includes(AUDIT_ENTRY) ? { value: true } : "no entry";
    });
  await checkConsumer(shared);
  await forEach("audit and limits", (history) =>
    rejectProblems(
      history.listUsers().flatMap(({ user, password }) => {
        const login = buildLogin(user, CLIENT_ADDRESSES[1]);
        const credentials = { ...login, user: user.name, password };
        return shared.routes.all.flatMap((route) => {
          const { account, isRequired } = judgeLogin(user, login, route);
          return account && isRequired ? checkRoute(shared, credentials, route, exempt.has(user.name)) : [];
        });
      }),
    ),
  );
  await cluster.putIntent({ logs, onlineConfig, sessionLimits });
  for (const revert of exempt.values()) await revert();
  await deleteResource(controller.kube, CONSUMER);
}

async function rejectProblems(checks: readonly Promise<string[]>[]): Promise<void> {
  const problems = (await Promise.all(checks)).flat();
  if (problems.length > 0) throw new Error(problems.join("\n"));
}

async function checkConsumer(shared: SharedCluster): Promise<void> {
  const { name: user } = CONSUMER;
  await shared.controller.waitUntilReady("MySQLUser", user);
  const { password = "" } = shared.controller.readSecret(`${user}-mysql`) ?? {};
  const credentials = { user, password, address: CLIENT_ADDRESSES[1], transport: "ssl" } as const;
  await rejectProblems(shared.routes.all.map((route) => checkRoute(shared, credentials, route, true)));
}

/** Logins take turns, because the gateway closes the oldest of too many unfinished ones. */
let lastLogin: Promise<unknown> = Promise.resolve();

async function checkRoute(
  shared: SharedCluster,
  credentials: Credentials,
  route: Route,
  isExempt: boolean,
): Promise<string[]> {
  const subject = `${credentials.user} through the ${route.name}`;
  const attempt = lastLogin.then(() => tryLogin(route, credentials, shared.certificate));
  lastLogin = attempt;
  const client = await attempt;
  if (typeof client === "string") return [`${subject} cannot log in: ${client}`];
  const marker = `${credentials.user}_through_${route.name}`;
  const seconds = isExempt ? SLEEP_SECONDS.exempt : SLEEP_SECONDS.limited;
  const wasCancelled = await runQuery(client.connection, `SELECT SLEEP(${seconds}) AS ${marker}`)
    .then(([row = {}]) => Number(row[marker]) === 1)
    .catch(() => true)
    .finally(() => client.connection.destroy());
  const isAudited = await waitFor(
    "an audit entry",
    { deadlineMs: AUDIT_TIMEOUT_MS, intervalMs: 2_000 },
    async () => {
      const logs = await Promise.all(shared.members.map(({ logFile }) => readFile(logFile, "utf8")));
      const lines = logs.flatMap((log) => log.split("\n").filter((line) => line.includes(marker)));
      return lines.some((line) => line.includes(AUDIT_ENTRY)) ? { value: true } : "none";
    },
  ).catch(() => false);
  return [
    ...(isExempt && wasCancelled ? [`${subject} is exempt, but its statement was cancelled`] : []),
    ...(!isExempt && !wasCancelled ? [`${subject} has exceeded the statement limit`] : []),
    ...(isAudited ? [] : [`${subject} is not audited`]),
  ];
}

/**
 * Connects to a former primary, as a client does whose node has a late route. It may be disconnected, but MySQL must
 * not decide otherwise than for a direct connection.
 */
export async function checkForwardedLogins(
  shared: SharedCluster,
  history: History,
  former: { readonly host: string },
): Promise<void> {
  const attempts = history.listUsers().flatMap(({ user, password }) =>
    CLIENT_ADDRESSES.map(async (address) => {
      const login = buildLogin(user, address);
      const account = logIn(user, login);
      const subject = `${user.name} from ${address}, forwarded by the former primary,`;
      const client = await tryLogin(former, { ...login, user: user.name, password }, shared.certificate);
      if (typeof client === "string")
        return account && client.includes("Access denied") ? [`${subject} is refused: ${client}`] : [];
      client.connection.destroy();
      return client.host === account?.host ? [] : [`${subject} is logged in with the host ${client.host}`];
    }),
  );
  await rejectProblems(attempts);
}
