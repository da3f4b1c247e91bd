/** A loopback cluster that runs one build's programs, with writers that try each member in turn. */
import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { CHECKOUT_ROOT } from "../../../scripts/lib/directories";
import { formatWriterRowKey, WRITE_LOAD_TABLE, type InstanceDataSnapshot } from "../../kit/clients/member";
import { findLongestWriteGap } from "../../kit/clients/outage";
import { LOOPBACK_PORTS, LoopbackCluster, type LoopbackInstance } from "../../kit/process/cluster";
import { sleep, waitFor } from "../../kit/waits";
import { FailoverTrialClients } from "../trials/clients";
import { verifyTrialData } from "../trials/trial";
import { assertProgramOfBuild, hashFile, type Build } from "./builds";
import type { TrialMeasurements } from "./record";
import { countInterventions } from "./supervisorLog";
import { APPLICATION_LOGIN } from "../../kit/process/podSetup";
import { queryExecutedGtidText } from "../../kit/process/checksums";

const WRITERS = 4;
const PAUSE_MS = 20;
/** Each process gets only a fraction of a core. */
const STARVED_TIMEOUT_MS = 120_000;

export class ContendedCluster {
  private readonly clients: FailoverTrialClients;
  /** What earlier trials on this cluster have reported. The first election forms the cluster. */
  private reportedCounts = { mysqldKills: 0, watchdogKills: 0, suspensions: 0, term: 1 };

  private constructor(
    private readonly build: Build,
    private readonly cluster: LoopbackCluster,
  ) {
    const target = { host: "", ...APPLICATION_LOGIN, ca: cluster.authority.certificate };
    this.clients = new FailoverTrialClients(target, LOOPBACK_PORTS.mysql, {
      hosts: cluster.instances.map(({ host }) => host),
      startClient: () =>
        spawn(process.execPath, ["--import", "tsx", "test/kit/clients/client.ts"], { cwd: CHECKOUT_ROOT }),
    });
  }

  /** Starts three members with the default timing, without waiting for a primary. */
  static async start(build: Build, subnet: number): Promise<ContendedCluster> {
    const options = {
      subnet,
      usesCachedData: true,
      programs: build.bundleDirectory,
      intentLimitMs: STARVED_TIMEOUT_MS,
    };
    return new ContendedCluster(build, await LoopbackCluster.start(options));
  }

  /** Writes for this long, checks every row, and reports the kills since the previous call or the start. */
  async measureWrites(durationMs: number): Promise<TrialMeasurements> {
    const { clients } = this;
    await this.waitUntilHealthy();
    const run = `${Date.now().toString(36)}-${process.pid.toString(36)}`;
    await clients.startRun(run, WRITERS, STARVED_TIMEOUT_MS, { pauseMs: PAUSE_MS });
    const from = Date.now();
    await sleep(durationMs);
    const term = await this.waitUntilHealthy();
    await clients.waitForCommit(Date.now(), STARVED_TIMEOUT_MS);
    await clients.stopRun();
    const entries = clients.entries();
    const readMemberData = (): Promise<InstanceDataSnapshot[]> =>
      Promise.all(this.cluster.instances.map((instance) => readWrittenRows(instance, run)));
    const { acknowledged, lost, divergent } = await verifyTrialData({ readMemberData }, [{ run, entries }]);
    if (lost.length + divergent.length === 0) clients.deleteLog();
    const before = this.reportedCounts;
    this.reportedCounts = { ...countInterventions(Object.values(this.readLogs()).join("\n")), term };
    return {
      downtimeMs: findLongestWriteGap(entries, { from, to: Infinity })?.durationMs,
      watchdogKills: this.reportedCounts.watchdogKills - before.watchdogKills,
      mysqldKills: this.reportedCounts.mysqldKills - before.mysqldKills,
      suspensions: this.reportedCounts.suspensions - before.suspensions,
      elections: term - before.term,
      acknowledged,
      lost: lost.length,
      divergent: divergent.length,
    };
  }

  readLogs(): Record<string, string> {
    return Object.fromEntries(
      this.cluster.instances.map(({ name, logFile }) => [name, readFileSync(logFile, "utf8")]),
    );
  }

  async close(): Promise<void> {
    await this.clients.end();
    await this.cluster.close();
  }

  /** Returns the term. Polls slowly, because each request takes CPU time from an agent. */
  private async waitUntilHealthy(): Promise<number> {
    const { instances } = this.cluster;
    const statuses = await waitFor(
      "three ready members",
      { deadlineMs: STARVED_TIMEOUT_MS, intervalMs: 500 },
      async () => {
        const all = await Promise.all(instances.map((instance) => instance.status()));
        const unready = all.find(({ ready }) => !ready);
        if (unready) return `${unready.name}: ${unready.phase}`;
        return all.some(({ role }) => role === "primary") ? { value: all } : "there is no primary";
      },
    );
    for (const { name, bundle } of statuses)
      assertProgramOfBuild(this.build, name, "agent.js", bundle?.sha256);
    for (const { name, binDirectory } of instances)
      assertProgramOfBuild(this.build, name, "supervisor.js", hashFile(join(binDirectory, "supervisor.js")));
    return Math.max(...statuses.map(({ term }) => term));
  }
}

async function readWrittenRows(instance: LoopbackInstance, run: string): Promise<InstanceDataSnapshot> {
  const executedGtids = await queryExecutedGtidText(instance);
  const table = `${APPLICATION_LOGIN.database}.${WRITE_LOAD_TABLE}`;
  const rows = await instance.sql(`SELECT writer, seq FROM ${table} WHERE run = '${run}'`);
  return {
    instance: instance.name,
    executedGtids,
    checksums: {},
    rows: new Set(rows.map(({ writer, seq }) => formatWriterRowKey(run, Number(writer), Number(seq)))),
  };
}
