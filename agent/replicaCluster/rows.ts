/** Reads the rows of `porpoise.site`, which record which cluster accepts writes. */
import { SITE_PHASE, parseDemotionLine, parseWriterEpochLine } from "../../api/wire/site";
import type { MysqldServer } from "../mysqld/server";
import { getMysqlErrorNumber, type MysqlSession } from "../mysqld/connections/session";
import { deriveSitePhase } from "./phase";
import { SELECT_SITE_ROWS_SQL, parseSiteRow } from "../mysqld/siteRows";
import { pickLatestDemotion, type WriterHistoryRow } from "./writer";
import { findLatestSiteRow } from "../mysqld/siteRows";

const NO_SUCH_TABLE = 1146;

type SiteContext = Pick<
  MysqldServer,
  "sourceCluster" | "clusterIds" | "demotionNotice" | "minimumWriterEpoch"
>;

/** False for most clusters, whose leaders then run none of these queries. */
export const isSourceOrReplicaCluster = ({
  sourceCluster,
  hasSiteTable,
  demotionNotice,
  minimumWriterEpoch,
}: MysqldServer): boolean =>
  hasSiteTable || sourceCluster !== undefined || demotionNotice !== undefined || minimumWriterEpoch > 0;

/** Reads whether the cluster was deposed, or may have been. A new pod has my.cnf before it has an intent. */
export async function loadSiteDemotion(server: MysqldServer): Promise<void> {
  const myCnf = await server.userConfig();
  server.demotionNotice = pickLatestDemotion(server.demotionNotice, parseDemotionLine(myCnf));
  server.minimumWriterEpoch = parseWriterEpochLine(myCnf);
}

/** @throws the server's error */
export async function readSiteWriterRows(
  session: MysqlSession,
  limitMs?: number,
): Promise<readonly WriterHistoryRow[]> {
  try {
    return (await session.query(SELECT_SITE_ROWS_SQL, limitMs)).map(parseSiteRow);
  } catch (error) {
    if (getMysqlErrorNumber(error) === NO_SUCH_TABLE) return [];
    throw error;
  }
}

/** True for a cluster that starts as a replica and has not recorded that in its data yet. */
export const isNewReplicaCluster = (
  { sourceCluster, clusterIds }: SiteContext,
  rows: readonly WriterHistoryRow[],
): boolean => sourceCluster?.begins === true && findLatestSiteRow(rows, clusterIds) === undefined;

export const isReadOnlyBySiteRole = (context: SiteContext, rows: readonly WriterHistoryRow[]): boolean =>
  isNewReplicaCluster(context, rows) ||
  deriveSitePhase(rows, context.clusterIds, context).kind !== SITE_PHASE.writer;
