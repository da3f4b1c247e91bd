/**
 * Reports what an external server has committed, using this cluster's GTIDs for it. Each link has one
 * tracker.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { GtidSet } from "../../api/mysql/gtid";
import { buildAnchorGtidSet } from "../migration/positions";
import type { ExternalServerSession } from "../migration/server";
import type { SyntheticGtidAssigner } from "./gtidAssigner";
import type { MigrationEventFilter } from "./migrationFilter";

/** How long to wait for the feed to read the most recently logged events. */
const WAIT_MS = 1_500;
const POLL_INTERVAL_MS = 2;

export class ExternalCommitTracker {
  /** The GTID assigner of the most recent replica, if it replicates by position. */
  gtidAssigner: SyntheticGtidAssigner | undefined;
  /** The filter of the most recent replica, for as long as it is connected. */
  filter: MigrationEventFilter | undefined;

  /**
   * If the feed is still behind, returns a GTID that no member has unless the data was copied at exactly that
   * position.
   */
  readonly readCommittedGtids = async (server: ExternalServerSession): Promise<GtidSet> => {
    if (this.gtidAssigner === undefined && (await server.hasGtids())) return server.readCommittedGtids();
    const end = await server.readBinlogEnd();
    for (
      const until = performance.now() + WAIT_MS;
      performance.now() < until;
      await sleep(POLL_INTERVAL_MS)
    ) {
      const numbered = this.gtidAssigner?.getGtidsUpTo(end);
      if (numbered) return numbered;
    }
    return buildAnchorGtidSet(end);
  };
}
