/**
 * Triggers member alerts through their real causes, with real mysqld, agent and archiver processes. The
 * shipped rules must stay silent during planned maintenance. Each alert is then tested without its `for`
 * duration. See also operatorAlerts.test.ts.
 */
import { execFileSync } from "node:child_process";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import type { Connection } from "mysql2/promise";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import {
  buildClusterRuleGroups,
  buildInstallationRuleGroups,
  type PrometheusRuleGroup,
} from "../../../../capabilities/monitoring/rules/groups";
import { issueCertificate } from "../../../../capabilities/core/cluster/secrets/certificates";
import { startAlertmanager, type TestAlertmanager } from "../../../kit/monitoring/alertmanager";
import { BackupMetricsHarness } from "../../../kit/monitoring/backupMetricsHarness";
import { installMonitoringPackages } from "../../../kit/monitoring/packages";
import {
  createExporterAccount,
  TestProcessGroup,
  startMetricsPod,
  type LoopbackMetricsPod,
} from "../../../kit/monitoring/processes";
import { startPrometheus, type TestPrometheus } from "../../../kit/monitoring/prometheus";
import { writeCertificates } from "../../../kit/certificates";
import { LoopbackCluster, connectAsApplication, type LoopbackInstance } from "../../../kit/process/cluster";
import { requestSwitchover } from "../../../kit/process/switchover";
import { sleep, waitUntil } from "../../../kit/waits";
import { writeDirectlyToReplica } from "../../../kit/faults/errantWrites";
import { moveToPowerLossVolume } from "../../../kit/faults/powerLossVolume";
import { createWriterTable, UniqueIdWriter } from "../../../kit/clients/loopbackWriters";
import { findReplica, startRelaxedCluster } from "../../../kit/loopback/steps";

const SLOW_MS = 240_000;
const SETUP_MS = 600_000;
const DAY_MS = 86_400_000;
const VOLUME_MB = 3_072;
/** Twice as frequent as is advisable in production. */
const SCRAPE_INTERVAL_SECONDS = 5;
const SCOPE = { namespace: "retail", cluster: "shop" };

let cluster: LoopbackCluster;
let processes: TestProcessGroup;
let pod: LoopbackMetricsPod;
let alertmanager: TestAlertmanager;
let prometheus: TestPrometheus;
let backups: BackupMetricsHarness;
/** Cleanups run in reverse order, even if setup fails partway. */
const cleanups: (() => unknown)[] = [];
/** Each alert's time to fire and to resolve, for docs/monitoring.md. */
const table: string[] = [];

/** Starts the members, their exporter and the archiver. */
async function withMembers({ ownVolumes = false } = {}): Promise<void> {
  await startAlertReceiver();
  cluster = await startRelaxedCluster({ subnet: 53, intentLimitMs: SLOW_MS });
  cleanups.push(() => cluster.close());
  await installCertificate(60);
  await cluster.waitForPrimary({ limitMs: SLOW_MS });
  if (ownVolumes) for (const each of cluster.instances) await mountVolume(each);
  await cluster.putIntent({ initialised: true });
  await createWriterTable(cluster);
  await createExporterAccount(cluster);
  pod = await startMetricsPod(processes, cluster, 29_114);
  backups = await BackupMetricsHarness.start(cluster);
  cleanups.push(() => backups.close());
  await startScraping([new URL(pod.url).host, backups.address]);
  const writer = new UniqueIdWriter(cluster, "w", 20);
  cleanups.push(() => writer.stop());
}

/** Gives the instance its own volume, because other processes also fill the machine's disk. */
async function mountVolume(instance: LoopbackInstance): Promise<void> {
  await instance.terminate();
  const volume = await moveToPowerLossVolume(instance, VOLUME_MB);
  cleanups.push(() => volume.close());
  await instance.start();
  await cluster.waitForPrimary({ limitMs: SLOW_MS });
}

async function startAlertReceiver(): Promise<void> {
  await installMonitoringPackages();
  processes = await TestProcessGroup.createTemporary("causes");
  cleanups.push(() => processes.removeDirectory());
  cleanups.push(() => processes.close());
  alertmanager = await startAlertmanager(processes, 29_203);
  cleanups.push(() => alertmanager.close());
}

