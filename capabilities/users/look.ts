/**
 * Reconciles all MySQLUsers and MySQLDatabases of one cluster: creates their Secrets, sends the desired state
 * to the leader's agent, and writes its report to their status. The reconcile is idempotent.
 */
import type { AccountsReport, DeclaredState } from "../../api/wire/accountsReport";
import { errorText } from "../../api/kinds/errorText";
import type { EventReason } from "../../api/kinds/events";
import { FINALIZER } from "../../api/kinds/labels";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { MYSQLDATABASE_KIND } from "../../api/kinds/mysqldatabase";
import { accountName, MYSQLUSER_KIND } from "../../api/kinds/mysqluser";
import { names } from "../../api/kinds/names";
import { recordEvents } from "../../kube/events";
import { refOf } from "../../kube/objects";
import { mergePatch } from "../../kube/patch";
import { KubeError, type Kube } from "../../kube/port";
import { recordEvent, releaseRecord } from "../records/store";
import type { RunResult } from "../run/queue";
import { asksItself, type ClusterAccess } from "./reconciler";
import { ask, askToRemove, wayOut, type Answer, type Asked, type AskPorts } from "./ask";
import { isWanted } from "./document";
import { judge, stays } from "./judge";
import { isUser, keyOf, type Declared, type DeclaredRules, type User } from "./kind";
import { outcomeOf, statusOf, troubled, waiting, type Outcome } from "./outcome";
import { clientSecret } from "./clientCertificate";
import { releaseSecret } from "./ownSecrets";
import type { Account } from "./proxyAccounts";
import { connectionSecret, type Prepared } from "./secrets";
import type { Trouble } from "./trouble";
import { TROUBLED_MS, Turns } from "./turns";
import { forgetWithdrawn, isLeftBehind, noteWithdrawn, settledAmong } from "./withdrawn";

export interface LookPorts extends AskPorts {
  readonly kube: Kube;
  readonly rules: DeclaredRules;
  /** Brings a user's Secrets up to date. */
  prepare(user: User, place: ClusterAccess): Promise<Prepared>;
  /** Returns true if the user's Secrets are known to be up to date. */
  isPrepared(user: User, place: ClusterAccess): boolean;
  /** Gives the logins to every member and proxy, before the accounts are created. */
  prepared(place: ClusterAccess, accounts: readonly Account[]): Promise<void>;
  /** Records that MySQL has these hashes, which lets a rotation continue. */
  inMysql(user: User, hashes: readonly string[]): void;
  /** Receives the primary's report. */
  reported(report: AccountsReport): void;
  /** Receives an object that has just been written. */
  stored(object: Declared, over: string | undefined): void;
  /** Returns true the first time that a drift correction is seen. */
  isNews(object: Declared, at: string): boolean;
}

export interface Moment {
  readonly objects: readonly Declared[];
  readonly cluster: MySQLCluster | undefined;
  readonly place: ClusterAccess | undefined;
  readonly now: Date;
}

/** Applies while the agent is still working or a rotation is in progress. */
const SOON_MS = 1_000;
const BRIEF_MS = 5_000;

export async function look(ports: LookPorts, moment: Moment): Promise<RunResult | undefined> {
  const { objects, cluster, place, now } = moment;
  const { told, open: found, done } = judge(objects, cluster, ports.rules);
  const turns = new Turns((object, trouble) => complain(ports, object, { trouble, now }), ports.log);
  const left = done.filter(isLeftBehind);
  const noted = noteWithdrawn(ports.kube, left);
  await turns.each(done, async (object) => {
    if (isLeftBehind(object) && (await noted).includes(object)) await tellLeftBehind(ports, object);
    await release(ports, object);
  });
  const around = { objects, place, isPaused: cluster?.spec.paused === true };
  await removeFirst(ports, found, around);
  const outcomes = new Map(told);
  await turns.each([...outcomes.keys()], async (object) => {
    const outcome = outcomes.get(object);
    if (outcome) await tell(ports, object, { outcome, now });
  });
  if (found.length === 0 && objects.length > 0 && !asksItself(place)) return turns.end();
  const open = await turns.each(found, (object) => hold(ports, object));
  const prepared = await prepareAll(ports, turns, { open, place });
  const accounts = open.filter(isUser).map((user) => ({ user, login: prepared.get(keyOf(user)) }));
  if (place) await ports.prepared(place, accounts);
  const answer = await ask(ports, { ...around, open, prepared });
  if ("report" in answer) await noteReport(ports, moment, answer.report);
  const states = "report" in answer ? statesIn(answer.report) : new Map<string, DeclaredState>();
  await turns.each(open, async (object) => {
    const [login, state] = [prepared.get(keyOf(object)), states.get(keyOf(object))];
    const outcome = outcomeOfAnswer(answer, object, { login, state });
    if (outcome) await settle(ports, object, { outcome, now, login, state });
  });
  const failed = turns.end();
  return comeAgain(answer, prepared) ?? failed;
}

