/**
 * Triggers member alerts through their real causes, with real mysqld, agent and archiver processes. The
 * shipped rules must stay silent during planned maintenance. Each alert is then tested without its `for`
 * duration. See also operatorAlerts.test.ts.
 */
import { execFileSync } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Connection } from "mysql2/promise";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import {
  clusterGroups,
  installationGroups,
  type RuleGroup,
} from "../../../capabilities/monitoring/rules/groups";
import { issue } from "../../../capabilities/cluster/certificates";
import { startAlertmanager, type Pager } from "../../../testkit/monitoring/alertmanager";
import { BackedUp } from "../../../testkit/monitoring/backedUp";
import { installMonitoring } from "../../../testkit/monitoring/packages";
import { letExporterIn, Started, startMetrics, type Pod } from "../../../testkit/monitoring/processes";
import { startPrometheus, type Prometheus } from "../../../testkit/monitoring/prometheus";
import { writeCertificates } from "../../../testkit/certificates";
import { Cluster, connectApp, type Instance } from "../../../testkit/process/cluster";
import { PATIENT } from "../../../testkit/process/options";
import { sleep, waitUntil } from "../../../testkit/waits";
import { behindItsBack } from "../behindItsBack";
import { Volume } from "../volume";
import { prepareTable, Writer } from "../writers";

const SLOW_MS = 240_000;
const SETUP_MS = 600_000;
const DAY_MS = 86_400_000;
const VOLUME_MB = 3_072;
/** Twice as frequent as is advisable in production. */
const LOOKS_S = 5;
const SCOPE = { namespace: "retail", cluster: "shop" };

let cluster: Cluster;
let started: Started;
let pod: Pod;
let pager: Pager;
let prometheus: Prometheus;
let backups: BackedUp;
/** Cleanups run in reverse order, even if setup fails partway. */
const ends: (() => unknown)[] = [];
/** Each alert's time to fire and to resolve, for docs/monitoring.md. */
const table: string[] = [];

/** Starts the members, their exporter and the archiver. */
async function withMembers({ ownVolumes = false } = {}): Promise<void> {
  await begin();
  cluster = await Cluster.start({ net: 53, template: true, ...PATIENT, intentLimitMs: SLOW_MS });
  ends.push(() => cluster.close());
  await certificateFor(60);
  await cluster.settled({ limitMs: SLOW_MS });
  if (ownVolumes) for (const each of cluster.instances) await giveVolume(each);
  await cluster.putIntent({ initialised: true });
  await prepareTable(cluster);
  await letExporterIn(cluster);
  pod = await startMetrics(started, cluster, 29_114);
  backups = await BackedUp.start(cluster);
  ends.push(() => backups.close());
  await look([new URL(pod.url).host, backups.address]);
  const writer = new Writer(cluster, "w", 20);
  ends.push(() => writer.stop());
}

/** Gives the instance its own volume, because other processes also fill the machine's disk. */
async function giveVolume(instance: Instance): Promise<void> {
  await instance.terminate();
  const volume = new Volume(instance, VOLUME_MB);
  ends.push(() => volume.close());
  await instance.start();
  await cluster.settled({ limitMs: SLOW_MS });
}

async function begin(): Promise<void> {
  await installMonitoring();
  started = new Started(await mkdtemp(join(tmpdir(), "porpoise-causes-")));
  ends.push(() => rm(started.directory, { recursive: true }));
  ends.push(() => started.close());
  pager = await startAlertmanager(started, 29_203);
  ends.push(() => pager.close());
}

async function look(at: readonly string[]): Promise<void> {
  prometheus = await startPrometheus(started, {
    port: 29_201,
    intervalSeconds: LOOKS_S,
    wakes: pager.address,
    rules: RULES,
    scrapes: at.map((one) => ({
      job_name: one,
      honor_labels: true,
      static_configs: [{ targets: [one] }],
    })),
  });
  await waitUntil(
    "all targets to be scraped",
    async () => (await prometheus.ask("up == 1")).length === at.length,
  );
}

async function end(): Promise<void> {
  for (let next = ends.pop(); next; next = ends.pop()) await next();
}
afterAll(() => {
  if (table.length > 0) console.log(["", ...table].join("\n"));
});

const RULES = [...clusterGroups(SCOPE), ...installationGroups()];

/** The rules without `for` durations, and with the one-hour failover window shortened to two minutes. */
const AT_ONCE: readonly RuleGroup[] = RULES.map(({ name, rules }) => ({
  name: `${name}-at-once`,
  rules: rules.map((rule) => {
    if (!("alert" in rule)) return rule;
    const isCounted = rule.alert === "PorpoiseManyFailovers";
    return { ...rule, for: "0s", expr: isCounted ? rule.expr.replace("[1h]", "[2m]") : rule.expr };
  }),
}));

/** Issues a certificate that expires in `days`. mysqld loads it within seconds. */
async function certificateFor(days: number): Promise<void> {
  const { authority, directory, hosts } = cluster;
  const pair = await issue(authority, {
    commonName: "shop",
    dnsNames: ["shop"],
    ipAddresses: Object.values(hosts),
    usages: ["server", "client"],
    notBefore: new Date(Date.now() - DAY_MS),
    notAfter: new Date(Date.now() + days * DAY_MS),
  });
  await writeCertificates(join(directory, "tls"), pair, authority.certificate);
}

