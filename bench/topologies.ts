/**
 * Compares the topology and proxy variants (topologyVariants.ts), interleaved in one run. The argument
 * selects the benchmark; without one, both run.
 *
 * `failover` (the second half of `make bench-failover`) measures write downtime and lost acknowledged rows
 * for the scenarios in FORM_ROWS, FORM_N=5 times each.
 * `cost` (the second half of `make bench-cost`) measures the throughput of 8 writers (ROUNDS=5 of MS=4000).
 *
 * Writes topologies-failover.json and topologies-cost.json to out/ and docs/figures.
 */
import { MYSQL_PORT } from "../api/wire/agent";
import { install } from "../testkit/cluster/install";
import { commit, publishResult, row, writeResult, type Measured } from "../testkit/command/result";
import { setting } from "../testkit/command/setting";
import { done, fail, LOOK, note, step } from "../testkit/command/terminal";
import { errorLine } from "../testkit/errors";
import { random } from "../testkit/random";
import { sleep } from "../testkit/waits";
import { Loader } from "./cost/loader";
import { FORMS, Forms, type Door, type Form } from "./forms";
import { chosenRows, type TrialName } from "./trials/rows";
import { trial } from "./trials/trial";

const WRITERS = 8;
const USUAL = "mysqld-sigkill-8-writers,node-lost,partition,switchover";

interface Figures {
  readonly gaps: Map<string, number[]>;
  readonly lost: Map<string, number[]>;
  readonly wrong: { divergent: number; falseFailovers: number };
}

async function main(): Promise<void> {
  const [, , half] = process.argv;
  const rows = chosenRows(process.env["FORM_ROWS"] ?? USUAL);
  const [n, rounds, ms] = [setting("FORM_N", 5), setting("ROUNDS", 5), setting("MS", 4_000)];
  const draw = random(setting("SEED", Date.now() % 100_000));
  await install(step);
  const forms = await Forms.start();
  const found: Figures = {
    gaps: new Map(),
    lost: new Map(),
    wrong: { divergent: 0, falseFailovers: 0 },
  };
  try {
    if (half !== "failover") publishCost(await measureLoad(forms, { rounds, ms }));
    for (const [at, [round, form]] of turns(half === "cost" ? 0 : n).entries()) {
      note(`round ${round + 1}: ${form}`);
      const door = await forms.become(form);
      for (const name of rows) await strike(form, name, { door, draw, found });
      // Publishes after each complete round, so that an interrupted run keeps its results.
      if ((at + 1) % FORMS.length === 0) publishGaps(found, rows);
    }
  } finally {
    await step("deleting the clusters", () => forms.remove());
  }
}

/** Each round includes every variant and starts with a different one. */
const turns = (rounds: number): readonly (readonly [number, Form])[] =>
  Array.from({ length: rounds }, (_, round) =>
    FORMS.map((_form, at) => [round, FORMS[(at + round) % FORMS.length] ?? "raft"] as const),
  ).flat();

async function measureLoad(
  forms: Forms,
  { rounds, ms }: { readonly rounds: number; readonly ms: number },
): Promise<Map<Form, number[]>> {
  const perSecond = new Map<Form, number[]>();
  const loader = new Loader();
  try {
    for (const [round, form] of turns(rounds)) {
      const { target } = (await forms.become(form)).subject;
      const found = await loader.load({ ...target, port: MYSQL_PORT, writers: WRITERS, warmMs: 1_000, ms });
      note(`round ${round + 1}: ${form}: ${found.perSecond} commits per second`);
      add(perSecond, form, found.perSecond);
      await sleep(1_500);
    }
  } finally {
    loader.end();
  }
  return perSecond;
}

function add<K>(to: Map<K, number[]>, key: K, value: number): void {
  to.set(key, [...(to.get(key) ?? []), value]);
}

async function strike(
  form: Form,
  name: TrialName,
  { door, draw, found }: { readonly door: Door; readonly draw: () => number; readonly found: Figures },
): Promise<void> {
  const key = `${form}, ${name}`;
  try {
    const { raw } = await trial({ row: name, ...door, draw, commit: commit() });
    note(`${key}: ${raw.outageMs} ms, ${raw.lost} of ${raw.acknowledged} rows lost`);
    if (raw.outageMs !== undefined) add(found.gaps, key, raw.outageMs);
    add(found.lost, key, raw.lost);
    found.wrong.divergent += raw.divergent;
    found.wrong.falseFailovers += raw.falseFailovers;
  } catch (cause) {
    note(`${key}: failed: ${errorLine(cause)}`);
    await door.subject.repair();
  }
}

function publishCost(perSecond: ReadonlyMap<Form, readonly number[]>): void {
  const usual = perSecond.get("raft") ?? [];
  const rows = FORMS.flatMap((form) => {
    const rates = perSecond.get(form) ?? [];
    const ratios = rates.map((rate, round) => rate / (usual[round] ?? NaN));
    return [...row(`${form}: commits`, "1/s", rates), ...row(`${form}: commits / raft`, "ratio", ratios)];
  });
  publish({ name: "topologies-cost", rows, faults: 0, lost: 0, divergent: 0, falseFailovers: 0 });
}

function publishGaps({ gaps, lost, wrong }: Figures, names: readonly TrialName[]): void {
  const keysOf = (form: Form): string[] => names.map((name) => `${form}, ${name}`);
  const rows = FORMS.flatMap(keysOf).flatMap((key) => [
    ...row(key, "ms", gaps.get(key) ?? []),
    ...row(`${key}: acknowledged and lost`, "rows", lost.get(key) ?? []),
  ]);
  const promised = FORMS.filter((form) => form !== "async").flatMap(keysOf);
  const safe = promised.flatMap((key) => lost.get(key) ?? []).reduce((a, b) => a + b, 0);
  publish({
    name: "topologies-failover",
    rows,
    faults: [...lost.values()].flat().length,
    lost: safe,
    ...wrong,
  });
  if (safe > 0)
    throw new Error("acknowledged rows were lost in a topology whose commits wait for other members");
}

function publish(result: Omit<Measured, "seed">): void {
  const path = writeResult({ ...result, seed: null });
  // A run of selected scenarios must not replace the published results of a full run.
  if (process.env["FORM_ROWS"] === undefined) publishResult(result.name);
  for (const { row: name, p50, max, n, unit } of result.rows)
    note(`${name}: ${p50} ${unit} (max ${max}, n=${n})`);
  done(`results: ${path}`);
}

main()
  .catch((cause: unknown) => fail(cause, LOOK))
  .finally(() => process.exit());
