/**
 * `make test-proxy-faults [PROXY=haproxy,router] [N=50] [SEED=1] [FROM=12] [FAULT=…] [TOPOLOGY=…]`: injects random
 * faults into real members and proxies while the example clients of docs/drivers.md use each proxy. After
 * each fault, no acknowledged row may be lost, no connection may be on the wrong member, and every client
 * must keep writing. The first failed incident stops the run and saves logs in out/proxy-faults-failure/.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { AGENT_OVERRIDE_ENV } from "../../../agent/runtime/env";
import { bundleEntryPoint } from "../../../scripts/images/bundle";
import { readChoiceFromEnv, readPositiveNumberFromEnv } from "../../kit/command/environment";
import { reportCommandFailure } from "../../kit/command/terminal";
import { installMysqlPackage } from "../../kit/process/mysqlPackage";
import { HAPROXY_PACKAGES, MYSQL_ROUTER_PACKAGES } from "../../kit/proxy/packages";
import { PROXYSQL_BINARY_PATH } from "../../kit/proxy/proxysql";
import type { FaultHarnessSettings } from "../members/cluster";
import { getIsolatedRunDirectory, runInNamespaces } from "../../kit/faults/isolate";
import { createNetworkBridge } from "../../kit/faults/network";
import { buildPreloadShim } from "../members/shim";
import { DriverSuite } from "../../kit/clients/drivers";
import { PROXY_FAULTS, CONTAINERS_BY_PROXY_TYPE, type ProxyFaultName, type ProxyType } from "./plan";
import { runProxyIncidents, type ProxyFaultRunOptions } from "./run";

const ROOT = join(__dirname, "../../..");
const BUNDLES = {
  agent: "agent/main.ts",
  supervisor: "agent/supervisor/main.ts",
  guide: "workloads/proxy/main.ts",
};

/** All selected proxies front the same cluster, so they experience the same faults. */
function readProxyTypes(): readonly ProxyType[] {
  const text = process.env["PROXY"] || "haproxy,router";
  const known = Object.keys(CONTAINERS_BY_PROXY_TYPE) as ProxyType[];
  const named = text.split(",");
  if (named.some((one) => !Object.hasOwn(CONTAINERS_BY_PROXY_TYPE, one)))
    throw new Error(`PROXY must be one or more of ${known.join(",")}; got ${text}`);
  if (named.includes("proxysql") && !existsSync(PROXYSQL_BINARY_PATH ?? ""))
    throw new Error(
      `PROXY=proxysql needs PROXYSQL=<path of the proxysql binary>; got ${PROXYSQL_BINARY_PATH ?? "none"}`,
    );
  return known.filter((type) => named.includes(type));
}

async function readRun(): Promise<ProxyFaultRunOptions> {
  const [proxyTypes, seed, firstIncident, lastIncident] = [
    readProxyTypes(),
    readPositiveNumberFromEnv("SEED", 1),
    readPositiveNumberFromEnv("FROM", 1),
    readPositiveNumberFromEnv("N", 50),
  ];
  if (firstIncident > lastIncident)
    throw new Error(`FROM=${firstIncident} is after the last incident, N=${lastIncident}`);
  const onlyFault = process.env["FAULT"]
    ? readChoiceFromEnv<ProxyFaultName>("FAULT", "transfer", PROXY_FAULTS)
    : undefined;
  const drivers = new Map<ProxyType, DriverSuite>();
  for (const type of proxyTypes) drivers.set(type, await DriverSuite.create(`proxy-faults-${type}`));
  return { proxyTypes, seed, firstIncident, lastIncident, onlyFault, drivers };
}

async function main(): Promise<void> {
  const topology = readChoiceFromEnv<"raft" | "async" | "group">("TOPOLOGY", "raft", {
    raft: 1,
    async: 1,
    group: 1,
  });
  // With so many processes, agents stall for seconds. That alone must not cause a failover.
  const electionTimeoutMs = readPositiveNumberFromEnv("ELECTION_MS", 3_000);
  const run = await readRun();
  const directory = getIsolatedRunDirectory();
  if (directory === undefined) {
    // Download these first, because the namespaces have no external network access.
    await installMysqlPackage();
    await HAPROXY_PACKAGES.install();
    if (run.proxyTypes.includes("router")) await MYSQL_ROUTER_PACKAGES.install();
    for (const drivers of run.drivers.values()) await drivers.prepare();
    process.exitCode = await runInNamespaces([process.execPath, "--import", "tsx", __filename]);
    return;
  }
  console.log(`${run.proxyTypes.join(" and ")}, topology ${topology}, seed ${run.seed}`);
  await createNetworkBridge();
  for (const [name, source] of Object.entries(BUNDLES))
    await bundleEntryPoint(ROOT, source, join(directory, `${name}.js`));
  const shared: FaultHarnessSettings = {
    directory,
    shimLibrary: await buildPreloadShim(directory),
    dataMegabytes: 1_000,
    volumeBacking: "memory",
    electionTimeoutMs,
    topology,
    heartbeatMs: Math.round(electionTimeoutMs / 8),
    env: { [AGENT_OVERRIDE_ENV.peerTimeoutMs]: String(electionTimeoutMs / 2) },
  };
  // Exiting destroys the namespaces and every process in them.
  process.exit((await runProxyIncidents(shared, run)) ? 0 : 1);
}

main().catch((cause: unknown) => {
  reportCommandFailure(cause, []);
  process.exit(1);
});
