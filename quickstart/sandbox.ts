/** Prepares the sandbox for the quickstart. Completed steps are skipped, so a second run is quick. */
import { FAULTS } from "../testkit/faults/incident";
import { install } from "../testkit/cluster/install";
import { step } from "../testkit/command/terminal";
import { requirePrivileges } from "../sandbox/apt";
import type { QuickstartCluster } from "./cluster";

/** The nodes already have the images, so this only has to cover mysqld's initialisation. */
const READY_MS = 180_000;

export async function sandboxCluster(): Promise<QuickstartCluster> {
  requirePrivileges();
  await install(step);
  return {
    cluster: { namespace: "default", name: "shop" },
    readyMs: READY_MS,
    losses: [
      loss("mysqld-sigkill", "SIGKILL to the primary's mysqld"),
      loss("pod-deleted", "primary's pod deleted"),
      loss("node-lost", "primary's node disconnected"),
    ],
  };
}

const loss = (row: keyof typeof FAULTS, title: string) => ({ row, title, fault: FAULTS[row] });
