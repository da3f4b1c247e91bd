/**
 * Row 8: while busy loops compete for the CPU, one cluster takes writes and others form one after another. The
 * clusters run on loopback addresses, without Kubernetes.
 */
import { spawn } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runTimedStep } from "../../kit/command/terminal";
import { installMysqlPackage } from "../../kit/process/mysqlPackage";
import { nameLogFolder } from "../trials/memberLogs";
import type { Build } from "./builds";
import { ContendedCluster } from "./contendedCluster";
import type { PlannedTrial } from "./plan";
import { recordTrial } from "./results";

export interface ContentionSettings {
  readonly busyLoops: number;
  readonly stopSignal: AbortSignal;
}

/** The released watchdog struck 3 to 5 s after a cluster had formed. */
const WRITES_AFTER_FORMATION_MS = 10_000;
/** The third octets of the clusters' addresses, which no test uses. */
const NETS = { formation: 101, writes: 102 } as const;
/** The loop ends by itself if the benchmark is killed. */
const BUSY_LOOP = "while kill -0 $PPID; do i=0; while [ $i -lt 100000 ]; do i=$((i + 1)); done; done";

export async function runContentionRow(
  build: Build,
  trials: readonly PlannedTrial[],
  { busyLoops, stopSignal }: ContentionSettings,
): Promise<void> {
  if (trials.length === 0 || stopSignal.aborted) return;
  await runTimedStep("preparing mysqld for row 8", installMysqlPackage);
  const loops = Array.from({ length: busyLoops }, () => spawn("sh", ["-c", BUSY_LOOP], { stdio: "ignore" }));
  const select = (name: PlannedTrial["incident"]): PlannedTrial[] =>
    trials.filter(({ incident }) => incident === name);
  try {
    await Promise.all([
      runLane(build, select("formation"), stopSignal),
      runLane(build, select("minute-of-writes"), stopSignal),
    ]);
  } finally {
    for (const loop of loops) loop.kill("SIGKILL");
  }
}

/** Every formation needs a new cluster. The minutes of writes share one until a trial fails. */
async function runLane(build: Build, trials: readonly PlannedTrial[], stop: AbortSignal): Promise<void> {
  let cluster: ContendedCluster | undefined;
  try {
    for (const trial of trials) {
      if (stop.aborted) return;
      const isFormation = trial.incident === "formation";
      const { failed } = await recordTrial(build, trial, {
        measure: async () => {
          cluster ??= await ContendedCluster.start(build, isFormation ? NETS.formation : NETS.writes);
          return cluster.measureWrites(isFormation ? WRITES_AFTER_FORMATION_MS : 60_000);
        },
        keepLogs: async (name, cause) => keepLoopbackLogs(cluster, name, cause),
      });
      if (!isFormation && failed === undefined) continue;
      await cluster?.close();
      cluster = undefined;
    }
  } finally {
    await cluster?.close();
  }
}

function keepLoopbackLogs(cluster: ContendedCluster | undefined, name: string, cause: unknown): string {
  const folder = nameLogFolder(name);
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, "error.txt"), String(cause));
  for (const [instance, log] of Object.entries(cluster?.readLogs() ?? {}))
    writeFileSync(join(folder, `${instance}.log`), log);
  return folder;
}
