/** Runs a test whose members each have their own network namespace, as in the fault harness. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { POD_ENV } from "../../../api/wire/paths";
import { getIsolatedRunDirectory, runInNamespaces } from "./isolate";
import { createNetworkBridge, createVethLink, getMemberLink, type VethLink } from "./network";
import type { LoopbackClusterOptions, LoopbackInstance } from "../process/cluster";
import { POD_NODE_BINARY } from "../process/instance";
import { prepareMysqlPackage, TESTED_MYSQL_SERIES } from "../process/mysqlPackage";

const VITEST = join(__dirname, "../../../node_modules/vitest/vitest.mjs");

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

export const getInstanceLink = ({ ordinal }: Pick<LoopbackInstance, "ordinal">): VethLink => ({
  ...getMemberLink(0, ordinal),
  netns: `shop-${ordinal}`,
});

/** Returns the addresses of three members, and a Node.js wrapper that enters the namespace of its instance. */
export async function createMemberNetworks(): Promise<Pick<LoopbackClusterOptions, "hosts" | "nodeBinary">> {
  const directory = getIsolatedRunDirectory();
  if (directory === undefined) throw new Error("define the test with testInNamespace");
  await createNetworkBridge();
  const links = [0, 1, 2].map((ordinal) => getInstanceLink({ ordinal }));
  for (const link of links) await createVethLink(link);
  const nodeBinary = join(directory, "node");
  const script = `#!/bin/sh\nexec nsenter --net=/run/netns/$${POD_ENV.instance} '${POD_NODE_BINARY}' "$@"\n`;
  await writeFile(nodeBinary, script, { mode: 0o755 });
  return { nodeBinary, hosts: Object.fromEntries(links.map(({ netns, ip }) => [netns, ip])) };
}
