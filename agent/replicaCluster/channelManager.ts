/** Manages the replication channel from a leader to its cluster's replication link. */
import { getErrorMessage } from "../../utils/errorMessage";
import { containsGtidSet, formatGtidSet, parseGtidSet, type GtidSet } from "../../api/mysql/gtid";
import { LINK_SUBJECT, LINK_FEED_STATUS_SCHEMA, type LinkFeedStatus } from "../../api/wire/link";
import { EXTERNAL_SERVER_ID } from "../../api/wire/externalServer";
import { settleCopiedCluster } from "../accounts/system/copiedCluster";
import type { MysqldServer } from "../mysqld/server";
import type { SqlRow, MysqlSession } from "../mysqld/connections/session";
import { getReplicationAccount } from "../mysqld/sql";
import { MARK_ACCOUNTS_AS_CURRENT_SQL } from "../mysqld/withdrawal/copiedAccounts";
import { parseApplierError, type ApplierError } from "./applierError";
import { queryReplicationLink } from "./linkClient";
import { injectEmptyTransactions } from "./skipTransactions";
import {
  parseSiteChannelState,
  updateSourceCommitTimes,
  findSiteChannelRow,
  type SiteChannelState,
  type SourceCommitTimes,
} from "./channel";
import { removeSiteChannel } from "./removeChannel";
import { ReplicationProgress } from "./progress";
import {
  buildSetSiteDelaySql,
  INVALIDATE_PASSWORD_DIGESTS_SQL,
  buildStartSiteApplierSql,
  buildStartSiteChannelSql,
  REMOVE_SITE_CHANNEL_SQL,
  SELECT_LAST_RECEIVED_COMMIT_TIME_SQL,
  READ_WORKER_ERROR,
  SELECT_APPLIER_WORKERS_SQL,
  SITE_SESSION_NAME,
} from "./sql";

/** The time that one poll may spend on skipping transactions. */
const SKIP_BUDGET_MS = 1_000;
const QUERY_TIMEOUT_MS = 10_000;
/** Intervals between probes of the source. Each probe opens a connection there. */
const PROBE_MS = { current: 5_000, otherwise: 2_000 };

export class SiteChannelManager {
  /** The state at the last poll, or undefined if there is no channel. */
  channel: SiteChannelState | undefined;
  commitTimes: SourceCommitTimes = { lastArrivalAt: performance.now() };
  /** Set while the link reads the source's binary log archive. */
  archive: LinkFeedStatus["archive"];
  sourceVersion: string | undefined;
  private linkAddress: string | undefined;
  private progress: ReplicationProgress | undefined;
  /** What the source, or else its archive, had at this leader's first contact. */
  private firstSourceGtids: GtidSet | undefined;
  private probedAt = -Infinity;
  private isProbing = false;

  constructor(private readonly server: MysqldServer) {}

  private get session(): MysqlSession {
    return this.server.session(SITE_SESSION_NAME);
  }

  /**
   * Reads the channel's progress, and recreates the channel if it has stopped or the link has moved.
   * `skippableGtids` are source transactions that change nothing here. They may be in no binary log of the
   * source's current primary, if that member was cloned.
   */
  async reconcile(skippableGtids = ""): Promise<void> {
    const progress = (this.progress ??= new ReplicationProgress(performance.now()));
    const channel = await this.readChannel(progress);
    void this.probeSource(progress);
    if (channel?.isSourcePurged)
      await injectEmptyTransactions(this.session, parseGtidSet(skippableGtids), SKIP_BUDGET_MS);
    await this.ensureChannel(channel);
    await this.admitCopiedAccounts(channel);
  }

  /** The lag is no evidence for this, because it is also zero before the first transaction has arrived. */
  private async admitCopiedAccounts(channel: SiteChannelState | undefined): Promise<void> {
    const { server, firstSourceGtids } = this;
    // A migration does not replicate accounts.
    if (server.sourceCluster?.clusterId === EXTERNAL_SERVER_ID && server.withdrawals.copy?.isPending)
      await settleCopiedCluster(server, { follows: false });
    if (channel && firstSourceGtids && containsGtidSet(channel.executedGtids, firstSourceGtids))
      await this.markAccountsAsCurrent();
  }

  /** Ends the refusal of logins on a replica cluster that started from a backup or is a copy. */
  async markAccountsAsCurrent(): Promise<void> {
    const { withdrawals } = this.server;
    if (withdrawals.hasCopiedAccounts !== true) return;
    await this.session.query(MARK_ACCOUNTS_AS_CURRENT_SQL, QUERY_TIMEOUT_MS);
    await settleCopiedCluster(this.server, { follows: true });
  }

  /** The earlier set is replaced if it has become unreachable, as after a failover at the source. */
  private recordSourceGtids(text: string | undefined): void {
    if (text === undefined) return;
    const gtids = parseGtidSet(text);
    if (!this.firstSourceGtids || !containsGtidSet(gtids, this.firstSourceGtids))
      this.firstSourceGtids = gtids;
  }

  /** Reads the channel without resetting it. */
  async refresh(): Promise<SiteChannelState | undefined> {
    return this.progress && this.readChannel(this.progress);
  }

