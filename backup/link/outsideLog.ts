/** What the server outside has committed, in the GTIDs that this cluster has for it. One for a link. */
import { setTimeout as sleep } from "node:timers/promises";
import type { GtidSet } from "../../api/mysql/gtid";
import { numberedFrom } from "../outside/positions";
import type { OutsideServer } from "../outside/server";
import type { Numbering } from "./numbering";

/** For the feed to read what was logged a moment ago. */
const WAIT_MS = 1_500;
const LOOK_MS = 2;

export class OutsideLog {
  /** Of the last receiver, if that follows by positions. */
  numbering: Numbering | undefined;

  /** While the feed is not that far: a GTID that nobody has, unless the copy was taken just there. */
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
