/**
 * Clients of the quickstart's cluster: pods of MySQL's own image, which the nodes have, with its `mysql`.
 * What they print is read from their logs, so nothing but the API server is needed. Pure.
 */
import { names } from "../../../api/kinds/names";
import type { Pod } from "../../../kube/objects";
import { CLIENT_REQUESTS } from "./capacity";
import { NAMESPACE } from "./checks";

export const CLUSTER = "shop";
export const CONTAINER = "clients";
const TABLE = "quickstart";
const LOGIN = "/login";

/** A statement, on the host $1; nobody waits longer than an impatient application does. */
const ASK = `export MYSQL_PWD="$(cat ${LOGIN}/password)"
ask() {
  timeout 2 mysql --default-character-set=utf8mb4 --connect-timeout=1 -h "$1" -u "$(cat ${LOGIN}/username)" -N -e "$2" "$(cat ${LOGIN}/database)" 2> /dev/null
}`;

/** Two writers; each row is tried once, and printed when it is acknowledged. */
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
    // Kubernetes ends it when nobody does.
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

/** @param hosts instance → its pod's address */
export const readersPod = (image: string, hosts: Readonly<Record<string, string>>): Pod =>
  podOf("quickstart-readers", image, READ(hosts));

/** A row whose commit was acknowledged. */
export interface Acknowledged {
  /** By the clock there. */
  readonly atMs: number;
  readonly row: string;
}

export const acknowledgedIn = (lines: readonly string[]): Acknowledged[] =>
  lines.flatMap((line) => {
    const [, at, row] = /^(\d+) (\d+ \d+)$/.exec(line) ?? [];
    return at === undefined || row === undefined ? [] : [{ atMs: Number(at), row }];
  });

/** The longest time without an acknowledgement, from the row `from` on. */
export function longestSilenceMs(rows: readonly Acknowledged[], from: number): number {
  const times = rows.slice(Math.max(0, from - 1)).map(({ atMs }) => atMs);
  return Math.max(0, ...times.slice(1).map((at, index) => at - (times[index] ?? at)));
}

/** Acknowledged rows that an instance lacks, as "17 on shop-1". */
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
