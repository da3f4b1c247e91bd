import { EventEmitter } from "node:events";
import { get } from "node:http";
import type { AddressInfo } from "node:net";
import { afterEach, describe, expect, test } from "vitest";
import type { ResyncOutcome } from "../queue/resyncTracker";
import {
  listAdmissionProblems,
  checkControllerLiveness,
  checkControllerReadiness,
  checkPeprStoreLoaded,
  type AdmissionHealthState,
} from "./health";
import { HealthServer } from "./healthServer";
import { createWebhookCertificate } from "./renewal";
import { WatchHealthTracker } from "../../../lib/kube/watchHealth";

const watch = (ageS: number, refused = false) => ({
  watch: "/api/v1/pods",
  ageMs: ageS * 1_000,
  missed: 0,
  refused,
});

/** Takes the ages of `ResyncHealth` in seconds. */
const sweeps = (doneS: number, blamelessS: number, endedS: number) => ({
  doneAgeMs: doneS * 1_000,
  blamelessAgeMs: blamelessS * 1_000,
  endedAgeMs: endedS * 1_000,
});

describe("the controller", () => {
  const dead = "watch /api/v1/pods has been inactive for 181 s, although the API server is available";
  const cases: readonly (readonly [string, object, object, readonly string[]])[] = [
    ["passes when healthy", watch(30), sweeps(10, 10, 10), []],
    ["passes when a watch is idle between relists", watch(120), sweeps(10, 10, 10), []],
    ["fails when a watch is dead", watch(181), sweeps(10, 10, 10), [dead]],
    [
      "passes when a watch is forbidden, because a restart would not help",
      watch(9_000, true),
      sweeps(10, 10, 10),
      [],
    ],
    ["ignores an inactive watch during an API server outage", watch(200), sweeps(100, 10, 10), []],
    ["passes during an hour-long API server outage", watch(3_600), sweeps(3_600, 10, 10), []],
    [
      "fails when resyncs fail although the API server is available",
      watch(400),
      sweeps(301, 301, 10),
      ["no resync has succeeded for 301 s, although the API server is available"],
    ],
    ["fails when resyncs hang", watch(400), sweeps(301, 301, 301), ["no resync has finished for 301 s"]],
  ];
  test.each(cases)("liveness probe %s", (_case, last, facts, troubles) => {
    const watches = [watch(1), last as ReturnType<typeof watch>];
    expect(checkControllerLiveness({ watches, sweeps: facts as ReturnType<typeof sweeps> })).toEqual(
      troubles,
    );
  });

  const ready: readonly (readonly [string, boolean, ResyncOutcome | undefined, RegExp | undefined])[] = [
    ["fails before the first resync", false, undefined, /no resync has succeeded yet/],
    ["fails when starting during an API server outage", false, "away", /no resync has succeeded yet/],
    ["passes after a resync", true, "done", undefined],
    ["passes during a later API server outage", true, "away", undefined],
    ["fails without permissions", true, "refused", /403/],
  ];
  test.each(ready)("readiness probe %s", (_case, hasSwept, last, trouble) => {
    const [found, ...more] = checkControllerReadiness(hasSwept, { ...(last && { last }) });
    expect(more).toEqual([]);
    if (trouble === undefined) expect(found).toBeUndefined();
    else expect(found).toMatch(trouble);
  });
});

test("fails the liveness probe if Pepr has not read its store within a minute", () => {
  expect(checkPeprStoreLoaded({ status: 404, servedMs: 59_000 })).toEqual([]);
  expect(checkPeprStoreLoaded({ status: 404, servedMs: 61_000 })).toEqual([
    "Pepr has not read its store for 61 s",
  ]);
  expect(checkPeprStoreLoaded({ status: 200, servedMs: 61_000 })).toEqual([]);
  expect(checkPeprStoreLoaded({ servedMs: 61_000 })).toEqual([]);
});

