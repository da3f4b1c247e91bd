/** Restrictions and warnings for `topology: group`, in addition to those in the schema. */
import { applyClusterDefaults } from "../../api/kinds/mysqlcluster";
import { createAdvice, rejectField, type ValidationProblem } from "../../api/kinds/problem";
import { toBareOptionName } from "../../api/mysql/options";
import { getMysqlSeriesName } from "../../api/mysql/versions";
import type { ClusterAdmissionChange } from "./rule";

/** Group Replication has been tested only with these series. */
const SUPPORTED_SERIES = ["8.4", "9.7"];

const MULTI_PRIMARY_ADVICE = [
  "in multi-primary mode, MySQL rejects SERIALIZABLE transactions and cascading foreign keys.",
  "DDL during writes on other members can stop them or silently change rows. Turn multiPrimary off for migrations.",
];

export function validateGroupReplication({ next, previous }: ClusterAdmissionChange): ValidationProblem[] {
  const { topology, version } = applyClusterDefaults(next.spec);
  if (topology !== "group") return [];
  const problems: ValidationProblem[] = [];
  if (!SUPPORTED_SERIES.includes(getMysqlSeriesName(version)))
    problems.push(
      rejectField(["spec", "version"], "Group Replication is not yet supported on this MySQL series", {
        got: String(version),
        remedy: `Set "${SUPPORTED_SERIES.join('" or "')}", or use topology raft.`,
      }),
    );
  if (next.spec.replicaOf !== undefined && next.spec.group?.multiPrimary === true)
    problems.push(
      rejectField(["spec", "replicaOf"], "requires single-primary mode", {
        remedy: "Remove group.multiPrimary.",
      }),
    );
  // MySQL accepts such a table and rejects only writes to it, so users find out late.
  if (previous === undefined)
    problems.push(
      createAdvice(
        ["spec", "topology"],
        "Group Replication rejects writes to tables without a primary key. Set config.sql_generate_invisible_primary_key: true to give new tables one.",
      ),
    );
  return [...problems, ...validateMultiPrimary({ next, previous })];
}

function validateMultiPrimary({
  next,
  previous,
}: Pick<ClusterAdmissionChange, "next" | "previous">): ValidationProblem[] {
  const { group, config = {} } = next.spec;
  if (group?.multiPrimary !== true) {
    const remedy = "Set multiPrimary: true, or remove it.";
    return group?.writers === "all"
      ? [rejectField(["spec", "group", "writers"], "requires multiPrimary", { got: "all", remedy })]
      : [];
  }
  const numbering = Object.keys(config)
    .filter((option) => /^auto_increment_(increment|offset)$/.test(toBareOptionName(option)))
    .map((option) =>
      rejectField(["spec", "config", option], "is set separately for each instance in multi-primary mode", {
        got: config[option],
        remedy: "Remove it.",
      }),
    );
  // This is not rejected, because clients can choose another level for their sessions.
  const isolation = Object.keys(config)
    .filter((option) => toBareOptionName(option) === "transaction_isolation")
    .filter((option) => /serializable/i.test(String(config[option])))
    .map((option) =>
      createAdvice(
        ["spec", "config", option],
        "in multi-primary mode, every write at the SERIALIZABLE level fails with error 3098. Choose another level.",
      ),
    );
  const { multiPrimary, writers } = previous?.spec.group ?? {};
  const addsWriters = multiPrimary !== true || (group.writers === "all" && writers !== "all");
  const advice = addsWriters ? MULTI_PRIMARY_ADVICE : [];
  return [
    ...numbering,
    ...isolation,
    ...advice.map((text) => createAdvice(["spec", "group", "multiPrimary"], text)),
  ];
}
