/** Binary log archiving (spec.backup.archive), which enables point-in-time recovery. */
import { KEEP } from "../../../api/kinds/rights";
import type { Reconciler } from "../../run/reconciler";
import { HELD_MS } from "../../run/pace";
import type { ArchiveBook } from "./book";
import { events } from "./events";
import { reconcileArchive } from "./reconcile";
import { PROGRAMS } from "../jobs/rights";
import { recoverable } from "./recoverable";
import { status } from "./status";

/** Runs after the members and backups reconcilers. The cache feeds the archive metrics. */
export const createArchiveReconciler = (book?: ArchiveBook): Reconciler => ({
  name: "archive",
  rights: [
    {
      apiVersion: "apps/v1",
      kinds: ["Deployment"],
      verbs: KEEP,
      why: "runs each cluster's binary log archiver, and deletes it when archiving is disabled or the cluster is stopped",
    },
    ...PROGRAMS,
  ],
  reconcile: async (context) => {
    const found = await reconcileArchive(context);
    const { namespace, name, cluster } = context;
    book?.note(`${namespace}/${name}`, found.archive, cluster.status?.backup);
    return found;
  },
  conditions: recoverable,
  status,
  events,
  // The watch ignores the archiver's reports (watchEvents.ts), so the reconciler polls for the first one.
  comeAgainMs: (_, { archive: found }) =>
    found && !found.rests && !found.state && found.trouble === undefined ? HELD_MS : undefined,
  hold: async ({ key, cluster, waitsFor }) => {
    if (!cluster || waitsFor === undefined) book?.note(key, undefined, undefined);
    return undefined;
  },
});