test("reports each reason why admission is not ready", async () => {
  const { leaf } = await createWebhookCertificate(new Date());
  const well: AdmissionHealthState = {
    status: 200,
    certificate: leaf.certificate,
    draining: false,
    now: new Date(),
  };
  const troubles = (change: Partial<AdmissionHealthState>) => listAdmissionProblems({ ...well, ...change });
  expect(troubles({})).toEqual([]);
  expect(troubles({ status: undefined })).toEqual(["the webhook port is not responding"]);
  expect(troubles({ status: 404 })).toEqual(["the webhook port responded with HTTP 404"]);
  expect(troubles({ draining: true })).toEqual(["shutting down"]);
  expect(troubles({ certificate: "" })).toEqual(["the webhook certificate cannot be parsed"]);
  expect(troubles({ now: new Date(Date.now() + 91 * 86_400_000) })[0]).toContain(
    "the webhook certificate expired",
  );
});

test("tracks each watch's last activity and missed events", () => {
  let nowMs = 0;
  const board = new WatchHealthTracker(() => nowMs);
  const [pods, more] = [new EventEmitter(), new EventEmitter()];
  board.trackFluentWatcher(pods);
  board.trackFluentWatcher(more);
  const own = board.register("own");
  [pods, more].forEach((events) => events.emit("connect", "/api/v1/pods"));
  const store = new EventEmitter();
  board.trackFluentWatcher(store);
  store.emit("list", { kind: "PeprStoreList" }); // Not tracked, because it idles for ten minutes at a time.
  pods.emit("list", { kind: "PodList" });
  pods.emit("cache_miss"); // Misses in the initial list do not count.
  nowMs = 60_000;
  pods.emit("list", { kind: "PodList" });
  pods.emit("cache_miss");
  nowMs = 90_000;
  more.emit("data");
  own.missed();
  own.alive();
  const refused = false;
  expect(board.ages()).toEqual([
    { watch: "/api/v1/pods", ageMs: 30_000, missed: 1, refused },
    { watch: "/api/v1/pods#2", ageMs: 0, missed: 0, refused },
    { watch: "own", ageMs: 0, missed: 1, refused },
  ]);
});

test("marks a watch as forbidden until it is active again", () => {
  const board = new WatchHealthTracker(() => 0);
  const pods = new EventEmitter();
  board.trackFluentWatcher(pods);
  const own = board.register("own");
  const refused = () => board.ages().map((age) => age.refused);
  pods.emit("list_error", new Error("list failed: 500 Internal Server Error []"));
  pods.emit("watch_error", new Error('watch failed: 404 Not Found [["x","403"]]'));
  expect(refused()).toEqual([false, false]);
  pods.emit("list_error", new Error("list failed: 403 Forbidden []"));
  own.refused();
  expect(refused()).toEqual([true, true]);
  pods.emit("data");
  own.alive();
  expect(refused()).toEqual([false, false]);
  pods.emit("watch_error", new Error("watch failed: 403 Forbidden []"));
  expect(refused()).toEqual([true, false]);
});

describe("the health server", () => {
  let close = (): void => undefined;
  afterEach(() => close());

  async function up(monitor: HealthServer): Promise<(path: string) => Promise<string>> {
    const server = monitor.listen(0, () => undefined);
    close = () => void server.close();
    await new Promise((listening) => server.on("listening", listening));
    const { port } = server.address() as AddressInfo;
    return (path) =>
      new Promise((resolve, reject) => {
        get({ host: "127.0.0.1", port, path, agent: false }, (response) => {
          let body = "";
          response.on("data", (chunk: Buffer) => (body += chunk.toString()));
          response.on("end", () => resolve(`${response.statusCode} ${body.trim()}`));
        }).on("error", reject);
      });
  }

  test("reports liveness and readiness failures separately", async () => {
    const monitor = new HealthServer();
    let dead: readonly string[] = [];
    monitor.addLivenessCheck(() => dead);
    monitor.addReadinessCheck(async () => ["not yet", "really"]);
    const ask = await up(monitor);
    expect(await ask("/healthz")).toBe("200 ok");
    expect(await ask("/readyz?verbose")).toBe("503 not yet\nreally");
    dead = ["deaf"];
    expect(await ask("/healthz")).toBe("503 deaf");
    expect(await ask("/")).toMatch(/^404/);
    expect(await ask("/metrics")).toContain("process_cpu_seconds_total");
  });

  test("responds with 500 when a check throws", async () => {
    const monitor = new HealthServer();
    monitor.addLivenessCheck(() => {
      throw new Error("broken");
    });
    const ask = await up(monitor);
    expect(await ask("/healthz")).toBe("500 broken");
  });
});
