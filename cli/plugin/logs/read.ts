/** Reads or follows the logs of all members. */
import { membersOf } from "../../../api/kinds/members";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { names } from "../../../api/kinds/names";
import { KubeError } from "../../../kube/port";
import { failureOf } from "../frame/failure";
import type { Api, World } from "../frame/verb";
import { isAfter, lineOf, merged, type LogLine } from "./lines";

export interface LogSource {
  readonly api: Pick<Api, "log">;
  readonly namespace: string;
  /** Kubernetes log parameters: previous, sinceSeconds and tailLines. */
  readonly query: Readonly<Record<string, string>>;
}

export interface ReadLogs {
  readonly lines: readonly LogLine[];
  /** An error message for each member whose log could not be read. */
  readonly missing: readonly string[];
}

/** Returns the members in the spec, plus any others that the status still lists. */
export function instancesOf(cluster: MySQLCluster): string[] {
  const wanted = membersOf(cluster).map(({ name }) => name);
  return [...new Set([...wanted, ...(cluster.status?.members ?? []).map(({ name }) => name)])];
}

/**
 * Returns the existing log lines in chronological order.
 * @throws if no member's log can be read
 */
export async function readLogs(source: LogSource, instances: readonly string[]): Promise<ReadLogs> {
  const each = await Promise.allSettled(instances.map((instance) => linesOf(source, instance)));
  const lines = each.flatMap((one) => (one.status === "fulfilled" ? [one.value] : []));
  const errors = each.flatMap((one) => (one.status === "rejected" ? [one.reason as unknown] : []));
  if (lines.length === 0 && errors.length > 0) throw errors[0];
  return { lines: merged(lines), missing: errors.map((error) => failureOf(error).message) };
}

async function linesOf({ api, namespace, query }: LogSource, instance: string): Promise<LogLine[]> {
  const lines: LogLine[] = [];
  await api.log(podOf(instance, namespace), asked(query), {
    line: (text) => void lines.push(lineOf(instance, text)),
  });
  return lines;
}

const podOf = (instance: string, namespace: string) =>
  ({ apiVersion: "v1", kind: "Pod", namespace, name: names.pod(instance) }) as const;

const asked = (query: LogSource["query"]): Record<string, string> => ({
  container: "mysql",
  timestamps: "true",
  ...query,
});

/** A log stream ends when its container restarts, and is reopened after this delay. */
const AGAIN_MS = 2_000;

/**
 * Streams new log lines until Ctrl-C, across pod restarts.
 * @param last the timestamp of the last line already printed, by instance
 */
export async function followLogs(
  { api, namespace }: LogSource,
  { world, last, heard }: { world: World; last: Map<string, string>; heard: (line: LogLine) => void },
): Promise<void> {
  const { signal } = world;
  const follow = async (instance: string): Promise<void> => {
    while (!signal.aborted) {
      const since = last.get(instance);
      const query = asked({ follow: "true", ...(since && { sinceTime: since }) });
      const line = (text: string): void => {
        const one = lineOf(instance, text);
        // sinceTime has a resolution of one second, so some lines arrive again.
        if (!isAfter(one.time, last.get(instance))) return;
        last.set(instance, one.time);
        heard(one);
      };
      // A missing or starting pod returns 404 or 400, which is retried. Permission errors are permanent.
      await api.log(podOf(instance, namespace), query, { line, signal }).catch((error: unknown) => {
        if (error instanceof KubeError && [401, 403].includes(error.status)) throw error;
      });
      await world.pause(AGAIN_MS);
    }
  };
  await Promise.all([...last.keys()].map(follow));
}
