/**
 * Coordinates with a MySQL cluster in another Kubernetes cluster (docs/design/protocol.md, Across Kubernetes
 * clusters). Each leader reads the remote primary through its replication link, and writes only to its own
 * mysqld.
 */
import { quoteString } from "../../api/mysql/quote";
import { getErrorMessage } from "../../utils/errorMessage";
import { countGtids, parseGtidSet, subtractGtidSet } from "../../api/mysql/gtid";
import { LINK_SUBJECT, REMOTE_PRIMARY_STATE_SCHEMA, type RemotePrimaryState } from "../../api/wire/link";
import {
  WRITER_CHANGE,
  SITE_PHASE,
  detectForcedDemotion,
  type DemotionNotice,
  type WriterRoleResponse,
  type SiteReplicationStatus,
} from "../../api/wire/site";
import type { MysqldServer } from "../mysqld/server";
import type { MysqlSession } from "../mysqld/connections/session";
import { getReplicationAccount } from "../mysqld/sql";
import { assertReplicasCanAcknowledge } from "../accounts/system/acknowledged";
import { provisionLinkAccount } from "../accounts/system/systemAccounts";
import { queryReplicationLink } from "./linkClient";
import { parseSiteRow } from "../mysqld/siteRows";
import { findLatestSiteRowByKind, type WriterHistoryRow } from "./writer";
import { findLatestSiteRow } from "../mysqld/siteRows";

const QUERY_TIMEOUT_MS = 10_000;
const POLL_INTERVAL_MS = 2_000;

const CREATE_REQUEST_TABLE_SQL =
  "CREATE TABLE IF NOT EXISTS porpoise.ask (cluster CHAR(36) NOT NULL PRIMARY KEY, epoch BIGINT UNSIGNED NOT NULL, until TIMESTAMP(3) NOT NULL) ENGINE=InnoDB CHARACTER SET ascii";

/** The statement runs in the server's time zone, whose local times repeat when daylight saving time ends. */
export const buildDeadlineSql = (afterMs: number): string =>
  `CONCAT(UTC_TIMESTAMP(3) + INTERVAL ${afterMs * 1_000} MICROSECOND, '+00:00')`;

export interface SitePairClusterIds {
  /** The IDs of this cluster. `remoteId` is the remote cluster's ID according to the spec. */
  readonly localIds: readonly string[];
  readonly remoteId: string;
}

/** Derives from the remote primary's data the response that its agent would give to `await`. */
export function buildRemoteSiteResponse(
  remote: RemotePrimaryState,
  requiredGtids: string,
  { localIds, remoteId }: SitePairClusterIds,
): WriterRoleResponse {
  const rows = remote.rows.map(parseSiteRow);
  const { epoch = 0, writer } = findLatestSiteRow(rows, localIds) ?? {};
  const isNamed = writer === undefined || !localIds.includes(writer);
  const taken = findLatestSiteRowByKind(WRITER_CHANGE.forcedPromotion, rows, localIds);
  const toNote = findGtidsToSkip(remote, rows, localIds);
  const status: SiteReplicationStatus = {
    phase: isNamed
      ? remote.isReadOnly
        ? SITE_PHASE.paused
        : SITE_PHASE.writer
      : toNote
        ? SITE_PHASE.rejoining
        : SITE_PHASE.replica,
    epoch,
    writer,
    ...(taken && { taken: { epoch: taken.epoch, former: taken.former } }),
  };
  const missing = countGtids(subtractGtidSet(parseGtidSet(requiredGtids), parseGtidSet(remote.gtids)));
  const { gtids, purged } = remote;
  return { status, gtids, purged, base: taken?.gtids, missing, toNote, asks: remote.asks.includes(remoteId) };
}

/**
 * Applies to a remote cluster that has rolled back its unreplicated transactions and is not replicating yet
 * (failback.ts).
 */
