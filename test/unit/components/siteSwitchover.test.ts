/** The controller's site procedures against two real SiteRoleManagers, with a failure at every step. */
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { parseWriterEpochLine, formatWriterEpochLine } from "../../../api/wire/site";
import type { SitePrimaryClient } from "../../../capabilities/core/lookups/siteClients";
import { decideSiteRole } from "../../../capabilities/failover/sites/decideRole";
import { switchOverSites } from "../../../capabilities/failover/sites/siteSwitchover";
import { createMysqlError, simulateSites, type SimulatedSite } from "../../samples/simulatedSite";

/** Longer than a writer stays closed without a further order. */
const SETTLE_MS = 12_000;

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

async function start() {
  vi.clearAllTimers();
  const sites = simulateSites();
  await vi.advanceTimersByTimeAsync(0);
  return sites;
}

const STATEMENT_FAULTS = ["MySQL refuses a statement", "a statement's reply is lost"] as const;
const ORDER_FAULTS = ["a message is lost", "the controller ends", "a fails over", "b fails over"] as const;
type Fault = (typeof STATEMENT_FAULTS | typeof ORDER_FAULTS)[number];

/** Returns the step that failed, or undefined if the switchover has fewer steps. */
async function switchOverWithFault(fault: Fault, at: number): Promise<string | undefined> {
  const { a, b } = await start();
  const acknowledged: string[] = [];
  let [step, isArmed, hadTwoWriters] = [0, true, false];
  let failed: string | undefined;
  const strikes = (name: string): boolean => {
    if (!isArmed || step++ !== at) return false;
    failed = name;
    return true;
  };
  for (const site of [a, b])
    site.interceptStatement = (sql, execute) => {
      if (site.acceptsWrites) acknowledged.push(site.commit());
      site.replicateFrom(site === a ? b : a);
      if (fault === "MySQL refuses a statement" && strikes(sql)) throw createMysqlError(1205);
      const rows = execute();
      hadTwoWriters ||= a.acceptsWrites && b.acceptsWrites;
      if (fault === "a statement's reply is lost" && strikes(sql)) throw new Error("connection lost");
      return rows;
    };
  const transmit = (message: string): void => {
    if (!ORDER_FAULTS.some((one) => one === fault)) return;
    const hasEnded = fault === "the controller ends" && failed !== undefined;
    if (!hasEnded && !strikes(message)) return;
    if (fault === "a fails over") a.elect();
    else if (fault === "b fails over") b.elect();
    else throw new Error("no reply");
  };
  const disturbed = (site: SimulatedSite): SitePrimaryClient => ({
    async order(request) {
      transmit(request.do);
      const answer = await site.order(request);
      transmit(`reply to ${request.do}`);
      return answer;
    },
  });

  await switchOverSites(disturbed(a), { leader: disturbed(b), clusterId: b.id });
  isArmed = false;
  await vi.advanceTimersByTimeAsync(SETTLE_MS);
  expect([a, b].filter((site) => site.acceptsWrites).length, `writers after ${failed}`).toBe(1);
  if (a.acceptsWrites)
    expect(await switchOverSites(a, { leader: b, clusterId: b.id }), failed).toEqual({ kind: "done" });
  expect([a.readOnly, a.offline, b.acceptsWrites, hadTwoWriters], failed).toEqual([true, false, true, false]);
  expect(
    acknowledged.filter((gtid) => !b.transactions.has(gtid)),
    failed,
  ).toEqual([]);
  return failed;
}

test.each([
  ...STATEMENT_FAULTS.map((fault) => [fault, "SET GLOBAL read_only=ON"] as const),
  ...ORDER_FAULTS.map((fault) => [fault, "reply to give"] as const),
])("a switchover leaves one writer and completes on retry if, at any step, %s", async (fault, knownStep) => {
  const steps: (string | undefined)[] = [];
  do steps.push(await switchOverWithFault(fault, steps.length));
  while (steps.at(-1) !== undefined);
  expect(steps).toContain(knownStep);
});

