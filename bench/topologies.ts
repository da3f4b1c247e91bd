/**
 * `make bench-topologies`: each topology and proxy (forms.ts), taking turns in one run. Of each the write gap
 * at ROWS (N=5 of each), rows that were acknowledged and lost, and commits a second of 8 writers (ROUNDS=5 of
 * MS=4000). out/topologies.json, docs/figures/topologies.json.
 */
import { MYSQL_PORT } from "../api/wire/agent";
import { install } from "../testkit/cluster/install";
import { commit, publishResult, row, writeResult, type Row } from "../testkit/command/result";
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
  readonly perSecond: Map<Form, number[]>;
  readonly wrong: { divergent: number; falseFailovers: number };
}

async function main(): Promise<void> {
  const rows = chosenRows(process.env["ROWS"] ?? USUAL);
  const [n, rounds, ms] = [setting("N", 5), setting("ROUNDS", 5), setting("MS", 4_000)];
  const draw = random(setting("SEED", Date.now() % 100_000));
  await install(step);
  const forms = await Forms.start();
  const found: Figures = {
    gaps: new Map(),
    lost: new Map(),
    perSecond: new Map(),
    wrong: { divergent: 0, falseFailovers: 0 },
  };
  try {
    await measureLoad(forms, found.perSecond, { rounds, ms });
    for (const [at, [round, form]] of turns(n).entries()) {
      note(`turn ${round + 1}: ${form}`);
      const door = await forms.become(form);
      for (const name of rows) await strike(form, name, { door, draw, found });
      // A run that is stopped keeps its whole rounds.
      if ((at + 1) % FORMS.length === 0) publish(found, rows);
    }
  } finally {
    await step("the clusters removed", () => forms.remove());
  }
}

/** Every form in each round, another one first each time. */
const turns = (rounds: number): readonly (readonly [number, Form])[] =>
  Array.from({ length: rounds }, (_, round) =>
    FORMS.map((_form, at) => [round, FORMS[(at + round) % FORMS.length] ?? "raft"] as const),
  ).flat();

async function measureLoad(
  forms: Forms,
  perSecond: Figures["perSecond"],
  { rounds, ms }: { readonly rounds: number; readonly ms: number },
): Promise<void> {
  const loader = new Loader();
  try {
    for (const [round, form] of turns(rounds)) {
      const { target } = (await forms.become(form)).subject;
      const found = await loader.load({ ...target, port: MYSQL_PORT, writers: WRITERS, warmMs: 1_000, ms });
      note(`round ${round + 1}: ${form}: ${found.perSecond} commits a second`);
      add(perSecond, form, found.perSecond);
      await sleep(1_500);
    }
  } finally {
    loader.end();
  }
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

function publish({ gaps, lost, perSecond, wrong }: Figures, names: readonly TrialName[]): void {
  const usual = perSecond.get("raft") ?? [];
  const rows: Row[] = FORMS.flatMap((form) => [
    ...row(`${form}: commits`, "1/s", perSecond.get(form) ?? []),
    ...row(
      `${form}: commits / raft`,
      "ratio",
      (perSecond.get(form) ?? []).map((rate, round) => rate / (usual[round] ?? NaN)),
    ),
    ...names.flatMap((name) => [
      ...row(`${form}, ${name}`, "ms", gaps.get(`${form}, ${name}`) ?? []),
      ...row(`${form}, ${name}: acknowledged and lost`, "rows", lost.get(`${form}, ${name}`) ?? []),
    ]),
  ]);
  const all = (which: (form: Form) => boolean): number =>
    FORMS.filter(which).reduce(
      (sum, form) =>
        sum + names.flatMap((name) => lost.get(`${form}, ${name}`) ?? []).reduce((a, b) => a + b, 0),
      0,
    );
  const safe = all((form) => form !== "async");
  const faults = [...lost.values()].reduce((sum, { length }) => sum + length, 0);
  const path = writeResult({
    ...{ name: "topologies", seed: null, rows, faults },
    ...{ lost: safe, ...wrong },
  });
  publishResult("topologies");
  rows.forEach(({ row: name, p50, max, n, unit }) =>
    note(`${name}: ${p50} ${unit} (at most ${max}, n=${n})`),
  );
  done(`figures: ${path}`);
  if (safe > 0) throw new Error("rows were lost although commits wait for other members");
}

main()
  .catch((cause: unknown) => fail(cause, LOOK))
  .finally(() => process.exit());
