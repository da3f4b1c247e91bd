/**
 * The quickstart's client pods. They run `mysql` from the MySQL image that the nodes have already pulled.
 * Their results are read from their logs, so only access to the API server is needed.
 */
import { names } from "../../../api/kinds/names";
import type { Pod } from "../../../kube/objects";
import { CLIENT_REQUESTS } from "./capacity";
import { NAMESPACE } from "./checks";

export const CLUSTER = "shop";
export const CONTAINER = "clients";
const TABLE = "quickstart";
const LOGIN = "/login";

/** Defines a shell function that runs statement $2 on host $1, with an application's short timeouts. */
const ASK = `export MYSQL_PWD="$(cat ${LOGIN}/password)"
ask() {
  timeout 2 mysql --default-character-set=utf8mb4 --connect-timeout=1 -h "$1" -u "$(cat ${LOGIN}/username)" -N -e "$2" "$(cat ${LOGIN}/database)" 2> /dev/null
}`;

/** Runs two writers. Each row is attempted once, and printed if its commit is acknowledged. */
const WRITE = `${ASK}
primary=${names.primaryService(CLUSTER)}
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

/** Prints the rows of each host, below its name. */
const READ = (hosts: Readonly<Record<string, string>>): string =>
  [
    ASK,
    ...Object.entries(hosts).map(
      ([name, ip]) => `echo "@${name}"; until ask ${ip} "SELECT run, seq FROM ${TABLE}"; do sleep 0.5; done`,
    ),
  ].join("\n");

const podOf = (name: string, image: string, script: string): Pod => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name, namespace: NAMESPACE },
  spec: {
    restartPolicy: "Never",
    // Stops the pod even if the quickstart does not get to delete it.
    activeDeadlineSeconds: 1_800,
    terminationGracePeriodSeconds: 1,
    automountServiceAccountToken: false,
    securityContext: { runAsNonRoot: true, runAsUser: 999, seccompProfile: { type: "RuntimeDefault" } },
    containers: [
      {
        name: CONTAINER,
        image,
        command: ["sh", "-c", script],
        resources: { requests: CLIENT_REQUESTS, limits: { cpu: "1", memory: "256Mi" } },
        securityContext: {
          allowPrivilegeEscalation: false,
          readOnlyRootFilesystem: true,
          capabilities: { drop: ["ALL"] },
        },
        volumeMounts: [{ name: "login", mountPath: LOGIN, readOnly: true }],
      },
    ],
    volumes: [{ name: "login", secret: { secretName: names.appSecret(CLUSTER) } }],
  },
});

export const writersPod = (image: string): Pod => podOf("quickstart-writers", image, WRITE);

/** @param hosts the pod IP address of each instance */
export const readersPod = (image: string, hosts: Readonly<Record<string, string>>): Pod =>
  podOf("quickstart-readers", image, READ(hosts));

export interface Acknowledged {
  /** The time according to the writer pod's clock. */
  readonly atMs: number;
  readonly row: string;
}

export const acknowledgedIn = (lines: readonly string[]): Acknowledged[] =>
  lines.flatMap((line) => {
    const [, at, row] = /^(\d+) (\d+ \d+)$/.exec(line) ?? [];
    return at === undefined || row === undefined ? [] : [{ atMs: Number(at), row }];
  });

/** Returns the longest interval between acknowledgements, starting at row index `from`. */
export function longestSilenceMs(rows: readonly Acknowledged[], from: number): number {
  const times = rows.slice(Math.max(0, from - 1)).map(({ atMs }) => atMs);
  return Math.max(0, ...times.slice(1).map((at, index) => at - (times[index] ?? at)));
}

/** Returns the number of acknowledged rows missing from each instance, for example "17 on shop-1". */
export function lostRows(rows: readonly Acknowledged[], read: readonly string[]): string[] {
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
