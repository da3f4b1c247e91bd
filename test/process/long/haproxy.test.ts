/**
 * spec.proxy.type haproxy on real members: HAProxy as Debian has it, and our program beside it. Writers that
 * come through the proxy are compared with writers that know the primary's address, in the same incidents.
 */
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createConnection } from "mysql2/promise";
import { afterAll, beforeAll, expect, test } from "vitest";
import { PROXY_PORTS } from "../../../api/wire/proxy";
import { bundle } from "../../../images/bundle";
import { Started } from "../../../testkit/monitoring/processes";
import { ACCOUNTS, PORTS, type Cluster, type Instance } from "../../../testkit/process/cluster";
import { HAPROXY } from "../../../testkit/proxy/packages";
import { ready, startProxy, type ProxyPod } from "../../../testkit/proxy/processes";
import { waitUntil } from "../../../testkit/waits";
import { connected, whoAnswers as memberBehind } from "../answering";
import { doorsOf } from "../crowd";
import { Knocking, type Door } from "../knocking";
import { CLUSTER, crowdFailsOver, nextPrimary, opened, SLOW_MS, startCluster } from "../proxied";

const ROUNDS = Number(process.env["ROUNDS"] ?? 5);

let cluster: Cluster;
let primary: Instance;
let started: Started;
let pod: ProxyPod;

const through = (port: number): Door => ({ host: pod.host, port });
const { username: user, password, database } = ACCOUNTS.app;

const whoAnswers = (port: number): Promise<string> => memberBehind(cluster, through(port));

beforeAll(async () => {
  await HAPROXY.install();
  await bundle();
  started = new Started(await mkdtemp(join(tmpdir(), "porpoise-haproxy-")));
}, SLOW_MS);
afterAll(async () => {
  await started.close();
  await cluster?.close();
  if (process.env["KEEP"] === undefined) await rm(started.directory, { recursive: true });
});

test(
  "it starts before MySQL, and leads to the first primary by itself",
  async () => {
    const hosts = Array.from({ length: 3 }, (_, at) => `127.0.61.${at + 1}`);
    const intent = { clusterId: CLUSTER } as Cluster["intent"];
    pod = await startProxy(started, { hosts: {}, intent }, { host: "127.0.61.100", hosts });
    await ready(pod);
    cluster = await startCluster(61);
    primary = await opened(cluster);
    expect(await whoAnswers(PROXY_PORTS.write)).toBe(primary.name);
  },
  2 * SLOW_MS,
);

test("reads go to replicas, each connection to another", async () => {
  await waitUntil("both are read", async () => {
    const names = new Set([await whoAnswers(PROXY_PORTS.read), await whoAnswers(PROXY_PORTS.read)]);
    return names.size === 2 && !names.has(primary.name);
  });
});

test("a connection that begins with the PROXY protocol is taken at its port", async () => {
  const connection = await createConnection({
    ...{ user, password, database },
    stream: await Knocking.announced(through(PROXY_PORTS.announced)),
  });
  expect(await connection.query("SELECT 1 AS one").then(([rows]) => rows)).toEqual([{ one: 1 }]);
  connection.destroy();
});

test("either program begins anew, and nobody is sent elsewhere meanwhile", async () => {
  const connection = await connected(through(PROXY_PORTS.write));
  pod.guide.kill("SIGKILL");
  expect(await whoAnswers(PROXY_PORTS.write)).toBe(primary.name);
  pod.startGuide();
  await ready(pod);
  expect(await connection.query("SELECT 1 AS one").then(([rows]) => rows)).toEqual([{ one: 1 }]);
  connection.destroy();
  pod.haproxy.kill("SIGKILL");
  await waitUntil("HAProxy is gone", async () => !(await pod.isReady()));
  pod.startHaproxy();
  await waitUntil("it leads to the primary again", async () => {
    const name = await whoAnswers(PROXY_PORTS.write).catch(() => undefined);
    return name === primary.name;
  });
});

/** The gap of both, side by side, in the same incident. */
async function incidents(what: string, cause: () => Promise<void>): Promise<void> {
  const gaps: { direct: number; proxy: number }[] = [];
  for (let round = 0; round < ROUNDS; round += 1) {
    primary = await cluster.settled({ limitMs: SLOW_MS });
    const { term } = await primary.status();
    const direct = new Knocking(async () => ({
      host: (await cluster.endpoint())?.ip ?? primary.host,
      port: PORTS.mysql,
    }));
    const proxied = new Knocking(async () => through(PROXY_PORTS.write));
    await Promise.all([direct.begun(), proxied.begun()]);
    await cause();
    await nextPrimary(cluster, term);
    await Promise.all([direct.written(20), proxied.written(20)]);
    const [one, other] = await Promise.all([direct.stop(), proxied.stop()]);
    gaps.push({ direct: one.gapMs, proxy: other.gapMs });
    console.log(what, { direct: one, proxy: other });
    expect(other.misled).toBe(0);
  }
  const median = (of: "direct" | "proxy"): number =>
    gaps.map((gap) => gap[of]).sort((a, b) => a - b)[Math.floor(gaps.length / 2)] ?? 0;
  console.log(`${what}: write gap in ms, median of ${ROUNDS}`, {
    direct: median("direct"),
    proxy: median("proxy"),
  });
}

test(
  "SIGKILL of the primary's mysqld",
  () => incidents("SIGKILL", async () => void process.kill(await primary.mysqldPid(), "SIGKILL")),
  2 * SLOW_MS,
);

test(
  "a switchover",
  () =>
    incidents("switchover", async () => {
      const answer = await primary.ask("POST", "/v1/transfer", { reason: "a test" });
      expect(answer.status).toBe(200);
    }),
  2 * SLOW_MS,
);

test(
  "337 connections at every port: none is on a wrong member after a failover",
  () => crowdFailsOver(cluster, pod.host, doorsOf("haproxy")),
  2 * SLOW_MS,
);

test("its end: clients are let go one after the other, not all at once", async () => {
  const all = await Promise.all(Array.from({ length: 20 }, () => connected(through(PROXY_PORTS.write))));
  const gone: number[] = [];
  for (const connection of all) connection.on("error", () => gone.push(performance.now()));
  const ended = new Promise((resolve) => pod.guide.once("exit", resolve));
  const answered = fetch(`http://${pod.host}:${PROXY_PORTS.guide}/ended`).then(({ status }) => status);
  pod.guide.kill("SIGTERM");
  expect(await answered).toBe(200);
  await ended;
  await waitUntil("all are gone", async () => gone.length === all.length);
  expect(Math.max(...gone) - Math.min(...gone)).toBeGreaterThan(3_000);
  const log = await readFile(join(started.directory, `haproxy-${pod.host}.log`), "utf8");
  // On a busy machine both replicas can be late for a moment.
  expect(log.replaceAll(/.*backend 'read' has no server available.*/g, "")).not.toMatch(/\[ALERT\]/);
}, 60_000);
