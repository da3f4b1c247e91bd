/**
 * Runs the commands from docs/dumps.md as a user with a Porpoise checkout would. A fake `kubectl` runs pod
 * commands on this machine, with the MySQL image's clients and the pod's mounts.
 */
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { runHostCommand } from "../../../scripts/lib/run";
import { LOOPBACK_PORTS, type LoopbackCluster } from "../process/cluster";
import { ensureDumpChroot } from "./servers";

const CHECKOUT = join(__dirname, "../../..");
const IMPORT_TIMEOUT_MS = 300_000;

/**
 * Supports `exec [-i] <pod> -c mysql -- <command>` and the two documented `get` commands. `port-forward` does
 * nothing, because the primary is directly reachable.
 */
const KUBECTL = `#!/bin/bash
set -eu
case "$1 $2" in
"get mysql") echo "$PRIMARY"; exit ;;
"get secret") base64 "$CLUSTER/secrets/app/password"; exit ;;
port-forward*) exit ;;
esac
[ "$2" = -i ] || set -- exec -i "\${@:2}"
member=\${3%-0}
while [ "$1" != -- ]; do shift; done
shift
exec bash -euc '
  mount --bind "$0/secrets" "$ROOT/etc/porpoise/secrets"
  mount --bind "$0/$1/run" "$ROOT/run/mysqld"
  mount --bind "$0/hosts" "$ROOT/etc/hosts"
  shift
  exec chroot "$ROOT" "$@"' "$CLUSTER" "$member" "$@"
`;

/** Wraps myloader and replaces 127.0.0.1 with the primary's address. */
const MYLOADER = `#!/bin/bash
mount --bind "$PWD" "$ROOT/tmp"
exec chroot "$ROOT" bash -c 'cd /tmp; exec myloader "$@"' sh "\${@/127.0.0.1/$HOST}" --port "$MYSQL_TCP_PORT"
`;

/**
 * Runs the lines in one shell in `directory`, which contains the dump, and returns their output. Throws if a
 * line fails.
 */
export async function runDocumentedDumpCommands(
  cluster: LoopbackCluster,
  directory: string,
  lines: readonly string[],
): Promise<string> {
  const primary = await cluster.waitForPrimary();
  const root = await ensureDumpChroot("mysql");
  const programs = join(cluster.directory, "bin");
  await Promise.all(
    [programs, join(root, "etc/porpoise/secrets")].map((each) => mkdir(each, { recursive: true })),
  );
  await writeFile(join(programs, "kubectl"), KUBECTL, { mode: 0o755 });
  await writeFile(join(programs, "myloader"), MYLOADER, { mode: 0o755 });
  await writeFile(join(root, "etc/hosts"), "");
  await writeFile(join(cluster.directory, "hosts"), `${primary.host} ${cluster.name}-primary\n`);
  const env = {
    PATH: `${programs}:${process.env["PATH"] ?? ""}`,
    ROOT: root,
    CLUSTER: cluster.directory,
    PRIMARY: primary.name,
    HOST: primary.host,
    MYSQL_TCP_PORT: String(LOOPBACK_PORTS.mysql),
  };
  const script = lines.join("\n").replaceAll("examples/", `${CHECKOUT}/examples/`);
  // A separate mount namespace removes the bind mounts when the shell exits.
  return runHostCommand("unshare", ["--mount", "bash", "--norc", "-euo", "pipefail", "-c", script], {
    cwd: directory,
    env,
    timeoutMs: IMPORT_TIMEOUT_MS,
  });
}
