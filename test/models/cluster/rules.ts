/**
 * Checks a series of observations against rule 1 (check before destroying), rule 3 (the plan is a contract) and
 * rule 4 (reports are accurate and calm). administrator.ts checks rule 2 (revert recovers).
 */
import type { MySQLOperation } from "../../../api/kinds/mysqloperation";
import { isAnyWindowOpen } from "../../../api/plan/windows";
import type { Request } from "./environment";
import { hasCondition, isConverged, isUnfinished, type Observation } from "./observation";

export class Violation extends Error {
  constructor(
    /** Names the rule and the check. Shrinking keeps it the same. */
    readonly check: string,
    detail: string,
  ) {
    super(`${check}: ${detail}`);
  }
}

/** One disruption that a plan has announced. */
interface Announcement {
  readonly action: "restart" | "switchover" | "rebuild";
  /** Absent if the plan names no instance. */
  readonly instance?: string;
  readonly ignoresWindow: boolean;
}

const waivesWindow = (warnings: readonly string[]): boolean =>
  warnings.some((line) => line.startsWith("plan: window: does not apply"));

/** Reads the plan as its user would: from the text of the warnings. */
function parsePlan(request: Request, warnings: readonly string[]): Announcement[] {
  const isImmediate = request.kind === "MySQLOperation" && request.spec?.["at"] !== "window";
  const ignoresWindow = isImmediate || waivesWindow(warnings);
  const lines = warnings.join("\n").replaceAll("\nplan: then:", "").split("\n");
  return lines.flatMap((line) => {
    const [, label = "", text = ""] = /^plan: ([a-z ]+): (.*)/.exec(line) ?? [];
    const instances =
      text.match(/shop(-\w+)+/g) ?? Array.from({ length: parseInt(text) || 1 }, () => undefined);
    const each = (action: Announcement["action"]) =>
      instances.map((instance) => ({ action, instance, ignoresWindow }));
    const restarts =
      ["restart", "manual restart", "rebuild"].includes(label) || text.endsWith("requires a pod restart");
    return [
      ...(restarts ? each("restart") : []),
      ...(label === "rebuild" ? each("rebuild") : []),
      ...(/^plan: (.*switchover|failover)/.test(line)
        ? [{ action: "switchover", ignoresWindow } as const]
        : []),
    ];
  });
}

export const isStopped = ({ cluster: { spec }, nowMs }: Observation): boolean =>
  spec.stopped === true ||
  (spec.maintenance?.hours !== undefined && !isAnyWindowOpen(spec.maintenance.hours, new Date(nowMs)));

const isWindowClosed = ({ cluster: { spec }, nowMs }: Observation): boolean =>
  spec.maintenance?.restarts === "window" && !isAnyWindowOpen(spec.maintenance.windows, new Date(nowMs));

const countEvents = ({ events }: Observation, reason: string): number =>
  events.reduce((sum, event) => sum + (event.reason === reason ? (event.count ?? 1) : 0), 0);

const findElection = ({ instances, primary }: Observation) =>
  instances.find(({ name }) => name === primary)?.member?.lastFailover;

const NOTHING_HAPPENED = {
  requests: 0,
  isTroubled: false,
  wasStopped: false,
  hadCrash: false,
  stalledBy: "",
};

export class RuleChecker {
  /** The number of disruptions that were compared with a plan. */
  disruptionCount = 0;
  private announcements: Announcement[] = [];
  /** The healthy instances that Porpoise took down and that are not back, with the spec's generation then. */
  private readonly disrupted = new Map<string, number | undefined>();
  private readonly operationStarts = new Map<string, Observation>();
  /** The mysqld exits that agents have reported. An overloaded machine adds some that no command caused. */
  readonly crashes = new Set<string>();
  private readonly initialCrashEvents: number;
  private term: number;
  private isFailbackAnnounced = false;
  /** The last converged state, and what has happened since. */
  private baseline: Observation;
  private sinceBaseline = { ...NOTHING_HAPPENED };

  constructor(public latest: Observation) {
    this.baseline = latest;
    this.term = findElection(latest)?.term ?? 0;
    this.initialCrashEvents = countEvents(latest, "MysqldEnded");
  }

