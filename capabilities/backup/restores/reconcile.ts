/**
 * Runs a cluster's in-place restores one at a time, as part of the cluster's reconcile. Each action is
 * recorded before it is taken, so that a restarted controller can resume.
 */
import { keepsAccounts } from "../../../api/wire/earlierReleases";
import { randomUUID } from "node:crypto";
import type { RestoreAnswer, RestoreRequest } from "../../../api/wire/restore";
import { errorText } from "../../../api/kinds/errorText";
import type { MySQLRestore } from "../../../api/kinds/mysqlrestore";
import { formatDenial } from "../../../api/kinds/problem";
import { addressOf } from "../../../agentClient/agents";
import { isStopped } from "../../cluster/cluster";
import { openStoreIn, readOpen, recordEvent, writeRecord } from "../../records/store";
import type { Context } from "../../run/context";
import type { Observed } from "../../run/observed";
import { pendingEffect } from "../../run/pendingEffects";
import { scaling } from "../../run/status/scaling";
import { ensureFullStop } from "../jobs/progress";
import { chooseInstance } from "./choose";
import { beginDatabases, carryOnDatabases, isOfDatabases, tidyUpDatabases } from "./databases";
import { close, keepWaiting, noteWay, release } from "./follow";
import { isBegun, isHeld, type Restores, type RestoreStore } from "./kind";
import { nodeOfStore } from "./near";
import { originOf } from "./origin";
import { endPreparation, findData, prepare } from "./prepare";
import { awaiting, begun, closed, ordered, prepared, reopened, told } from "./record";
import { beforeSwap, duringSwap, isOrdered, LOST_MS, takes, type Situation, type SwapStep } from "./swap";

export async function reconcileRestores(context: Context, known: Restores): Promise<Partial<Observed>> {
  const store = openStoreIn(context, known.open);
  if (store === undefined) return {};
  const all = await readOpen(store);
  for (const restore of all.filter(isHeld)) await tidyUp({ context, store, known }, restore);
  const open = all.filter((one) => !isHeld(one));
  const first = open.find(isBegun) ?? open[0];
  for (const restore of open)
    if (restore !== first)
      await keepWaiting(store, restore, `MySQLRestore ${first?.metadata.name ?? ""} to be concluded`);
  if (!first) return {};
  const closing: Closing = {};
  await carryOn({ context, store, known, closing }, first);
  return closing;
}

/** Set when this reconcile closes the cluster, so that later reconcilers, such as backups, start nothing. */
type Closing = { exchange?: Observed["exchange"] };

interface Work {
  readonly context: Context;
  readonly store: RestoreStore;
  readonly known: Restores;
  readonly closing?: Closing;
}

async function carryOn(work: Work, restore: MySQLRestore): Promise<void> {
  const { context, store } = work;
  const { cluster } = context;
  if (isStopped(cluster))
    return keepWaiting(store, restore, `cluster ${cluster.metadata.name} to be started`);
  if (isOfDatabases(restore) && isBegun(restore)) return carryOnDatabases(work, restore);
  switch (restore.status?.phase) {
    case "Preparing":
    case "Replaying":
      return restore.status.restoredTo === undefined
        ? goOnPreparing(work, restore)
        : takeStep(work, restore, beforeSwap(situationOf(context, restore)));
    case "Swapping":
      return takeStep(work, restore, duringSwap(situationOf(context, restore)));
    case "AwaitingConclusion":
      return conclude(work, restore);
    default:
      return begin(work, restore);
  }
}

async function begin({ context, store, known }: Work, restore: MySQLRestore): Promise<void> {
  const { cluster, now } = context;
  const refusal = formatDenial(known.rules(restore, cluster));
  if (refusal !== undefined)
    return close(store, restore, { phase: "Failed", why: "Refused", message: refusal });
  const busy = isOfDatabases(restore) ? undefined : busyWith(context);
  if (busy !== undefined) return keepWaiting(store, restore, busy);
  const source = await findData(context, restore);
  if ("waitsFor" in source) return keepWaiting(store, restore, source.waitsFor);
  if ("failure" in source) return close(store, restore, { phase: "Failed", message: source.failure });
  if (isOfDatabases(restore)) return beginDatabases({ context, store }, restore);
  const node = await nodeOfStore(context.kube, source.place, context.namespace);
  const chosen = chooseInstance(context.members, node);
  if ("waitsFor" in chosen) return keepWaiting(store, restore, chosen.waitsFor);
  const origin = await originOf(context, restore);
  const written = await writeRecord(store, restore, begun(restore, { instance: chosen.name, origin }, now));
  await recordEvent(
    store,
    written,
    "Started",
    `Preparing the restored data${origin} on ${chosen.name}. The cluster stays available until the data swap.`,
  );
}

