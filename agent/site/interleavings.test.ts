/**
 * Model-checks two clusters with the real phase rules, over every order of events during a switchover and
 * failback: writes, a slow or broken link, leader failures at any step, and a controller that fails, repeats
 * a command or is late. test/siteSwitchover.test.ts explores the real SiteRoleManager, with forced promotions
 * and recreated clusters.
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
  /** The entries that a majority of the cluster's members have, in order. */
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
  // b starts as a replica cluster because of INITIAL_ROW.
  b: { log: [], phase: { is: "follows" } },
};
const MARK: SiteRow = { epoch: 0, writer: "a", former: "b" };

function nexts(world: World): World[] {
  return IDS.flatMap((id) => nextsAt(world, id));
}

function nextsAt(world: World, id: Id): World[] {
  const [site, other] = [world[id], world[otherOf(id)]];
  const { log, phase, coming } = site;
  // b wrote the initial row itself, so it is not in the replicated log.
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
  // The leader polls only committed rows.
  found.push(to({ ...site, phase: onRows(phase, rows, [id]) }));
  // The leader fails. An unacknowledged row may or may not survive.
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

describe("in every interleaving of a switchover between two clusters", () => {
  const all = allWorlds();
  const worlds = [...all.values()].map(({ world }) => world);

  test("the model reaches more than 300 states", () => {
    expect(all.size).toBeGreaterThan(300);
  });

  test("at most one cluster accepts writes", () => {
    expect(worlds.filter(({ a, b }) => a.phase.is === "writes" && b.phase.is === "writes")).toEqual([]);
  });

  test("the clusters' histories never diverge", () => {
    const isPrefix = (one: readonly Entry[], of: readonly Entry[]): boolean =>
      JSON.stringify(of.slice(0, one.length)) === JSON.stringify(one);
    expect(worlds.filter(({ a, b }) => !isPrefix(a.log, b.log) && !isPrefix(b.log, a.log))).toEqual([]);
  });

  test("the writable cluster has every committed write", () => {
    const lacks = (site: Site, other: Site): boolean =>
      site.phase.is === "writes" && site.log.length < other.log.length;
    expect(worlds.filter(({ a, b }) => lacks(a, b) || lacks(b, a))).toEqual([]);
  });

  test("a state with a writable cluster remains reachable", () => {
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
