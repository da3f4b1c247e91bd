/**
 * The agent's real site logic on a simulated mysqld. The caller supplies fake timers and moves transactions
 * between sites.
 */
import type { MysqldServer } from "../../agent/mysqld/server";
import type { SqlRow } from "../../agent/mysqld/connections/session";
import { SiteRoleManager } from "../../agent/replicaCluster/roleManager";
import { isReadOnlyBySiteRole } from "../../agent/replicaCluster/rows";
import { parseSiteRow, SELECT_SITE_ROWS_SQL } from "../../agent/mysqld/siteRows";
import {
  parseWriterEpochLine,
  SITE_PHASE,
  WRITER_CHANGE,
  type WriterRoleResponse,
  type WriterRoleRequest,
} from "../../api/wire/site";

export const SITE_A_CLUSTER_ID = "aaaaaaaa-0000-4000-8000-000000000001";
export const SITE_B_CLUSTER_ID = "bbbbbbbb-0000-4000-8000-000000000002";

export const createMysqlError = (errno: number): Error =>
  Object.assign(new Error(`error ${errno}`), { errno });

export class SimulatedSite {
  /** Committed transactions by GTID. A client's transaction has no site row. */
  readonly transactions = new Map<string, SqlRow | undefined>();
  readonly server: MysqldServer;
  readonly roleManager: SiteRoleManager;
  myCnf = "";
  isUp = false;
  readOnly = true;
  offline = true;
  /** Wraps each statement, so that a test can fail it before or after it takes effect. */
  interceptStatement = (_sql: string, execute: () => SqlRow[]): SqlRow[] => execute();
  private term = 0;

  constructor(
    readonly id: string,
    peerId: string,
  ) {
    const batch = async (statements: readonly string[]) =>
      statements.map((sql) => this.interceptStatement(sql, () => this.execute(sql)));
    const query = async (sql: string) => (await batch([sql]))[0];
    const session = { batch, query, row: async (sql: string) => (await query(sql))[0] };
    this.server = {
      clusterIds: [id],
      sourceCluster: { clusterId: peerId },
      isReadOnly: false,
      session: () => session,
      userConfig: async () => this.myCnf,
      options: {
        log: () => undefined,
        paths: {},
        clusterUuids: () => [id],
        secrets: async () => ({ system: { username: "porpoise", password: "" } }),
      },
      withdrawals: { hasCopiedAccounts: false },
    } as unknown as MysqldServer;
    this.roleManager = new SiteRoleManager(this.server, {
      openTerm: () => (this.isUp ? this.term : undefined),
      onWritableChange: () => undefined,
      beforeWritableChange: async () => undefined,
    });
  }

  get acceptsWrites(): boolean {
    return this.isUp && !this.readOnly && !this.offline;
  }

  /** A new leader opens, as in agent/raft/mysqld/actions/open.ts. */
  elect(): void {
    const { server } = this;
    server.minimumWriterEpoch = parseWriterEpochLine(this.myCnf);
    server.siteRows = this.rows.map(parseSiteRow);
    this.readOnly = isReadOnlyBySiteRole(server, server.siteRows);
    this.offline = false;
    this.isUp = true;
    this.term += 1;
    this.roleManager.onBecamePrimary();
  }

  order(request: WriterRoleRequest): Promise<WriterRoleResponse> {
    return this.roleManager.handleCommand(request);
  }

  commit(row?: SqlRow): string {
    const gtid = `${this.id}:${this.transactions.size + 1}`;
    this.transactions.set(gtid, row);
    return gtid;
  }

  replicateFrom(source: SimulatedSite): void {
    if (!source.isUp || this.roleManager.status?.phase !== SITE_PHASE.replica) return;
    for (const [gtid, row] of source.transactions) this.transactions.set(gtid, row);
  }

  private get rows(): SqlRow[] {
    return [...this.transactions.values()].filter((row) => row !== undefined);
  }

  private execute(sql: string): SqlRow[] {
    if (sql === SELECT_SITE_ROWS_SQL) return this.rows;
    if (sql.includes("gtid_executed"))
      return [{ executed: [...this.transactions.keys()].join(","), purged: "" }];
    if (sql.includes("@@global.offline_mode")) return [{ offline: Number(this.offline) }];
    if (sql.startsWith("SET GLOBAL offline_mode=")) this.offline = sql.endsWith("ON");
    if (sql.startsWith("SET GLOBAL read_only=")) this.readOnly = /(ON|1\))$/.test(sql);
    const [, epoch, writer, former, how] = /VALUES \((\d+), '(.+?)', '(.+?)', '(\w+)'/.exec(sql) ?? [];
    if (epoch === undefined) return [];
    if (this.rows.some((row) => row["epoch"] === epoch && row["how"] === how)) throw createMysqlError(1062);
    this.commit({ epoch, writer, former, how, gtids: "", note: "" });
    return [];
  }
}

/** Site b replicates from site a. */
export function simulateSites(): Readonly<Record<"a" | "b", SimulatedSite>> {
  const a = new SimulatedSite(SITE_A_CLUSTER_ID, SITE_B_CLUSTER_ID);
  const b = new SimulatedSite(SITE_B_CLUSTER_ID, SITE_A_CLUSTER_ID);
  b.commit({ epoch: "0", writer: a.id, former: b.id, how: WRITER_CHANGE.switchover, gtids: "" });
  a.elect();
  b.elect();
  return { a, b };
}
