/** Runs the decisions of a primary and two replicas against the primary's real directory, with a simulated clock. */
import { beforeEach, describe, expect, test } from "vitest";
import type { ClusterIntent, DesiredMember } from "../../../api/wire/intent";
import { SITE_PHASE, type SiteReplicationStatus } from "../../../api/wire/site";
import { silentLog } from "../../runtime/log";
import { ReadServiceDirectory } from "../publish";
import { selectReadServices } from "../publish/selectEndpoints";
import { StaleReplicaDrain } from "./staleReplica";
import { recordPrimaryGtids, type Staleness } from "./staleness";

const TICK_MS = 200;
const gtids = (count: number): string => `0b5f8f3c-9f5e-4d5e-8a53-0c8a3b7d9f10:1-${count}`;
const PRIMARY = { instance: "shop-0", pod: "shop-0-0", ip: "10.0.0.1" };

class SimulatedMember {
  /** How far the applier is behind. The primary commits one transaction per tick. */
  behindMs = 0;
  /** Stops the data, without the member's own lag showing it. */
  frozenAt: number | undefined;
  isCutOff = false;
  reachesApi = true;
  /** The Services that a slow node still routes here, and the probes that have arrived through them. */
  lateServices: string[] = [];
  lateProbes = 0;
  mayWrite = false;
  caughtUp = true;
  site: SiteReplicationStatus | undefined;
  refuses: "nobody" | "readers" | "all" = "nobody";
  evictions: string[] = [];
  drain: StaleReplicaDrain;

  constructor(
    readonly instance: string,
    readonly ip: string,
  ) {
    this.drain = this.startAgent();
  }

  startAgent(): StaleReplicaDrain {
    return new StaleReplicaDrain({
      self: this,
      mysql: {
        snapshot: () => ({
          executedGtids: gtids(countCommits(this.frozenAt ?? nowMs - this.behindMs)),
          lagMs: this.behindMs,
          caughtUp: this.caughtUp,
          offline: false,
          site: this.site,
        }),
        countRejectedLogins: async () => this.lateProbes,
        staleReaders: {
          refuse: async ({ admitsMonitors }) => void (this.refuses = admitsMonitors ? "readers" : "all"),
          admit: async () => void (this.refuses = "nobody"),
          createEviction: ({ newSessions, interruptsReads }) => {
            this.evictions.push(interruptsReads ? "everything" : newSessions);
            return { closeSessions: async () => 0 };
          },
        },
      },
      target: {
        slices: {
          read: async (service) => {
            if (!this.reachesApi) throw new Error("timeout");
            return { term: 1, version: "1", ips: slices.get(service) ?? [] };
          },
        },
      },
      probeService: async (service) => (this.lateProbes += Number(this.lateServices.includes(service))),
      mayWrite: () => this.mayWrite,
      canCommit: () => this.mayWrite,
      intent: () => intent,
      askPrimary: async (request) => {
        if (this.isCutOff || isPrimaryDown) throw new Error("timeout");
        return directory.handleReport(request) ?? {};
      },
      now: () => nowMs,
      log: silentLog,
    });
  }
}

let nowMs: number;
let isPrimaryDown: boolean;
let canPublish: boolean;
let intent: ClusterIntent;
let slices: Map<string, string[]>;
let directory: ReadServiceDirectory;
let primary: SimulatedMember;
let one: SimulatedMember;
let two: SimulatedMember;

const countCommits = (at: number): number => 1_000_000 + Math.floor(at / TICK_MS);

function setIntent(change: Partial<ClusterIntent>, first: Partial<DesiredMember> = {}): void {
  const members = [{ name: "shop-0" }, { name: "shop-1", ...first }, { name: "shop-2" }];
  intent = { maxLagMs: 10_000, usePrimary: "fallback", members, ...change } as ClusterIntent;
}

async function run(ms: number): Promise<void> {
  for (const end = nowMs + ms; nowMs < end; nowMs += TICK_MS) {
    await Promise.all([primary, one, two].map(({ drain }) => drain.poll()));
    if (isPrimaryDown || !canPublish) continue;
    const policy = directory.intent() ?? intent;
    for (const [service, endpoints] of selectReadServices(PRIMARY, policy, directory.readers()))
      slices.set(
        service,
        endpoints.map(({ ip }) => ip),
      );
  }
}

