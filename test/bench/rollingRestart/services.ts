/** Emulates kube-proxy's iptables mode inside the harness's network namespace. */
import { readEndpointSliceFile } from "../../../agent/routing/publish";
import { sleep } from "../../kit/waits";
import { runHostCommand } from "../../../scripts/lib/run";

/** Unused addresses on the harness's bridge. */
export const SERVICE_IPS = { primary: "10.97.0.251", replicas: "10.97.0.252" };

/** kube-proxy's default `minSyncPeriod`. */
const MIN_SYNC_PERIOD_MS = 1_000;
const POLL_MS = 25;

async function buildRules(directory: string): Promise<string> {
  const rules: string[] = [];
  for (const [service, address] of Object.entries(SERVICE_IPS)) {
    const { endpoints = [] } = (await readEndpointSliceFile(directory, service)) ?? {};
    for (const [at, { ip }] of endpoints.entries()) {
      const share = `-m statistic --mode random --probability ${1 / (endpoints.length - at)}`;
      rules.push(`-A OUTPUT -d ${address} ${share} -j DNAT --to-destination ${ip}`);
    }
  }
  return ["*nat", ":OUTPUT ACCEPT", ...rules, "COMMIT", ""].join("\n");
}

/** Routes new connections to the endpoints that the agents publish in `directory`, until the process exits. */
export async function routeServices(directory: string): Promise<never> {
  for (let applied = ""; ; await sleep(POLL_MS)) {
    const rules = await buildRules(directory);
    if (rules === applied) continue;
    const restore = runHostCommand("sh", ["-c", `printf '%s' "$1" | iptables-restore -w`, "sh", rules]);
    await Promise.all([restore, sleep(MIN_SYNC_PERIOD_MS - POLL_MS)]);
    applied = rules;
  }
}
