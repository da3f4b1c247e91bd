/**
 * `make bench-failover`: injects each fault into Porpoise and Group Replication, interleaved in one run.
 *
 * - N=100: trials per scenario. PEER_N sets the number for each baseline and defaults to N.
 * - ROWS=a,b: the scenarios to run. Defaults to all.
 * - PEERS=none|tuned|default|all: the Group Replication baselines.
 * - RESUME=1: continues the previous run, or docs/figures/failover.csv on another machine.
 * - MINUTES=n: stops after this time.
 * - KEEP=1: keeps the clusters.
 * - INSTALL=0: measures the installed operator instead of this checkout.
 * - CATCH_UP_DELAY=20ms: sets spec.failover.catchUpDelay.
 *
 * Writes each trial to out/failover-raw.jsonl and the summary to out/failover.json. Also updates
 * docs/figures/failover*, unless those files come from a much longer run.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Group } from "../group/group";
import { Peer } from "../group/peer";
import { install } from "../../testkit/cluster/install";
import { commit, FIGURES, publishResult, writeResult, OUT } from "../../testkit/command/result";
import { random } from "../../testkit/random";
import { errorLine } from "../../testkit/errors";
import { setting } from "../../testkit/command/setting";
import { done, fail, LOOK, note, seconds, step, table } from "../../testkit/command/terminal";
import { TrialClients } from "./clients";
import { Porpoise } from "./porpoise";
import { RawFile, type Raw } from "./raw";
import { csv, parseCsv } from "./csv";
import { pictures, rowsLost, rowsOf, totalsOf } from "./report";
import {
  chosenRows,
  chosenSubjects,
  nextRound,
  pairKey,
  type Pair,
  type SubjectName,
  type Targets,
} from "./rows";
import { UnexplainedElection, type Subject } from "./subject";
import type { Leadership } from "../../testkit/faults/incident";
import { trial, verdict } from "./trial";

const RAW = join(OUT, "failover-raw.jsonl");
const PUBLISHED_CSV = join(FIGURES, "failover.csv");
/** A scenario is skipped for the rest of the run after this many consecutive failures. */
const FAILURES_MAX = 2;

interface Fleet {
  readonly subjects: ReadonlyMap<SubjectName, Subject>;
  readonly clientsOf: (subject: Subject) => TrialClients;
  readonly end: (keep: boolean) => Promise<void>;
}

async function main(): Promise<void> {
  const rows = chosenRows(process.env["ROWS"] ?? "");
  const subjects = chosenSubjects(process.env["PEERS"] ?? "");
  const n = setting("N", 100);
  const peers = setting("PEER_N", n);
  const targets: Targets = Object.fromEntries(
    subjects.map((name) => [name, name === "porpoise" ? n : peers]),
  );
  const resume = process.env["RESUME"] === "1";
  if (resume) restore();
  const raws = new RawFile(RAW, { resume });
  const seed = setting("SEED", Date.now() % 100_000);
  console.log(`seed ${seed}`);
  if (process.env["INSTALL"] !== "0") await install(step);
  const fleet = await makeFleet(subjects);
  const stop = { at: Date.now() + setting("MINUTES", 24 * 60) * 60_000 };
  // The first signal finishes the current trial and writes the results. A second one exits immediately.
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => (stop.at = 0));
  try {
    const plan = { fleet, raws, rows, targets, draw: random(seed), stop, commit: commit() };
    const known = raws.all().length;
    const givenUp = await measure(plan);
    const written = new Set(
      raws
        .all()
        .slice(known)
        .map(({ subject }) => subject),
    );
    for (const subject of fleet.subjects.values())
      if (written.has(subject.name) && !givenUp.has(subject.name)) await compareTables(subject);
  } finally {
    await fleet.end(process.env["KEEP"] === "1");
    publish(raws.all(), seed);
  }
}

/**
 * Compares every table on all members and throws if any differs. This is too slow to run after each trial.
 */
async function compareTables(subject: Subject): Promise<void> {
  const { divergent } = await verdict(subject, [], true);
  if (divergent.length > 0) throw new Error(`${subject.name}: ${divergent.join("; ")}`);
  done(`${subject.name}: the checksums of all tables are equal`);
}

/**
 * Recreates a missing trial log from the published CSV, for example on another machine or after `make clean`.
 */
function restore(): void {
  if (existsSync(RAW) || !existsSync(PUBLISHED_CSV)) return;
  mkdirSync(OUT, { recursive: true });
  const lines = parseCsv(readFileSync(PUBLISHED_CSV, "utf8")).map((raw) => `${JSON.stringify(raw)}\n`);
  writeFileSync(RAW, lines.join(""));
}

async function makeFleet(names: readonly SubjectName[]): Promise<Fleet> {
  const porpoise = await step("creating the Porpoise cluster", () => Porpoise.start());
  const peers = names.filter((name) => name !== "porpoise");
  const group =
    peers.length === 0
      ? undefined
      : await step("creating the Group Replication baseline", () => Group.make());
  const own = group ? peers.map((name) => new Peer(name, group)) : [];
  const ourClients = new TrialClients(porpoise.target);
  const theirClients = own[0] && new TrialClients(own[0].target);
  return {
    subjects: new Map<SubjectName, Subject>([
      [porpoise.name, porpoise],
      ...own.map((peer) => [peer.name, peer] as const),
    ]),
    clientsOf: (subject) => (subject === porpoise || !theirClients ? ourClients : theirClients),
    async end(keep) {
      await Promise.all([ourClients.end(), theirClients?.end()]);
      for (const peer of own) peer.close();
      if (keep) porpoise.close();
      else await step("deleting the clusters", () => Promise.all([porpoise.remove(), group?.remove()]));
      if (keep) group?.close();
    },
  };
}

