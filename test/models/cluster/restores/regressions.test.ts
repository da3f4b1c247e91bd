/** Shrunk sequences that once failed. Unlike seeds, they stay the same when the generator changes. */
import { expect, test } from "vitest";
import type { Effect } from "./ledger";
import { describeFailure, runSequence } from "./sequences";

const SWAP_REQUESTED = ["restore the cluster", "wait for the swap request"];
const RESTORED = ["restore the cluster", "wait for timeouts"];
const MEMBER_STAYS_AWAY = "keep the restoring member unscheduled";

/** Each case has a title, the steps, and what its restores must have done to the data in the end. */
test.each<[string, string[], Effect[]]>([
  [
    "a member that returns after its restore was deleted replaces no data",
    [...SWAP_REQUESTED, MEMBER_STAYS_AWAY, "delete the restore", "wait for timeouts"],
    ["unchanged"],
  ],
  [
    "a member that returns to a re-created cluster replaces no data",
    [...SWAP_REQUESTED, MEMBER_STAYS_AWAY, "re-create the cluster", "wait 5"],
    ["unchanged"],
  ],
  [
    "a database restore that is deleted while it waits for a lock does not swap",
    [
      "lock the tables",
      "restore a database",
      "wait for the swap request",
      "delete the restore",
      "wait 8",
      "wait 2",
    ],
    ["unchanged"],
  ],
  [
    "a revert and a rebuild do not wait for each other",
    [...RESTORED, "switch over", "wait 5", "rebuild the restoring member", "revert"],
    ["reverted"],
  ],
  [
    "a start and a swap do not wait for each other",
    ["restore the cluster", "wait for the cluster to close", "set spec.stopped"],
    ["restored"],
  ],
  [
    "a scale-in and a restore do not wait for each other",
    ["restore the cluster", "wait 2", "scale to 1"],
    ["restored"],
  ],
  ["a restore asks for its conclusion again after a stop", [...RESTORED, "stop"], ["restored"]],
  ["a rolling restart lets a backup finish", ["back up", "restart"], []],
  [
    "a member that returns long after the commit is not rolled back once it has accepted writes",
    [...SWAP_REQUESTED, "wait 2", MEMBER_STAYS_AWAY, "wait for timeouts"],
    ["restored"],
  ],
  [
    "a revert whose volume was replaced fails, instead of closing the cluster every minute",
    [...RESTORED, "delete the volume of the restoring member", "revert"],
    ["restored"],
  ],
  [
    "a restore whose volume was replaced fails, instead of closing the cluster every minute",
    ["restore the cluster", "wait for the prepared data", "delete the volume of the restoring member"],
    ["unchanged"],
  ],
  [
    "a cluster that is re-created during a scale-in names the size that restores its quorum",
    ["scale to 1", "re-create the cluster"],
    [],
  ],
  [
    "a cluster that is re-created halfway through a scale-in names the size that includes its last voter",
    ["scale to 1", "wait 1", "re-create the cluster"],
    [],
  ],
  [
    "a cluster that is re-created without the only restored copy names the size that includes it",
    [...SWAP_REQUESTED, "wait 2", "re-create the cluster", "scale to 1"],
    ["restored"],
  ],
  ...(["revert", "accept"] as const).map((conclusion): [string, string[], Effect[]] => [
    `a time can be restored again after ${conclusion}, although the new history has a backup`,
    [
      ...["wait 2", "restore the cluster to a time", "wait for timeouts", conclusion, "wait for timeouts"],
      ...["back up", "wait for timeouts", "restore the same target again"],
    ],
    [conclusion === "revert" ? "reverted" : "restored", "restored"],
  ]),
  [
    "a restore under the name of retained volumes is refused, and then serves its own backup",
    [
      "re-create the cluster from a backup, without its volumes",
      ...[
        "wait for timeouts",
        "back up",
        "wait for timeouts",
        "re-create the cluster on volumes of an earlier release",
      ],
      "re-create the cluster from the last backup, without its volumes",
      "re-create the cluster with bootstrap.restore",
    ],
    [],
  ],
  [
    "a backup is restored after its store's Secret was renamed",
    ["rename the store's Secret", ...RESTORED],
    ["restored"],
  ],
  [
    "a restore whose Job waits for a deleted Secret names it, and continues when it is back",
    ["restore the cluster to latest, accepting missing commits", "wait 2", "rename the store's Secret"],
    ["restored"],
  ],
  [
    "latest lacks commits only if that is accepted",
    [
      ...["stall the archive", "wait 3", "restore the cluster to latest", "wait for timeouts"],
      ...["restore the cluster to latest, accepting missing commits", "wait for timeouts"],
    ],
    ["unchanged", "restored"],
  ],
  [
    "latest does not return to a history that the cluster has left",
    [...RESTORED, "revert", "wait for timeouts", "restore the cluster to latest"],
    ["reverted"],
  ],
  [
    "another Job finishes a restore whose pod is deleted before the controller has read the result",
    ["restore the cluster to a time", "wait 5", "delete the pod of a Job"],
    ["restored"],
  ],
  [
    "the Job of a deleted cluster's restore does not block the deletion of its volumes",
    ["restore the cluster", "wait 3", "re-create the cluster from a backup, without its volumes"],
    ["unchanged"],
  ],
  [
    "a backup whose deletion failed for a renamed Secret is deleted once its cluster is back",
    [
      ...["rename the store's Secret", "delete the cluster", "wait for timeouts"],
      ...["delete the last MySQLBackup", "wait for timeouts"],
    ],
    [],
  ],
])("%s", async (_, steps, effects) => {
  const outcome = await runSequence({ instances: 3, steps });
  expect(outcome.violation && describeFailure(outcome)).toBeUndefined();
  expect(outcome.world.ledger.effects).toEqual(effects);
});
