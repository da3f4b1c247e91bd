/** Saves diagnostics for an incident: member states, a merged log, binary logs and query results. */
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { mergeMemberLogs } from "../../kit/process/timeline";
import type { FaultTestCluster } from "./cluster";
import type { FaultTestMember } from "./member";
import { formatClusterShape } from "./campaign";

const readText = (file: string): string => (existsSync(file) ? readFileSync(file, "utf8") : "");

export async function saveIncidentDiagnostics(
  cluster: FaultTestCluster,
  { plan, problems, directory }: { plan: object | undefined; problems: readonly string[]; directory: string },
): Promise<void> {
  mkdirSync(directory, { recursive: true });
  const put = (name: string, content: unknown): void =>
    writeFileSync(
      join(directory, name),
      typeof content === "string" ? content : JSON.stringify(content, null, 2),
    );
  put("incident.json", { cluster: formatClusterShape(cluster.shape), plan, problems });
  put("statuses.json", await cluster.statuses());
  put("events.jsonl", cluster.events().slice(-200).join("\n"));
  for (const name of readdirSync(cluster.directory).filter((each) => /\.(html|jsonl)$/.test(each)))
    copyFileSync(join(cluster.directory, name), join(directory, name));
  const logs = cluster.members.map(
    ({ name, logFile }) => [name, readText(`${logFile}.before`) + readText(logFile)] as const,
  );
  put("story.txt", mergeMemberLogs(Object.fromEntries(logs)));
  for (const member of cluster.members) await saveMemberDiagnostics(member, directory, problems.length > 0);
  if (problems.length > 0)
    console.log(
      `diagnostics saved in ${directory}: story.txt (merged log), logs, states, binary logs and query results`,
    );
}

const DIAGNOSTIC_QUERIES = [
  "SELECT @@global.gtid_executed executed, @@global.gtid_purged purged, @@server_uuid uuid",
  "SHOW REPLICA STATUS",
  "SHOW BINARY LOGS",
  "XA RECOVER",
  "SHOW FULL PROCESSLIST",
  "SELECT * FROM performance_schema.replication_applier_status_by_worker",
];
const MAX_FILE_BYTES = 20_000_000;

async function saveMemberDiagnostics(
  member: FaultTestMember,
  to: string,
  includeMysql: boolean,
): Promise<void> {
  const copy = (file: string, name: string): void => {
    if (existsSync(file) && statSync(file).size <= MAX_FILE_BYTES)
      copyFileSync(file, join(to, `${member.name}.${name}`));
  };
  for (const suffix of ["", ".before"]) copy(member.logFile + suffix, `log${suffix}`);
  copy(join(member.dataDirectory, "agent/state.json"), "state.json");
  if (!includeMysql || member.witness) return;
  const results: Record<string, unknown> = {};
  for (const query of DIAGNOSTIC_QUERIES) results[query] = await member.sql(query, 2_000).catch(String);
  writeFileSync(join(to, `${member.name}.sql.json`), JSON.stringify(results, null, 2));
  const datadir = join(member.dataDirectory, "mysql");
  const names = existsSync(datadir) ? readdirSync(datadir) : [];
  for (const name of names.filter((each) => /^(binlog|relay)\.\d+$/.test(each)))
    copy(join(datadir, name), name);
}
