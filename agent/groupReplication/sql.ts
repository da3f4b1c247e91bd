/** Statements of Group Replication as text. Pure. */
import { escape } from "mysql2";
import type { Intent } from "../../api/wire/intent";
import { SLOTS } from "../group/writers";
import { ENTRANCE } from "../mysqld/entrance";
import type { Account } from "../mysqld/options";
import type { Named } from "./look";

/** In my.cnf: a mysqld that starts joins nothing by itself. The rest is set before each START. */
export const GROUP_OPTIONS: Readonly<Record<string, string>> = {
  plugin_load_add: "semisync_source.so;semisync_replica.so;mysql_clone.so;group_replication.so",
  loose_group_replication_start_on_boot: "OFF",
};

export interface Place {
  /** UUID of the cluster. */
  readonly clusterId: string;
  /** By which the others reach this mysqld, at the members' entrance: `host:port`. */
  readonly address: string;
  readonly seeds: readonly string[];
  /** Directory with tls.crt, tls.key, ca.crt. */
  readonly tls?: string;
  /** Whether it takes a whole copy, whatever it has. */
  readonly copies: boolean;
  /** Every member takes writes. */
  readonly isMulti: boolean;
  /** Absent = MySQL's default. */
  readonly consistency?: Consistency;
}

export type Consistency = NonNullable<Intent["consistency"]>;

/** As the spec has it in one word, MySQL has it in several. */
export const setConsistency = (level: Consistency | undefined): string =>
  `SET GLOBAL group_replication_consistency=${
    level === undefined ? "DEFAULT" : escape(level.replace(/[A-Z]/g, "_$&").toUpperCase())
  }`;

/** No limit that MySQL would ever reach. */
const NEVER = "9223372036854775807";

/** Seconds; MySQL tries the others for as long before it gives up on them. */
const ALONE_S = 10;

export function settings({ clusterId, address, seeds, tls, copies, isMulti }: Place): readonly string[] {
  const values: Readonly<Record<string, string | number>> = {
    group_name: clusterId,
    communication_stack: "MYSQL",
    local_address: address,
    advertise_recovery_endpoints: address,
    group_seeds: seeds.join(","),
    // 21 s until another primary is elected become 6 s (docs/design/mysql.md, Group Replication).
    member_expel_timeout: 0,
    unreachable_majority_timeout: ALONE_S,
    // The agent brings it back, and stale reads end at once.
    autorejoin_tries: 0,
    exit_state_action: "OFFLINE_MODE",
    flow_control_mode: "DISABLED",
    // GTIDs go on where the last ones ended, whoever writes.
    gtid_assignment_block_size: 1,
    message_cache_size: 134_217_728,
    clone_threshold: copies ? 1 : NEVER,
    // By itself it would wait for a minute after a login that was refused.
    recovery_reconnect_interval: 1,
    recovery_retry_count: 60,
    ...(tls !== undefined && {
      ssl_mode: "VERIFY_CA",
      recovery_use_ssl: "ON",
      recovery_ssl_ca: `${tls}/ca.crt`,
      recovery_ssl_cert: `${tls}/tls.crt`,
      recovery_ssl_key: `${tls}/tls.key`,
    }),
  };
  const set = Object.entries(values).map(
    ([name, value]) =>
      `GLOBAL group_replication_${name}=${/^\d+$/.test(String(value)) ? value : escape(value)}`,
  );
  return [`SET ${set.join(", ")}`, ...(isMulti ? MULTI : SINGLE)];
}

/** In this order: MySQL refuses both at once. */
const MULTI = [
  "SET GLOBAL group_replication_single_primary_mode=OFF",
  "SET GLOBAL group_replication_enforce_update_everywhere_checks=ON",
];
const SINGLE = [
  "SET GLOBAL group_replication_enforce_update_everywhere_checks=OFF",
  "SET GLOBAL group_replication_single_primary_mode=ON",
];

