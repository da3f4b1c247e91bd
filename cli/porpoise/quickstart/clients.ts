/**
 * The client pods of the quickstart and the acceptance test. They run `mysql` from the MySQL image that the
 * nodes have already pulled. Their results are read from their logs, so only access to the API server is needed.
 */
import type { V1PodSpec } from "@kubernetes/client-node";
import { LINUX_NODE_SELECTOR } from "../../../api/kinds/labels";
import { resourceNames } from "../../../api/kinds/names";
import type { Pod } from "../../../lib/kube/objects";
import { QUICKSTART_CLIENT_REQUESTS } from "./capacity";

export const QUICKSTART_CLUSTER_NAME = "shop";
const QUICKSTART_CLIENT_CONTAINER = "clients";
const TABLE = "quickstart";
const LOGIN = "/login";
const PRIMARY_SERVICE = resourceNames.primaryService(QUICKSTART_CLUSTER_NAME);

/** Defines a shell function that runs statement $2 on host $1, with an application's short timeouts. */
const QUERY_FUNCTION = `export MYSQL_PWD="$(cat ${LOGIN}/password)"
ask() {
  timeout 2 mysql --default-character-set=utf8mb4 --connect-timeout=1 -h "$1" -u "$(cat ${LOGIN}/username)" -N -e "$2" "$(cat ${LOGIN}/database)"
}`;

/** Runs two writers. Each row is attempted once, and printed if its commit is acknowledged. */
const WRITE_SCRIPT = `primary=${PRIMARY_SERVICE}
until ask $primary "CREATE TABLE IF NOT EXISTS ${TABLE} (run BIGINT, seq INT, PRIMARY KEY (run, seq))"; do sleep 0.1; done
write() {
  seq=0
  while :; do
    seq=$((seq + 1))
    ask $primary "INSERT INTO ${TABLE} VALUES ($1, $seq)" && echo "$(date +%s%3N) $1 $seq"
  done
}
run=$(date +%s)
write \${run}1 &
write \${run}2 &
wait`;

/** Prints the rows of each host, below its name. It waits for replication, so that lag is not taken for loss. */
const buildReadScript = (hosts: Readonly<Record<string, string>>): string =>
  [
    `until gtids=$(ask ${PRIMARY_SERVICE} "SELECT @@gtid_executed"); do sleep 0.5; done`,
    ...Object.entries(hosts).flatMap(([name, ip]) => [
      `until [ "$(ask ${ip} "SELECT GTID_SUBSET('$gtids', @@gtid_executed)")" = 1 ]; do sleep 0.5; done`,
      `echo "@${name}"; until ask ${ip} "SELECT run, seq FROM ${TABLE}"; do sleep 0.5; done`,
    ]),
  ].join("\n");

export interface ClientPodSettings extends Pick<V1PodSpec, "imagePullSecrets"> {
  readonly namespace: string;
  readonly image: string;
}

/** Builds a pod that runs a shell script. With `logsIn`, the script can call `ask` as the application account. */
export const buildClientPod = (
  { namespace, image, imagePullSecrets }: ClientPodSettings,
  name: string,
  script: string,
  { logsIn = true } = {},
): Pod => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name, namespace },
  spec: {
    restartPolicy: "Never",
    imagePullSecrets,
    nodeSelector: LINUX_NODE_SELECTOR,
    // Stops the pod even if the quickstart does not get to delete it.
    activeDeadlineSeconds: 1_800,
    terminationGracePeriodSeconds: 1,
    automountServiceAccountToken: false,
    securityContext: { runAsNonRoot: true, runAsUser: 999, seccompProfile: { type: "RuntimeDefault" } },
    containers: [
      {
        name: QUICKSTART_CLIENT_CONTAINER,
        image,
        command: ["sh", "-c", logsIn ? `${QUERY_FUNCTION}\n${script}` : script],
        terminationMessagePolicy: "FallbackToLogsOnError",
        resources: { requests: QUICKSTART_CLIENT_REQUESTS, limits: { cpu: "1", memory: "256Mi" } },
        securityContext: {
          allowPrivilegeEscalation: false,
          readOnlyRootFilesystem: true,
          capabilities: { drop: ["ALL"] },
        },
        volumeMounts: logsIn ? [{ name: "login", mountPath: LOGIN, readOnly: true }] : [],
      },
    ],
    volumes: logsIn
      ? [{ name: "login", secret: { secretName: resourceNames.appSecret(QUICKSTART_CLUSTER_NAME) } }]
      : [],
  },
});

export const buildQuickstartWriterPod = (settings: ClientPodSettings): Pod =>
  buildClientPod(settings, "quickstart-writers", WRITE_SCRIPT);

/** @param hosts the pod IP address of each instance */
export const buildQuickstartReaderPod = (
  settings: ClientPodSettings,
  hosts: Readonly<Record<string, string>>,
): Pod => buildClientPod(settings, "quickstart-readers", buildReadScript(hosts));

export interface AcknowledgedRow {
  /** The time according to the writer pod's clock. */
  readonly atMs: number;
  readonly row: string;
}

export const parseAcknowledgedRows = (lines: readonly string[]): AcknowledgedRow[] =>
  lines.flatMap((line) => {
    const [, at, row] = /^(\d+) (\d+ \d+)$/.exec(line) ?? [];
    return at === undefined || row === undefined ? [] : [{ atMs: Number(at), row }];
  });

/** Returns the longest interval between acknowledgements, starting at row index `from`. */
export function computeWriteDowntimeMs(rows: readonly AcknowledgedRow[], from: number): number {
  const times = rows.slice(Math.max(0, from - 1)).map(({ atMs }) => atMs);
  return Math.max(0, ...times.slice(1).map((at, index) => at - (times[index] ?? at)));
}

/** Returns the number of acknowledged rows missing from each instance, for example "17 on shop-1". */
export function describeLostRows(rows: readonly AcknowledgedRow[], read: readonly string[]): string[] {
  const copies = new Map<string, Set<string>>();
  for (const line of read) {
    if (line.startsWith("@")) copies.set(line.slice(1), new Set());
    else [...copies.values()].at(-1)?.add(line.replace("\t", " "));
  }
  return [...copies].flatMap(([instance, copy]) => {
    const missing = rows.filter(({ row }) => !copy.has(row)).length;
    return missing === 0 ? [] : [`${missing} on ${instance}`];
  });
}
