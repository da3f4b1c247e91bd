import { resolveClusterArgument } from "../framework/clusters";
import { createUsageError } from "../framework/errors";
import { formatUtcTimestamp } from "../framework/times";
import type { FlagDefinitions } from "../framework/flags";
import { defineCommand } from "../framework/command";
import { buildSinceQuery } from "../logs/read";

const FLAGS = {
  file: {
    type: "string",
    valueName: "FILE",
    defaultText: "porpoise-CLUSTER-TIMESTAMP.tar.gz",
    help: "Path of the archive to write.",
  },
  since: {
    type: "string",
    valueName: "DURATION",
    help: "Include only log lines newer than this, for example 2h.",
  },
} as const satisfies FlagDefinitions;

/** Enough for several days of a quiet cluster. */
const MAX_LINES_PER_LOG = "20000";

export const reportCommand = defineCommand({
  name: "report",
  help: "Collect diagnostics for a bug report",
  args: [{ name: "CLUSTER", optional: true }],
  flags: FLAGS,
  description: [
    "Writes an archive with the cluster's objects, events, logs and versions. Passwords, keys, hashes, SQL statements and text quoted by MySQL are redacted. Host, database and account names are not, so review the archive before you share it.",
  ],
  examples: `
# Collect diagnostics for the cluster shop
kubectl porpoise report shop
# Include only the last two hours of logs
kubectl porpoise report shop --since=2h --file=shop.tar.gz`,
  async run(call) {
    const { api } = await call.connect();
    const cluster = await resolveClusterArgument(call, call.args[0]);
    const { since, file } = call.flags;
    const nowMs = call.host.nowMs();
    const logs = { tailLines: MAX_LINES_PER_LOG, ...buildSinceQuery(since) };

    const { collectDiagnostics } = await import("../report/collect");
    const { buildReportArchive } = await import("../report/archive");
    const { files, missing } = await collectDiagnostics({ api, cluster, nowMs, logs });
    const name = `porpoise-${cluster.metadata.name}-${formatUtcTimestamp(nowMs).replace(/[-:]/g, "").replace(" ", "T")}`;
    const gaps = { name: "missing.txt", text: `${missing.join("\n")}\n` };
    const all = missing.length === 0 ? files : [...files, gaps];
    const path = file ?? `${name}.tar.gz`;
    const archive = await buildReportArchive(name, all, nowMs);
    if (!(await call.host.save(path, archive)))
      throw createUsageError(`${path} already exists; choose another path with --file`);
    const data = { file: path, files: all.map((one) => one.name), missing };
    call.output.show(data, () => [
      `${path}: ${all.length} files, ${Math.ceil(archive.length / 1_024)} KiB`,
      ...missing.map((line) => `  could not read ${line}`),
      "Review the archive before you share it.",
    ]);
  },
});
