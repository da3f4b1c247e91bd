import { clusterNamed } from "../frame/clusters";
import { readTime } from "../frame/commandLine";
import { misused } from "../frame/failure";
import { clock } from "../frame/times";
import type { Switches } from "../frame/switches";
import { verb } from "../frame/verb";

const SWITCHES = {
  file: { type: "string", value: "FILE", help: "where to write it" },
  since: { type: "string", value: "TIME", help: "logs no older than this, as 2h" },
} as const satisfies Switches;

/** Enough for several days of a quiet cluster. */
const LINES = "20000";

export const report = verb({
  name: "report",
  help: "Write an archive for a bug report, without passwords, statements and data",
  words: [{ name: "CLUSTER", optional: true }],
  switches: SWITCHES,
  more: `
It has the cluster's objects, events and logs, and versions. Passwords, keys, hashes, statements and what MySQL
quotes are hidden. Look through it before you give it away: names of hosts, databases and accounts are in it.`,
  async run(call) {
    const { api } = await call.connect();
    const cluster = await clusterNamed(call, call.words[0]);
    const { since, file } = call.switches;
    const nowMs = call.world.nowMs();
    const seconds =
      since === undefined ? undefined : Math.max(1, Math.ceil(readTime("since", since) / 1_000));
    const logs = { tailLines: LINES, ...(seconds !== undefined && { sinceSeconds: String(seconds) }) };

    const { gather } = await import("../report/gather");
    const { archiveOf } = await import("../report/archive");
    const { files, missing } = await gather({ api, cluster, nowMs, logs });
    const name = `porpoise-${cluster.metadata.name}-${clock(nowMs).replace(/[-:]/g, "").replace(" ", "T")}`;
    const gaps = { name: "missing.txt", text: `${missing.join("\n")}\n` };
    const all = missing.length === 0 ? files : [...files, gaps];
    const path = file ?? `${name}.tar.gz`;
    const archive = await archiveOf(name, all, nowMs);
    if (!(await call.world.save(path, archive))) throw misused(`${path} exists; name another with --file`);
    const data = { file: path, files: all.map((one) => one.name), missing };
    call.output.show(data, () => [
      `${path}: ${all.length} files, ${Math.ceil(archive.length / 1_024)} KB`,
      ...missing.map((line) => `  without ${line}`),
      "Look through it before you give it away.",
    ]);
  },
});
