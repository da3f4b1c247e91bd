/** Reads a preflight report from the log of a cluster's bootstrap Job, and formats it. */
import { getExternalSourceSpec } from "../../../api/kinds/bootstrap";
import { LABEL } from "../../../api/kinds/labels";
import type { MySQLCluster, MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { parseMigrationReportLine, type MigrationReport } from "../../../api/wire/migrationReport";
import { formatCount } from "../../../utils/formatCount";
import { toObjectRef, type Pod } from "../../../lib/kube/objects";
import type { CliKubeClient } from "../framework/command";
import { formatYamlDocuments } from "../framework/output";

export async function readMigrationReport(
  api: CliKubeClient,
  { metadata: { name, namespace } }: MySQLCluster,
): Promise<MigrationReport | undefined> {
  const labels = { [LABEL.cluster]: name, [LABEL.component]: "init" };
  const pods = await api.list<Pod>({ apiVersion: "v1", kind: "Pod", namespace, labels });
  const createdAt = ({ metadata }: Pod): string => metadata.creationTimestamp ?? "";
  const [newest] = pods.sort((a, b) => createdAt(b).localeCompare(createdAt(a)));
  if (!newest || newest.status?.phase === "Pending") return undefined;
  let report: MigrationReport | undefined;
  await api.streamPodLog(
    toObjectRef(newest),
    { container: "backup" },
    { onLine: (text) => void (report ??= parseMigrationReportLine(text)) },
  );
  return report;
}

export function formatMigrationReport(report: MigrationReport, spec: MySQLClusterSpec): string[] {
  const { source, target, problems, warnings, automaticFixes, config } = report;
  // The printed lists replace those of the manifest, so they include its entries.
  const listed: Readonly<Record<string, readonly string[] | undefined>> = {
    ...getExternalSourceSpec(spec)?.exclude,
  };
  const exclude = Object.fromEntries(
    Object.entries(report.exclude).map(([field, names]) => [field, [...(listed[field] ?? []), ...names]]),
  );
  const exclusions = spec.replicaOf ? { replicaOf: { exclude } } : { bootstrap: { clone: { exclude } } };
  return [
    `Source: ${source}`,
    `Target: MySQL ${target}`,
    ...formatList("Problems", problems),
    ...formatList("Warnings", warnings),
    ...formatList("Fixed automatically", automaticFixes),
    ...(Object.keys(config).length === 0 ? [] : formatSpec("Recommended settings", { config })),
    ...(Object.keys(exclude).length === 0
      ? []
      : formatSpec("To leave the rejected objects behind instead of fixing them", exclusions)),
    "",
    problems.length === 0
      ? "The source is ready to be migrated."
      : `${formatCount(problems.length, "problem")} must be fixed before the migration can start.`,
  ];
}

const formatList = (title: string, entries: readonly string[]): string[] =>
  entries.length === 0 ? [] : ["", `${title}:`, ...entries.map((entry, at) => `  ${at + 1}. ${entry}`)];

const formatSpec = (title: string, spec: object): string[] => [
  "",
  `${title}:`,
  ...formatYamlDocuments({ spec })
    .trimEnd()
    .split("\n")
    .map((line) => `  ${line}`),
];
