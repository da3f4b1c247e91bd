/** Parses the group and GTID state from one poll of mysqld. */
import { formatGtidSet, parseGtidSet, unionGtid, type GtidText } from "../../api/mysql/gtid";
import { viewOf, type Listed, type View } from "../group/view";
import { clean } from "../mysqld/server";
import type { Row } from "../mysqld/session";

/** The replicated row that names the leader. */
export interface Named {
  /** 0 if the row does not exist yet. */
  readonly epoch: number;
  readonly holder: string;
}

export interface Look extends View {
  /** The group is in multi-primary mode. */
  readonly isMulti: boolean;
  /** The leader row. It is read only in multi-primary mode, where it determines the leader. */
  readonly named?: Named;
  readonly certifying: number;
  readonly conflicts: number;
  /** MySQL's count of the group's membership changes. */
  readonly viewNumber: number;
  readonly uuid: string;
  readonly version: string;
  readonly executed: GtidText;
  /** The executed GTIDs and those that are still waiting to be applied. */
  readonly received: GtidText;
  readonly purged: GtidText;
  /** `super_read_only` is on, so not even the agents can write. */
  readonly readOnly: boolean;
  readonly offline: boolean;
}

/** Parses the results of GROUP_STATUS_QUERIES. */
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

/** Parses the result of READ_LEADER_ROW_SQL. */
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

/** A view ID has the form `<bootstrap time>:<number>`. */
const viewNumberIn = (view: unknown): number => Number(/:(\d+)$/.exec(String(view))?.[1] ?? 0);
