/**
 * Rejects options that exceed the pod's memory or volume. They would make mysqld exit at startup, or make
 * commits fail later.
 */
import {
  collectRequestedOptions,
  computeEffectiveOptions,
  renderOptionValue,
} from "../../api/plan/effectiveOptions";
import { resolveGroupSpec } from "../../api/plan/groups";
import { INSTANCES_GROUP } from "../../api/kinds/members";
import { getMysqlMemory, applyClusterDefaults } from "../../api/kinds/mysqlcluster";
import { toBareOptionName } from "../../api/mysql/options";
import { rejectField, type FieldPath, type ValidationProblem } from "../../api/kinds/problem";
import { formatMysqlSize, parseMysqlSize, parseQuantity } from "../../api/kinds/quantity";
import type { ClusterAdmissionChange } from "./rule";

/** Bytes that mysqld allocates at startup per unit of each option (measured on 9.7.4). */
const BYTES_PER_UNIT: Readonly<Record<string, number>> = {
  innodb_buffer_pool_size: 1,
  innodb_log_buffer_size: 1,
  performance_schema_digests_size: 6_000,
  performance_schema_events_statements_history_long_size: 3_500,
  performance_schema_max_digest_length: 25_000,
  performance_schema_max_sql_text_length: 25_000,
};
const POOL = "innodb_buffer_pool_size";
/** Buffer pool pages that InnoDB needs to initialise a data directory (measured on 9.7.4). */
const MIN_POOL_PAGES = 260;
const DEFAULT_PAGE_BYTES = 16_384;
const THREADS = "innodb_thread_concurrency";
const REDO = "innodb_redo_log_capacity";
/**
 * To start, InnoDB needs this much redo log for each concurrent thread and for ten threads of its own.
 * Pages larger than the default need proportionally more (measured on 9.7.4).
 */
const REDO_BYTES_PER_THREAD = 150 * 1024;

/** The capacity of the instances, a pool or an override. They all share the same options. */
interface MemberCapacity {
  readonly memory: string;
  readonly volumeSize: string;
  readonly redoBytes: number;
  readonly pageBytes: number;
  /** Whether the performance schema is enabled, and therefore uses memory. */
  readonly hasPerformanceSchema: boolean;
}

export function validateOptionsFitResources({ next }: ClusterAdmissionChange): ValidationProblem[] {
  const capacities = listCapacities(next);
  return Object.entries(next.spec.config ?? {}).flatMap(([key, value]) => {
    const found = capacities.flatMap((capacity) => {
      const bytes = parseMysqlSize(renderOptionValue(key, value, parseQuantity(capacity.memory)));
      return bytes === undefined ? [] : checkOptionFits(toBareOptionName(key), bytes, capacity);
    });
    return found
      .slice(0, 1)
      .map(({ problem, remedy }) =>
        rejectField(buildOptionPath(key), problem, { got: String(value), remedy }),
      );
  });
}

const buildOptionPath = (key: string): FieldPath => ["spec", "config", key];

interface Violation {
  readonly problem: string;
  readonly remedy: string;
}

function checkOptionFits(option: string, value: number, capacity: MemberCapacity): Violation[] {
  const { memory, volumeSize, redoBytes, pageBytes, hasPerformanceSchema } = capacity;
  const bytesPerUnit =
    hasPerformanceSchema || !option.startsWith("performance_schema_") ? BYTES_PER_UNIT[option] : undefined;
  const memoryBytes = parseQuantity(memory);
  if (bytesPerUnit !== undefined && bytesPerUnit * value > memoryBytes) {
    const maxValue = (memoryBytes * 0.75) / bytesPerUnit;
    const remedy = `Set ${bytesPerUnit === 1 ? formatMysqlSize(maxValue) : Math.floor(maxValue)} or less.`;
    return [{ problem: `needs more than the container's memory of ${memory}`, remedy }];
  }
  // With the default page size, MySQL's own minimum is sufficient.
  if (option === POOL && pageBytes > DEFAULT_PAGE_BYTES && value < MIN_POOL_PAGES * pageBytes) {
    const remedy = `Set ${MIN_POOL_PAGES * pageBytes} or more.`;
    return [{ problem: `is too small for a page size of ${pageBytes} bytes`, remedy }];
  }
  // The whole redo log is allocated at startup.
  if (option === REDO && value >= parseQuantity(volumeSize)) {
    const remedy = `Set ${formatMysqlSize(parseQuantity(volumeSize) / 4)} or less.`;
    return [{ problem: `leaves no space for data on the ${volumeSize} volume`, remedy }];
  }
  const needed = REDO_BYTES_PER_THREAD * Math.max(1, pageBytes / DEFAULT_PAGE_BYTES) * (value + 10);
  if (option === THREADS && needed > redoBytes)
    return [
      {
        problem: `needs an ${REDO} of ${formatMysqlSize(needed + 2 ** 20)}`,
        remedy: "Increase the redo log capacity, or set this option to 0.",
      },
    ];
  return [];
}

function listCapacities({ spec, ...rest }: ClusterAdmissionChange["next"]): MemberCapacity[] {
  const defaulted = applyClusterDefaults(spec);
  const groups = [INSTANCES_GROUP, ...(defaulted.readReplicas ?? []).map(({ name }) => name)];
  const overridden = (defaulted.overrides ?? []).flatMap(({ ordinals }) => ordinals.slice(0, 1));
  const specs = [
    ...groups.map((group) => resolveGroupSpec(defaulted, group)),
    ...overridden.map((ordinal) => resolveGroupSpec(defaulted, INSTANCES_GROUP, ordinal)),
  ];
  const capacities = specs.map((own): MemberCapacity => {
    const memory = getMysqlMemory({ ...rest, spec: own });
    const options = computeEffectiveOptions(collectRequestedOptions(spec), parseQuantity(memory));
    return {
      memory,
      volumeSize: String(own.storage.size),
      redoBytes: parseMysqlSize(options[REDO] ?? "") ?? Infinity,
      pageBytes: parseMysqlSize(options["innodb_page_size"] ?? "") ?? DEFAULT_PAGE_BYTES,
      hasPerformanceSchema: !/^(off|0|false)$/i.test(options["performance_schema"] ?? ""),
    };
  });
  return capacities.sort((a, b) => parseQuantity(a.memory) - parseQuantity(b.memory));
}
