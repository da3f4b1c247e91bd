/**
 * `make bench-applications`: measures what the users of two web applications experience during a failover,
 * and writes out/applications.json. SANDBOX=1 uses the sandbox cluster `shop`. APPLICATION, SETTINGS and
 * FAULT each select a single application, settings profile or fault.
 */
import { mkdirSync, writeFileSync } from "node:fs";
import { machine } from "../../testkit/command/result";
import { done, fail, note, seconds, step, table } from "../../testkit/command/terminal";
import { sleep } from "../../testkit/waits";
import { SETTINGS, type Application, type Settings } from "./application";
import { graphite } from "./graphite";
import { loopback } from "../../testkit/applications/loopback";
import { mediawiki } from "./mediawiki";
import { sandbox } from "./sandbox";
import { FAULTS, RENEWAL, type Fault, type Target } from "../../testkit/applications/target";
import { compare, experience, Users, type Experience } from "./users";

const USERS = 4;
const CALM_MS = 3_000;

interface Seen extends Experience {
  readonly application: string;
  readonly settings: Settings;
  readonly fault: Fault;
}

async function main(): Promise<void> {
  const applications = wanted("APPLICATION", [mediawiki, graphite], ({ name }) => name);
  const isSandbox = process.env["SANDBOX"] === "1";
  const faults = wanted<Fault>("FAULT", isSandbox ? [...FAULTS, RENEWAL] : FAULTS, String);
  const target = isSandbox
    ? await sandbox()
    : await step("starting a cluster on loopback addresses", () => loopback());
  const seen: Seen[] = [];
  try {
    for (const application of applications) {
      await step(`installing ${application.name}`, () => application.install(target));
      for (const settings of wanted("SETTINGS", SETTINGS, String))
        seen.push(...(await use(application, { target, settings, faults })));
    }
  } finally {
    await target.close();
  }
  mkdirSync("out", { recursive: true });
  writeFileSync("out/applications.json", `${JSON.stringify({ machine: machine(), seen }, null, 2)}\n`);
  done("out/applications.json");
}

/**
 * Returns the item named by the environment variable, or all items if it is unset. Throws for an unknown
 * name.
 */
function wanted<T>(variable: string, all: readonly T[], nameOf: (one: T) => string): readonly T[] {
  const name = process.env[variable] ?? "";
  const found = all.filter((one) => name === "" || nameOf(one) === name);
  if (found.length === 0)
    throw new Error(`${variable} must be one of ${all.map(nameOf).join(", ")}; got ${name}`);
  return found;
}

interface Use {
  readonly target: Target;
  readonly settings: Settings;
  readonly faults: readonly Fault[];
}

async function use(application: Application, { target, settings, faults }: Use): Promise<Seen[]> {
  const site = await application.start(target, settings);
  const users = new Users(USERS, site);
  const seen: Seen[] = [];
  try {
    for (const fault of faults) {
      await target.whole();
      await sleep(CALM_MS);
      const from = Date.now();
      const undo = await target.inject(fault);
      await undo();
      await target.whole();
      await sleep(CALM_MS);
      const one = experience(users.presses, { from, to: Date.now() });
      seen.push({ application: application.name, settings, fault, ...one });
    }
    await users.stop();
    const kept = compare(users.presses, await site.posts(USERS));
    tell(`${application.name}, ${settings}`, seen);
    note(`posts accepted: ${kept.posted}; lost: ${kept.lost.length}; duplicated: ${kept.doubled.length}`);
  } finally {
    await site.stop();
  }
  return seen;
}

function tell(title: string, seen: readonly Seen[]): void {
  console.log(`\n  ${title}`);
  const rows = seen.map(({ fault, silenceMs, waitMs, errors }) => [
    ...[fault, seconds(silenceMs), seconds(waitMs)],
    Object.entries(errors)
      .map(([error, count]) => `${count} x ${error}`)
      .join("; "),
  ]);
  for (const line of table(["fault", "write downtime", "longest wait", "errors shown"], rows, [1, 2]))
    note(line);
}

main().catch((cause: unknown) => fail(cause, ["out/applications-*.log"]));