beforeEach(async () => {
  nowMs = 0;
  [isPrimaryDown, canPublish] = [false, true];
  slices = new Map();
  setIntent({});
  primary = Object.assign(new SimulatedMember(PRIMARY.instance, PRIMARY.ip), { mayWrite: true });
  [one, two] = [new SimulatedMember("shop-1", "10.0.0.2"), new SimulatedMember("shop-2", "10.0.0.3")];
  directory = new ReadServiceDirectory({
    own: primary.drain,
    readers: () =>
      [one, two]
        .filter(({ isCutOff }) => !isCutOff)
        .map(({ instance, ip, behindMs }) => ({
          instance,
          ip,
          lagMs: behindMs,
          serving: true,
          isReplicating: true,
        })),
    canCommit: () => true,
    executedGtids: () => gtids(countCommits(nowMs)),
    intent: () => intent,
    now: () => nowMs,
  });
  await run(2_000);
});

const UNDISTURBED = { refuses: "nobody", evictions: [] };
const MOVED = { refuses: "readers", evictions: ["readers"] };
const CLOSED = { refuses: "all", evictions: ["everything"] };

function cutOff(replica: SimulatedMember): void {
  replica.isCutOff = true;
  replica.frozenAt = nowMs;
}

describe("a lagging replica", () => {
  test("leaves the Service before it closes connections", async () => {
    one.behindMs = 11_000;
    await run(1_600);
    expect([one, slices.get("replicas")]).toMatchObject([UNDISTURBED, [two.ip]]);
    await run(2_000);
    expect([one, two]).toMatchObject([MOVED, UNDISTURBED]);
    expect(one.drain.status).toEqual({ staleMs: 11_000, readers: "moved" });
  });

  test("keeps its connections if the lag was brief", async () => {
    one.behindMs = 11_000;
    await run(1_600);
    one.behindMs = 0;
    await run(10_000);
    expect([one, slices.get("replicas")]).toMatchObject([UNDISTURBED, [one.ip, two.ip]]);
  });

  test("returns only at half of maxLag, and is never routed to while it refuses logins", async () => {
    for (const behindMs of [11_000, 9_000, 11_000, 6_000]) {
      one.behindMs = behindMs;
      await run(10_000);
      expect([one, slices.get("replicas")]).toMatchObject([MOVED, [two.ip]]);
    }
    one.behindMs = 4_000;
    await run(TICK_MS);
    expect([one.refuses, slices.get("replicas")]).toEqual(["nobody", [one.ip, two.ip]]);
  });

  test("notices transactions that it has not even received", async () => {
    one.frozenAt = nowMs;
    await run(15_000);
    expect([one, slices.get("replicas")]).toMatchObject([MOVED, [two.ip]]);
  });

  test("stops serving even if its Service has nothing fresher", async () => {
    setIntent({ usePrimary: "never" });
    [one.behindMs, two.behindMs] = [20_000, 30_000];
    await run(5_000);
    expect([one, two, slices.get("replicas")]).toMatchObject([MOVED, MOVED, []]);
  });

  test("keeps serving within a large maxLag", async () => {
    setIntent({ usePrimary: "never", maxLagMs: 3_600_000 });
    one.behindMs = 600_000;
    await run(10_000);
    expect([one, slices.get("replicas")]).toMatchObject([UNDISTURBED, [one.ip, two.ip]]);
  });

  test("is in no Service before it has first caught up, whatever lag it shows", async () => {
    one.caughtUp = false;
    await run(TICK_MS);
    expect(slices.get("replicas")).toEqual([two.ip]);
  });

  test("leaves its pool's Service to the members of the replicas Service", async () => {
    setIntent({}, { pool: "reports" });
    one.behindMs = 11_000;
    await run(5_000);
    expect(one).toMatchObject(MOVED);
    expect(Object.fromEntries(slices)).toEqual({ replicas: [two.ip], reports: [two.ip] });
  });

  test.each([
    { cause: "the primary cannot write the slices", arrange: () => (canPublish = false) },
    { cause: "it cannot read the slices", arrange: () => (one.reachesApi = false) },
    { cause: "a node still routes a pool to it", arrange: () => (one.lateServices = ["reports"]) },
  ])("refuses monitoring accounts too while $cause", async ({ arrange }) => {
    setIntent({}, { pool: "reports" });
    arrange();
    one.behindMs = 11_000;
    await run(5_000);
    expect(one).toMatchObject({ refuses: "all", evictions: ["all"] });
    canPublish = one.reachesApi = true;
    await run(10_000);
    expect(one).toMatchObject({ refuses: "readers", evictions: ["all", "readers"] });
  });

  test("admits clients as soon as it is elected", async () => {
    one.behindMs = 11_000;
    await run(5_000);
    one.mayWrite = true;
    await run(TICK_MS);
    expect([one.refuses, one.drain.status]).toEqual(["nobody", undefined]);
  });

  test("is left alone if it is delayed, until it can no longer learn of withdrawn accounts", async () => {
    setIntent({}, { pool: "old", delayMs: 3_600_000 });
    Object.assign(one, { behindMs: 3_600_000, caughtUp: false });
    await run(60_000);
    expect([one, slices.get("old")]).toMatchObject([UNDISTURBED, [one.ip]]);
    cutOff(one);
    await run(15_000);
    expect(one).toMatchObject(CLOSED);
  });
});