  recordRequest(request: Request, warnings: readonly string[], isMistake: boolean): void {
    // These operations run the rollout themselves, including the restarts that were waiting for a window.
    if (["upgrade", "reconfigure"].includes(String(request.spec?.["type"])) && waivesWindow(warnings))
      this.announcements = this.announcements.map((one) => ({ ...one, ignoresWindow: true }));
    this.announcements.push(...parsePlan(request, warnings));
    // Only a resize to an unsuitable size has a reason to fall back to a restart.
    const mayFallBack = isMistake && warnings.some((line) => line.startsWith("plan: fallback:"));
    const rollsBack = warnings.some((line) => /^plan: cancel: .*restart again/.test(line));
    if (mayFallBack || rollsBack)
      for (const { name } of this.latest.instances)
        this.announcements.push({ action: "restart", instance: name, ignoresWindow: rollsBack });
    this.allowSwitchoverFromRemovedInstances(warnings);
    this.isFailbackAnnounced ||= warnings.some((line) => /^plan: .*weight.*switchover/.test(line));
    this.sinceBaseline.requests++;
    this.sinceBaseline.isTroubled ||= isMistake;
    if (request.kind === "MySQLOperation" && request.verb === "create")
      this.operationStarts.set(request.name, this.latest);
  }

  /** A plan cannot know that an unfinished switchover will promote an instance that it removes. */
  private allowSwitchoverFromRemovedInstances(warnings: readonly string[]): void {
    if (!this.latest.operations.some((one) => one.spec.type === "switchover" && isUnfinished(one))) return;
    const removal = warnings.find((line) => line.startsWith("plan: remove:"));
    for (const instance of removal?.match(/shop-\d+/g) ?? [])
      this.announcements.push({ action: "switchover", instance, ignoresWindow: true });
  }

  recordCrash(): void {
    this.sinceBaseline.hadCrash = true;
  }

  checkTransition(after: Observation): void {
    const before = this.latest;
    this.latest = after;
    this.sinceBaseline.wasStopped ||= isStopped(after);
    if (hasCondition(after, "Stalled"))
      this.sinceBaseline.stalledBy =
        after.cluster.status?.conditions?.find(({ type }) => type === "Stalled")?.message ?? "";
    this.observeCrashes();
    this.checkRemovals(before);
    this.checkSwitchover(before);
    after.operations.forEach((operation) => this.checkOperation(operation));
  }

  private observeCrashes(): void {
    const known = this.crashes.size;
    for (const { name, member } of this.latest.instances)
      if (member?.lastEnd) this.crashes.add(`${member.lastEnd.at}: mysqld on ${name} ${member.lastEnd.how}`);
    if (this.crashes.size > known) this.recordCrash();
  }

  private checkRemovals(before: Observation): void {
    for (const { name, podUid, claimUid, isHealthy } of this.latest.instances) {
      const previous = before.instances.find((instance) => instance.name === name && instance.isHealthy);
      if (previous?.claimUid !== undefined && previous.claimUid !== claimUid)
        this.consumeAnnouncement("rebuild", name, before);
      if (previous && previous.podUid !== podUid && !this.sinceBaseline.wasStopped) {
        this.consumeAnnouncement("restart", name, before);
        this.disrupted.set(name, before.cluster.metadata.generation);
      }
      if (isHealthy) this.disrupted.delete(name);
    }
  }

  private checkSwitchover(before: Observation): void {
    const election = findElection(this.latest);
    if (!election || election.term <= this.term) return;
    this.term = election.term;
    // Weights are a standing instruction, which applies again after every change of the primary.
    if (this.isFailbackAnnounced) this.announcements.push({ action: "switchover", ignoresWindow: false });
    if (election.reason === "transfer" && !this.sinceBaseline.wasStopped && !this.sinceBaseline.hadCrash)
      this.consumeAnnouncement("switchover", election.from ?? "", before);
  }

  private consumeAnnouncement(action: Announcement["action"], instance: string, before: Observation): void {
    this.disruptionCount++;
    // An instance that has become the primary since its restart was announced must still switch over first.
    const actions = action === "switchover" ? [action, "restart"] : [action];
    const matching = actions.flatMap((wanted) => [
      ...this.announcements.filter((one) => one.action === wanted && one.instance === instance),
      ...this.announcements.filter((one) => one.action === wanted && one.instance === undefined),
    ]);
    if (matching.length === 0) throw new Violation(`rule 3, unannounced ${action}`, instance);
    const isClosed = isWindowClosed(before) && isWindowClosed(this.latest);
    const used = matching.find(({ ignoresWindow }) => ignoresWindow === isClosed) ?? matching[0]!;
    if (isClosed && !used.ignoresWindow)
      throw new Violation(`rule 3, ${action} outside the window`, instance);
    if (used.action === action) this.announcements.splice(this.announcements.indexOf(used), 1);
  }

