/** What one look at mysqld shows of its group and its data. Pure. */
import { formatGtidSet, parseGtidSet, unionGtid, type GtidText } from "../../api/mysql/gtid";
import { viewOf, type Listed, type View } from "../group/view";
import { clean } from "../mysqld/server";
import type { Row } from "../mysqld/session";

/** The row of the data that says who leads. */
export interface Named {
  /** 0 = there is no row yet. */
  readonly epoch: number;
  readonly holder: string;
}

export interface Look extends View {
  /** Every member of its group takes writes. */
  readonly isMulti: boolean;
  /** Read only where it decides who leads: in such a group. */
  readonly named?: Named;
  readonly certifying: number;
  readonly conflicts: number;
  /** The group's own count of its changes. */
  readonly viewNumber: number;
  readonly uuid: string;
  readonly version: string;
  readonly executed: GtidText;
  /** With what it has not applied yet. */
  readonly received: GtidText;
  readonly purged: GtidText;
  /** Nobody may write, not even the agents. */
  readonly readOnly: boolean;
  readonly offline: boolean;
}

/** Of the answers to LOOK. */
export function lookOf([
  members = [],
  stats = [],
  channel = [],
  self = [],
]: readonly (readonly Row[])[]): Look {
  const own = self[0] ?? {};
  const uuid = String(own["uuid"]);
  const executed = clean(own["executed"]);
  const queued = clean(channel[0]?.["received"]);
  return {
    ...viewOf(members.map(listedIn), uuid),
    viewNumber: viewNumberIn(stats[0]?.["view"]),
    isMulti: Number(own["single"]) === 0,
    certifying: Number(stats[0]?.["certifying"] ?? 0),
    conflicts: Number(stats[0]?.["conflicts"] ?? 0),
    uuid,
    version: String(own["version"]),
    executed,
    received: formatGtidSet(unionGtid(parseGtidSet(executed), parseGtidSet(queued))),
    purged: clean(own["purged"]),
    readOnly: Number(own["readOnly"]) === 1,
    offline: Number(own["offline"]) === 1,
  };
}

/** Of the answer to READ_TERM. */
export const namedIn = ([row]: readonly Row[] = []): Named => ({
  epoch: Number(row?.["epoch"] ?? 0),
  holder: String(row?.["holder"] ?? ""),
});

const listedIn = ({ uuid, host, state, role }: Row): Listed => ({
  uuid: String(uuid),
  host: String(host),
  state: String(state),
  isPrimary: role === "PRIMARY",
});

/** MySQL writes `<time of the group's beginning>:<number>`. */
const viewNumberIn = (view: unknown): number => Number(/:(\d+)$/.exec(String(view))?.[1] ?? 0);