const replicasOf = (primary: Instance): Instance[] => cluster.instances.filter((each) => each !== primary);

async function aReplica(): Promise<Instance> {
  const [replica] = replicasOf(await cluster.settled({ limitMs: SLOW_MS }));
  if (!replica) throw new Error("no replica");
  return replica;
}

async function handOver(): Promise<void> {
  const primary = await cluster.settled({ limitMs: SLOW_MS });
  const { term } = await primary.status();
  await waitUntil("the switchover", async () => {
    const { status } = await primary.ask("POST", "/v1/transfer", { reason: "a test" });
    return status === 200;
  });
  await cluster.settled({ above: term, limitMs: SLOW_MS });
}

interface Cause {
  /** Injects the fault. If that is slow, returns when it took effect, in Unix milliseconds. */
  readonly begins: () => Promise<number | void>;
  /** Removes the fault, and may likewise return the time. */
  readonly ends: () => Promise<unknown>;
  readonly limitMs?: number;
}

/** Asserts that each alert fires for the cause and resolves once it is removed. */
async function play(names: readonly string[], { begins, ends, limitMs = 120_000 }: Cause): Promise<void> {
  for (const name of names) await pager.calms(name, limitMs);
  const from = Date.now();
  const since = (await begins()) ?? from;
  const woken = await Promise.all(names.map((name) => pager.wakes(name, limitMs)));
  const tried = Date.now();
  const ended = await ends();
  const mended = typeof ended === "number" ? ended : tried;
  const calm = await Promise.all(names.map((name) => pager.calms(name, limitMs)));
  const seconds = (ms = NaN): string => (ms / 1_000).toFixed(0);
  names.forEach((name, at) =>
    table.push(
      `| ${name} | ${seconds((woken[at] ?? NaN) - since)} | ${seconds((calm[at] ?? NaN) - mended)} |`,
    ),
  );
}

describe("the shipped alert rules", () => {
  beforeAll(() => withMembers(), SETUP_MS);
  afterAll(end, SETUP_MS);

  test("do not fire during a switchover or a rolling restart", async () => {
    await sleep(60_000);
    await handOver();
    const primary = await cluster.settled({ limitMs: SLOW_MS });
    for (const each of [...replicasOf(primary), primary]) {
      await each.terminate();
      await each.start();
      await cluster.settled({ limitMs: SLOW_MS });
    }
    await sleep(90_000);
    expect(await prometheus.ask('max_over_time(ALERTS{alertstate="firing"}[1h])')).toEqual([]);
    expect(pager.calls).toEqual([]);
  });
});

