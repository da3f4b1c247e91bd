/** Runs a group of histories on one cluster. They proceed independently between the events that hit them all. */
import { getErrorMessage } from "../../utils/errorMessage";
import { TESTED_MYSQL_SERIES, TESTED_MYSQL_VERSION } from "../kit/process/mysqlPackage";
import { checkAuditAndLimits, checkForwardedLogins } from "./checkIdentity";
import { BuiltInHistory } from "./builtInHistory";
import { readPrivilegeLevels } from "./client";
import { Dice } from "./dice";
import { History, type HistoryOptions } from "./history";
import type { ClusterEvent } from "./model/steps";
import { RestoredCopy } from "./restoredCopy";
import { loseSite } from "./secondSite";
import { SharedCluster } from "./sharedCluster";

/** Seeds 1 to 25 form the first group, and so on. A history is therefore the same when it runs alone. */
const GROUP_SIZE = 25;
const STEPS_BETWEEN_EVENTS = 2;

export const getGroupNumber = (seed: number): number => Math.floor((seed - 1) / GROUP_SIZE);

export const usesGroupReplication = (group: number): boolean => group % 4 === 2;

const hasSecondSite = (group: number, { without }: HistoryOptions): boolean =>
  !without.includes("site") && !usesGroupReplication(group);

const createBuiltInHistory = (group: number, shared: SharedCluster, { without }: HistoryOptions) =>
  without.includes("builtIn") ? undefined : new BuiltInHistory(group, shared);

function planEvents(group: number, without: readonly string[]): ClusterEvent[] {
  const dice = new Dice(-1 - group);
  const episodes = dice.shuffle<readonly ClusterEvent[]>([
    ["failover"],
    ["switchover"],
    // Group Replication has no delayed members.
    usesGroupReplication(group) ? [] : ["delay", "catchUp"],
    ["lag", "catchUp"],
    ["endOverlap"],
  ]);
  episodes.splice(dice.pick([3, 4, 5]), 0, ["restore"]);
  if (!without.includes("restore")) episodes.splice(dice.pick([0, 1, 2]), 0, ["backup"]);
  return episodes.filter((events) => !events.some((event) => without.includes(event))).flat();
}

/** The backup is restored into a new cluster as late as possible, so that most has been withdrawn since. */
const isPrecededByCopy = (event: ClusterEvent, { without }: HistoryOptions): boolean =>
  event === "restore" && !without.includes("copy");

export interface GroupOptions extends HistoryOptions {
  /** The third octet of the members' addresses. */
  readonly subnet: number;
  readonly log: (line: string) => void;
}

/** The seeds must belong to one group. Returns a report of each history that failed. */
export async function runGroup(seeds: readonly number[], options: GroupOptions): Promise<string[]> {
  const group = getGroupNumber(seeds[0] ?? 1);
  const foldsCase = group % 2 === 1;
  const startMs = performance.now();
  const histories: History[] = [];
  const reports = new Map<number, string>();
  const runAll = async (what: string, work: (history: History) => Promise<void>): Promise<void> => {
    await Promise.all(histories.map((history) => history.attempt(work)));
    if (shared.failure !== undefined) throw new Error(shared.failure);
    for (const history of histories.filter(
      ({ seed, failure }) => failure !== undefined && !reports.has(seed),
    )) {
      reports.set(history.seed, formatFailure(history, foldsCase, options));
      options.log(reports.get(history.seed)!);
    }
    options.log(
      `Seeds ${seeds[0]} to ${seeds.at(-1)}, ${Math.round((performance.now() - startMs) / 1000)} s: ${what}`,
    );
  };
  const runSteps = () => runAll("steps", (history) => history.runSteps(STEPS_BETWEEN_EVENTS));
  const shared = await SharedCluster.start({
    subnet: options.subnet,
    foldsCase,
    usesGroupReplication: usesGroupReplication(group),
  });
  try {
    await shared.waitUntilReady();
    await shared.routes.start({ withProxies: !options.without.includes("proxies") });
    const server = {
      levels: await readPrivilegeLevels(shared.primary),
      foldsCase,
      hasGrantBugs: TESTED_MYSQL_VERSION === "8.0.33",
      prefersWiderCidr: TESTED_MYSQL_SERIES.startsWith("8."),
    };
    histories.push(...seeds.map((seed) => new History(seed, shared, server, options)));
    await runAll("set up", (history) => history.setUp());
    const builtIn = createBuiltInHistory(group, shared, options);
    for (const event of planEvents(group, options.without)) {
      if (reports.size === seeds.length) break;
      await runSteps();
      await builtIn?.takeStep();
      // The primary changes while this step is on its way.
      if (event === "failover" || event === "switchover")
        await runAll(
          "a step in flight",
          async (history) => void (await history.takeGeneratedStep({ onlyUsers: true })),
        );
      if (isPrecededByCopy(event, options))
        await RestoredCopy.use(shared, (copy) => runAll("copy", (history) => history.checkCopy(copy)));
      await shared.perform(event);
      await runAll(event, (history) => history.checkAfter(event));
      await builtIn?.checkAfter(event);
    }
    if (!options.without.includes("audit")) await checkAuditAndLimits(shared, histories, runAll);
    if (!options.without.includes("forwarding")) {
      await shared.switchOverSlowly((former) =>
        runAll("forwarded clients", (history) => checkForwardedLogins(shared, history, former)),
      );
      await runAll("slow switchover", (history) => history.checkAfter("switchover"));
    }
    await runSteps();
    await runAll("last check", (history) => history.check());
    if (hasSecondSite(group, options)) await loseSite(shared, histories, runAll);
    return [...reports.values()];
  } catch (error) {
    const report = [
      `The cluster failed: ${formatCommand(seeds, options)}`,
      getErrorMessage(error),
      ...(await shared.cluster.logTails()),
    ].join("\n");
    options.log(report);
    return [...reports.values(), report];
  } finally {
    for (const history of histories) history.close();
    await shared.close();
  }
}

function formatCommand(seeds: readonly number[], { without }: HistoryOptions): string {
  const omitted = without.length > 0 ? ` WITHOUT=${without.join()}` : "";
  return `make test-accounts MYSQL=${TESTED_MYSQL_SERIES} SEED=${seeds[0]} HISTORIES=${seeds.length}${omitted}`;
}

function formatFailure(
  { seed, lines, failure = "" }: History,
  foldsCase: boolean,
  options: HistoryOptions,
): string {
  return [
    `History ${seed} failed: ${formatCommand([seed], options)}`,
    `  with lower_case_table_names=${Number(foldsCase)}`,
    ...lines.map((line, at) => `  ${at + 1}. ${line}`),
    ...failure.split("\n").map((line) => `  ! ${line}`),
  ].join("\n");
}
