import { MYSQLOPERATION_KIND } from "../../../api/kinds/mysqloperation";
import { API_VERSION } from "../../../api/kinds/names";
import type { Reconciler } from "../../core/reconciler/reconciler";
import { buildDiskResponsiveConditions, buildSlowDiskStatus } from "./diskStatus";
import { reconcilePreferredPrimary } from "./reconcile";

/** The interval of the agents' disk probes. */
const SLOW_DISK_POLL_MS = 5_000;

export const preferredPrimaryReconciler: Reconciler = {
  name: "preference",
  permissions: [
    {
      apiVersion: API_VERSION,
      kinds: [MYSQLOPERATION_KIND],
      verbs: ["list"],
      reason: "avoids reversing a switchover that a user requested",
    },
  ],
  runsOnlyWhen: "running",
  reconcile: reconcilePreferredPrimary,
  conditions: buildDiskResponsiveConditions,
  status: buildSlowDiskStatus,
  events({ observed, after }) {
    const { slowDisk } = observed;
    if (slowDisk?.target !== undefined && !slowDisk.record) {
      const message = `Switching over to ${slowDisk.target}, because the disk of ${after.primary ?? "the primary"} is slow. Check that volume and its node.`;
      return [{ reason: "SwitchedOver", message }];
    }
    const { target, waitsFor } = observed.preferredPrimary ?? {};
    if (target === undefined || waitsFor !== undefined) return [];
    return [
      { reason: "SwitchedOver", message: `Switching over to ${target}, which has the highest weight.` },
    ];
  },
  requeueAfterMs: (_, { preferredPrimary, slowDisk }) =>
    slowDisk ? SLOW_DISK_POLL_MS : preferredPrimary?.requeueAfterMs,
};