function findGtidsToSkip(
  remote: RemotePrimaryState,
  rows: readonly WriterHistoryRow[],
  ids: readonly string[],
): string[] | undefined {
  const undone = findLatestSiteRowByKind(WRITER_CHANGE.rejoin, rows, ids);
  if (undone === undefined || !ids.includes(undone.writer)) return undefined;
  const endsFailback = ({ epoch, how }: WriterHistoryRow): boolean =>
    epoch > undone.epoch || (epoch === undone.epoch && how === WRITER_CHANGE.forcedPromotion);
  return rows.some(endsFailback) ? undefined : [undone.gtids ?? "", remote.gtids];
}

/** One instance lasts for one leadership term. */
export class RemoteClusterMonitor {
  /** The remote cluster's status when the writable cluster last polled it. */
  remoteStatus: SiteReplicationStatus["far"];
  /** Monotonic milliseconds. */
  promotionRequestedUntil = 0;
  private nextPollAt = 0;
  private hasGrantedAccess = false;
  /** The replication password from which the link account's password was last derived. */
  private linkAccountSeed: string | undefined;

  constructor(private readonly server: MysqldServer) {}

  /** @throws if the link or the remote primary does not respond. */
  async waitForGtids(gtids: string, forMs: number): Promise<WriterRoleResponse> {
    const { clusterIds: localIds, sourceCluster } = this.server;
    const remote = await queryReplicationLink(
      this.server,
      { about: LINK_SUBJECT.remotePrimary, gtids, forMs },
      REMOTE_PRIMARY_STATE_SCHEMA,
    );
    return buildRemoteSiteResponse(remote, gtids, { localIds, remoteId: sourceCluster?.clusterId ?? "" });
  }

  /** Starts a background poll if one is due. `epoch` is that of this cluster's latest row. */
  watch(epoch: number, onDemotion: (demotion: DemotionNotice | undefined) => void): void {
    if (performance.now() < this.nextPollAt) return;
    this.nextPollAt = Infinity;
    void this.waitForGtids("", 0)
      .then(({ status, asks = false }) => {
        this.remoteStatus = { phase: status.phase, asks };
        onDemotion(detectForcedDemotion(status, { clusterIds: this.server.clusterIds, epoch }));
      })
      .catch((error: unknown) => (this.remoteStatus = { problem: getErrorMessage(error) }))
      .finally(() => (this.nextPollAt = performance.now() + POLL_INTERVAL_MS));
  }

  /** The remote cluster's link logs in with the replication account to read which cluster is the writer. */
  async grantReadAccess(session: MysqlSession): Promise<void> {
    if (this.hasGrantedAccess) return;
    const user = quoteString(getReplicationAccount(await this.server.options.secrets()).username);
    const grantQuery = `SELECT 1 FROM mysql.db WHERE user = ${user} AND db = 'porpoise' AND select_priv = 'Y'`;
    if ((await session.query(grantQuery, QUERY_TIMEOUT_MS)).length === 0) {
      await assertReplicasCanAcknowledge(this.server, session);
      await session.query(`GRANT SELECT ON porpoise.* TO ${user}@'%'`, QUERY_TIMEOUT_MS);
    }
    this.hasGrantedAccess = true;
  }

  /**
   * The source reads a promotion request through this cluster's link account. Only a writable cluster provisions its
   * accounts, so on a new replica cluster that account is missing, or is the source's and locked.
   */
  async ensureLinkAccount(): Promise<void> {
    const secrets = await this.server.options.secrets();
    const { password } = getReplicationAccount(secrets);
    if (password === this.linkAccountSeed) return;
    await provisionLinkAccount(this.server, secrets);
    this.linkAccountSeed = password;
  }

  /**
   * The request lasts for `forMs`, or until the writer of `epoch` is replaced. A duration of 0 cancels it.
   */
  async requestPromotion(session: MysqlSession, epoch: number, forMs: number): Promise<void> {
    const until = buildDeadlineSql(forMs);
    const rows = this.server.clusterIds.map((id) => `(${quoteString(id)}, ${epoch}, ${until})`).join(", ");
    const replace = `REPLACE INTO porpoise.ask VALUES ${rows}`;
    await session.batch([CREATE_REQUEST_TABLE_SQL, replace], QUERY_TIMEOUT_MS);
    this.promotionRequestedUntil = performance.now() + forMs;
  }
}
