import { existsSync } from "node:fs";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { silentLog } from "../../runtime/log";
import { sleep } from "../../runtime/sleep";
import { PrimaryServiceWatcher } from "./primaryService";

const [OWN, OTHER] = ["10.0.0.1", "10.0.0.2"];
const OWN_SECOND = "fd00::1";

let markerFile: string;
let stop: () => void;
beforeEach(async () => {
  markerFile = join(await mkdtemp(join(tmpdir(), "porpoise-primary-service-")), "marker");
  vi.useFakeTimers({ now: 0 });
});
afterEach(async () => {
  stop();
  vi.useRealTimers();
  await rm(join(markerFile, ".."), { recursive: true, force: true, maxRetries: 3 });
});

interface Conditions {
  slices: Record<string, string[]>;
  api: "up" | "down" | "hangs";
  readMs: number;
  peersReachApi: boolean;
  isLeader: boolean;
  bothFamilies?: true;
}

async function startWatcher(first: Partial<Conditions> = {}) {
  const defaults = { slices: { primary: [OTHER] }, readMs: 1, peersReachApi: false, isLeader: false };
  const conditions: Conditions = { ...defaults, api: "up", ...first };
  const counts = { reads: 0 };
  const read = async (service: string) => {
    counts.reads += 1;
    const ips = conditions.slices[service];
    await sleep(conditions.api === "hangs" ? 8_000 : conditions.readMs);
    if (conditions.api !== "up") throw new Error("the API server is unreachable");
    return ips && { term: 1, version: "1", ips };
  };
  const watcher = await PrimaryServiceWatcher.open({
    self: { instance: "shop-0", pod: "shop-0-0", ip: OWN },
    target: {
      slices: { read, write: () => Promise.resolve("conflict") },
      secondAddress: () => Promise.resolve(OWN_SECOND),
    },
    intent: () => ({
      members: ["shop-0", "shop-1"].map((name) => ({ name, role: "voter" as const })),
      bothFamilies: conditions.bothFamilies,
    }),
    readViaPeer: () =>
      conditions.peersReachApi
        ? Promise.resolve(conditions.slices["primary"] ?? [])
        : Promise.reject(new Error("HTTP 404")),
    markerFile,
    now: () => Date.now(),
    log: silentLog,
  });
  stop = watcher.start(() => conditions.isLeader);
  const routesAfter = async (ms: number): Promise<string> => {
    await vi.advanceTimersByTimeAsync(ms);
    return watcher.state().routes;
  };
  return { watcher, conditions, counts, routesAfter };
}

test.each<[string, Partial<Conditions>, number]>([
  ["the Service routes to another pod", {}, 1],
  ["the slice does not exist", { slices: {} }, 1],
  ["the API server refuses connections", { api: "down" }, 1],
  ["the API server does not respond", { api: "hangs" }, 2_000],
])("a new agent expects no writers if %s", async (_what, conditions, ms) => {
  const { watcher } = await startWatcher(conditions);
  expect(watcher.state()).toEqual({ routes: "unknown" });
  await vi.advanceTimersByTimeAsync(ms);
  expect(watcher.state()).toEqual({ routes: "elsewhere", since: -Infinity });
});

test("neither an ordinary replica nor the leader polls the API server", async () => {
  const { watcher, conditions, counts, routesAfter } = await startWatcher();
  await routesAfter(60_000);
  conditions.isLeader = true;
  await watcher.trackWrite(Promise.resolve());
  await routesAfter(60_000);
  expect(counts.reads).toBe(1);
});

test("a new agent finds its address in the Service, and notices when it is removed", async () => {
  const { watcher, conditions, routesAfter } = await startWatcher({ slices: { primary: [OWN] } });
  expect(await routesAfter(90_000)).toBe("here");
  conditions.slices = { primary: [OTHER] };
  await routesAfter(1_300);
  expect(watcher.state()).toEqual({ routes: "elsewhere", since: expect.closeTo(90_650, -3.2) });
});

test("a new agent finds its address once the API server is reachable again", async () => {
  const { conditions, routesAfter } = await startWatcher({ slices: { primary: [OWN] }, api: "down" });
  expect(await routesAfter(20_000)).toBe("elsewhere");
  conditions.api = "up";
  expect(await routesAfter(5_500)).toBe("here");
});

test.each(["down", "hangs"] as const)(
  "a member that has published itself expects writers while the API server %s, until a peer reads the slice",
  async (api) => {
    const { watcher, conditions, routesAfter } = await startWatcher({ api });
    await watcher.trackWrite(Promise.resolve());
    expect(await routesAfter(600_000)).toBe("here");
    conditions.peersReachApi = true;
    expect(await routesAfter(10_000)).toBe("elsewhere");
  },
);

test("a read that overlaps the member's own write does not count", async () => {
  const { watcher, conditions, routesAfter } = await startWatcher({ readMs: 400 });
  void watcher.trackWrite(sleep(100));
  conditions.slices = { primary: [OWN] };
  expect(await routesAfter(450)).toBe("here");
});

test("a member expects writers for as long as its write is pending", async () => {
  const { watcher, routesAfter } = await startWatcher();
  void watcher.trackWrite(sleep(8_000));
  expect(await routesAfter(8_500)).toBe("here");
  expect(await routesAfter(1_000)).toBe("elsewhere");
});

test("a dual-stack member expects writers until both slices have changed", async () => {
  const slices = { primary: [OTHER], "primary.second": [OWN_SECOND] };
  const { conditions, routesAfter } = await startWatcher({ slices, bothFamilies: true });
  expect(await routesAfter(3_000)).toBe("here");
  conditions.slices = { ...slices, "primary.second": ["fd00::2"] };
  expect(await routesAfter(500)).toBe("elsewhere");
});

test.each([
  ["expects writers if its pod was in the Service", OWN, "here"],
  ["ignores a marker for another address", OTHER, "elsewhere"],
])("a restarted agent that cannot reach the API server %s", async (_what, marked, routes) => {
  await writeFile(markerFile, marked);
  const { routesAfter } = await startWatcher({ api: "down" });
  expect(await routesAfter(60_000)).toBe(routes);
});

test("the marker exists from the member's publication until writers no longer arrive", async () => {
  const { watcher, routesAfter } = await startWatcher();
  await watcher.trackWrite(Promise.resolve());
  watcher.clearMarker();
  expect(await routesAfter(2_000)).toBe("elsewhere");
  await vi.waitUntil(() => existsSync(markerFile), 10_000);
  watcher.clearMarker();
  await vi.waitUntil(() => !existsSync(markerFile), 10_000);
});
