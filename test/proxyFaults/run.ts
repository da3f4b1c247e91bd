/** Starts three members, the proxies and their clients, then runs incidents until one fails. */
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { PROXY_PORTS } from "../../api/wire/proxy";
import { OUT } from "../../testkit/command/result";
import { green, red, seconds } from "../../testkit/command/terminal";
import { Started } from "../../testkit/monitoring/processes";
import { ACCOUNTS } from "../../testkit/process/cluster";
import { waitUntil } from "../../testkit/waits";
import { Cluster, type SharedSettings } from "../faults/cluster";
import { keep } from "../faults/keep";
import { Crowd, doorsOf } from "../process/crowd";
import { TABLES, type Drivers } from "../process/drivers";
import { lostRows, runIncident, WHOLE_MS, type Front, type Lab, type Verdict } from "./incident";
import { Newcomers, visit } from "./newcomers";
import { describe, planOf, type Drawing, type Plan, type ProxyType } from "./plan";
import { Pod } from "./pod";

export interface Run extends Drawing {
  readonly from: number;
  readonly to: number;
  readonly drivers: ReadonlyMap<ProxyType, Drivers>;
}

const FAILURE = join(OUT, "proxy-faults-failure");
const CROWD = 5;
/** The pause between a driver's inserts. */
const PAUSE_MS = 600;

async function openLab(shared: SharedSettings, run: Run): Promise<Lab> {
  const cluster = await Cluster.create(shared, 0, { members: 3, witness: false });
  await cluster.start();
  const [started, guide] = [new Started(shared.directory), join(shared.bundles, "guide.js")];
  const ca = readFileSync(join(cluster.directory, "tls/ca.crt"), "utf8");
  const fronts: Front[] = [];
  for (const [type, drivers] of run.drivers) {
    const pod = await Pod.start(started, cluster, type, guide);
    // MySQL Router serves only the read/write splitting port of its pod.
    const door = type === "router" ? "split" : "write";
    await waitUntil("the application's account", () => visit(pod.host, door).then(() => true));
    for (const table of TABLES) await cluster.onPrimary((primary) => primary.sql(table), WHOLE_MS);
    const login = { ...ACCOUNTS.app, host: cluster.name, ip: pod.host, port: PROXY_PORTS[door], ca };
    await drivers.start(login, { prefix: `${type}-`, pauseMs: PAUSE_MS });
    const doors = doorsOf(type);
    fronts.push({
      type,
      pod,
      drivers,
      crowd: new Crowd(pod.host, doors, CROWD),
      newcomers: new Newcomers(pod, doors),
    });
  }
  return { cluster, fronts, isLossy: shared.topology === "async" };
}

/** Returns true if every incident passed. */
export async function runAll(shared: SharedSettings, run: Run): Promise<boolean> {
  rmSync(FAILURE, { recursive: true, force: true });
  const lab = await openLab(shared, run);
  const verdicts: Verdict[] = [];
  for (let number = run.from; number <= run.to; number += 1) {
    const [plan, beganAt] = [planOf(number, run), performance.now()];
    for (const member of lab.cluster.members) member.rotateLog();
    const verdict = await runIncident(lab, plan);
    verdicts.push(verdict);
    const { wrong, hasMoved } = verdict;
    const end = `${hasMoved ? "; primary changed" : ""}  ${seconds(performance.now() - beganAt)}`;
    console.log(`${wrong.length === 0 ? green("  ok") : red("fail")} ${number} ${describe(plan)}${end}`);
    if (wrong.length === 0) continue;
    console.log(wrong.join("\n"));
    await keepAll(lab, shared.directory, { plan, wrong });
    break;
  }
  const failed = verdicts.filter(({ wrong }) => wrong.length > 0).length;
  if (failed === 0) for (const front of lab.fronts) console.log(await summary(lab.cluster, front));
  console.log(`primary changes: ${verdicts.filter(({ hasMoved }) => hasMoved).length}`);
  console.log(`${verdicts.length - failed} passed, ${failed} failed`);
  return failed === 0;
}

async function summary(cluster: Cluster, front: Front): Promise<string> {
  const { type, drivers, newcomers } = front;
  newcomers.stop();
  drivers.stop();
  const rows = `${drivers.acknowledged().length} rows acknowledged to ${drivers.writers.length} drivers`;
  const lost = await lostRows(cluster, front);
  return `${type}: ${rows}, ${lost.length} lost; ${newcomers.answered} new connections checked`;
}

async function keepAll(
  { cluster }: Lab,
  directory: string,
  incident: { readonly plan: Plan; readonly wrong: readonly string[] },
): Promise<void> {
  mkdirSync(FAILURE, { recursive: true });
  for (const name of readdirSync(directory).filter((one) => one.endsWith(".log")))
    cpSync(join(directory, name), join(FAILURE, name));
  await keep(cluster, { ...incident, to: FAILURE });
}
