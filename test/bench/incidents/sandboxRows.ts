/** Runs rows 2 to 7 of one build on the sandbox. A cluster is reused until a trial fails. */
import { runTimedStep } from "../../kit/command/terminal";
import { waitFor } from "../../kit/waits";
import { keepMemberLogs } from "../trials/memberLogs";
import { calibrateBacklogRows, createKeylessTable } from "./backlog";
import type { Build } from "./builds";
import { CLUSTER, IncidentCluster } from "./cluster";
import { changePrimaryBehindReaders } from "./groupIncidents";
import {
  killPrimaryWhileBothLag,
  losePrimary,
  losePrimaryWhileOneLags,
  terminatePrimaryWhileBothLag,
} from "./lagIncidents";
import { needsDefaultTimeout, type IncidentName, type PlannedTrial } from "./plan";
import type { TrialMeasurements } from "./record";
import { recordTrial } from "./results";
import { blockReplicationPort, cutUntilFailover, stall } from "./stallIncidents";
import { runIncidentTrial, type Incident } from "./trial";

export interface SandboxRunSettings {
  /** How long a replica should need for the UPDATE. `rows` is set by the first trial that needs it. */
  readonly backlog: { readonly targetMs: number; rows?: number };
  readonly readerCapMs: number;
  readonly stopSignal: AbortSignal;
}

/** A lengthened election timeout lasts for a minute after the last late heartbeat. */
const LENGTHENED_TIMEOUT_MS = 70_000;
/** The run gives up on a build whose trials fail this often in succession. */
const MAX_CONSECUTIVE_FAILURES = 3;

const listIncidents = ({
  backlog,
  readerCapMs,
}: SandboxRunSettings): Partial<Record<IncidentName, Incident>> => ({
  killed: losePrimary("mysqld-sigkill"),
  "killed-one-lags": losePrimaryWhileOneLags("mysqld-sigkill"),
  lost: losePrimary("cable-pulled"),
  "lost-one-lags": losePrimaryWhileOneLags("cable-pulled"),
  "killed-both-lag": killPrimaryWhileBothLag,
  "deleted-both-lag": terminatePrimaryWhileBothLag("deleted", backlog.targetMs),
  "evicted-both-lag": terminatePrimaryWhileBothLag("evicted", backlog.targetMs),
  "group-killed": changePrimaryBehindReaders("killed", readerCapMs),
  "group-switchover": changePrimaryBehindReaders("switchover", readerCapMs),
  frozen: stall("frozen"),
  "short-cut": stall("cut"),
  "long-cut": cutUntilFailover,
  "port-blocked": blockReplicationPort,
});

export async function runSandboxRows(
  build: Build,
  trials: readonly PlannedTrial[],
  settings: SandboxRunSettings,
): Promise<void> {
  await new TopologyRun(build, "raft", settings).run(trials.filter(({ row }) => row !== 5));
  await new TopologyRun(build, "group", settings).run(trials.filter(({ row }) => row === 5));
}

class TopologyRun {
  private cluster: IncidentCluster | undefined;
  private hasKeylessTable = false;

  constructor(
    private readonly build: Build,
    private readonly topology: "raft" | "group",
    private readonly settings: SandboxRunSettings,
  ) {}

  async run(trials: readonly PlannedTrial[]): Promise<void> {
    const pending = [...trials];
    let failures = 0;
    while (pending.length > 0 && failures < MAX_CONSECUTIVE_FAILURES && !this.settings.stopSignal.aborted) {
      // If the preparation fails, the first pending trial is recorded as failed.
      const prepared = this.prepareNextTrial(pending);
      const position = await prepared.then(
        ({ position: next }) => next,
        () => 0,
      );
      const [trial] = pending.splice(position, 1) as [PlannedTrial];
      const {
        failed,
        lost = 0,
        divergent = 0,
      } = await recordTrial(this.build, trial, {
        measure: async () => this.measure((await prepared).cluster, trial),
        keepLogs: (name, cause) => keepMemberLogs(CLUSTER, name, cause),
      });
      failures = failed === undefined ? 0 : failures + 1;
      if (failed !== undefined || lost + divergent > 0) await this.abandonCluster();
    }
    await this.abandonCluster();
  }

  /**
   * Postpones the trials that need the default election timeout while a replica has lengthened it. If only
   * such trials remain, it waits.
   */
  private async prepareNextTrial(
    pending: readonly PlannedTrial[],
  ): Promise<{ cluster: IncidentCluster; position: number }> {
    const cluster = (this.cluster ??= await runTimedStep(`creating a ${this.topology} cluster`, () =>
      IncidentCluster.create(this.build, this.topology),
    ));
    if (!this.hasKeylessTable && pending.some(({ row }) => row <= 4)) await this.prepareBacklog(cluster);
    const other = pending.findIndex((trial) => !needsDefaultTimeout(trial));
    const isLengthened = async (): Promise<boolean> => cluster.isTimeoutLengthened(await cluster.readRoles());
    if (other === 0 || !(await isLengthened())) return { cluster, position: 0 };
    if (other > 0) return { cluster, position: other };
    await runTimedStep(
      "waiting for the default election timeout",
      () =>
        waitFor(
          "the default election timeout",
          { deadlineMs: LENGTHENED_TIMEOUT_MS, intervalMs: 500 },
          async () => ((await isLengthened()) ? "it is lengthened" : { value: undefined }),
        ).catch(() => undefined), // The trial records that the timeout was lengthened.
    );
    return { cluster, position: 0 };
  }

  private async prepareBacklog(cluster: IncidentCluster): Promise<void> {
    const { backlog } = this.settings;
    await runTimedStep("creating the table without a key", async () => {
      backlog.rows ??= await calibrateBacklogRows(cluster, backlog.targetMs);
      await createKeylessTable(cluster, backlog.rows);
    });
    this.hasKeylessTable = true;
  }

  private async measure(
    cluster: IncidentCluster,
    { incident: name, index }: PlannedTrial,
  ): Promise<TrialMeasurements> {
    const incident = listIncidents(this.settings)[name];
    if (!incident) throw new Error(`the incident ${name} does not run on the sandbox`);
    const measured = await runIncidentTrial(cluster, incident, index);
    return measured.backlogMs === undefined
      ? measured
      : { ...measured, backlogRows: this.settings.backlog.rows };
  }

  private async abandonCluster(): Promise<void> {
    await this.cluster?.close();
    this.cluster = undefined;
    this.hasKeylessTable = false;
  }
}
