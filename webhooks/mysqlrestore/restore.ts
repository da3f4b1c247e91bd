/** Validation rules for an in-place restore. */
import type { MySQLRestore } from "../../api/kinds/mysqlrestore";
import { isOutsideName } from "../../api/kinds/outside";
import { isInPods } from "../../api/kinds/podData";
import { refuse, type Problem } from "../../api/kinds/problem";
import { isReservedDatabase } from "../../api/kinds/reservedNames";
import type { Change } from "../common/admission";
import { beforeBackup, isTime, shown } from "../common/moment";
import type { RestoreFacts } from "./facts";

type Restore = Change<MySQLRestore, RestoreFacts>;

/** Replacing the data of an existing cluster requires repeating its name. */
export function validateConfirm({ next, facts }: Restore): Problem[] {
  const { cluster, confirm = "" } = next.spec;
  if (!facts.cluster || confirm === cluster) return [];
  const state = facts.cluster.spec?.stopped === true ? "stopped" : "running";
  const { databases } = next.spec;
  const data = databases === undefined ? "the data" : databases.join(", ");
  const what = `confirmation is required to replace ${data} of ${state} cluster ${cluster}`;
  return [refuse(["spec", "confirm"], what, { got: confirm, remedy: `Set confirm: ${cluster}.` })];
}

/** The target must lie between the end of the backup and the end of the archive. */
export function validateTime({ next, facts }: Restore): Problem[] {
  const got = next.spec.to?.time;
  if (got === undefined) return [];
  const say = (remedy: string) => [
    refuse(["spec", "to", "time"], "is outside the recovery window", { got, remedy }),
  ];
  if (!isTime(got))
    return [
      refuse(["spec", "to", "time"], "is not a valid date", { got, remedy: "Check the day and month." }),
    ];
  const { from, to, atMost } = restorable(facts);
  const early = beforeBackup(got, from);
  if (early !== undefined) return say(early);
  if (Date.parse(atMost) < Date.parse(got)) return say(`Choose ${shown(to)} or earlier.`);
  return [];
}

/**
 * On an idle cluster, the archive status can be this old, including a margin
 * (capabilities/backup/archive/status.ts). The restore itself checks the exact end.
 */
const TOLD_MS = 330_000;

interface Restorable {
  readonly from: string;
  readonly to: string;
  /** The latest time that `to` may have reached by now, if archiving is active. */
  readonly atMost: string;
}

/** The range starts at the end of the named backup, or else of the oldest. Unknown times are empty. */
function restorable({ backup, cluster }: RestoreFacts): Restorable {
  const { restorableFrom = "", restorableTo: to = "", archiveLag = "" } = cluster?.status?.backup ?? {};
  const goesOn = to !== "" && /^\d+s$/.test(archiveLag);
  const atMost = goesOn ? new Date(Date.parse(to) + TOLD_MS).toISOString() : to;
  return { from: backup?.status?.endTime ?? restorableFrom, to, atMost };
}

/** A restore cannot be accepted or reverted until the restored data can be inspected. */
export function validateConclude({ next, previous }: Restore): Problem[] {
  const { conclude } = next.spec;
  if (conclude === undefined || conclude === previous?.spec.conclude) return [];
  if (next.status?.phase === "AwaitingConclusion") return [];
  const remedy = "Wait for phase AwaitingConclusion.";
  return [
    refuse(["spec", "conclude"], "the restore is not ready to be accepted or reverted", {
      got: conclude,
      remedy,
    }),
  ];
}

/**
 * A full restore swaps the data on a persistent volume, which keeps the previous data until the conclusion.
 */
export function validateVolumes({ next, facts }: Restore): Problem[] {
  const { cluster, databases } = next.spec;
  if (databases !== undefined || !isInPods(facts.cluster?.spec ?? {})) return [];
  const what = `${cluster} uses storage.emptyDir, but a full restore requires persistent volumes`;
  return [refuse(["spec", "databases"], what, { remedy: "List the databases to restore." })];
}

/** A replica cluster's data must match its source, so it can be restored only from that source. */
export function validateFollowed({ next, previous, facts: { cluster } }: Restore): Problem[] {
  const { followed, conclude, cluster: name } = next.spec;
  if (followed === true && conclude === "revert") {
    const what =
      "the restore cannot be reverted, because the previous data cannot replicate from the source cluster";
    return [refuse(["spec", "conclude"], what, { got: conclude, remedy: "Use accept." })];
  }
  if (!cluster || previous !== undefined) return [];
  const { state, source } = cluster.status?.replicaOf ?? {};
  const follows = state !== undefined && state !== "Writing";
  if (followed !== true)
    return follows
      ? [
          refuse(["spec", "cluster"], `${name} is a replica of ${source}`, {
            remedy: "Restore the source cluster instead.",
          }),
        ]
      : [];
  return follows && !isOutsideName(source)
    ? []
    : [
        refuse(["spec", "followed"], `${name} is not a replica of another MySQLCluster`, {
          remedy: "Restore from a backup instead.",
        }),
      ];
}

export function validateDatabases({ next }: Restore): Problem[] {
  const reserved = (next.spec.databases ?? []).filter(isReservedDatabase);
  if (reserved.length === 0) return [];
  const remedy = "List only application databases.";
  return [refuse(["spec", "databases"], "is reserved", { got: reserved.join(", "), remedy })];
}