describe("member alerts", () => {
  beforeAll(async () => {
    await withMembers({ ownVolumes: true });
    await prometheus.follow(AT_ONCE);
    await sleep(3 * LOOKS_S * 1_000);
  }, SETUP_MS);
  afterAll(end, SETUP_MS);

  test("PorpoiseLocksHoldUp fires for a long-held row lock", async () => {
    const primary = await cluster.settled({ limitMs: SLOW_MS });
    const [keeps, waits] = await Promise.all([1, 2].map(() => connectApp(primary.host, 10_000)));
    await keeps?.query("CREATE TABLE IF NOT EXISTS app.stock (id INT PRIMARY KEY, v INT)");
    await keeps?.query("REPLACE INTO app.stock VALUES (1, 1)");
    const blocked: Promise<unknown>[] = [];
    await play(["PorpoiseLocksHoldUp"], {
      async begins() {
        await keeps?.beginTransaction();
        await keeps?.query("UPDATE app.stock SET v = 2 WHERE id = 1");
        blocked.push(waits?.query("UPDATE app.stock SET v = 3 WHERE id = 1").catch(() => undefined) as never);
      },
      ends: async () => keeps?.rollback(),
    });
    await Promise.all(blocked);
    keeps?.destroy();
    waits?.destroy();
  });

  test("PorpoiseConnectionsNearlyUsedUp fires near the connection limit", async () => {
    const primary = await cluster.settled({ limitMs: SLOW_MS });
    const crowd: Connection[] = [];
    await play(["PorpoiseConnectionsNearlyUsedUp"], {
      async begins() {
        while (crowd.length < 96) crowd.push(await connectApp(primary.host, 10_000));
        return Date.now();
      },
      ends: async () => crowd.forEach((one) => one.destroy()),
    });
  });

  test("PorpoiseCertificateEnds fires for a certificate that was not renewed", async () => {
    await play(["PorpoiseCertificateEnds"], {
      begins: () => certificateFor(3),
      ends: () => certificateFor(60),
    });
  });

  test("PorpoiseReplicaBehind fires when a table lock blocks the applier", async () => {
    const replica = await aReplica();
    const reader = await connectApp(replica.host, 10_000);
    await play(["PorpoiseReplicaBehind"], {
      begins: async () => void (await reader.query("LOCK TABLES app.ids READ")),
      ends: () => reader.query("UNLOCK TABLES"),
    });
    reader.destroy();
  });

  test("PorpoiseReplicationStopped fires when a conflicting table stops the applier", async () => {
    const primary = await cluster.settled({ limitMs: SLOW_MS });
    const replica = await aReplica();
    await play(["PorpoiseReplicationStopped"], {
      async begins() {
        await behindItsBack(replica, "CREATE TABLE app.in_the_way (id INT PRIMARY KEY)");
        await primary.sql("CREATE TABLE app.in_the_way (id INT PRIMARY KEY, v INT)");
        return Date.now();
      },
      ends: () => behindItsBack(replica, "DROP TABLE app.in_the_way"),
    });
  });

  test("PorpoiseVolumeFullSoon and PorpoiseVolumeNearlyFull fire as a volume fills", async () => {
    const data = join((await aReplica()).directory, "data");
    const fillTo = (part: number): void => {
      const [, size = "0", used = "0"] = /(\d+)\s+(\d+)\s*$/.exec(
        execFileSync("df", ["-B1", "--output=size,used", data], { encoding: "utf8" }),
      ) ?? ["", "0", "0"];
      const missing = Math.floor(Number(size) * part - Number(used));
      execFileSync("fallocate", ["-l", String(missing), join(data, "ballast")]);
    };
    await play(["PorpoiseVolumeFullSoon", "PorpoiseVolumeNearlyFull"], {
      begins: async () => fillTo(0.93),
      ends: () => rm(join(data, "ballast")),
    });
  });

  test("PorpoiseDiverged fires for an errant transaction", async () => {
    const replica = await aReplica();
    await play(["PorpoiseDiverged"], {
      async begins() {
        await behindItsBack(replica, "INSERT INTO app.ids VALUES ('by hand')", { isLogged: true });
        // Divergence is detected when the member next starts replication.
        process.kill(await replica.agentPid(), "SIGKILL");
      },
      async ends() {
        await replica.wipe();
        await cluster.putIntent({ initialised: true });
      },
      limitMs: SLOW_MS,
    });
    await cluster.settled({ limitMs: SLOW_MS });
  });

  test("PorpoiseNoSpareVoter and PorpoiseMemberDown fire when a member is lost", async () => {
    const replica = await aReplica();
    await play(["PorpoiseNoSpareVoter", "PorpoiseMemberDown"], {
      begins: async () => replica.end(),
      ends: async () => replica.start(),
    });
    await cluster.settled({ limitMs: SLOW_MS });
  });

  test("PorpoiseManyFailovers fires after repeated primary changes", async () => {
    await play(["PorpoiseManyFailovers"], {
      async begins() {
        for (let turn = 0; turn < 6; turn += 1) await handOver();
        return Date.now();
      },
      ends: async () => undefined,
      limitMs: 180_000,
    });
  });

  test("PorpoiseNobodyWrites and PorpoiseWritesMissTheirGoal fire for a 90-second quorum loss", async () => {
    const primary = await cluster.settled({ limitMs: SLOW_MS });
    const lost = replicasOf(primary);
    const since = Date.now();
    await play(["PorpoiseNobodyWrites"], {
      begins: async () => void (await Promise.all(lost.map((each) => each.end()))),
      async ends() {
        await sleep(90_000);
        const from = Date.now();
        await Promise.all(lost.map((each) => each.start()));
        return from;
      },
    });
    await cluster.settled({ limitMs: SLOW_MS });
    const from = Date.now();
    const woken = await pager.wakes("PorpoiseWritesMissTheirGoal", 60_000);
    const calm = await pager.calms("PorpoiseWritesMissTheirGoal", 420_000);
    const seconds = (ms: number): string => (ms / 1_000).toFixed(0);
    table.push(`| PorpoiseWritesMissTheirGoal | ${seconds(woken - since)} | ${seconds(calm - from)} |`);
  });

  test("PorpoiseArchiveGap fires when unarchived logs are purged and resolves after a backup", async () => {
    await backups.begin();
    await play(["PorpoiseArchiveGap"], {
      async begins() {
        await backups.stopArchive();
        const primary = await cluster.settled({ limitMs: SLOW_MS });
        await sleep(1_000);
        for (const each of cluster.instances) {
          await each.sql("FLUSH BINARY LOGS");
          const logs = await each.sql("SHOW BINARY LOGS");
          await each.sql(`PURGE BINARY LOGS TO '${String(logs.at(-1)?.["Log_name"])}'`);
        }
        await primary.sql("REPLACE INTO app.stock VALUES (3, 3)").catch(() => undefined);
        backups.startArchive();
        return Date.now();
      },
      ends: () => backups.backUp(),
      limitMs: SLOW_MS,
    });
  });

  test("PorpoiseNoMetrics fires when the exporter is frozen", () =>
    play(["PorpoiseNoMetrics"], {
      begins: async () => void pod.program.kill("SIGSTOP"),
      ends: async () => void pod.program.kill("SIGCONT"),
    }));
});
