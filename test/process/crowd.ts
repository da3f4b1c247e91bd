/** Clients at every door of a proxy, who stay connected, and on which members they are. */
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
/** Longer than a proxy lets its clients wait, and than its checks need for a member that is lost. */
const ANSWER_MS = 20_000;
/** Logins at a time: more are the same work, and each takes longer. */
const AT_ONCE = 20;

/** As the application. At port 3308 the proxy asks for the password, and gets it only encrypted. */
export async function enter(host: string, door: DoorName): Promise<Connection> {
  const place = { host, port: PROXY_PORTS[door] };
  const connection = await createConnection({
    ...{ user, password, database, connectTimeout: ANSWER_MS },
    ...(door === "announced" ? { stream: await Knocking.announced(place) } : place),
    ...(door === "split" && { ssl: { rejectUnauthorized: false } }),
  });
  connection.on("error", () => undefined);
  return connection;
}

export interface Behind {
  /** Its server's. */
  readonly uuid: string;
  /** It is open to clients, and takes no writes. A primary is closed before it takes none. */
  readonly isReplica: boolean;
}

const WHO = "SELECT @@server_uuid uuid, @@global.super_read_only AND NOT @@global.offline_mode replica";

/** Who answers this connection; at port 3308, who would take its writes. @throws when nobody does */
export async function behind(connection: Connection, door: DoorName): Promise<Behind> {
  const ask = (sql: string) => connection.query<RowDataPacket[]>({ sql, timeout: ANSWER_MS });
  if (door === "split") await ask("START TRANSACTION");
  const [[row]] = await ask(WHO);
  if (door === "split") await ask("COMMIT");
  return { uuid: String(row?.["uuid"]), isReplica: Number(row?.["replica"]) === 1 };
}

/** Of one door: how many connections each server has, by its UUID, and how many are CUT or HANG. */
export type Count = Readonly<Record<string, number>>;
export type Counts = Readonly<Partial<Record<DoorName, Count>>>;
export const [CUT, HANG] = ["cut", "hang"];

/** What must not be while this server is the primary. Whoever reads may do so on any that answers. Pure. */
export function wrongIn(counts: Counts, primary: string): string[] {
  return Object.entries(counts).flatMap(([door, count]) =>
    Object.entries(count).flatMap(([where, n]) => {
      const whose = `${n} connections of port ${PROXY_PORTS[door as DoorName]}`;
      if (where === HANG) return [`${whose} get no answer, and are not cut`];
      const isRight = where === CUT || where === primary || door === "read";
      return isRight ? [] : [`${whose} are on ${where}, and the primary is ${primary}`];
    }),
  );
}

export class Crowd {
  /** What those were told who failed in the last count. */
  readonly errors = new Set<string>();
  private readonly open: ReadonlyMap<DoorName, Set<Connection>>;

  /** `size`: at each door. */
  constructor(
    private readonly host: string,
    doors: readonly DoorName[],
    private readonly size: number,
  ) {
    this.open = new Map(doors.map((door) => [door, new Set()]));
  }

  /** Whoever was cut connects again, once. @throws when one is refused */
  async fill(): Promise<void> {
    for (const [door, all] of this.open)
      while (all.size < this.size) {
        const length = Math.min(AT_ONCE, this.size - all.size);
        await Promise.all(Array.from({ length }, async () => all.add(await enter(this.host, door))));
      }
  }

  /** Asks through each connection. One that fails is given up. */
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
