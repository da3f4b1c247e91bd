/**
 * `make test-proxy-faults [PROXY=haproxy,router] [N=50] [SEED=1] [FROM=12] [FAULT=…] [TOPOLOGY=…]`: injects random
 * faults into real members and proxies while the example clients of docs/drivers.md use each proxy. After
 * each fault, no acknowledged row may be lost, no connection may be on the wrong member, and every client
 * must keep writing. The first failed incident stops the run and saves logs in out/proxy-faults-failure/.
 */
import { existsSync } from "node:fs";
import { readChoiceFromEnv, readPositiveNumberFromEnv } from "../../kit/command/environment";
import { HAPROXY_PACKAGES, MYSQL_ROUTER_PACKAGES } from "../../kit/proxy/packages";
import { PROXYSQL_BINARY_PATH } from "../../kit/proxy/proxysql";
import { DriverSuite } from "../../kit/clients/drivers";
import { PROXY_FAULTS, CONTAINERS_BY_PROXY_TYPE, type ProxyFaultName, type ProxyType } from "./plan";
import { runProxyIncidents, type ProxyFaultRunOptions } from "./run";
import {
  buildRelaxedTiming,
  prepareFaultHarness,
  PROXY_SIDECAR_BUNDLE,
  readIncidentRange,
  runFaultCommand,
} from "../members/harness";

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
  const proxyTypes = readProxyTypes();
  const range = readIncidentRange(50);
  const onlyFault = process.env["FAULT"]
    ? readChoiceFromEnv<ProxyFaultName>("FAULT", "transfer", PROXY_FAULTS)
    : undefined;
  const drivers = new Map<ProxyType, DriverSuite>();
  for (const type of proxyTypes) drivers.set(type, await DriverSuite.create(`proxy-faults-${type}`));
  return { ...range, proxyTypes, onlyFault, drivers };
}

const readSettings = () => ({
  topology: readChoiceFromEnv<"raft" | "async" | "group">("TOPOLOGY", "raft", {
    raft: 1,
    async: 1,
    group: 1,
  }),
  ...buildRelaxedTiming(readPositiveNumberFromEnv("ELECTION_MS", 3_000)),
});

runFaultCommand({
  async prepare() {
    readSettings(); // Rejects invalid variables before anything is built.
    const run = await readRun();
    await HAPROXY_PACKAGES.install();
    if (run.proxyTypes.includes("router")) await MYSQL_ROUTER_PACKAGES.install();
    for (const drivers of run.drivers.values()) await drivers.prepare();
  },
  async run(directory) {
    const [settings, run] = [readSettings(), await readRun()];
    console.log(`${run.proxyTypes.join(" and ")}, topology ${settings.topology}, seed ${run.seed}`);
    const defaults = await prepareFaultHarness(directory, { bundles: PROXY_SIDECAR_BUNDLE });
    return runProxyIncidents({ ...defaults, ...settings }, run);
  },
});