async function noteReport(ports: LookPorts, moment: Moment, report: AccountsReport): Promise<void> {
  ports.reported(report);
  const { cluster, objects, place, now } = moment;
  const { dropped, taken } = settledAmong(place?.withdrawn ?? [], objects, report);
  if (!cluster || dropped.length + taken.length === 0) return;
  const { namespace = "", name } = cluster.metadata;
  const forgotten = await forgetWithdrawn(ports.kube, [namespace, name], [...dropped, ...taken]).catch(
    (error: unknown) => {
      ports.log?.warn(
        { cluster: name, error: errorText(error) },
        "failed to clear completed account drops from the system Secret",
      );
      return []; // The next reconcile retries.
    },
  );
  const told = forgotten.filter(({ owner }) => dropped.some((one) => one.owner === owner));
  if (told.length === 0) return;
  const who = told.map((one) => `${one.name} (MySQLUser ${one.owner})`).join(", ");
  const message = `Dropped the accounts of MySQLUsers that were deleted while the cluster did not exist: ${who}.`;
  await recordEvents(ports, cluster, [{ reason: "Dropped", message }], now);
}

/** Drops accounts without waiting for the Secrets of other users. */
async function removeFirst(
  ports: LookPorts,
  found: readonly Declared[],
  around: Omit<Asked, "open" | "prepared">,
): Promise<void> {
  const { place } = around;
  const users = found.filter(isUser);
  const leaving = users.filter((one) => !isWanted(one) && !isSettled(one));
  const isFree = !place || users.every((one) => !isWanted(one) || ports.isPrepared(one, place));
  if (leaving.length > 0 && !isFree)
    await askToRemove(ports, { ...around, open: leaving, prepared: new Map() });
}

async function prepareAll(
  ports: LookPorts,
  turns: Turns,
  { open, place }: Pick<Asked, "open" | "place">,
): Promise<ReadonlyMap<string, Prepared>> {
  const prepared = new Map<string, Prepared>();
  if (!place) return prepared;
  const users = open.filter(isUser).filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  await turns.each(users, async (user) => void prepared.set(keyOf(user), await ports.prepare(user, place)));
  return prepared;
}

/** Returns undefined if the status should stay unchanged. */
function outcomeOfAnswer(
  answer: Answer,
  object: Declared,
  found: Pick<Settled, "login" | "state">,
): Outcome | undefined {
  const trouble = found.login?.trouble;
  if (trouble && isWanted(object) && !isBearable(trouble, object)) return troubled(object, trouble);
  if ("report" in answer) return outcomeIn(answer.report, object, found);
  // A failover does not affect existing accounts, so only resources with pending changes report the wait.
  return isSettled(object) ? undefined : answer.waits(object);
}

const isBearable = (trouble: Trouble, object: Declared): boolean =>
  trouble.isPassing === true && isSettled(object);

async function complain(
  ports: LookPorts,
  object: Declared,
  { trouble, now }: { readonly trouble: Trouble; readonly now: Date },
): Promise<void> {
  if (!isBearable(trouble, object)) await tell(ports, object, { outcome: troubled(object, trouble), now });
}

function comeAgain(answer: Answer, prepared: ReadonlyMap<string, Prepared>): RunResult | undefined {
  const isWorking = "report" in answer && !answer.report.isComplete;
  const logins = [...prepared.values()];
  const rotates = logins.some((login) => "record" in login && login.record.next);
  if (isWorking || rotates) return { requeueAfterMs: SOON_MS };
  if ("waits" in answer && answer.isBrief) return { requeueAfterMs: BRIEF_MS };
  return logins.some(({ trouble }) => trouble) ? { requeueAfterMs: TROUBLED_MS } : undefined;
}

const isSettled = ({ metadata, status }: Declared): boolean =>
  status?.phase === "Ready" &&
  status.observedGeneration === metadata.generation &&
  metadata.deletionTimestamp === undefined;