async function startScraping(at: readonly string[]): Promise<void> {
  prometheus = await startPrometheus(processes, {
    port: 29_201,
    intervalSeconds: SCRAPE_INTERVAL_SECONDS,
    alertmanagerAddress: alertmanager.address,
    rules: RULES,
    scrapeConfigs: at.map((one) => ({
      job_name: one,
      honor_labels: true,
      static_configs: [{ targets: [one] }],
    })),
  });
  await waitUntil(
    "all targets to be scraped",
    async () => (await prometheus.queryInstant("up == 1")).length === at.length,
  );
}

async function runCleanups(): Promise<void> {
  for (let next = cleanups.pop(); next; next = cleanups.pop()) await next();
}
afterAll(() => {
  if (table.length > 0) console.log(["", ...table].join("\n"));
});

const RULES = [...buildClusterRuleGroups(SCOPE), ...buildInstallationRuleGroups()];

/** The rules without `for` durations, and with the one-hour failover window shortened to two minutes. */
const IMMEDIATE_RULES: readonly PrometheusRuleGroup[] = RULES.map(({ name, rules }) => ({
  name: `${name}-at-once`,
  rules: rules.map((rule) => {
    if (!("alert" in rule)) return rule;
    const isCounted = rule.alert === "PorpoiseManyFailovers";
    return { ...rule, for: "0s", expr: isCounted ? rule.expr.replace("[1h]", "[2m]") : rule.expr };
  }),
}));

/** Issues a certificate that expires in `days`. mysqld loads it within seconds. */
async function installCertificate(days: number): Promise<void> {
  const { authority, directory, hosts } = cluster;
  const pair = await issueCertificate(authority, {
    commonName: "shop",
    dnsNames: ["shop"],
    ipAddresses: Object.values(hosts),
    usages: ["server", "client"],
    notBefore: new Date(Date.now() - DAY_MS),
    notAfter: new Date(Date.now() + days * DAY_MS),
  });
  await writeCertificates(join(directory, "tls"), pair, authority.certificate);
}

const listReplicas = (primary: LoopbackInstance): LoopbackInstance[] =>
  cluster.instances.filter((each) => each !== primary);

const pickReplica = async () => findReplica(cluster, await cluster.waitForPrimary({ limitMs: SLOW_MS }));

async function switchOver(): Promise<void> {
  const primary = await cluster.waitForPrimary({ limitMs: SLOW_MS });
  const { term } = await primary.status();
  await requestSwitchover(primary);
  await cluster.waitForPrimary({ above: term, limitMs: SLOW_MS });
}

interface Cause {
  /** Injects the fault. If that is slow, returns when it took effect, in Unix milliseconds. */
  readonly inject: () => Promise<number | void>;
  /** Removes the fault, and may likewise return the time. */
  readonly revert: () => Promise<unknown>;
  readonly limitMs?: number;
}

/** Asserts that each alert fires for the cause and resolves once it is removed. */
async function expectAlerts(
  names: readonly string[],
  { inject, revert, limitMs = 120_000 }: Cause,
): Promise<void> {
  for (const name of names) await alertmanager.waitForResolved(name, limitMs);
  const from = Date.now();
  const since = (await inject()) ?? from;
  const firedAt = await Promise.all(names.map((name) => alertmanager.waitForFiring(name, limitMs)));
  const tried = Date.now();
  const ended = await revert();
  const fixedAt = typeof ended === "number" ? ended : tried;
  const resolvedAt = await Promise.all(names.map((name) => alertmanager.waitForResolved(name, limitMs)));
  const seconds = (ms = NaN): string => (ms / 1_000).toFixed(0);
  names.forEach((name, at) =>
    table.push(
      `| ${name} | ${seconds((firedAt[at] ?? NaN) - since)} | ${seconds((resolvedAt[at] ?? NaN) - fixedAt)} |`,
    ),
  );
}

