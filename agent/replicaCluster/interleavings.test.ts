/**
 * Model-checks two clusters with the real phase rules, over every order of events during a switchover and
 * failback: writes, a slow or broken link, leader failures at any step, and a controller that fails, repeats
 * a command or is late. test/unit/components/siteSwitchover.test.ts explores the real SiteRoleManager, with forced promotions
 * and recreated clusters.
 */
import { describe, expect, test } from "vitest";
import {
  hasWritePauseExpired,
  advanceSitePhase,
  deriveSitePhase,
  findSiteCommandBlocker,
  type SiteSwitchoverCommand,
  type SiteRolePhase,
} from "./phase";
import { buildSiteSwitchoverRow, type WriterHistoryRow } from "./writer";

const IDS = ["a", "b"] as const;
type Id = (typeof IDS)[number];
const getPeerId = (id: Id): Id => (id === "a" ? "b" : "a");

/** A client's write, by its number, or a row that names the writer. */
type Entry = number | WriterHistoryRow;

interface Site {
  /** The entries that a majority of the cluster's members have, in order. */
  readonly log: readonly Entry[];
  readonly phase: SiteRolePhase;
  /** Written by the leader, and not acknowledged by any other member yet. */
  readonly coming?: WriterHistoryRow;
}
type ModelState = Readonly<Record<Id, Site>>;

const getRows = ({ log }: Site): WriterHistoryRow[] => log.filter((entry) => typeof entry === "object");

const MAX_WRITES = 2;
const MAX_EPOCHS = 3;

const INITIAL_STATE: ModelState = {
  a: { log: [], phase: { is: "writes" } },
  // b starts as a replica cluster because of INITIAL_ROW.
  b: { log: [], phase: { is: "follows" } },
};
const INITIAL_ROW: WriterHistoryRow = { epoch: 0, writer: "a", former: "b" };

function listTransitions(world: ModelState): ModelState[] {
  return IDS.flatMap((id) => listTransitionsAt(world, id));
}

function listTransitionsAt(world: ModelState, id: Id): ModelState[] {
  const [site, other] = [world[id], world[getPeerId(id)]];
  const { log, phase, coming } = site;
  // b wrote the initial row itself, so it is not in the replicated log.
  const rows = [...getRows(site), INITIAL_ROW];
  const to = (next: Site): ModelState => ({ ...world, [id]: next });
  const accepts = (order: SiteSwitchoverCommand): boolean =>
    findSiteCommandBlocker(phase, order) === undefined;
  const writes = log.filter((entry) => typeof entry === "number").length;
  const found: ModelState[] = [];
  if (phase.is === "writes" && writes < MAX_WRITES) found.push(to({ ...site, log: [...log, writes] }));
  if (accepts("close")) found.push(to({ ...site, phase: { is: "closed", until: 1 } }));
  if (accepts("reopen") || hasWritePauseExpired(phase, 1))
    found.push(to({ ...site, phase: { is: "writes" } }));
  if (accepts("give") && getRows(site).length < MAX_EPOCHS)
    found.push(
      to({ ...site, phase: { is: "gives" }, coming: buildSiteSwitchoverRow(rows, id, getPeerId(id)) }),
    );
  if (coming) found.push(to({ log: [...log, coming], phase }));
  // The leader polls only committed rows.
  found.push(to({ ...site, phase: advanceSitePhase(phase, rows, [id]) }));
  // The leader fails. An unacknowledged row may or may not survive.
  for (const survived of coming ? [[], [coming]] : [[]]) {
    const kept = { log: [...log, ...survived] };
    found.push(
      to({ ...kept, phase: deriveSitePhase([...getRows({ ...site, ...kept }), INITIAL_ROW], [id]) }),
    );
  }
  const next = other.log[log.length];
  if (phase.is === "follows" && next !== undefined) found.push(to({ ...site, log: [...log, next] }));
  return found;
}

const serialiseState = (world: ModelState): string => JSON.stringify(world);

function exploreStates(): Map<string, { readonly world: ModelState; readonly nexts: readonly string[] }> {
  const all = new Map<string, { world: ModelState; nexts: string[] }>();
  const left = [INITIAL_STATE];
  for (let world = left.pop(); world; world = left.pop()) {
    if (all.has(serialiseState(world))) continue;
    const after = listTransitions(world);
    all.set(serialiseState(world), { world, nexts: after.map(serialiseState) });
    left.push(...after);
  }
  return all;
}

describe("in every interleaving of a switchover between two clusters", () => {
  const all = exploreStates();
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
