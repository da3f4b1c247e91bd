/**
 * Two clusters, each with the real rules, through every order of events that can happen while the writer
 * changes there and back: writes, a link that is slow or cut, leaders that end at any step, a controller that
 * ends, repeats itself or comes too late. test/siteSwitchover.test.ts explores the real SiteKeeper, with
 * forced promotions and re-created clusters.
 */
import { describe, expect, test } from "vitest";
import { isOver, onRows, phaseOf, whyNot, type Order, type Phase } from "./phase";
import { rowThatGives, type SiteRow } from "./writer";

const IDS = ["a", "b"] as const;
type Id = (typeof IDS)[number];
const otherOf = (id: Id): Id => (id === "a" ? "b" : "a");

/** A client's write, by its number, or a row that names the writer. */
type Entry = number | SiteRow;

interface Site {
  /** What a majority of its members has, in order. */
  readonly log: readonly Entry[];
  readonly phase: Phase;
  /** Written by the leader, and not acknowledged by any other member yet. */
  readonly coming?: SiteRow;
}
type World = Readonly<Record<Id, Site>>;

const rowsOf = ({ log }: Site): SiteRow[] => log.filter((entry) => typeof entry === "object");

const WRITES_MAX = 2;
const EPOCHS_MAX = 3;

const BEGINNING: World = {
  a: { log: [], phase: { is: "writes" } },
  // Its own, from before it followed.
  b: { log: [], phase: { is: "follows" } },
};
const MARK: SiteRow = { epoch: 0, writer: "a", former: "b" };

/** All that can happen next. */
function nexts(world: World): World[] {
  return IDS.flatMap((id) => nextsAt(world, id));
}

function nextsAt(world: World, id: Id): World[] {
  const [site, other] = [world[id], world[otherOf(id)]];
  const { log, phase, coming } = site;
  // The mark is b's own row, which no link has brought.
  const rows = [...rowsOf(site), MARK];
  const to = (next: Site): World => ({ ...world, [id]: next });
  const obeys = (order: Order): boolean => whyNot(phase, order) === undefined;
  const writes = log.filter((entry) => typeof entry === "number").length;
  const found: World[] = [];
  if (phase.is === "writes" && writes < WRITES_MAX) found.push(to({ ...site, log: [...log, writes] }));
  if (obeys("close")) found.push(to({ ...site, phase: { is: "closed", until: 1 } }));
  if (obeys("reopen") || isOver(phase, 1)) found.push(to({ ...site, phase: { is: "writes" } }));
  if (obeys("give") && rowsOf(site).length < EPOCHS_MAX)
    found.push(to({ ...site, phase: { is: "gives" }, coming: rowThatGives(rows, id, otherOf(id)) }));
  if (coming) found.push(to({ log: [...log, coming], phase }));
  // What the leader looks at is what is committed there.
  found.push(to({ ...site, phase: onRows(phase, rows, [id]) }));
  // Its end: what no other member had may be gone, or have come through.
  for (const survived of coming ? [[], [coming]] : [[]]) {
    const kept = { log: [...log, ...survived] };
    found.push(to({ ...kept, phase: phaseOf([...rowsOf({ ...site, ...kept }), MARK], [id]) }));
  }
  const next = other.log[log.length];
  if (phase.is === "follows" && next !== undefined) found.push(to({ ...site, log: [...log, next] }));
  return found;
}

const keyOf = (world: World): string => JSON.stringify(world);

function allWorlds(): Map<string, { readonly world: World; readonly nexts: readonly string[] }> {
  const all = new Map<string, { world: World; nexts: string[] }>();
  const left = [BEGINNING];
  for (let world = left.pop(); world; world = left.pop()) {
    if (all.has(keyOf(world))) continue;
    const after = nexts(world);
    all.set(keyOf(world), { world, nexts: after.map(keyOf) });
    left.push(...after);
  }
  return all;
}

describe("whatever happens in whatever order", () => {
  const all = allWorlds();
  const worlds = [...all.values()].map(({ world }) => world);

  test("there are many ways", () => {
    expect(all.size).toBeGreaterThan(300);
  });

  test("never two take writes", () => {
    expect(worlds.filter(({ a, b }) => a.phase.is === "writes" && b.phase.is === "writes")).toEqual([]);
  });

  test("neither has what the other lacks and goes on without", () => {
    const isPrefix = (one: readonly Entry[], of: readonly Entry[]): boolean =>
      JSON.stringify(of.slice(0, one.length)) === JSON.stringify(one);
    expect(worlds.filter(({ a, b }) => !isPrefix(a.log, b.log) && !isPrefix(b.log, a.log))).toEqual([]);
  });

  test("whoever takes writes has every one that was ever committed", () => {
    const lacks = (site: Site, other: Site): boolean =>
      site.phase.is === "writes" && site.log.length < other.log.length;
    expect(worlds.filter(({ a, b }) => lacks(a, b) || lacks(b, a))).toEqual([]);
  });

  test("somebody can take writes again, wherever it stopped", () => {
    const ends = new Set(
      [...all].flatMap(([key, { world }]) =>
        IDS.some((id) => world[id].phase.is === "writes") ? [key] : [],
      ),
    );
    for (let size = 0; size < ends.size;) {
      size = ends.size;
      for (const [key, { nexts: after }] of all) if (after.some((next) => ends.has(next))) ends.add(key);
    }
    expect(all.size - ends.size).toBe(0);
  });
});
