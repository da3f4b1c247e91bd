/** Restrictions and warnings for `topology: group`, in addition to those in the schema. */
import { withDefaults } from "../../api/kinds/mysqlcluster";
import { advise, refuse, type Problem } from "../../api/kinds/problem";
import { bareOption } from "../../api/mysql/options";
import { seriesOf } from "../../api/mysql/versions";
import type { Change } from "./rule";

/** Group Replication has been tested only with this series. */
const SERIES = "9.7";

export function validateGroup({ next, previous }: Change): Problem[] {
  const { topology, version } = withDefaults(next.spec);
  if (topology !== "group") return [];
  const problems: Problem[] = [];
  if (seriesOf(String(version)) !== SERIES)
    problems.push(
      refuse(["spec", "version"], "Group Replication is not yet supported on this MySQL series", {
        got: String(version),
        remedy: `Set "${SERIES}", or use topology raft.`,
      }),
    );
  if (next.spec.replicaOf !== undefined && next.spec.group?.multiPrimary === true)
    problems.push(
      refuse(["spec", "replicaOf"], "requires single-primary mode", { remedy: "Remove group.multiPrimary." }),
    );
  // MySQL accepts such a table and rejects only writes to it, so users find out late.
  if (previous === undefined)
    problems.push(
      advise(["spec", "topology"], "Group Replication rejects writes to tables without a primary key."),
    );
  return [...problems, ...ofWriters({ next, previous })];
}

function ofWriters({ next, previous }: Pick<Change, "next" | "previous">): Problem[] {
  const { group, config = {} } = next.spec;
  if (group?.multiPrimary !== true) {
    const remedy = "Set multiPrimary: true, or remove it.";
    return group?.writers === "all"
      ? [refuse(["spec", "group", "writers"], "requires multiPrimary", { got: "all", remedy })]
      : [];
  }
  const numbering = Object.keys(config)
    .filter((option) => /^auto_increment_(increment|offset)$/.test(bareOption(option)))
    .map((option) =>
      refuse(["spec", "config", option], "is set separately for each instance in multi-primary mode", {
        got: config[option],
        remedy: "Remove it.",
      }),
    );
  if (previous?.spec.group?.multiPrimary === true) return numbering;
  const text = "in multi-primary mode, MySQL rejects SERIALIZABLE transactions and cascading foreign keys.";
  return [...numbering, advise(["spec", "group", "multiPrimary"], text)];
}
