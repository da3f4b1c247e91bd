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
      refuse(["spec", "version"], "no group of this series yet", {
        got: String(version),
        remedy: `Set "${SERIES}", or topology raft.`,
      }),
    );
  if (next.spec.replicaOf !== undefined && next.spec.group?.multiPrimary === true)
    problems.push(
      refuse(["spec", "replicaOf"], "needs one primary", { remedy: "Remove group.multiPrimary." }),
    );
  // MySQL accepts such a table and rejects only writes to it, so users find out late.
  if (previous === undefined)
    problems.push(advise(["spec", "topology"], "a group takes no writes to tables without a primary key."));
  return [...problems, ...ofWriters({ next, previous })];
}

function ofWriters({ next, previous }: Pick<Change, "next" | "previous">): Problem[] {
  const { group, config = {} } = next.spec;
  if (group?.multiPrimary !== true) {
    const remedy = "Set multiPrimary: true, or remove it.";
    return group?.writers === "all"
      ? [refuse(["spec", "group", "writers"], "needs multiPrimary", { got: "all", remedy })]
      : [];
  }
  const numbering = Object.keys(config)
    .filter((option) => /^auto_increment_(increment|offset)$/.test(bareOption(option)))
    .map((option) =>
      refuse(["spec", "config", option], "each of several writers has its own", {
        got: config[option],
        remedy: "Remove it.",
      }),
    );
  if (previous?.spec.group?.multiPrimary === true) return numbering;
  const text = "MySQL then refuses SERIALIZABLE, and cascading foreign keys.";
  return [...numbering, advise(["spec", "group", "multiPrimary"], text)];
}
