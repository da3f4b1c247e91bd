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
  readonly pendingRow?: WriterHistoryRow;
}
type ModelState = Readonly<Record<Id, Site>>;

const getRows = ({ log }: Site): WriterHistoryRow[] => log.filter((entry) => typeof entry === "object");

const MAX_WRITES = 2;
const MAX_EPOCHS = 3;

const INITIAL_STATE: ModelState = {
  a: { log: [], phase: { kind: "writes" } },
  // b starts as a replica cluster because of INITIAL_ROW.
  b: { log: [], phase: { kind: "follows" } },
};
const INITIAL_ROW: WriterHistoryRow = { epoch: 0, writer: "a", former: "b" };

function listTransitions(state: ModelState): ModelState[] {
  return IDS.flatMap((id) => listTransitionsAt(state, id));
}

function listTransitionsAt(state: ModelState, id: Id): ModelState[] {
  const [site, other] = [state[id], state[getPeerId(id)]];
  const { log, phase, pendingRow } = site;
  // b wrote the initial row itself, so it is not in the replicated log.
  const rows = [...getRows(site), INITIAL_ROW];
  const to = (next: Site): ModelState => ({ ...state, [id]: next });
  const accepts = (order: SiteSwitchoverCommand): boolean =>
    findSiteCommandBlocker(phase, order) === undefined;
  const writes = log.filter((entry) => typeof entry === "number").length;
  const found: ModelState[] = [];
  if (phase.kind === "writes" && writes < MAX_WRITES) found.push(to({ ...site, log: [...log, writes] }));
  if (accepts("close")) found.push(to({ ...site, phase: { kind: "closed", resumesAt: 1 } }));
  if (accepts("reopen") || hasWritePauseExpired(phase, 1))
    found.push(to({ ...site, phase: { kind: "writes" } }));
  if (accepts("give") && getRows(site).length < MAX_EPOCHS)
    found.push(
      to({ ...site, phase: { kind: "gives" }, pendingRow: buildSiteSwitchoverRow(rows, id, getPeerId(id)) }),
    );
  if (pendingRow) found.push(to({ log: [...log, pendingRow], phase }));
  // The leader polls only committed rows.
  found.push(to({ ...site, phase: advanceSitePhase(phase, rows, [id]) }));
  // The leader fails. An unacknowledged row may or may not survive.
  for (const survived of pendingRow ? [[], [pendingRow]] : [[]]) {
    const kept = { log: [...log, ...survived] };
    found.push(
      to({ ...kept, phase: deriveSitePhase([...getRows({ ...site, ...kept }), INITIAL_ROW], [id]) }),
    );
  }
  const next = other.log[log.length];
  if (phase.kind === "follows" && next !== undefined) found.push(to({ ...site, log: [...log, next] }));
  return found;
}

const serialiseState = (state: ModelState): string => JSON.stringify(state);

function exploreStates() {
  const all = new Map<string, { state: ModelState; nextStates: string[] }>();
  const left = [INITIAL_STATE];
  for (let state = left.pop(); state; state = left.pop()) {
    if (all.has(serialiseState(state))) continue;
    const after = listTransitions(state);
    all.set(serialiseState(state), { state, nextStates: after.map(serialiseState) });
    left.push(...after);
  }
  return all;
}

describe("in every interleaving of a switchover between two clusters", () => {
  const all = exploreStates();
  const states = [...all.values()].map(({ state }) => state);

  test("the model reaches more than 300 states", () => {
    expect(all.size).toBeGreaterThan(300);
  });

  test("at most one cluster accepts writes", () => {
    expect(states.filter(({ a, b }) => a.phase.kind === "writes" && b.phase.kind === "writes")).toEqual([]);
  });

  test("the clusters' histories never diverge", () => {
    const isPrefix = (one: readonly Entry[], of: readonly Entry[]): boolean =>
      JSON.stringify(of.slice(0, one.length)) === JSON.stringify(one);
    expect(states.filter(({ a, b }) => !isPrefix(a.log, b.log) && !isPrefix(b.log, a.log))).toEqual([]);
  });

  test("the writable cluster has every committed write", () => {
    const lacks = (site: Site, other: Site): boolean =>
      site.phase.kind === "writes" && site.log.length < other.log.length;
    expect(states.filter(({ a, b }) => lacks(a, b) || lacks(b, a))).toEqual([]);
  });

  test("a state with a writable cluster remains reachable", () => {
    const ends = new Set(
      [...all].flatMap(([key, { state }]) =>
        IDS.some((id) => state[id].phase.kind === "writes") ? [key] : [],
      ),
    );
    for (let size = 0; size < ends.size;) {
      size = ends.size;
      for (const [key, { nextStates }] of all) if (nextStates.some((next) => ends.has(next))) ends.add(key);
    }
    expect(all.size - ends.size).toBe(0);
  });
});