test("a forced promotion completes on retry whichever statement fails", async () => {
  const failed: string[] = [];
  for (let at = 0; at === failed.length; at++) {
    const { b } = await start();
    let step = 0;
    b.interceptStatement = (sql, execute) => {
      const rows = execute();
      if (step++ !== at) return rows;
      failed.push(sql);
      throw new Error("connection lost");
    };
    await b.order({ do: "take", epoch: 1 }).catch(() => b.order({ do: "take", epoch: 1 }));
    expect(b.acceptsWrites, failed.at(-1)).toBe(true);
  }
  expect(failed.join()).toContain("INSERT INTO porpoise.site");
});

test("refuses a switchover to a replica that has transactions which the writer has lost", async () => {
  const { a, b } = await start();
  const lost = a.commit();
  b.replicateFrom(a);
  a.transactions.delete(lost);
  expect(await switchOverSites(a, { leader: b, clusterId: b.id })).toEqual({
    kind: "aborted",
    reason: expect.stringContaining(`has 1 transaction that its source has lost (${lost})`),
  });
  expect([a.acceptsWrites, b.acceptsWrites]).toEqual([true, false]);
});

test("closes an open leader when it learns that the rows name another writer", async () => {
  const { b } = await start();
  b.server.clusterIds = [];
  b.elect();
  expect(b.acceptsWrites).toBe(true);
  b.server.clusterIds = [b.id];
  await vi.advanceTimersByTimeAsync(SETTLE_MS);
  expect([b.readOnly, b.offline, b.roleManager.status?.phase]).toEqual([true, false, "follows"]);
});

// The search is exhaustive, so it can exceed the default time limit on a busy machine.
test("no order of switchover steps, failovers, forced promotions and re-creations opens both sites", async () => {
  type Event = (own: SimulatedSite, peer: SimulatedSite) => unknown;
  const getEpoch = (site: SimulatedSite): number => site.roleManager.status?.epoch ?? 0;
  const events: Record<string, Event> = {
    close: (own) => own.order({ do: "close", forMs: 500 }),
    give: (own, peer) => getEpoch(own) < 2 && own.order({ do: "give", to: peer.id }),
    replicate: (own, peer) => own.replicateFrom(peer),
    wait: () => vi.advanceTimersByTimeAsync(1_000),
    elect: (own) => own.elect(),
    delete(own) {
      own.isUp = false;
      own.server.demotionNotice = undefined;
      own.myCnf = formatWriterEpochLine(Infinity);
    },
    force: (own, peer) =>
      !peer.isUp &&
      own.roleManager.status?.phase === "follows" &&
      getEpoch(own) < 2 &&
      own.order({ do: "take", epoch: getEpoch(own) + 1 }),
    async establish(site, peer) {
      const localStatus = site.roleManager.status;
      if (localStatus?.phase !== "unconfirmed") return;
      const role = decideSiteRole({
        localStatus,
        localIds: [site.id],
        minimumWriterEpoch: parseWriterEpochLine(site.myCnf),
        hasReplicaOf: true,
        peerStatus: peer.roleManager.status,
        peerId: peer.id,
      });
      if (role.kind === "deposed") site.roleManager.recordDemotion(role.notice);
      if (role.kind === "writer") await site.order({ do: "reopen", confirmedEpoch: localStatus.epoch });
    },
  };
  const choices = Object.keys(events).flatMap((name) => [["a", name] as const, ["b", name] as const]);
  const [seen, phases] = [new Set<string>(), new Set<string | undefined>()];
  const paths: (typeof choices)[] = [[]];
  for (const path of paths) {
    const { a, b } = await start();
    for (const [who, name] of path) {
      await Promise.allSettled([who === "a" ? events[name](a, b) : events[name](b, a)]);
      await vi.advanceTimersByTimeAsync(0);
    }
    expect(a.acceptsWrites && b.acceptsWrites, path.join(" ")).toBe(false);
    const state = JSON.stringify(
      [a, b].map((site) => [
        [...site.transactions.values()],
        site.roleManager.status?.phase,
        getEpoch(site),
        site.myCnf,
      ]),
    );
    if (!seen.has(state)) paths.push(...choices.map((choice) => [...path, choice]));
    seen.add(state);
    phases.add(a.roleManager.status?.phase);
  }
  expect([...phases]).toEqual(expect.arrayContaining(["closed", "follows", "unconfirmed", "returns"]));
}, 300_000);
