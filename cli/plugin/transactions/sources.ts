/** Decides in which pods a search runs, and in which order they are asked (docs/adr/0081). Pure. */
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { resourceNames } from "../../../api/kinds/names";
import { BUNDLE_CHECK_FLAG } from "../../../api/wire/agentUpdate";
import { POD_PATHS } from "../../../api/wire/paths";
import { SEARCH_COMMAND } from "../../../api/wire/transactionSearch";
import type { Pod } from "../../../lib/kube/objects";

export interface SearchSource {
  readonly role: "primary" | "replica" | "archive";
  /** For messages: "the archive" or "the binary logs of shop-1". */
  readonly description: string;
  readonly pod: string;
  readonly container: string;
  readonly command: readonly string[];
}

/** The search shares its container's memory with mysqld or the archiver. */
export const SEARCH_HEAP_FLAGS = ["--max-semi-space-size=2", "--max-old-space-size=96"];

const buildMemberSource = (instance: string, role: "primary" | "replica"): SearchSource => ({
  role,
  description: `the binary logs of ${instance}`,
  pod: resourceNames.pod(instance),
  container: "mysql",
  // An agent that does not know the command would start a second time, unless it is given the check flag.
  command: [
    `${POD_PATHS.bin}/node`,
    ...SEARCH_HEAP_FLAGS,
    `${POD_PATHS.bin}/agent.js`,
    SEARCH_COMMAND,
    BUNDLE_CHECK_FLAG,
  ],
});

/**
 * Lists a ready replica first, so that the primary reads only what that replica lacks. The other members are
 * returned separately, because they are needed only for what nothing else has.
 */
export function listMemberSources({ status }: MySQLCluster): Record<"first" | "others", SearchSource[]> {
  const { members = [], primary } = status ?? {};
  const replicas = members
    .filter(({ name, role }) => name !== primary && role !== "witness")
    .filter(({ ready }) => ready || primary === undefined)
    .sort((a, b) => Number(b.role === "replica") - Number(a.role === "replica"))
    .map(({ name }) => buildMemberSource(name, "replica"));
  const primaries = primary === undefined ? [] : [buildMemberSource(primary, "primary")];
  return { first: [...replicas.slice(0, 1), ...primaries], others: replicas.slice(1) };
}

/** Reuses the archiver's command line, whose paths depend on how Porpoise was installed. */
export function findArchiveSource(archiverPods: readonly Pod[]): SearchSource | undefined {
  const pod = archiverPods.find(
    ({ metadata, status }) => metadata.deletionTimestamp === undefined && status?.phase === "Running",
  );
  const container = pod?.spec?.containers.find(({ command }) => command?.at(-2) === "archive");
  if (pod === undefined || container?.command === undefined) return undefined;
  const [node = ""] = container.command;
  const [bundle = "", , config = ""] = container.command.slice(-3);
  return {
    role: "archive",
    description: "the archive",
    pod: pod.metadata.name,
    container: container.name,
    command: [node, ...SEARCH_HEAP_FLAGS, bundle, SEARCH_COMMAND, config],
  };
}
