/** Keeps clients connected to every port of a proxy and tracks which members they reach. */
import { createConnection, type Connection, type RowDataPacket } from "mysql2/promise";
import { FURTHER_DOORS, PROXY_PORTS } from "../../api/wire/proxy";
import { ACCOUNTS } from "../../testkit/process/cluster";
import { Knocking } from "./knocking";

export type DoorName = "write" | "read" | "split" | "announced";

export const doorsOf = (type: keyof typeof FURTHER_DOORS): readonly DoorName[] => [
  ...(["write", "read"] as const),
  ...FURTHER_DOORS[type],
];

const { username: user, password, database } = ACCOUNTS.app;
/** Longer than a proxy queues its clients, and longer than it takes to detect a lost member. */
const ANSWER_MS = 20_000;
/** More concurrent logins would only make each one slower. */
const AT_ONCE = 20;

/** Connects as the application. On port 3308 the proxy needs the password, which is sent only over TLS. */
export async function enter(host: string, door: DoorName): Promise<Connection> {
  const place = { host, port: PROXY_PORTS[door] };
  const connection = await createConnection({
    user,
    password,
    database,
    connectTimeout: ANSWER_MS,
    ...(door === "announced" ? { stream: await Knocking.announced(place) } : place),
    ...(door === "split" && { ssl: { rejectUnauthorized: false } }),
  });
  connection.on("error", () => undefined);
  return connection;
}

export interface Behind {
  /** The server UUID. */
  readonly uuid: string;
  /**
   * True if the server is online and read-only. A demoted primary goes offline before it becomes read-only.
   */
  readonly isReplica: boolean;
}

const WHO = "SELECT @@server_uuid uuid, @@global.super_read_only AND NOT @@global.offline_mode replica";

/** Identifies the server behind a connection, or on port 3308 its write target. Throws if none responds. */
export async function behind(connection: Connection, door: DoorName): Promise<Behind> {
  const ask = (sql: string) => connection.query<RowDataPacket[]>({ sql, timeout: ANSWER_MS });
  if (door === "split") await ask("START TRANSACTION");
  const [[row]] = await ask(WHO);
  if (door === "split") await ask("COMMIT");
  return { uuid: String(row?.["uuid"]), isReplica: Number(row?.["replica"]) === 1 };
}

/** One port's connection counts by server UUID, CONNECTION_CLOSED or CONNECTION_HUNG. */
export type Count = Readonly<Record<string, number>>;
export type Counts = Readonly<Partial<Record<DoorName, Count>>>;
export const [CUT, HANG] = ["cut", "hang"];

/** Describes hung connections and writers that are not on the primary. Readers may be on any server. */
export function wrongIn(counts: Counts, primary: string): string[] {
  return Object.entries(counts).flatMap(([door, count]) =>
    Object.entries(count).flatMap(([where, n]) => {
      const whose = `${n} connections of port ${PROXY_PORTS[door as DoorName]}`;
      if (where === HANG) return [`${whose} are still open but get no response`];
      const isRight = where === CUT || where === primary || door === "read";
      return isRight ? [] : [`${whose} are on ${where}, and the primary is ${primary}`];
    }),
  );
}

export class Crowd {
  /** The errors of the connections that failed during the last count. */
  readonly errors = new Set<string>();
  private readonly open: ReadonlyMap<DoorName, Set<Connection>>;

  /** `size` is the number of connections per port. */
  constructor(
    private readonly host: string,
    doors: readonly DoorName[],
    private readonly size: number,
  ) {
    this.open = new Map(doors.map((door) => [door, new Set()]));
  }

  /** Replaces closed connections, without retrying. Throws if a login fails. */
  async fill(): Promise<void> {
    for (const [door, all] of this.open)
      while (all.size < this.size) {
        const length = Math.min(AT_ONCE, this.size - all.size);
        await Promise.all(Array.from({ length }, async () => all.add(await enter(this.host, door))));
      }
  }

  /** Queries every connection and discards those that fail. */
  async count(): Promise<Counts> {
    this.errors.clear();
    const counts: Partial<Record<DoorName, Count>> = {};
    for (const [door, all] of this.open) {
      const places = await Promise.all([...all].map((connection) => this.placeOf(connection, door)));
      const count: Record<string, number> = {};
      for (const place of places) count[place] = (count[place] ?? 0) + 1;
      counts[door] = count;
    }
    return counts;
  }

  close(): void {
    for (const all of this.open.values()) for (const connection of all) connection.destroy();
  }

  private async placeOf(connection: Connection, door: DoorName): Promise<string> {
    try {
      return (await behind(connection, door)).uuid;
    } catch (error) {
      this.errors.add(`${door}: ${String(error)}`);
      connection.destroy();
      this.open.get(door)?.delete(connection);
      return (error as { code?: string }).code === "PROTOCOL_SEQUENCE_TIMEOUT" ? HANG : CUT;
    }
  }
}
