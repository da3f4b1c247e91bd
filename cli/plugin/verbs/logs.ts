import { printedLogs } from "../../../api/plan/logs";
import { clusterNamed } from "../frame/clusters";
import { readTime } from "../frame/commandLine";
import { misused } from "../frame/failure";
import type { Switches, ValuesOf } from "../frame/switches";
import { verb } from "../frame/verb";
import { COMPONENTS, isWanted, written, type Component, type LogLine } from "../logs/lines";
import { followLogs, instancesOf, readLogs } from "../logs/read";

const SWITCHES = {
  follow: { type: "boolean", short: "f", help: "Stream new log lines, across pod restarts." },
  previous: { type: "boolean", short: "p", help: "Show the logs from before each container's last restart." },
  since: { type: "string", value: "DURATION", help: "Show only lines newer than this, for example 10m." },
  tail: {
    type: "string",
    value: "LINES",
    help: "Number of recent lines to read per member. By default all lines are read.",
  },
  component: { type: "string", value: "LOG", choices: COMPONENTS, defaultText: "all", help: "Log to show." },
  instance: {
    type: "string",
    value: "INSTANCE",
    multiple: true,
    help: "Show only this instance, for example shop-2.",
  },
} as const satisfies Switches;

export const logs = verb({
  name: "logs",
  help: "Print the merged logs of a cluster's members",
  words: [{ name: "CLUSTER", optional: true }],
  switches: SWITCHES,
  examples: `
# Follow the logs of the cluster shop
kubectl porpoise logs shop -f
# Show the last hour of the MySQL error log
kubectl porpoise logs shop --since=1h --component=mysql
# Show the slow query log
kubectl porpoise logs shop --component=slow
# Show the log of shop-2 from before its last restart
kubectl porpoise logs shop --previous --instance=shop-2`,
  async run(call) {
    const { switches, output, world } = call;
    if (switches.follow && switches.previous)
      throw misused("--follow and --previous cannot be used together");
    const { api } = await call.connect();
    const cluster = await clusterNamed(call, call.words[0]);
    const known = instancesOf(cluster);
    const unknown = switches.instance.find((one) => !known.includes(one));
    if (unknown !== undefined) throw misused(`--instance must be one of ${known.join(", ")}; got ${unknown}`);
    const instances = switches.instance.length > 0 ? switches.instance : known;
    const width = Math.max(...instances.map(({ length }) => length));
    const component = (switches.component ?? "all") as Component;
    if (isStatementLog(component) && !printedLogs(cluster.spec)?.[component])
      output.note(
        `The ${component} log of ${cluster.metadata.name} is off. Enable it with spec.logs.${component}.`,
      );
    const source = { api, namespace: cluster.metadata.namespace, query: queryOf(switches) };

    const { lines, missing } = await readLogs(source, instances);
    for (const line of missing) output.note(line);
    const wanted = lines.filter((line) => isWanted(line, component));
    const show = (line: LogLine): void => output.stream(line, written(line, width));
    for (const line of wanted) show(line);
    if (!switches.follow) return;
    const last = new Map(instances.map((instance) => [instance, ""]));
    for (const { instance, time } of lines) last.set(instance, time);
    await followLogs(source, { world, last, heard: (line) => isWanted(line, component) && show(line) });
  },
});

const isStatementLog = (component: Component): component is "slow" | "general" | "audit" =>
  ["slow", "general", "audit"].includes(component);

function queryOf({ previous, since, tail }: ValuesOf<typeof SWITCHES>): Record<string, string> {
  if (tail !== undefined && !/^\d+$/.test(tail))
    throw misused(`--tail must be a number of lines; got ${tail}`);
  const seconds = since === undefined ? undefined : Math.max(1, Math.ceil(readTime("since", since) / 1_000));
  return {
    ...(previous && { previous: "true" }),
    ...(seconds !== undefined && { sinceSeconds: String(seconds) }),
    ...(tail !== undefined && { tailLines: tail }),
  };
}