  private checkOperation(operation: MySQLOperation): void {
    const { name } = operation.metadata;
    const start = this.operationStarts.get(name);
    if (!start || isUnfinished(operation)) return;
    this.operationStarts.delete(name);
    if (operation.status?.phase === "Succeeded" && !isAchieved(operation, start, this.latest))
      throw new Violation("rule 4, operation succeeded without effect", `${operation.spec.type} ${name}`);
  }

  /** Checks what must hold once nothing more is going to happen. */
  checkSettled(): void {
    const { latest } = this;
    if (latest.cluster.spec.paused === true || isStopped(latest)) return;
    this.checkReplacements();
    this.checkReports();
    if (!isConverged(latest)) return;
    this.checkCalm();
    this.announcements = [];
    this.baseline = latest;
    this.sinceBaseline = { ...NOTHING_HAPPENED };
  }

  private checkReplacements(): void {
    const { instances, cluster } = this.latest;
    // A mistake that is made while a pod is already down could not have been checked beforehand.
    const lost = instances.filter(({ name }) => this.disrupted.get(name) === cluster.metadata.generation);
    const blocked = lost.find(({ podBlocker }) => podBlocker !== undefined);
    if (blocked) throw new Violation("rule 1, replacement is not viable", blocked.podBlocker ?? "");
    if (lost.length > 1)
      throw new Violation("rule 1, a failing change spread", lost.map(({ name }) => name).join(", "));
  }

  private checkReports(): void {
    const { latest } = this;
    const status = JSON.stringify(latest.cluster.status);
    const hidden = latest.reconcileErrors?.find(
      (error) => !status.includes(JSON.stringify(error).slice(1, -1)),
    );
    if (hidden !== undefined && !hasCondition(latest, "Stalled"))
      throw new Violation("rule 4, hidden error", hidden);
    if (latest.isOutOfMemory === true && !/OOM|out of memory/i.test(status))
      throw new Violation("rule 4, hidden OOM kill", "the status does not mention it");
    if (hasCondition(latest, "Available") && latest.primary === undefined)
      throw new Violation("rule 4, hidden outage", "Available is True without a primary");
    const broken = latest.instances.find(({ isHealthy, member }) => !isHealthy && !member?.fenced);
    if (broken && !hasCondition(latest, "Stalled"))
      throw new Violation("rule 4, stuck without Stalled", broken.podBlocker ?? "a container keeps failing");
  }

  private checkCalm(): void {
    const { latest, baseline, sinceBaseline } = this;
    const reportedCrashes = countEvents(latest, "MysqldEnded") - this.initialCrashEvents;
    if (reportedCrashes > this.crashes.size) throw new Violation("rule 4, repeated event", "MysqldEnded");
    if (sinceBaseline.isTroubled || sinceBaseline.hadCrash || sinceBaseline.requests !== 1) return;
    const alarm = ["QuorumLost", "FailedOver"].find(
      (reason) => countEvents(latest, reason) > countEvents(baseline, reason),
    );
    if (alarm !== undefined || sinceBaseline.stalledBy !== "")
      throw new Violation("rule 4, alarm during a planned change", alarm ?? sinceBaseline.stalledBy);
  }
}

function isAchieved({ spec }: MySQLOperation, start: Observation, end: Observation): boolean {
  const select = (names: readonly string[] | undefined) =>
    end.instances.filter(({ name }) => names?.includes(name) ?? true);
  const areReplaced = (names: readonly string[] | undefined, uid: "podUid" | "claimUid") =>
    select(names).every(
      (now) => now[uid] === undefined || start.instances.every((then) => then[uid] !== now[uid]),
    );
  switch (spec.type) {
    case "restart":
      return areReplaced(spec.restart?.instances, "podUid");
    case "rebuild":
      return areReplaced(spec.rebuild?.instances, "claimUid");
    case "switchover":
      return (
        spec.switchover?.to === undefined ||
        [end.primary, end.cluster.status?.primary].includes(spec.switchover.to)
      );
    case "stop":
      return end.primary === undefined;
    case "fence":
      return select(spec.fence?.instances).every(({ member }) => member?.mysqld !== "running");
    case "reconfigure":
      return Object.keys(spec.reconfigure!.config).every(
        (option) => option in (end.cluster.spec.config ?? {}),
      );
    default:
      return true;
  }
}
