/**
 * Starts three Group Replication members. MySQL takes every local address with its own port for itself, so
 * each member needs its own network namespace.
 */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { MYSQL_ADMIN_PORT } from "../../api/wire/agent";
import { POD_ENV } from "../../api/wire/paths";
import { getIsolatedRunDirectory, runInNamespaces } from "../faults/isolate";
import { createNetworkBridge, createVethLink, getMemberLink } from "../faults/network";
import { POD_NODE_BINARY } from "../kit/process/instance";
import { LoopbackCluster, type LoopbackClusterOptions, type LoopbackInstance } from "../kit/process/cluster";
import { prepareMysqlPackage, TESTED_MYSQL_SERIES } from "../kit/process/mysqlPackage";
import { RELAXED_FAILOVER_TIMING } from "../kit/process/options";
import { waitForWritableCluster } from "./proxyScenarios";

const VITEST = join(__dirname, "../../node_modules/vitest/vitest.mjs");

export const GROUP_TEST_CONFIG = { admin_port: String(MYSQL_ADMIN_PORT) };

/** Defines a `process-long` test that runs itself again inside new namespaces, on the given MySQL series. */
export function testInNamespace(name: string, run: () => Promise<void>, series = TESTED_MYSQL_SERIES): void {
  test(name, async ({ task }) => {
    if (getIsolatedRunDirectory() !== undefined) return run();
    prepareMysqlPackage(series); // The namespace cannot reach a package registry.
    const selection = [task.file.filepath, "-t", `^${name.replace(/\W/g, "\\$&")}$`];
    const command = [process.execPath, VITEST, "run", "--project", "process-long", ...selection];
    expect(await runInNamespaces(command, { MYSQL: series }), "exit code of the run above").toBe(0);
  });
}

/** Returns the members' addresses, and a Node.js wrapper that enters the namespace of its instance. */
async function createMemberNetworks(): Promise<Pick<LoopbackClusterOptions, "hosts" | "node">> {
  const directory = getIsolatedRunDirectory();
  if (directory === undefined) throw new Error("define the test with testInNamespace");
  await createNetworkBridge();
  const links = [0, 1, 2].map((ordinal) => ({ ...getMemberLink(0, ordinal), netns: `shop-${ordinal}` }));
  for (const link of links) await createVethLink(link);
  const node = join(directory, "node");
  const script = `#!/bin/sh\nexec nsenter --net=/run/netns/$${POD_ENV.instance} '${POD_NODE_BINARY}' "$@"\n`;
  await writeFile(node, script, { mode: 0o755 });
  return { node, hosts: Object.fromEntries(links.map(({ netns, ip }) => [netns, ip])) };
}

/** Resolves when the application can write. The cluster is closed at the end of the test. */
export async function startGroupCluster(
  options: Pick<LoopbackClusterOptions, "encryptionKey" | "config"> = {},
): Promise<{ cluster: LoopbackCluster; primary: LoopbackInstance }> {
  const cluster = await LoopbackCluster.start({
    ...RELAXED_FAILOVER_TIMING,
    ...options,
    ...(await createMemberNetworks()),
    template: true,
    env: { ...RELAXED_FAILOVER_TIMING.env, [POD_ENV.topology]: "group" },
    config: { ...GROUP_TEST_CONFIG, ...options.config },
  });
  onTestFinished(async ({ task }) => {
    if (task.result?.state === "fail") console.log((await cluster.logTails(40)).join("\n"));
    await cluster.close();
  });
  return { cluster, primary: await waitForWritableCluster(cluster) };
}