/** For the whole group, under writes. The member that is told so stays a primary. */
export const switchMode = (isMulti: boolean): string =>
  isMulti
    ? "SELECT group_replication_switch_to_multi_primary_mode()"
    : "SELECT group_replication_switch_to_single_primary_mode(@@global.server_uuid)";

/** For sessions that begin afterwards. MySQL would take the server's id, which is far too large for that. */
export const numbering = (slot: number | undefined): Readonly<Record<string, string>> =>
  slot === undefined ? {} : { auto_increment_increment: String(SLOTS), auto_increment_offset: String(slot) };

const OPENS = "mysql_disable_super_read_only_if_primary";

/**
 * A group opens its new primary by itself, to readers who are connected there as well. One that follows
 * another site must not: it is sealed, and the agent opens. For the whole group; told to its primary.
 */
export const seal = (isSealed: boolean): string =>
  `SELECT group_replication_${isSealed ? "disable" : "enable"}_member_action('${OPENS}', 'AFTER_PRIMARY_ELECTION')`;
/** One row where it is. */
export const IS_SEALED = `SELECT 1 FROM mysql.replication_group_member_actions WHERE name = '${OPENS}' AND NOT enabled`;
/** To the agents alone: `read_only` stays. */
export const UNSEAL = [
  "SET @is_primary = (SELECT COUNT(*) FROM performance_schema.replication_group_members WHERE member_id = @@global.server_uuid AND member_role = 'PRIMARY' AND member_state = 'ONLINE')",
  "SET GLOBAL super_read_only=IF(@is_primary, 0, 1)",
];

/** The session's next statements wait for nobody, or for all that the group has committed before them. */
export const EVENTUAL = "SET SESSION group_replication_consistency='EVENTUAL'";
export const AFTER_BACKLOG = "SET SESSION group_replication_consistency='BEFORE'";

export const READ_TERM = "SELECT term epoch, member AS holder FROM porpoise.term WHERE id = 1";

/** Changes no row unless it is still `from`. */
export function nameLeader(from: Named, to: Named): string {
  const row = `term = ${to.epoch}, member = ${escape(to.holder)}, at = NOW(3)`;
  return from.epoch === 0
    ? `INSERT IGNORE INTO porpoise.term SET id = 1, ${row}`
    : `UPDATE porpoise.term SET ${row} WHERE id = 1 AND term = ${from.epoch} AND member = ${escape(from.holder)}`;
}

/** Without it the other members' mysqlds refuse this one. */
export const admitToGroup = ({ username }: Account): string =>
  `GRANT GROUP_REPLICATION_STREAM, ${ENTRANCE} ON *.* TO ${escape(username)}@'%'`;

export const startGroup = ({ username, password }: Account): string =>
  `START GROUP_REPLICATION USER=${escape(username)}, PASSWORD=${escape(password)}`;
export const STOP_GROUP = "STOP GROUP_REPLICATION";

/** To begin a group is one order, for one START: the switch is back before anything else happens. */
export const beginGroup = (on: boolean): string =>
  `SET GLOBAL group_replication_bootstrap_group=${on ? "ON" : "OFF"}`;

/** Of a member that is to lead: `uuid` of its mysqld. `seconds`: for transactions that are under way. */
export const setPrimary = (uuid: string, seconds: number): string =>
  `SELECT group_replication_set_as_primary(${escape(uuid)}, ${seconds})`;

/** One round trip; the answers are read by `look.ts`. */
export const LOOK = [
  `SELECT member_id uuid, member_host host, member_state state, member_role role
    FROM performance_schema.replication_group_members`,
  `SELECT view_id view, count_transactions_in_queue certifying, count_conflicts_detected conflicts
    FROM performance_schema.replication_group_member_stats
    WHERE member_id = @@global.server_uuid`,
  `SELECT received_transaction_set received FROM performance_schema.replication_connection_status
    WHERE channel_name = 'group_replication_applier'`,
  `SELECT @@global.gtid_executed executed, @@global.gtid_purged purged, @@global.super_read_only readOnly,
    @@global.offline_mode offline, @@global.server_uuid uuid, @@version version,
    @@global.group_replication_single_primary_mode single`,
];
