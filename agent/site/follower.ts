/** Manages the replication channel from a leader to its cluster's replication link. */
import { errorText } from "../../api/kinds/errorText";
import { parseGtidSet } from "../../api/mysql/gtid";
import { FEED, type Feed } from "../../api/wire/link";
import { OUTSIDE_ID } from "../../api/wire/outside";
import type { Server } from "../mysqld/server";
import type { Row, Session } from "../mysqld/session";
import { replicationAccount } from "../mysqld/sql";
import { parseApplierError, type ApplierError } from "./applierError";
import { askLink } from "./askLink";
import { noteEmpty } from "./note";
import { channelOf, heardAfter, siteIn, type Channel, type Heard } from "./channel";
import { ReplicationProgress } from "./progress";
import {
  delaySite,
  DOUBT_PASSWORDS,
  followSite,
  LEAVE_SITE,
  READ_CAME_AT,
  READ_WORKER_ERROR,
  READ_WORKERS,
  SITE_SESSION,
} from "./sql";

/** The time that one poll may spend on skipping transactions. */
const NOTE_MS = 1_000;
const LIMIT_MS = 10_000;
/** Intervals between probes of the source. Each probe opens a connection there. */
const PROBE_MS = { current: 5_000, otherwise: 2_000 };

export class Follower {
  /** The state at the last poll, or undefined if there is no channel. */
  channel: Channel | undefined;
  heard: Heard = { at: performance.now() };
  /** Set while the link reads the source's binary log archive. */
  archive: Feed["archive"];
  private link: string | undefined;
  private progress: ReplicationProgress | undefined;
  private probedAt = -Infinity;
  private isProbing = false;

  constructor(private readonly server: Server) {}

  private get session(): Session {
    return this.server.session(SITE_SESSION);
  }

  /**
   * Reads the channel's progress, and recreates the channel if it has stopped or the link has moved.
   * `skippableGtids` are source transactions that change nothing here. They may be in no binary log of the
   * source's current primary, if that member was cloned.
   */
  async keep(empty = ""): Promise<void> {
    const progress = (this.progress ??= new ReplicationProgress(performance.now()));
    const channel = await this.look(progress);
    void this.probeSource(progress);
    if (channel?.isPurged) await noteEmpty(this.session, parseGtidSet(empty), NOTE_MS);
    await this.mend(channel);
  }

  private async mend(channel: Channel | undefined): Promise<void> {
    const { server, session } = this;
    const { host, port, clusterId, delayMs = 0 } = server.followedSite ?? {};
    const { agentTls: tls = "" } = server.options.paths;
    if (channel && !channel.isEnded && channel.delayMs !== delayMs)
      return void (await session.batch(delaySite(delayMs, await this.workers()), LIMIT_MS));
    // Without a link address, leave any existing channel running.
    if (host === undefined || port === undefined) return;
    const link = `${host}:${port}`;
    if (channel && (this.goesOn(channel, link) || !this.takeRetry())) return;
    if (channel) await session.batch(LEAVE_SITE, LIMIT_MS);
    await session.query(DOUBT_PASSWORDS, LIMIT_MS);
    this.link = link;
    const account = replicationAccount(await server.options.secrets());
    const workers = await this.workers();
    await session.batch(
      followSite({ host, port, delayMs }, account, {
        tls,
        workers,
        outside: clusterId === OUTSIDE_ID ? server.followedSite : undefined,
      }),
      LIMIT_MS,
    );
    server.options.log("started replicating from the source through the replication link", { link });
  }

  /** Runs in the background, so that an unreachable source does not delay a promotion. */
  private async probeSource(progress: ReplicationProgress): Promise<void> {
    if (this.server.followedSite?.hasArchive !== true) this.archive = undefined;
    const intervalMs =
      this.channel?.isCurrent === true && !this.archive ? PROBE_MS.current : PROBE_MS.otherwise;
    if (this.isProbing || performance.now() - this.probedAt < intervalMs) return;
    this.isProbing = true;
    this.probedAt = performance.now();
    try {
      const { archive, source } = await askLink(this.server, { about: "feed", withSource: true }, FEED);
      this.archive = archive;
      progress.recordSource(source, performance.now());
    } catch (error) {
      progress.recordSource({ error: errorText(error) }, performance.now());
    } finally {
      this.isProbing = false;
    }
  }

  /**
   * Received transactions are applied before a reset, because the source may never send them again. Delayed
   * replicas are the exception.
   */
  private goesOn({ isEnded, backlog, delayMs }: Channel, link: string): boolean {
    return (this.link === link && !isEnded) || (backlog > 0 && delayMs === 0);
  }

  private takeRetry(): boolean {
    return this.progress?.takeRetry(performance.now()) ?? true;
  }

  private async workers(): Promise<number> {
    return Number((await this.session.row(READ_WORKERS, LIMIT_MS))["workers"]);
  }

  private async look(progress: ReplicationProgress): Promise<Channel | undefined> {
    const [[came] = [], status = []] = await this.session.batch(
      [READ_CAME_AT, "SHOW REPLICA STATUS"],
      LIMIT_MS,
    );
    const now = performance.now();
    const channel = channelOf(status, this.channel, now);
    const error = await this.readApplierError(siteIn(status));
    this.channel = channel && progress.assess(channel, error, now);
    if (this.channel)
      this.heard = heardAfter(this.heard, this.channel, 1_000 * Number(came?.["seconds"] ?? 0), now);
    return this.channel;
  }

  private async readApplierError(status: Row | undefined): Promise<ApplierError | undefined> {
    if (!status || Number(status["Last_SQL_Errno"] ?? 0) === 0) return undefined;
    const [worker] = await this.session.query(READ_WORKER_ERROR, LIMIT_MS);
    return parseApplierError(status, worker);
  }

  async leave(): Promise<void> {
    const { session } = this;
    if (siteIn(await session.query("SHOW REPLICA STATUS", LIMIT_MS)))
      await session.batch(LEAVE_SITE, LIMIT_MS);
    this.channel = this.link = this.progress = undefined;
  }
}
