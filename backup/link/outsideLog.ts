/**
 * Reports what an external server has committed, using this cluster's GTIDs for it. Each link has one
 * tracker.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { GtidSet } from "../../api/mysql/gtid";
import { numberedFrom } from "../outside/positions";
import type { OutsideServer } from "../outside/server";
import type { Numbering } from "./numbering";

/** How long to wait for the feed to read the most recently logged events. */
const WAIT_MS = 1_500;
const LOOK_MS = 2;

export class OutsideLog {
  /** The GTID assigner of the most recent replica, if it replicates by position. */
  numbering: Numbering | undefined;

  /**
   * If the feed is still behind, returns a GTID that no member has unless the data was copied at exactly that
   * position.
   */
  readonly committed = async (server: OutsideServer): Promise<GtidSet> => {
    if (this.numbering === undefined && (await server.hasGtids())) return server.committed();
    const end = await server.logEnd();
    for (const until = performance.now() + WAIT_MS; performance.now() < until; await sleep(LOOK_MS)) {
      const numbered = this.numbering?.upTo(end);
      if (numbered) return numbered;
    }
    return numberedFrom(end);
  };
}
