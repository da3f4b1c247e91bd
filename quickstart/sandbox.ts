/** Prepares the sandbox for the quickstart. Completed steps are skipped, so a second run is quick. */
import { PRIMARY_FAULT_INJECTORS } from "../test/kit/faults/incident";
import { ensureInstalledInSandbox } from "../test/kit/cluster/install";
import { runTimedStep } from "../test/kit/command/terminal";
import { requireRootPrivileges } from "../scripts/lib/apt";
import type { QuickstartCluster } from "./cluster";

/** The nodes already have the images, so this only has to cover mysqld's initialisation. */
const READY_TIMEOUT_MS = 180_000;

export async function prepareQuickstartSandbox(): Promise<QuickstartCluster> {
  requireRootPrivileges();
  await ensureInstalledInSandbox(runTimedStep);
  return {
    cluster: { namespace: "default", name: "shop" },
    readyTimeoutMs: READY_TIMEOUT_MS,
    faultScenarios: [
      buildScenario("mysqld-sigkill", "SIGKILL to the primary's mysqld"),
      buildScenario("pod-deleted", "primary's pod deleted"),
      buildScenario("node-lost", "primary's node disconnected"),
    ],
  };
}

const buildScenario = (resultName: keyof typeof PRIMARY_FAULT_INJECTORS, title: string) => ({
  resultName,
  title,
  fault: PRIMARY_FAULT_INJECTORS[resultName],
});