async function goOnPreparing({ context, store }: Work, restore: MySQLRestore): Promise<void> {
  const { now } = context;
  const way = await prepare(context, restore);
  if (way.is === "waiting") return keepWaiting(store, restore, way.waitsFor);
  if (way.is === "failed") {
    await discard(context, restore, "prepared");
    await endPreparation(context, restore);
    const message = `Failed to prepare the restored data: ${ensureFullStop(way.why)} The current data is unchanged.`;
    return close(store, restore, { phase: "Failed", message });
  }
  if (way.is === "running") return noteWay(store, restore, way);
  const message = "The restored data is ready to be swapped in.";
  const status = told(restore, { reason: "Running", message }, now);
  await writeRecord(store, restore, prepared({ ...status, phase: "Preparing" }, way.restoredTo));
  await endPreparation(context, restore);
}

async function conclude(work: Work, restore: MySQLRestore): Promise<void> {
  const { context, store } = work;
  const { instance = "" } = restore.status ?? {};
  if (restore.spec.conclude === "revert")
    return takeStep(work, restore, beforeSwap(situationOf(context, restore)));
  if (restore.spec.conclude !== "accept") return;
  const problem = await discard(context, restore, "former");
  if (problem !== undefined)
    return keepWaiting(store, restore, `${instance} to delete the pre-restore data: ${problem}`);
  const message = `Accepted the restore and deleted the pre-restore data on ${instance}.`;
  return close(store, restore, { phase: "Accepted", message });
}

async function takeStep(work: Work, restore: MySQLRestore, step: SwapStep): Promise<void> {
  const { context, store } = work;
  const { now } = context;
  if (work.closing && (step.do === "close" || step.do === "takeBack")) {
    const { instance } = restore.status ?? {};
    work.closing.exchange = {
      name: restore.metadata.name,
      closed: true,
      ...(instance !== undefined && { keptOn: instance }),
    };
  }
  const write = (status: NonNullable<MySQLRestore["status"]>) => writeRecord(store, restore, status);
  switch (step.do) {
    case "wait":
      return keepWaiting(store, restore, step.waitsFor);
    case "transfer":
      return transfer(work, restore, step.from);
    case "close":
      return void (await write(closed(restore, { clusterId: randomUUID() }, now)));
    case "takeBack":
      return void (await write(closed(restore, { clusterId: randomUUID(), failure: step.why }, now)));
    case "reopen":
      return void (await write(reopened(restore, step.why, now)));
    case "order":
      return order(work, await write(ordered(restore, now)));
    case "finish":
      return finish(work, restore);
  }
}

async function order({ context, store }: Work, restore: MySQLRestore): Promise<void> {
  const { instance = "", swap: { clusterId = "" } = {} } = restore.status ?? {};
  const follows = restore.spec.followed === true && takes(restore) === "prepared";
  const answer = await tell(context, restore, {
    step: "swap",
    take: takes(restore),
    clusterId,
    ...(follows && { follows }),
  });
  // The request may or may not have arrived, so it is repeated until the agent responds.
  if ("silent" in answer)
    return keepWaiting(store, restore, `${instance} to swap its data: ${answer.silent}`);
  if (!("refused" in answer)) return tellOfAccounts(store, restore, answer);
  // A member that has already swapped its data has a new cluster ID, so the cluster cannot simply reopen.
  if (restore.status?.swap?.failure !== undefined)
    return keepWaiting(store, restore, `${instance} to swap its data back: ${answer.refused}`);
  await writeRecord(store, restore, reopened(restore, answer.refused, context.now));
}

async function tellOfAccounts(
  store: RestoreStore,
  restore: MySQLRestore,
  answer: RestoreAnswer,
): Promise<void> {
  if (keepsAccounts(answer) || takes(restore) === "former") return;
  const { instance = "" } = restore.status ?? {};
  const message =
    `${instance} runs an agent from an earlier release, so accounts and passwords were also restored from the backup. ` +
    "Check for accounts that no MySQLUser manages: SELECT user, host FROM mysql.user.";
  await recordEvent(store, restore, "Refused", message);
}