describe("a replica that cannot reach a primary", () => {
  test.each([true, false])("closes every session (it reaches the API server: %s)", async (reaches) => {
    cutOff(one);
    one.reachesApi = reaches;
    await run(9_000);
    expect(one).toMatchObject(UNDISTURBED);
    await run(6_000);
    expect(one).toMatchObject(CLOSED);
    Object.assign(one, { isCutOff: false, frozenAt: undefined });
    await run(2_000);
    expect([one.refuses, slices.get("replicas")]).toEqual(["nobody", [one.ip, two.ip]]);
  });

  test("keeps refusing logins across a restart of its agent", async () => {
    cutOff(one);
    await run(15_000);
    one.drain = one.startAgent();
    for (let second = 0; second < 20; second += 1) {
      await run(1_000);
      expect(one.refuses).toBe("all");
    }
  });

  test("stops serving while no leader removes it from the Service", async () => {
    isPrimaryDown = true;
    await run(15_000);
    expect([one, slices.get("replicas")]).toMatchObject([CLOSED, [one.ip, two.ip]]);
    isPrimaryDown = false;
    await run(2_000);
    expect([one.refuses, one.drain.status]).toEqual(["nobody", undefined]);
  });
});

describe("a replica cluster", () => {
  const follow = (lagMs: number | undefined) =>
    (primary.site = { phase: SITE_PHASE.replica, epoch: 0, lagMs });

  test.each([
    { state: "lags", lagMs: 11_000, afterMs: 6_000 },
    { state: "has lost its source", lagMs: undefined, afterMs: 16_000 },
  ])("empties its read Services while it $state, until it is promoted", async ({ lagMs, afterMs }) => {
    setIntent({ site: {} }, { pool: "reports" });
    follow(lagMs);
    await run(afterMs);
    expect(Object.fromEntries(slices)).toEqual({ replicas: [], reports: [] });
    expect([primary, one, two]).toMatchObject([{ refuses: "nobody", evictions: ["none"] }, MOVED, MOVED]);
    expect(one.drain.status?.staleMs).toBe(0);
    primary.site = { phase: SITE_PHASE.writer, epoch: 1 };
    await run(2_000);
    expect([one.refuses, slices.get("replicas")]).toEqual(["nobody", [one.ip, two.ip]]);
  });

  test("adds its primary's lag to that of each replica", async () => {
    follow(6_000);
    one.behindMs = 6_000;
    await run(6_000);
    expect([one, two, slices.get("replicas")]).toMatchObject([MOVED, UNDISTURBED, [two.ip]]);
  });

  test("stays stale when a member that cannot reach the source becomes its primary", async () => {
    follow(60_000);
    await run(6_000);
    Object.assign(one, { mayWrite: true, site: follow(undefined) });
    await run(1_000);
    expect(one.drain.isStale).toBe(true);
  });

  test("serves no reads from new agents until its lag has been verified against the source", async () => {
    setIntent({ site: {}, maxLagMs: 3_600_000 });
    primary.site = { ...follow(500), isLagUnverified: true };
    primary.drain = primary.startAgent();
    await run(1_000);
    expect(primary.drain.isStale).toBe(true);
    follow(500);
    await run(1_000);
    expect(primary.drain.isStale).toBe(false);
  });

  test.each([{ delayMs: 3_600_000 }, { isArchiveOnly: true }])(
    "keeps serving if it lags on purpose: %j",
    async (site) => {
      setIntent({ site });
      follow(3_600_000);
      await run(20_000);
      expect([one, slices.get("replicas")]).toMatchObject([UNDISTURBED, [one.ip, two.ip]]);
    },
  );
});

describe("the samples of the primary's GTIDs", () => {
  test("omit transactions that a failover has discarded", () => {
    const before = recordPrimaryGtids({ missing: [], contactAt: 0 }, 0, gtids(9));
    expect(recordPrimaryGtids(before, 1_000, gtids(8)).missing.map(({ at }) => at)).toEqual([1_000]);
  });

  test("stay few while an applier is stopped for hours", () => {
    let staleness: Staleness = { missing: [], contactAt: 0 };
    for (let second = 1; second < 20_000; second += 5)
      staleness = recordPrimaryGtids(staleness, second * 1_000, gtids(second));
    expect(staleness.missing.length).toBeLessThan(500);
  });
});
