/**
 * Coordinates with a MySQL cluster in another Kubernetes cluster (docs/design/protocol.md, Across Kubernetes
 * clusters). Each leader reads the remote primary through its replication link, and writes only to its own
 * mysqld.
 */
import { escape } from "mysql2";
import { errorText } from "../../api/kinds/errorText";
import { countGtid, parseGtidSet, subtractGtid } from "../../api/mysql/gtid";
import { FAR_PRIMARY, type FarPrimary } from "../../api/wire/link";
import { depositionIn, type Deposed, type SiteAnswer, type SiteStatus } from "../../api/wire/site";
import type { Server } from "../mysqld/server";
import type { Session } from "../mysqld/session";
import { replicationAccount } from "../mysqld/sql";
import { assertAcknowledged } from "../systemAccounts/acknowledged";
import { askLink } from "./askLink";
import { siteRow } from "./sql";
import { lastBy, lastOf, type SiteRow } from "./writer";

const LIMIT_MS = 10_000;
/** How often the writable cluster polls the remote one. */
const LOOK_MS = 2_000;

const ASK_TABLE =
  "CREATE TABLE IF NOT EXISTS porpoise.ask (cluster CHAR(36) NOT NULL PRIMARY KEY, epoch BIGINT UNSIGNED NOT NULL, until TIMESTAMP(3) NOT NULL) ENGINE=InnoDB CHARACTER SET ascii";

export interface Known {
  /** The IDs of this cluster. `other` is the remote cluster's ID according to the spec. */
  readonly ids: readonly string[];
  readonly other: string;
}

/** Derives from the remote primary's data the response that its agent would give to `await`. */
export function farAnswer(far: FarPrimary, wanted: string, { ids, other }: Known): SiteAnswer {
  const rows = far.rows.map(siteRow);
  const { epoch = 0, writer } = lastOf(rows, ids) ?? {};
  const isNamed = writer === undefined || !ids.includes(writer);
  const taken = lastBy("taken", rows, ids);
  const toNote = toNoteOf(far, rows, ids);
  const status: SiteStatus = {
    phase: isNamed ? (far.isReadOnly ? "closed" : "writes") : toNote ? "returns" : "follows",
    epoch,
    writer,
    ...(taken && { taken: { epoch: taken.epoch, former: taken.former } }),
  };
  const missing = countGtid(subtractGtid(parseGtidSet(wanted), parseGtidSet(far.gtids)));
  const { gtids, purged } = far;
  return { status, gtids, purged, base: taken?.gtids, missing, toNote, asks: far.asks.includes(other) };
}

/**
 * Applies to a remote cluster that has rolled back its unreplicated transactions and is not replicating yet
 * (failback.ts).
 */
function toNoteOf(far: FarPrimary, rows: readonly SiteRow[], ids: readonly string[]): string[] | undefined {
  const undone = lastBy("undone", rows, ids);
  if (undone === undefined || !ids.includes(undone.writer)) return undefined;
  const ends = ({ epoch, how }: SiteRow): boolean =>
    epoch > undone.epoch || (epoch === undone.epoch && how === "taken");
  return rows.some(ends) ? undefined : [undone.gtids ?? "", far.gtids];
}

/** One instance lasts for one leadership term. */
export class FarSite {
  /** The remote cluster's status when the writable cluster last polled it. */
  seen: SiteStatus["far"];
  /** Monotonic milliseconds. */
  asksUntil = 0;
  private lookAt = 0;
  private isReadable = false;

  constructor(private readonly server: Server) {}

  /** @throws if the link or the remote primary does not respond. */
  async await(gtids: string, forMs: number): Promise<SiteAnswer> {
    const { clusterIds: ids, followedSite } = this.server;
    const far = await askLink(this.server, { about: "far", gtids, forMs }, FAR_PRIMARY);
    return farAnswer(far, gtids, { ids, other: followedSite?.clusterId ?? "" });
  }

  /** Starts a background poll if one is due. `epoch` is that of this cluster's latest row. */
  watch(epoch: number, hear: (word: Deposed | undefined) => void): void {
    if (performance.now() < this.lookAt) return;
    this.lookAt = Infinity;
    void this.await("", 0)
      .then(({ status, asks = false }) => {
        this.seen = { phase: status.phase, asks };
        hear(depositionIn(status, { ids: this.server.clusterIds, epoch }));
      })
      .catch((error: unknown) => (this.seen = { problem: errorText(error) }))
      .finally(() => (this.lookAt = performance.now() + LOOK_MS));
  }

  /** The remote cluster's link logs in with the replication account to read which cluster is the writer. */
  async letRead(session: Session): Promise<void> {
    if (this.isReadable) return;
    const user = escape(replicationAccount(await this.server.options.secrets()).username);
    const given = `SELECT 1 FROM mysql.db WHERE user = ${user} AND db = 'porpoise' AND select_priv = 'Y'`;
    if ((await session.query(given, LIMIT_MS)).length === 0) {
      await assertAcknowledged(this.server, session);
      await session.query(`GRANT SELECT ON porpoise.* TO ${user}@'%'`, LIMIT_MS);
    }
    this.isReadable = true;
  }

  /**
   * The request lasts for `forMs`, or until the writer of `epoch` is replaced. A duration of 0 cancels it.
   */
  async ask(session: Session, epoch: number, forMs: number): Promise<void> {
    const until = `NOW(3) + INTERVAL ${forMs * 1_000} MICROSECOND`;
    const rows = this.server.clusterIds.map((id) => `(${escape(id)}, ${epoch}, ${until})`).join(", ");
    await session.batch([ASK_TABLE, `REPLACE INTO porpoise.ask VALUES ${rows}`], LIMIT_MS);
    this.asksUntil = performance.now() + forMs;
  }
}
