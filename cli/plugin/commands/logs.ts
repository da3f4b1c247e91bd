import { deriveLogOutputSettings } from "../../../api/plan/logs";
import { resolveClusterArgument } from "../framework/clusters";
import { createUsageError } from "../framework/errors";
import type { FlagDefinitions, FlagValues } from "../framework/flags";
import { defineCommand } from "../framework/command";
import {
  LOG_COMPONENTS,
  matchesLogComponent,
  formatMemberLogLine,
  type LogComponent,
  type MemberLogLine,
} from "../logs/lines";
import { buildSinceQuery, followMemberLogs, listKnownMemberNames, readMemberLogs } from "../logs/read";

const FLAGS = {
  follow: { type: "boolean", short: "f", help: "Stream new log lines, across pod restarts." },
  previous: { type: "boolean", short: "p", help: "Show the logs from before each container's last restart." },
  since: { type: "string", valueName: "DURATION", help: "Show only lines newer than this, for example 10m." },
  tail: {
    type: "string",
    valueName: "LINES",
    help: "Number of recent lines to read per member. By default all lines are read.",
  },
  component: {
    type: "string",
    valueName: "LOG",
    choices: LOG_COMPONENTS,
    defaultText: "all",
    help: "Log to show.",
  },
  instance: {
    type: "string",
    valueName: "INSTANCE",
    multiple: true,
    help: "Show only this instance, for example shop-2.",
  },
} as const satisfies FlagDefinitions;

export const logsCommand = defineCommand({
  name: "logs",
  help: "Print the merged logs of a cluster's members",
  args: [{ name: "CLUSTER", optional: true }],
  flags: FLAGS,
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
    const { flags, output, host } = call;
    if (flags.follow && flags.previous)
      throw createUsageError("--follow and --previous cannot be used together");
    const { api } = await call.connect();
    const cluster = await resolveClusterArgument(call, call.args[0]);
    const known = listKnownMemberNames(cluster);
    const unknown = flags.instance.find((one) => !known.includes(one));
    if (unknown !== undefined)
      throw createUsageError(`--instance must be one of ${known.join(", ")}; got ${unknown}`);
    const instances = flags.instance.length > 0 ? flags.instance : known;
    const width = Math.max(...instances.map(({ length }) => length));
    const component = (flags.component ?? "all") as LogComponent;
    if (isStatementLog(component) && !deriveLogOutputSettings(cluster.spec)?.[component])
      output.printNotice(
        `The ${component} log of ${cluster.metadata.name} is off. Enable it with spec.logs.${component}.`,
      );
    const source = { api, namespace: cluster.metadata.namespace, query: buildLogQuery(flags) };

    const { lines, readErrors } = await readMemberLogs(source, instances);
    for (const line of readErrors) output.printNotice(line);
    const matching = lines.filter((line) => matchesLogComponent(line, component));
    const show = (line: MemberLogLine): void => output.stream(line, formatMemberLogLine(line, width));
    for (const line of matching) show(line);
    if (!flags.follow) return;
    const lastTimestamps = new Map(instances.map((instance) => [instance, ""]));
    for (const { instance, time } of lines) lastTimestamps.set(instance, time);
    await followMemberLogs(source, {
      host,
      lastTimestamps,
      onLine: (line) => matchesLogComponent(line, component) && show(line),
      onNotice: (text) => output.printNotice(text),
    });
  },
});

const isStatementLog = (component: LogComponent): component is "slow" | "general" | "audit" =>
  ["slow", "general", "audit"].includes(component);

function buildLogQuery({ previous, since, tail }: FlagValues<typeof FLAGS>): Record<string, string> {
  if (tail !== undefined && !/^\d+$/.test(tail))
    throw createUsageError(`--tail must be a number of lines; got ${tail}`);
  return {
    ...(previous && { previous: "true" }),
    ...buildSinceQuery(since),
    ...(tail !== undefined && { tailLines: tail }),
  };
}
