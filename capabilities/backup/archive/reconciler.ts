/** The archive of binary logs (spec.backup.archive): with it any moment can be restored, not only backups. */
import { KEEP } from "../../../api/kinds/rights";
import type { Reconciler } from "../../run/reconciler";
import { HELD_MS } from "../../run/pace";
import type { ArchiveBook } from "./book";
import { events } from "./events";
import { reconcileArchive } from "./reconcile";
import { PROGRAMS } from "../jobs/rights";
import { recoverable } from "./recoverable";
import { status } from "./status";

/** Comes after members and backups. `book`: who tells the metrics. */
export const createArchiveReconciler = (book?: ArchiveBook): Reconciler => ({
  name: "archive",
  rights: [
    {
      apiVersion: "apps/v1",
      kinds: ["Deployment"],
      verbs: KEEP,
      why: "creates one for each cluster whose binary logs are archived. Delete: when that is turned off, or the cluster is stopped",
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
  // What its pod says is no news to the watch (watchEvents.ts); the first word is waited for.
  comeAgainMs: (_, { archive: found }) =>
    found && !found.rests && !found.state && found.trouble === undefined ? HELD_MS : undefined,
  hold: async ({ key, cluster, waitsFor }) => {
    if (!cluster || waitsFor === undefined) book?.note(key, undefined, undefined);
    return undefined;
  },
});
