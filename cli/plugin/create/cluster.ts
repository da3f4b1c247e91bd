/** Builds a MySQLCluster from the answers to the `create` prompts. */
import { MYSQLCLUSTER_KIND, type MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { MySQLClusterDefaults } from "../../../api/generated/mysqlcluster";
import { API_VERSION } from "../../../api/kinds/names";
import { parseQuantity } from "../../../api/kinds/quantity";
import { errorText } from "../../../api/kinds/errorText";
import { misused } from "../frame/failure";

const { instances, storage, resources } = MySQLClusterDefaults;

/** The prompts, in order. Each can also be answered on the command line. */
export const QUESTIONS = {
  name: { label: "Cluster name", defaultValue: "mysql" },
  instances: {
    label: "Number of instances (3 tolerate the loss of one)",
    defaultValue: String(instances),
  },
  storage: { label: "Volume size per instance", defaultValue: storage.size },
  memory: {
    label: "Memory per instance (half is used for the buffer pool)",
    defaultValue: resources.requests.memory,
  },
  cpu: { label: "CPU request per instance", defaultValue: resources.requests.cpu },
  database: { label: "Name of the initial database", defaultValue: "app" },
} as const;

export type Question = keyof typeof QUESTIONS;
export type Answers = Readonly<Record<Question, string>>;

/**
 * Omits default values to keep the manifest short.
 * @throws CliError if an answer is invalid
 */
export function clusterOf(answers: Answers, namespace: string, storageClass?: string): MySQLCluster {
  const { name, instances: count, database } = answers;
  if (!/^[1-9]\d*$/.test(count)) throw misused(`--instances must be a positive integer; got ${count}`);
  for (const field of ["storage", "memory", "cpu"] as const) checkQuantity(field, answers[field]);
  const own = (question: Question): string | undefined =>
    answers[question] === QUESTIONS[question].defaultValue ? undefined : answers[question];
  const memory = own("memory");
  const spec = written({
    instances: own("instances") && Number(count),
    storage: written({ size: own("storage"), storageClass }),
    resources: written({
      requests: written({ cpu: own("cpu"), memory }),
      // The limit equals the request, so that all of MySQL's memory is guaranteed.
      limits: written({ memory }),
    }),
    bootstrap: own("database") && { init: { database } },
  });
  return {
    apiVersion: API_VERSION,
    kind: MYSQLCLUSTER_KIND,
    metadata: { name, namespace },
    spec: spec ?? {},
  };
}

/** Returns the fields that have a value, or undefined if there are none. */
function written(fields: Readonly<Record<string, unknown>>): object | undefined {
  const some = Object.entries(fields).filter(([, value]) => value !== undefined);
  return some.length === 0 ? undefined : Object.fromEntries(some);
}

function checkQuantity(field: Question, value: string): void {
  try {
    parseQuantity(value);
  } catch (error) {
    throw misused(`--${field}: ${errorText(error)}`);
  }
}
