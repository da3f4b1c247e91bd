/** Reads the rows of `porpoise.site`, which record which cluster accepts writes. */
import { deposedIn, writerEpochIn } from "../../api/wire/site";
import type { Server } from "../mysqld/server";
import { errorNumber, type Session } from "../mysqld/session";
import { phaseOf } from "./phase";
import { SITE_ROWS, siteRow } from "./sql";
import { lastOf, newerOf, type SiteRow } from "./writer";

const NO_SUCH_TABLE = 1146;

type Known = Pick<Server, "followedSite" | "clusterIds" | "deposed" | "minimumWriterEpoch">;

/** False for most clusters, whose leaders then run none of these queries. */
export const isOneOfTwo = ({ followedSite, hasSiteTable, deposed, minimumWriterEpoch }: Server): boolean =>
  hasSiteTable || followedSite !== undefined || deposed !== undefined || minimumWriterEpoch > 0;

/** Reads whether the cluster was deposed, or may have been. A new pod has my.cnf before it has an intent. */
export async function readDeposed(server: Server): Promise<void> {
  const myCnf = await server.userConfig();
  server.deposed = newerOf(server.deposed, deposedIn(myCnf));
  server.minimumWriterEpoch = writerEpochIn(myCnf);
}

/** @throws the server's error */
export async function readSiteRows(session: Session, limitMs?: number): Promise<readonly SiteRow[]> {
  try {
    return (await session.query(SITE_ROWS, limitMs)).map(siteRow);
  } catch (error) {
    if (errorNumber(error) === NO_SUCH_TABLE) return [];
    throw error;
  }
}

/** True for a cluster that starts as a replica and has not recorded that in its data yet. */
export const isToBegin = ({ followedSite, clusterIds }: Known, rows: readonly SiteRow[]): boolean =>
  followedSite?.begins === true && lastOf(rows, clusterIds) === undefined;

/** True if a new leader must keep clients from writing. */
export const takesNoWrites = (known: Known, rows: readonly SiteRow[]): boolean =>
  isToBegin(known, rows) || phaseOf(rows, known.clusterIds, known).is !== "writes";