interface Plan {
  readonly fleet: Fleet;
  readonly raws: RawFile;
  readonly rows: ReturnType<typeof chosenRows>;
  readonly targets: Targets;
  readonly draw: () => number;
  readonly stop: { readonly at: number };
  readonly commit: string;
}

/** Runs all trials and returns the keys of the clusters and scenarios that were abandoned. */
async function measure(plan: Plan): Promise<ReadonlySet<string>> {
  const { raws, rows, targets, stop } = plan;
  const lastLeaderships = new Map<SubjectName, Leadership>();
  const givenUp = new Set<string>();
  const isGivenUp = (pair: Pair): boolean => givenUp.has(pairKey(pair)) || givenUp.has(pair.subject);
  for (;;) {
    const round = nextRound(rows, targets, (pair) => (isGivenUp(pair) ? Infinity : raws.count(pair)));
    if (round.length === 0) return givenUp;
    for (const pair of round) {
      if (Date.now() > stop.at) {
        note("stopped before all trials had run; set RESUME=1 to continue");
        return givenUp;
      }
      if (isGivenUp(pair) || (await one(plan, pair, lastLeaderships))) continue;
      if (raws.failuresInARow(pair) >= FAILURES_MAX) givenUp.add(pairKey(pair));
      const repaired = await repair(plan, pair);
      if (!repaired) givenUp.add(pair.subject);
    }
  }
}

/** Returns false if the cluster does not recover, in which case the run continues without it. */
async function repair({ fleet }: Plan, { subject }: Pair): Promise<boolean> {
  try {
    await fleet.subjects.get(subject)?.repair();
    return true;
  } catch (cause) {
    note(`cluster ${subject} did not recover and is skipped for the rest of this run: ${errorLine(cause)}`);
    return false;
  }
}

/** Returns false if the trial failed. */
async function one(plan: Plan, pair: Pair, lastLeaderships: Map<SubjectName, Leadership>): Promise<boolean> {
  const { fleet, raws, draw, targets } = plan;
  const subject = fleet.subjects.get(pair.subject);
  if (!subject) throw new Error(`unknown benchmark cluster ${pair.subject}`);
  const began = Date.now();
  try {
    const options = { row: pair.row, subject, clients: fleet.clientsOf(subject), draw, commit: plan.commit };
    const { raw, before, after } = await trial(options);
    // Elections between trials also count as unexpected. Group Replication has no term that would reveal
    // them.
    const between =
      subject.name === "porpoise"
        ? before.term - (lastLeaderships.get(subject.name)?.term ?? before.term)
        : 0;
    lastLeaderships.set(subject.name, after);
    raws.add({ ...raw, falseFailovers: raw.falseFailovers + between });
    tell(raws, pair, raw, targets);
    return true;
  } catch (cause) {
    lastLeaderships.delete(subject.name);
    const unexplained = cause instanceof UnexplainedElection ? 1 : 0;
    const none = { acknowledged: 0, lost: 0, divergent: 0, falseFailovers: unexplained };
    const at = new Date(began).toISOString();
    const failed = errorLine(cause);
    raws.add({ ...pair, at, commit: plan.commit, cycleMs: Date.now() - began, ...none, failed });
    note(`${pairKey(pair)}: failed: ${failed}`);
    return false;
  }
}

function tell(raws: RawFile, pair: Pair, raw: Raw, targets: Targets): void {
  const count = `${raws.count(pair)}/${targets[pair.subject]}`;
  const bad = raw.lost + raw.divergent + raw.falseFailovers;
  const flaw =
    bad === 0 ? "" : `  LOST ${raw.lost} DIVERGENT ${raw.divergent} ELECTIONS ${raw.falseFailovers}`;
  const phases = Object.entries(raw.phasesMs ?? {}).map(([phase, ms]) => `${phase} ${Math.round(ms)}`);
  const back = raw.backMs === undefined ? "" : `rejoined after ${seconds(raw.backMs)}, `;
  note(
    `${pairKey(pair).padEnd(46)} ${count.padStart(7)} ${String(raw.outageMs).padStart(6)} ms  ${back}cycle ${seconds(raw.cycleMs)}  ${phases.join(" ")}${flaw}`,
  );
}

function publish(raws: readonly Raw[], seed: number): void {
  const rows = rowsOf(raws);
  const totals = totalsOf(raws);
  const commits = [...new Set(raws.map((raw) => raw.commit))];
  const path = writeResult({ name: "failover", commits, seed, rows, ...totals });
  const before = existsSync(PUBLISHED_CSV) ? parseCsv(readFileSync(PUBLISHED_CSV, "utf8")) : [];
  const fewer = rowsLost(before, raws);
  if (fewer.length === 0) publishResult("failover");
  else
    note(
      `docs/figures was not updated because it has more trials of ${fewer.join(", ")}; the charts are in out/`,
    );
  const directory = fewer.length === 0 ? FIGURES : OUT;
  writeFileSync(join(directory, "failover.csv"), csv(raws));
  for (const [file, svg] of pictures(raws)) writeFileSync(join(directory, file), svg);
  const cells = rows.map((one) => [one.row, ...[one.n, one.p50, one.p95, one.p99, one.max].map(String)]);
  for (const line of table(["ms", "n", "p50", "p95", "p99", "max"], cells, [1, 2, 3, 4, 5])) note(line);
  done(
    `Porpoise faults: ${totals.faults}; lost rows: ${totals.lost}; unexpected elections: ${totals.falseFailovers}; results: ${path}`,
  );
  if (totals.lost + totals.divergent > 0)
    throw new Error("acknowledged rows are missing, or the members' data differs");
}

main()
  .catch((cause: unknown) => fail(cause, LOOK))
  .finally(() => process.exit());
