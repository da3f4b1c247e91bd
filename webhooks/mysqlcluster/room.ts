/**
 * Rejects options that exceed the pod's memory or volume. They would make mysqld exit at startup, or make
 * commits fail later.
 */
import { configOf, effective, rendered } from "../../api/plan/effectiveOptions";
import { groupSpec } from "../../api/plan/groups";
import { VOTERS } from "../../api/kinds/members";
import { memoryOf, withDefaults } from "../../api/kinds/mysqlcluster";
import { bareOption } from "../../api/mysql/options";
import { refuse, type Path, type Problem } from "../../api/kinds/problem";
import { formatMysqlSize, parseMysqlSize, parseQuantity } from "../../api/kinds/quantity";
import type { Change } from "./rule";

/** Bytes that mysqld allocates at startup per unit of each option (measured on 9.7.4). */
const TAKEN: Readonly<Record<string, number>> = {
  innodb_buffer_pool_size: 1,
  innodb_log_buffer_size: 1,
  performance_schema_digests_size: 6_000,
  performance_schema_events_statements_history_long_size: 3_500,
  performance_schema_max_digest_length: 25_000,
  performance_schema_max_sql_text_length: 25_000,
};
const POOL = "innodb_buffer_pool_size";
/** Buffer pool pages that InnoDB needs to initialise a data directory (measured on 9.7.4). */
const POOL_PAGES = 260;
const PAGE_BYTES = 16_384;
const THREADS = "innodb_thread_concurrency";
const REDO = "innodb_redo_log_capacity";
/**
 * To start, InnoDB needs this much redo log for each concurrent thread and for ten threads of its own
 * (measured on 9.7.4).
 */
const REDO_BYTES = 150 * 1024;

/** The capacity of the instances, a pool or an override. They all share the same options. */
interface Room {
  readonly memory: string;
  readonly volume: string;
  readonly redoBytes: number;
  readonly pageBytes: number;
  /** Whether the performance schema is enabled, and therefore uses memory. */
  readonly isObserved: boolean;
}

export function validateRoom({ next }: Change): Problem[] {
  const rooms = roomsOf(next);
  return Object.entries(next.spec.config ?? {}).flatMap(([key, value]) => {
    const found = rooms.flatMap((room) => {
      const bytes = parseMysqlSize(rendered(key, value, parseQuantity(room.memory)));
      return bytes === undefined ? [] : judge(bareOption(key), bytes, room);
    });
    return found.slice(0, 1).map(({ what, remedy }) => refuse(at(key), what, { got: String(value), remedy }));
  });
}

const at = (key: string): Path => ["spec", "config", key];

interface Wrong {
  readonly what: string;
  readonly remedy: string;
}

function judge(option: string, value: number, room: Room): Wrong[] {
  const { memory, volume, redoBytes, pageBytes, isObserved } = room;
  const taken = isObserved || !option.startsWith("performance_schema_") ? TAKEN[option] : undefined;
  const memoryBytes = parseQuantity(memory);
  if (taken !== undefined && taken * value > memoryBytes) {
    const most = (memoryBytes * 0.75) / taken;
    const remedy = `Set ${taken === 1 ? formatMysqlSize(most) : Math.floor(most)} or less.`;
    return [{ what: `needs more than the container's memory of ${memory}`, remedy }];
  }
  // With the default page size, MySQL's own minimum is sufficient.
  if (option === POOL && pageBytes > PAGE_BYTES && value < POOL_PAGES * pageBytes) {
    const remedy = `Set ${POOL_PAGES * pageBytes} or more.`;
    return [{ what: `is too small for a page size of ${pageBytes} bytes`, remedy }];
  }
  // The whole redo log is allocated at startup.
  if (option === REDO && value >= parseQuantity(volume)) {
    const remedy = `Set ${formatMysqlSize(parseQuantity(volume) / 4)} or less.`;
    return [{ what: `leaves no space for data on the ${volume} volume`, remedy }];
  }
  const needed = REDO_BYTES * (value + 10);
  if (option === THREADS && needed > redoBytes)
    return [
      {
        what: `needs an ${REDO} of ${formatMysqlSize(needed + 2 ** 20)}`,
        remedy: "Increase the redo log capacity, or set this option to 0.",
      },
    ];
  return [];
}

function roomsOf({ spec, ...rest }: Change["next"]): Room[] {
  const whole = withDefaults(spec);
  const groups = [VOTERS, ...(whole.readReplicas ?? []).map(({ name }) => name)];
  const overridden = (whole.overrides ?? []).flatMap(({ ordinals }) => ordinals.slice(0, 1));
  const specs = [
    ...groups.map((group) => groupSpec(whole, group)),
    ...overridden.map((ordinal) => groupSpec(whole, VOTERS, ordinal)),
  ];
  const rooms = specs.map((own): Room => {
    const memory = memoryOf({ ...rest, spec: own });
    const options = effective(configOf(spec), parseQuantity(memory));
    return {
      memory,
      volume: String(own.storage.size),
      redoBytes: parseMysqlSize(options[REDO] ?? "") ?? Infinity,
      pageBytes: parseMysqlSize(options["innodb_page_size"] ?? "") ?? PAGE_BYTES,
      isObserved: !/^(off|0|false)$/i.test(options["performance_schema"] ?? ""),
    };
  });
  return rooms.sort((a, b) => parseQuantity(a.memory) - parseQuantity(b.memory));
}