  private async ensureChannel(channel: SiteChannelState | undefined): Promise<void> {
    const { server, session } = this;
    const { host, port, clusterId, delayMs = 0 } = server.sourceCluster ?? {};
    const { agentTls: tlsDirectory = "" } = server.options.paths;
    if (channel && !channel.isThreadStopped && channel.delayMs !== delayMs)
      return void (await session.batch(
        buildSetSiteDelaySql(delayMs, await this.readWorkerCount()),
        QUERY_TIMEOUT_MS,
      ));
    // Without a link address, leave any existing channel running.
    if (host === undefined || port === undefined) return;
    const link = `${host}:${port}`;
    if (channel && (this.shouldKeepChannel(channel, link) || !this.takeRetry())) return;
    if (channel) await session.batch(REMOVE_SITE_CHANNEL_SQL, QUERY_TIMEOUT_MS);
    await session.query(INVALIDATE_PASSWORD_DIGESTS_SQL, QUERY_TIMEOUT_MS);
    this.linkAddress = link;
    const account = getReplicationAccount(await server.options.secrets());
    const workers = await this.readWorkerCount();
    await session.batch(
      buildStartSiteChannelSql({ host, port, delayMs }, account, {
        tlsDirectory,
        workers,
        externalFilter: clusterId === EXTERNAL_SERVER_ID ? server.sourceCluster : undefined,
      }),
      QUERY_TIMEOUT_MS,
    );
    server.options.log("started replicating from the source through the replication link", { link });
  }

  /** Runs in the background, so that an unreachable source does not delay a promotion. */
  private async probeSource(progress: ReplicationProgress): Promise<void> {
    if (this.server.sourceCluster?.hasArchive !== true) this.archive = undefined;
    const intervalMs =
      this.channel?.isCaughtUp === true && !this.archive ? PROBE_MS.current : PROBE_MS.otherwise;
    if (this.isProbing || performance.now() - this.probedAt < intervalMs) return;
    this.isProbing = true;
    this.probedAt = performance.now();
    const applied = this.channel && formatGtidSet(this.channel.executedGtids);
    try {
      const { archive, source, sourceVersion } = await queryReplicationLink(
        this.server,
        { about: LINK_SUBJECT.feed, withSource: true, applied },
        LINK_FEED_STATUS_SCHEMA,
      );
      this.archive = archive;
      this.sourceVersion = sourceVersion ?? this.sourceVersion;
      progress.recordSource(source, performance.now());
      this.recordSourceGtids(source?.gtids ?? archive?.endGtids);
    } catch (error) {
      progress.recordSource({ error: getErrorMessage(error) }, performance.now());
    } finally {
      this.isProbing = false;
    }
  }

  /**
   * Received transactions are applied before a reset, because the source may never send them again. Delayed
   * replicas are the exception.
   */
  private shouldKeepChannel({ isThreadStopped, backlog, delayMs }: SiteChannelState, link: string): boolean {
    return (this.linkAddress === link && !isThreadStopped) || (backlog > 0 && delayMs === 0);
  }

  private takeRetry(): boolean {
    return this.progress?.takeRetry(performance.now()) ?? true;
  }

  private async readWorkerCount(): Promise<number> {
    return Number((await this.session.row(SELECT_APPLIER_WORKERS_SQL, QUERY_TIMEOUT_MS))["workers"]);
  }

  private async readChannel(progress: ReplicationProgress): Promise<SiteChannelState | undefined> {
    const [[lastCommit] = [], status = []] = await this.session.batch(
      [SELECT_LAST_RECEIVED_COMMIT_TIME_SQL, "SHOW REPLICA STATUS"],
      QUERY_TIMEOUT_MS,
    );
    const now = performance.now();
    const channel = parseSiteChannelState(status, this.channel, now);
    const error = await this.readApplierError(findSiteChannelRow(status));
    if (error?.isLockTimeout) {
      // A reset would delete the relay log, which may be the only copy of a lost source's last transactions.
      await this.session.batch(buildStartSiteApplierSql(await this.readWorkerCount()), QUERY_TIMEOUT_MS);
      return this.readChannel(progress);
    }
    this.channel = channel && progress.assess(channel, error, now);
    if (this.channel)
      this.commitTimes = updateSourceCommitTimes(
        this.commitTimes,
        this.channel,
        1_000 * Number(lastCommit?.["seconds"] ?? 0),
        now,
      );
    return this.channel;
  }

  private async readApplierError(status: SqlRow | undefined): Promise<ApplierError | undefined> {
    if (!status || Number(status["Last_SQL_Errno"] ?? 0) === 0) return undefined;
    // Reading the workers while they exit can crash mysqld (mysql.md, Half-received transactions).
    if (status["Replica_SQL_Running"] === "Yes") return undefined;
    const [worker] = await this.session.query(READ_WORKER_ERROR, QUERY_TIMEOUT_MS);
    return parseApplierError(status, worker);
  }

  async removeChannel(): Promise<void> {
    await removeSiteChannel(this.session, QUERY_TIMEOUT_MS);
    this.channel = this.linkAddress = this.progress = this.sourceVersion = undefined;
  }
}
