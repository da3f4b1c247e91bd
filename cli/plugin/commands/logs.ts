import { deriveLogOutputSettings } from "../../../api/plan/logs";
import { resolveClusterArgument } from "../framework/clusters";
import { parseDurationFlagMs } from "../framework/commandLine";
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
import { followMemberLogs, listKnownMemberNames, readMemberLogs } from "../logs/read";

const FLAGS = {
  follow: { type: "boolean", short: "f", help: "Stream new log lines, across pod restarts." },
  previous: { type: "boolean", short: "p", help: "Show the logs from before each container's last restart." },
  since: { type: "string", value: "DURATION", help: "Show only lines newer than this, for example 10m." },
  tail: {
    type: "string",
    value: "LINES",
    help: "Number of recent lines to read per member. By default all lines are read.",
  },
  component: {
    type: "string",
    value: "LOG",
    choices: LOG_COMPONENTS,
    defaultText: "all",
    help: "Log to show.",
  },
  instance: {
    type: "string",
    value: "INSTANCE",
    multiple: true,
    help: "Show only this instance, for example shop-2.",
  },
} as const satisfies FlagDefinitions;

export const logsCommand = defineCommand({
  name: "logs",
  help: "Print the merged logs of a cluster's members",
  words: [{ name: "CLUSTER", optional: true }],
  switches: FLAGS,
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
      throw createUsageError("--follow and --previous cannot be used together");
    const { api } = await call.connect();
    const cluster = await resolveClusterArgument(call, call.words[0]);
    const known = listKnownMemberNames(cluster);
    const unknown = switches.instance.find((one) => !known.includes(one));
    if (unknown !== undefined)
      throw createUsageError(`--instance must be one of ${known.join(", ")}; got ${unknown}`);
    const instances = switches.instance.length > 0 ? switches.instance : known;
    const width = Math.max(...instances.map(({ length }) => length));
    const component = (switches.component ?? "all") as LogComponent;
    if (isStatementLog(component) && !deriveLogOutputSettings(cluster.spec)?.[component])
      output.printNotice(
        `The ${component} log of ${cluster.metadata.name} is off. Enable it with spec.logs.${component}.`,
      );
    const source = { api, namespace: cluster.metadata.namespace, query: buildLogQuery(switches) };

    const { lines, missing } = await readMemberLogs(source, instances);
    for (const line of missing) output.printNotice(line);
    const matching = lines.filter((line) => matchesLogComponent(line, component));
    const show = (line: MemberLogLine): void => output.stream(line, formatMemberLogLine(line, width));
    for (const line of matching) show(line);
    if (!switches.follow) return;
    const last = new Map(instances.map((instance) => [instance, ""]));
    for (const { instance, time } of lines) last.set(instance, time);
    await followMemberLogs(source, {
      world,
      last,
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
  const seconds =
    since === undefined ? undefined : Math.max(1, Math.ceil(parseDurationFlagMs("since", since) / 1_000));
  return {
    ...(previous && { previous: "true" }),
    ...(seconds !== undefined && { sinceSeconds: String(seconds) }),
    ...(tail !== undefined && { tailLines: tail }),
  };
}