describe("the shipped alert rules", () => {
  beforeAll(() => withMembers(), SETUP_MS);
  afterAll(runCleanups, SETUP_MS);

  test("do not fire during a switchover or a rolling restart", async () => {
    await sleep(60_000);
    await switchOver();
    const primary = await cluster.waitForPrimary({ limitMs: SLOW_MS });
    for (const each of [...listReplicas(primary), primary]) {
      await each.terminate();
      await each.start();
      await cluster.waitForPrimary({ limitMs: SLOW_MS });
    }
    await sleep(90_000);
    expect(await prometheus.queryInstant('max_over_time(ALERTS{alertstate="firing"}[1h])')).toEqual([]);
    expect(alertmanager.notifications).toEqual([]);
  });
});

describe("member alerts", () => {
  beforeAll(async () => {
    await withMembers({ ownVolumes: true });
    await prometheus.reloadRules(IMMEDIATE_RULES);
    await sleep(3 * SCRAPE_INTERVAL_SECONDS * 1_000);
  }, SETUP_MS);
  afterAll(runCleanups, SETUP_MS);

  test("PorpoiseLocksHoldUp fires for a long-held row lock", async () => {
    const primary = await cluster.waitForPrimary({ limitMs: SLOW_MS });
    const [lockHolder, lockWaiter] = await Promise.all(
      [1, 2].map(() => connectAsApplication(primary.host, 10_000)),
    );
    await lockHolder?.query("CREATE TABLE IF NOT EXISTS app.stock (id INT PRIMARY KEY, v INT)");
    await lockHolder?.query("REPLACE INTO app.stock VALUES (1, 1)");
    const blocked: Promise<unknown>[] = [];
    await expectAlerts(["PorpoiseLocksHoldUp"], {
      async inject() {
        await lockHolder?.beginTransaction();
        await lockHolder?.query("UPDATE app.stock SET v = 2 WHERE id = 1");
        blocked.push(
          lockWaiter?.query("UPDATE app.stock SET v = 3 WHERE id = 1").catch(() => undefined) as never,
        );
      },
      revert: async () => lockHolder?.rollback(),
    });
    await Promise.all(blocked);
    lockHolder?.destroy();
    lockWaiter?.destroy();
  });

  test("PorpoiseConnectionsNearlyUsedUp fires near the connection limit", async () => {
    const primary = await cluster.waitForPrimary({ limitMs: SLOW_MS });
    const idleConnections: Connection[] = [];
    await expectAlerts(["PorpoiseConnectionsNearlyUsedUp"], {
      async inject() {
        while (idleConnections.length < 96)
          idleConnections.push(await connectAsApplication(primary.host, 10_000));
        return Date.now();
      },
      revert: async () => idleConnections.forEach((one) => one.destroy()),
    });
  });

  test("PorpoiseCertificateEnds fires for a certificate that was not renewed", async () => {
    await expectAlerts(["PorpoiseCertificateEnds"], {
      inject: () => installCertificate(3),
      revert: () => installCertificate(60),
    });
  });

  test("PorpoiseReplicaBehind fires when a table lock blocks the applier", async () => {
    const replica = await pickReplica();
    const reader = await connectAsApplication(replica.host, 10_000);
    await expectAlerts(["PorpoiseReplicaBehind"], {
      inject: async () => void (await reader.query("LOCK TABLES app.ids READ")),
      revert: () => reader.query("UNLOCK TABLES"),
    });
    reader.destroy();
  });

  test("PorpoiseReplicationStopped fires when a conflicting table stops the applier", async () => {
    const primary = await cluster.waitForPrimary({ limitMs: SLOW_MS });
    const replica = await pickReplica();
    await expectAlerts(["PorpoiseReplicationStopped"], {
      async inject() {
        await writeDirectlyToReplica(replica, "CREATE TABLE app.in_the_way (id INT PRIMARY KEY)");
        await primary.sql("CREATE TABLE app.in_the_way (id INT PRIMARY KEY, v INT)");
        return Date.now();
      },
      revert: () => writeDirectlyToReplica(replica, "DROP TABLE app.in_the_way"),
      // The agent retries the applier once a minute, and the rule's average then needs another 90 s.
      limitMs: SLOW_MS,
    });
  });

  test("PorpoiseVolumeFullSoon and PorpoiseVolumeNearlyFull fire as a volume fills", async () => {
    const data = join((await pickReplica()).directory, "data");
    const fillTo = (part: number): void => {
      const [, size = "0", used = "0"] = /(\d+)\s+(\d+)\s*$/.exec(
        execFileSync("df", ["-B1", "--output=size,used", data], { encoding: "utf8" }),
      ) ?? ["", "0", "0"];
      const missing = Math.floor(Number(size) * part - Number(used));
      execFileSync("fallocate", ["-l", String(missing), join(data, "ballast")]);
    };
    await expectAlerts(["PorpoiseVolumeFullSoon", "PorpoiseVolumeNearlyFull"], {
      inject: async () => fillTo(0.93),
      revert: () => rm(join(data, "ballast")),
    });
  });

  test("PorpoiseDiverged fires for an errant transaction", async () => {
    const replica = await pickReplica();
    await expectAlerts(["PorpoiseDiverged"], {
      async inject() {
        await writeDirectlyToReplica(replica, "INSERT INTO app.ids VALUES ('by hand')", { isLogged: true });
        // Divergence is detected when the member next starts replication.
        process.kill(await replica.agentPid(), "SIGKILL");
      },
      async revert() {
        await replica.wipe();
        await cluster.putIntent({ initialised: true });
      },
      limitMs: SLOW_MS,
    });
    await cluster.waitForPrimary({ limitMs: SLOW_MS });
  });

  test("PorpoiseNoSpareVoter and PorpoiseMemberDown fire when a member is lost", async () => {
    const replica = await pickReplica();
    await expectAlerts(["PorpoiseNoSpareVoter", "PorpoiseMemberDown"], {
      inject: async () => replica.kill(),
      revert: async () => replica.start(),
    });
    await cluster.waitForPrimary({ limitMs: SLOW_MS });
  });

  test("PorpoiseManyFailovers fires after repeated primary changes", async () => {
    await expectAlerts(["PorpoiseManyFailovers"], {
      async inject() {
        for (let turn = 0; turn < 6; turn += 1) await switchOver();
        return Date.now();
      },
      revert: async () => undefined,
      limitMs: 180_000,
    });
  });

  test("PorpoiseNobodyWrites and PorpoiseWritesMissTheirGoal fire for a 90-second quorum loss", async () => {
    const primary = await cluster.waitForPrimary({ limitMs: SLOW_MS });
    const lost = listReplicas(primary);
    const since = Date.now();
    await expectAlerts(["PorpoiseNobodyWrites"], {
      inject: async () => void (await Promise.all(lost.map((each) => each.kill()))),
      async revert() {
        await sleep(90_000);
        const from = Date.now();
        await Promise.all(lost.map((each) => each.start()));
        return from;
      },
    });
    await cluster.waitForPrimary({ limitMs: SLOW_MS });
    const from = Date.now();
    const firedAt = await alertmanager.waitForFiring("PorpoiseWritesMissTheirGoal", 60_000);
    const resolvedAt = await alertmanager.waitForResolved("PorpoiseWritesMissTheirGoal", 420_000);
    const seconds = (ms: number): string => (ms / 1_000).toFixed(0);
    table.push(
      `| PorpoiseWritesMissTheirGoal | ${seconds(firedAt - since)} | ${seconds(resolvedAt - from)} |`,
    );
  });

  test("PorpoiseArchiveGap fires when unarchived logs are purged and resolves after a backup", async () => {
    await backups.backUpAndStartArchive();
    await expectAlerts(["PorpoiseArchiveGap"], {
      async inject() {
        await backups.stopArchive();
        const primary = await cluster.waitForPrimary({ limitMs: SLOW_MS });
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
      revert: () => backups.backUp(),
      limitMs: SLOW_MS,
    });
  });

  test("PorpoiseNoMetrics fires when the exporter is frozen", () =>
    expectAlerts(["PorpoiseNoMetrics"], {
      inject: async () => void pod.sidecar.kill("SIGSTOP"),
      revert: async () => void pod.sidecar.kill("SIGCONT"),
    }));
});
