import { printedLogs } from "../../../api/plan/logs";
import { clusterNamed } from "../frame/clusters";
import { readTime } from "../frame/commandLine";
import { misused } from "../frame/failure";
import type { Switches, ValuesOf } from "../frame/switches";
import { verb } from "../frame/verb";
import { COMPONENTS, isWanted, written, type Component, type LogLine } from "../logs/lines";
import { followLogs, instancesOf, readLogs } from "../logs/read";

const SWITCHES = {
  follow: { type: "boolean", short: "f", help: "go on with what they say from now on" },
  previous: { type: "boolean", short: "p", help: "of the containers before their last restart" },
  since: { type: "string", value: "TIME", help: "no older than this, as 10m" },
  tail: { type: "string", value: "LINES", help: "the last so many of each member" },
  component: { type: "string", value: "LOG", choices: COMPONENTS, help: "which log to show; all if absent" },
  instance: { type: "string", value: "INSTANCE", multiple: true, help: "only this one, as shop-2" },
} as const satisfies Switches;

export const logs = verb({
  name: "logs",
  help: "Read the logs of all members as one",
  words: [{ name: "CLUSTER", optional: true }],
  switches: SWITCHES,
  more: `
kubectl porpoise logs shop -f
kubectl porpoise logs shop --since=1h --component=mysql
kubectl porpoise logs shop --component=slow
kubectl porpoise logs shop --previous --instance=shop-2`,
  async run(call) {
    const { switches, output, world } = call;
    if (switches.follow && switches.previous)
      throw misused("--previous has ended: there is nothing to follow");
    const { api } = await call.connect();
    const cluster = await clusterNamed(call, call.words[0]);
    const known = instancesOf(cluster);
    const unknown = switches.instance.find((one) => !known.includes(one));
    if (unknown !== undefined) throw misused(`--instance is one of ${known.join(", ")}; got ${unknown}`);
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
  if (tail !== undefined && !/^\d+$/.test(tail)) throw misused(`--tail is a number of lines; got ${tail}`);
  const seconds = since === undefined ? undefined : Math.max(1, Math.ceil(readTime("since", since) / 1_000));
  return {
    ...(previous && { previous: "true" }),
    ...(seconds !== undefined && { sinceSeconds: String(seconds) }),
    ...(tail !== undefined && { tailLines: tail }),
  };
}
