import { listDeclaredMembers } from "../../../api/kinds/members";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { resourceNames } from "../../../api/kinds/names";
import { KubeError } from "../../../lib/kube/port";
import { toCliError } from "../framework/errors";
import type { CliKubeClient, CliHost } from "../framework/command";
import { isLaterTimestamp, parsePodLogLine, mergeLogsByTime, type MemberLogLine } from "./lines";
import { parseDurationFlagMs } from "../framework/commandLine";

export interface PodLogSource {
  readonly api: Pick<CliKubeClient, "streamPodLog">;
  readonly namespace: string;
  /** Kubernetes log parameters: previous, sinceSeconds and tailLines. */
  readonly query: Readonly<Record<string, string>>;
}

export interface MergedMemberLogs {
  readonly lines: readonly MemberLogLine[];
  readonly readErrors: readonly string[];
}

/** Returns the members in the spec, plus any others that the status still lists. */
export function listKnownMemberNames(cluster: MySQLCluster): string[] {
  const desired = listDeclaredMembers(cluster).map(({ name }) => name);
  return [...new Set([...desired, ...(cluster.status?.members ?? []).map(({ name }) => name)])];
}

/**
 * Returns the existing log lines in chronological order.
 * @throws if no member's log can be read
 */
export async function readMemberLogs(
  source: PodLogSource,
  instances: readonly string[],
): Promise<MergedMemberLogs> {
  const each = await Promise.allSettled(instances.map((instance) => readInstanceLog(source, instance)));
  const lines = each.flatMap((one) => (one.status === "fulfilled" ? [one.value] : []));
  const errors = each.flatMap((one) => (one.status === "rejected" ? [one.reason as unknown] : []));
  if (lines.length === 0 && errors.length > 0) throw errors[0];
  return { lines: mergeLogsByTime(lines), readErrors: errors.map((error) => toCliError(error).message) };
}

async function readInstanceLog(
  { api, namespace, query }: PodLogSource,
  instance: string,
): Promise<MemberLogLine[]> {
  const lines: MemberLogLine[] = [];
  await api.streamPodLog(buildPodRef(instance, namespace), buildLogQuery(query), {
    onLine: (text) => void lines.push(parsePodLogLine(instance, text)),
  });
  return lines;
}

const buildPodRef = (instance: string, namespace: string) =>
  ({ apiVersion: "v1", kind: "Pod", namespace, name: resourceNames.pod(instance) }) as const;

const buildLogQuery = (query: PodLogSource["query"]): Record<string, string> => ({
  container: "mysql",
  timestamps: "true",
  ...query,
});

/** A log stream ends when its container restarts, and is reopened after this delay. */
const RECONNECT_DELAY_MS = 2_000;

interface FollowOptions {
  readonly host: CliHost;
  /** The timestamp of the last line already printed, by instance. */
  readonly lastTimestamps: Map<string, string>;
  readonly onLine: (line: MemberLogLine) => void;
  readonly onNotice: (text: string) => void;
}

/** Streams new log lines until Ctrl-C, across pod restarts. */
export async function followMemberLogs(
  { api, namespace }: PodLogSource,
  { host, lastTimestamps, onLine, onNotice }: FollowOptions,
): Promise<void> {
  const { signal } = host;
  const follow = async (instance: string): Promise<void> => {
    let isInterrupted = false;
    while (!signal.aborted) {
      const since = lastTimestamps.get(instance);
      const query = buildLogQuery({ follow: "true", ...(since && { sinceTime: since }) });
      const line = (text: string): void => {
        if (isInterrupted) onNotice(`Reconnected to the log of ${instance}`);
        isInterrupted = false;
        const one = parsePodLogLine(instance, text);
        // sinceTime has a resolution of one second, so some lines arrive again.
        if (!isLaterTimestamp(one.time, lastTimestamps.get(instance))) return;
        lastTimestamps.set(instance, one.time);
        onLine(one);
      };
      // A missing or starting pod returns 404 or 400, which is retried. Permission errors are permanent.
      await api
        .streamPodLog(buildPodRef(instance, namespace), query, { onLine: line, signal })
        .catch((error: unknown) => {
          if (error instanceof KubeError && [401, 403].includes(error.status)) throw error;
          if (!isInterrupted)
            onNotice(`Reconnecting to the log of ${instance}: ${toCliError(error).message}`);
          isInterrupted = true;
        });
      await host.pause(RECONNECT_DELAY_MS);
    }
  };
  await Promise.all([...lastTimestamps.keys()].map(follow));
}

/** Returns the log parameter for the value of --since. */
export const buildSinceQuery = (since: string | undefined): Record<string, string> =>
  since === undefined
    ? {}
    : { sinceSeconds: String(Math.max(1, Math.ceil(parseDurationFlagMs("since", since) / 1_000))) };