/** Must run before anything is created. A resource admitted while the webhooks were down has no finalizer. */
async function hold(ports: LookPorts, object: Declared): Promise<Declared> {
  const { finalizers = [], resourceVersion, deletionTimestamp } = object.metadata;
  if (deletionTimestamp !== undefined || finalizers.includes(FINALIZER)) return object;
  const change = { metadata: { resourceVersion, finalizers: [...finalizers, FINALIZER] } };
  const stored = await ports.kube.patch<Declared>(refOf(object), change);
  ports.stored(stored, resourceVersion);
  return stored;
}

/** Returns undefined while the agent is still working on the resource. */
function outcomeIn(
  { waitsFor }: AccountsReport,
  object: Declared,
  { login, state }: Pick<Settled, "login" | "state">,
): Outcome | undefined {
  if (login && "reason" in login && isWanted(object)) return waiting(object, login.reason, login.message);
  if (state) return outcomeOf(object, state);
  return waitsFor === undefined
    ? undefined
    : waiting(
        object,
        "ClusterUnavailable",
        `The primary cannot apply this change yet: ${waitsFor}.${wayOut(object)}`,
      );
}

/** Indexes the report by resource key. A linear search would take seconds for thousands of resources. */
const statesIn = ({ users, databases }: AccountsReport): ReadonlyMap<string, DeclaredState> =>
  new Map([
    ...users.map((state) => [`${MYSQLUSER_KIND} ${state.owner}`, state] as const),
    ...databases.map((state) => [`${MYSQLDATABASE_KIND} ${state.owner}`, state] as const),
  ]);

interface Settled {
  readonly outcome: Outcome;
  readonly now: Date;
  readonly login?: Prepared | undefined;
  readonly state?: DeclaredState | undefined;
}

/** Updates the status, or removes the finalizer of a deleted resource that has been dropped. */
async function settle(ports: LookPorts, object: Declared, settled: Settled): Promise<void> {
  const { state, login } = settled;
  if (isUser(object) && hasPasswords(state) && login && "record" in login)
    ports.inMysql(object, login.record.hashes);
  const { corrected } = state ?? {};
  if (corrected && ports.isNews(object, corrected.at))
    await event(
      ports,
      object,
      "Reverted",
      `Reverted a manual change in MySQL to match the spec: ${corrected.what}.`,
    );
  const isGone = object.metadata.deletionTimestamp !== undefined && state?.state === "absent";
  await (isGone ? letGo(ports, object, state.why) : tell(ports, object, settled));
}

const hasPasswords = (state: DeclaredState | undefined): boolean =>
  state?.state === "applied" || state?.hasPasswords === true;

const tellLeftBehind = (ports: LookPorts, user: User): Promise<void> => {
  const { cluster } = user.spec;
  const message = `Account ${accountName(user)} remains on the retained volumes of cluster ${cluster}. Its deletion cannot be recorded because Secret ${names.systemSecret(cluster)} is not managed by Porpoise. Drop the account manually after recreating the cluster.`;
  return event(ports, user, "Refused", message);
};

async function letGo(ports: LookPorts, object: Declared, why = ""): Promise<void> {
  await release(ports, object);
  const what = `${isUser(object) ? "Account" : "Database"} ${object.status?.name ?? object.metadata.name} no longer exists in MySQL.`;
  await event(ports, object, "Dropped", `${what} ${why}`.trim());
}

const event = (ports: LookPorts, object: Declared, reason: EventReason, message: string): Promise<void> =>
  recordEvent(
    { kube: ports.kube, now: new Date(), ...(ports.log && { log: ports.log }) },
    object,
    reason,
    message,
  );

async function tell(ports: LookPorts, object: Declared, { outcome, now, login }: Settled): Promise<void> {
  const status = statusOf(object, outcome, { now, ...(login && { prepared: login }) });
  const patch = mergePatch(object.status, status);
  if (!patch) return;
  const { resourceVersion } = object.metadata;
  const stored = await ports.kube.patchStatus(refOf(object), patch, resourceVersion).catch(ignoreOvertaken);
  if (stored) ports.stored(stored as Declared, resourceVersion);
}

/**
 * Ignores the error if the object was changed or deleted, because the watch will trigger another reconcile.
 */
function ignoreOvertaken(error: unknown): undefined {
  if (!(error instanceof KubeError) || ![404, 409].includes(error.status)) throw error;
  return undefined;
}

async function release({ kube }: LookPorts, object: Declared): Promise<void> {
  if (isUser(object) && stays(object))
    for (const secret of [connectionSecret(object), clientSecret(object)])
      await releaseSecret(kube, object, secret).catch(ignoreOvertaken);
  await releaseRecord(kube, object).catch(ignoreOvertaken);
}