async function finish({ context, store }: Work, restore: MySQLRestore): Promise<void> {
  const { restoredTo = "", instance = "", swap } = restore.status ?? {};
  if (takes(restore) === "prepared") {
    const origin = await originOf(context, restore);
    const written = await writeRecord(store, restore, awaiting(restore, origin, context.now));
    const message = `The cluster is serving the restored data${origin} as of ${restoredTo}. ${instance} keeps the pre-restore data until spec.conclude is set.`;
    return recordEvent(store, written, "Succeeded", message);
  }
  const problem = await discard(context, restore, "former");
  if (problem !== undefined)
    return keepWaiting(store, restore, `${instance} to delete the restored data: ${problem}`);
  const back = "The cluster is serving the pre-restore data again";
  if (swap?.failure === undefined) return close(store, restore, { phase: "Reverted", message: `${back}.` });
  return close(store, restore, { phase: "Failed", message: `${ensureFullStop(swap.failure)} ${back}.` });
}

/** Makes the restoring member the primary first, so that the data it sets aside contains every commit. */
async function transfer({ context, store }: Work, restore: MySQLRestore, from: string): Promise<void> {
  const { instance: to = "" } = restore.status ?? {};
  const leader = context.observed.instances?.find(({ name }) => name === from);
  const address = leader && addressOf(context, leader);
  const { credentials } = context.observed;
  const waitsFor = `the switchover from ${from} to ${to}`;
  if (!credentials || !address) return keepWaiting(store, restore, waitsFor);
  const reason = `MySQLRestore ${restore.metadata.name}`;
  const answer = await context.agents
    .transfer(address, credentials, { to, reason, spare: true })
    .catch((error: unknown) => ({ accepted: false as const, reason: errorText(error) }));
  await keepWaiting(store, restore, answer.accepted ? waitsFor : `${waitsFor}: ${answer.reason}`);
}

/** Returns why the data could not be deleted, or undefined on success. */
async function discard(
  context: Context,
  restore: MySQLRestore,
  what: "prepared" | "former",
): Promise<string | undefined> {
  const answer = await tell(context, restore, { step: "discard", what });
  if ("silent" in answer) return answer.silent;
  return "refused" in answer ? answer.refused : undefined;
}

type Told = RestoreAnswer | { readonly refused: string } | { readonly silent: string };

/** Sends a request to the agent of the restoring instance. */
async function tell(context: Context, restore: MySQLRestore, wanted: RestoreRequest): Promise<Told> {
  const { instance = "" } = restore.status ?? {};
  const found = context.observed.instances?.find(({ name }) => name === instance);
  const address = found && addressOf(context, found);
  const { credentials } = context.observed;
  if (!credentials || !address) return { silent: "its pod is not running" };
  return context.agents
    .restore(address, credentials, wanted)
    .catch((error: unknown) => ({ silent: `its agent did not respond (${errorText(error)})` }));
}

/**
 * Cleans up after a deleted restore. A swap in progress is completed first, because a partial swap is
 * unusable.
 */
async function tidyUp({ context, store, known }: Work, restore: MySQLRestore): Promise<void> {
  if (isOfDatabases(restore)) return tidyUpDatabases({ context, store }, restore);
  const { phase, swap } = restore.status ?? {};
  const { instance = "" } = restore.status ?? {};
  const own = context.observed.instances?.find(({ name }) => name === instance)?.member;
  const sinceMs = context.now.getTime() - Date.parse(swap?.orderedTime ?? "");
  const isLost = own === undefined && sinceMs > LOST_MS;
  if (isOrdered(restore, context.clusterId) && !isLost) return carryOn({ context, store, known }, restore);
  if (phase === "Preparing" || phase === "Replaying") {
    await endPreparation(context, restore);
    await discard(context, restore, "prepared");
  }
  await release(store, restore);
}

/**
 * Returns the activity that must finish first. A revert is urgent and does not wait for members that are
 * cloning.
 */
function busyWith(context: Context, isUrgent = false): string | undefined {
  const { operation } = context.observed;
  if (operation) return `MySQLOperation ${operation.name} to finish`;
  return (isUrgent ? undefined : scaling(context)) ?? pendingEffect(context);
}

function situationOf(context: Context, restore: MySQLRestore): Situation {
  const { clusterId, members, now, observed } = context;
  const { instances = [] } = observed;
  const busy = busyWith(context, takes(restore) === "former");
  return { restore, clusterId, instances, members, now, busy };
}
