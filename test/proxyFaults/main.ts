/**
 * `make proxy-faults [PROXY=haproxy,router] [N=50] [SEED=1] [FROM=12] [FAULT=…] [TOPOLOGY=…]`: injects random
 * faults into real members and proxies while the example clients of docs/drivers.md use each proxy. After
 * each fault, no acknowledged row may be lost, no connection may be on the wrong member, and every client
 * must keep writing. The first failed incident stops the run and saves logs in out/proxy-faults-failure/.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { LOCAL_ENV } from "../../agent/env";
import { bundleOne } from "../../images/bundle";
import { NODE } from "../../images/node";
import { choice, setting } from "../../testkit/command/setting";
import { fail } from "../../testkit/command/terminal";
import { installMysqlPackage } from "../../testkit/process/mysqlPackage";
import { HAPROXY, ROUTER } from "../../testkit/proxy/packages";
import { PROXYSQL } from "../../testkit/proxy/proxysql";
import type { SharedSettings } from "../faults/cluster";
import { insideDirectory, runInside } from "../faults/isolate";
import { createBridge } from "../faults/network";
import { buildShim } from "../faults/shim";
import { Drivers } from "../process/drivers";
import { FAULTS, PROXIES, type FaultName, type ProxyType } from "./plan";
import { runAll, type Run } from "./run";

const ROOT = join(__dirname, "..", "..");
const BUNDLES = { agent: "agent/main.ts", supervisor: "agent/supervisor/main.ts", guide: "proxy/main.ts" };

/** All selected proxies front the same cluster, so they experience the same faults. */
function readTypes(): readonly ProxyType[] {
  const text = process.env["PROXY"] || "haproxy,router";
  const known = Object.keys(PROXIES) as ProxyType[];
  const named = text.split(",");
  if (named.some((one) => !Object.hasOwn(PROXIES, one)))
    throw new Error(`PROXY must be one or more of ${known.join(",")}; got ${text}`);
  if (named.includes("proxysql") && !existsSync(PROXYSQL ?? ""))
    throw new Error(`PROXY=proxysql needs PROXYSQL=<path of the proxysql binary>; got ${PROXYSQL ?? "none"}`);
  return known.filter((type) => named.includes(type));
}

async function readRun(): Promise<Run> {
  const [types, seed, from, to] = [readTypes(), setting("SEED", 1), setting("FROM", 1), setting("N", 50)];
  if (from > to) throw new Error(`FROM=${from} is after the last incident, N=${to}`);
  const only = process.env["FAULT"] ? choice<FaultName>("FAULT", "transfer", FAULTS) : undefined;
  const drivers = new Map<ProxyType, Drivers>();
  for (const type of types) drivers.set(type, await Drivers.of(`proxy-faults-${type}`));
  return { types, seed, from, to, only, drivers };
}

async function main(): Promise<void> {
  const topology = choice<"raft" | "async" | "group">("TOPOLOGY", "raft", { raft: 1, async: 1, group: 1 });
  // With so many processes, agents stall for seconds. That alone must not cause a failover.
  const electionTimeoutMs = setting("ELECTION_MS", 3_000);
  const run = await readRun();
  const directory = insideDirectory();
  if (directory === undefined) {
    // Download these first, because the namespaces have no external network access.
    await installMysqlPackage();
    await HAPROXY.install();
    if (run.types.includes("router")) await ROUTER.install();
    for (const drivers of run.drivers.values()) await drivers.prepare();
    process.exitCode = await runInside([process.execPath, "--import", "tsx", __filename]);
    return;
  }
  console.log(`${run.types.join(" and ")}, topology ${topology}, seed ${run.seed}`);
  await createBridge();
  for (const [name, source] of Object.entries(BUNDLES))
    await bundleOne(ROOT, source, join(directory, `${name}.js`));
  const shared: SharedSettings = {
    directory,
    bundles: directory,
    node: NODE,
    shimLibrary: await buildShim(directory),
    dataMegabytes: 1_000,
    disk: "memory",
    electionTimeoutMs,
    topology,
    heartbeatMs: Math.round(electionTimeoutMs / 8),
    env: { [LOCAL_ENV.peerTimeoutMs]: String(electionTimeoutMs / 2) },
  };
  // Exiting destroys the namespaces and every process in them.
  process.exit((await runAll(shared, run)) ? 0 : 1);
}

main().catch((cause: unknown) => {
  fail(cause, []);
  process.exit(1);
});
