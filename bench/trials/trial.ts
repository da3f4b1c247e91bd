/** Runs one failover trial, which starts and ends with a healthy cluster. */
import { longestSilence, silencePerWriter } from "../../testkit/clients/outage";
import { judge, type Verdict, type Written } from "../../testkit/clients/verdict";
import { sleep, waitFor } from "../../testkit/waits";
import { errorLine } from "../../testkit/errors";
import type { TrialClients } from "./clients";
import { clientMarks, split } from "./phases";
import type { Raw } from "./raw";
import { ENDS_THE_POD, TRIALS, type TrialFault, type TrialName } from "./rows";
import type { Subject } from "./subject";
import type { Leadership } from "../../testkit/faults/incident";
import type { InjectedFault } from "../../testkit/faults/names";

/** Group Replication with default settings takes 22 s to elect a primary. */
const SUCCESSION_MS = 90_000;
const WHOLE_MS = 180_000;
const VERDICT_MS = 30_000;
/**
 * Clients write for this long before the fault. The random part keeps faults from synchronising with any
 * timer.
 */
const WARM_MS = { least: 150, spread: 600 };
/**
 * kube-proxy applies endpoint changes at most once per second. A fault injected sooner after the previous
 * recovery would appear up to two seconds slower.
 */
const CALM_MS = 2_100;
/**
 * Polling pauses during a switchover, which is CPU-bound, because it would use a fifth of the CPU. Other
 * faults are reverted as soon as a new primary is observed.
 */
const QUIET_MS = 1_200;
const PLANNED: readonly TrialFault[] = ["transfer", "clients-cut", ...ENDS_THE_POD];

export interface TrialOptions {
  readonly row: TrialName;
  readonly subject: Subject;
  readonly clients: TrialClients;
  /** Returns a random number in [0, 1). */
  readonly draw: () => number;
  readonly commit: string;
}

export interface Done {
  readonly raw: Raw;
  readonly before: Leadership;
  readonly after: Leadership;
}

/** Injects the fault, waits for the cluster to recover and verifies the data. Throws if a step times out. */
export async function trial(options: TrialOptions): Promise<Done> {
  const { row, subject, clients, draw } = options;
  const { fault, writers } = TRIALS[row];
  const began = Date.now();
  await subject.awaitWhole(WHOLE_MS);
  await awaitCalm(subject);
  const before = await subject.awaitWhole(WHOLE_MS);
  const inject = await subject.prepare(fault, before.primary);
  const run = `${began.toString(36)}-${process.pid.toString(36)}`;
  await clients.begin(run, writers);
  let followed: Followed;
  try {
    await sleep(WARM_MS.least + draw() * WARM_MS.spread);
    const injected = await inject();
    if (PLANNED.includes(fault)) await sleep(QUIET_MS);
    followed = await follow(options, before, injected);
  } catch (cause) {
    await clients.rest().catch(() => undefined);
    throw cause;
  }
  const totals = await clients.rest();
  const judged = await verdict(subject, [{ run, entries: clients.entries() }]);
  const end = await subject.awaitWhole(WHOLE_MS);
  const raw: Raw = {
    row,
    subject: subject.name,
    at: new Date(followed.at).toISOString(),
    commit: options.commit,
    ...(await measures(options, followed)),
    cycleMs: Date.now() - began,
    acknowledged: totals.acknowledged,
    lost: judged.lost.length,
    divergent: judged.divergent.length,
    falseFailovers: end.term - followed.after.term,
  };
  if (judged.lost.length + judged.divergent.length === 0 && process.env["LOGS"] !== "1") clients.forget();
  return { raw, before, after: end };
}

/** All clusters in the run. An endpoint change in one of them delays kube-proxy's updates for the others. */
const subjects = new Set<Subject>();

async function awaitCalm(subject: Subject): Promise<void> {
  subjects.add(subject);
  await waitFor("the Service endpoints to stop changing", { deadlineMs: WHOLE_MS, everyMs: 50 }, () => {
    const restMs = Date.now() - Math.max(...[...subjects].map((one) => one.changedAt()));
    return restMs >= CALM_MS ? { value: undefined } : `changed ${restMs} ms ago`;
  });
}

interface Followed {
  readonly at: number;
  readonly after: Leadership;
  readonly backAt: number;
  readonly marks: Awaited<ReturnType<Subject["marks"]>>;
}

/**
 * Waits until a client has written to the new primary, reverts the fault, and waits for the former primary to
 * rejoin.
 */
async function follow(
  { row, subject, clients }: TrialOptions,
  before: Leadership,
  injected: InjectedFault,
): Promise<Followed> {
  let undo = injected.undo;
  try {
    const stays = TRIALS[row].fault === "clients-cut";
    const after = stays ? before : await subject.awaitSuccessor(before, injected.at, SUCCESSION_MS);
    await clients.awaitOk(Date.now(), SUCCESSION_MS);
    const marks = await subject.marks(injected.at, after);
    await undo?.();
    undo = undefined;
    await subject.awaitBack(before.primary, WHOLE_MS);
    return { at: injected.at, after, backAt: Date.now(), marks };
  } finally {
    await undo?.();
  }
}

type Measures = Pick<Raw, "outageMs" | "worstWriterMs" | "backMs" | "phasesMs" | "failed">;

async function measures({ clients }: TrialOptions, { at, backAt, marks }: Followed): Promise<Measures> {
  const entries = clients.entries();
  const window = { from: at, to: Date.now() };
  const outage = longestSilence(entries, window);
  const backMs = backAt - at;
  if (!outage)
    return Promise.resolve({
      backMs,
      failed: "cannot measure the outage: it needs an acknowledged write both before and after the fault",
    });
  const first = entries.find((entry) => entry.at === outage.firstOkAt && entry.outcome === "ok");
  const own = first === undefined ? [] : clientMarks(clients.connections(), first);
  return {
    outageMs: outage.ms,
    worstWriterMs: Math.max(...silencePerWriter(entries, window)),
    backMs,
    phasesMs: split([...marks, ...own], outage.lastOkAt, outage.firstOkAt),
  };
}

/**
 * Checks that every member has every acknowledged row and the same GTID set. With `checksums`, also compares
 * all tables.
 */
export async function verdict(
  subject: Subject,
  written: readonly Written[],
  checksums = false,
): Promise<Verdict> {
  let last: Verdict | undefined;
  const probe = async (): Promise<{ value: Verdict } | string> => {
    const before = last;
    last = judge(await subject.copies(written[0]?.run ?? "", { checksums }), written);
    // If the members agree and rows are missing in two consecutive checks, those rows are lost.
    const isFinal =
      last.lost.length === 0 || (before?.divergent.length === 0 && before.lost.length === last.lost.length);
    return isFinal && last.divergent.length === 0
      ? { value: last }
      : `${last.lost.length} rows missing, ${last.divergent.join("; ")}`;
  };
  return waitFor("all members to have the same data", { deadlineMs: VERDICT_MS, everyMs: 50 }, probe).catch(
    (cause: unknown) => {
      if (!last) throw new Error(`failed to verify the data: ${errorLine(cause)}`, { cause });
      return last;
    },
  );
}
