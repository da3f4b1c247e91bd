/** Edits manifests, remembers how to undo each edit, and has the rules checked whenever time passes. */
import { computeMergePatch } from "../../../lib/kube/patch";
import { formatKubectl, type Environment, type Request, type Response } from "./environment";
import { setField } from "./fields";
import { describeStatus, isConverged, isHealthy, isUnfinished } from "./observation";
import { RuleChecker, Violation } from "./rules";
import { merge } from "../../kit/controller/mergePatch";
import type { Fields } from "./schema";

/** Longer than any change takes, in calls of `Environment.advance`. */
const MAX_MOMENTS = 400;

interface Edit {
  readonly kind: string;
  readonly name: string;
  /** Absent if the edit created the object. */
  readonly before?: Fields;
  readonly after: Fields;
}

export class Administrator {
  /** Everything that was done, as a shell script. */
  readonly transcript: string[];
  readonly requestCounts = { accepted: 0, rejected: 0 };
  private readonly manifests = new Map<string, Fields | undefined>();
  private readonly edits: Edit[] = [];
  /** The top-level fields with a change that the plan called irreversible. */
  private readonly irreversibleFields = new Set<string>();
  private isSettled = true;

  private constructor(
    private readonly environment: Environment,
    readonly checker: RuleChecker,
    spec: Fields,
  ) {
    this.manifests.set("MySQLCluster", spec);
    this.transcript = [formatKubectl({ verb: "create", kind: "MySQLCluster", name: "shop", spec })];
  }

  /** The environment must hold a converged cluster with this spec. */
  static async start(environment: Environment, spec: Fields): Promise<Administrator> {
    return new Administrator(environment, new RuleChecker(await environment.observe()), spec);
  }

  get canRevert(): boolean {
    return this.edits.length > 0;
  }

  async edit(path: string, value: unknown, isMistake: boolean): Promise<void> {
    const [kind = ""] = path.split(".");
    const isOneOff = ["MySQLOperation", "MySQLBackup", "MySQLRestore"].includes(kind);
    const before = isOneOff ? undefined : this.manifests.get(kind);
    const after = setField(before, path, value);
    const existing = before && this.edits.find((edit) => edit.kind === kind)?.name;
    const name = kind === "MySQLCluster" ? "shop" : (existing ?? `step${this.transcript.length}`);
    const spec = before ? (computeMergePatch(before, after) as Fields | undefined) : after;
    if (!spec) return;
    const verb = before ? "patch" : "create";
    const { denial, warnings } = await this.submit({ verb, kind, name, spec }, isMistake);
    if (denial !== undefined) return;
    this.manifests.set(kind, after);
    this.edits.push({ kind, name, before, after });
    if (warnings.some((line) => line.startsWith("plan: irreversible:")))
      Object.keys(spec).forEach((field) => this.irreversibleFields.add(field));
  }

  /** Undoes the latest edit: applies the previous manifest, deletes a new object or cancels an operation. */
  async revert(): Promise<void> {
    const { kind, name, before, after } = this.edits.pop()!;
    if (kind === "MySQLOperation") {
      if (this.checker.latest.operations.some((one) => one.metadata.name === name && isUnfinished(one)))
        await this.submit({ verb: "patch", kind, name, spec: { cancel: true } });
      return;
    }
    const spec = before && (computeMergePatch(after, before) as Fields);
    const request: Request = { verb: before ? "patch" : "delete", kind, name, spec };
    const isIrreversible = Object.keys(spec ?? {}).some((field) => this.irreversibleFields.has(field));
    let { denial } = await this.submit(request);
    // Admission protects the quorum while an instance restarts, so the revert may have to be repeated.
    if (denial !== undefined && !isIrreversible && !this.isSettled) {
      await this.settle();
      ({ denial } = await this.submit(request));
    }
    if (denial?.includes("Start the cluster first.")) {
      await this.edit("MySQLOperation.type", "start", false);
      await this.settle();
      ({ denial } = await this.submit(request));
    }
    if (denial === undefined) this.manifests.set(kind, before && merge(this.manifests.get(kind), spec));
    else if (!isIrreversible) throw new Violation("rule 2, revert rejected", denial);
  }

  async crashPrimary(): Promise<void> {
    const instance = this.checker.latest.primary!;
    this.transcript.push(`make sandbox-fault F="kill ${instance}-0 mysqld"`);
    this.checker.recordCrash();
    this.isSettled = false;
    await this.environment.killMysqld(instance);
  }

  /** Lets some time pass, without waiting for the work in progress to finish. */
  async pause(ticks: number): Promise<void> {
    if (this.isSettled || ticks === 0) return;
    this.transcript.push(`sleep ${ticks}`);
    await this.watch(ticks);
  }

  async settle(): Promise<void> {
    if (this.isSettled) return;
    this.transcript.push("# Wait until nothing changes any more.");
    await this.watch(MAX_MOMENTS);
    if (!this.isSettled) throw new Violation("rule 4, never settles", "the controller keeps making changes");
  }

  /** Undoes every edit, newest first, and checks that the cluster returns to health by itself. */
  async revertAll(): Promise<void> {
    while (this.canRevert) await this.revert();
    await this.settle();
    // Stopping and fencing are undone by their opposite operations, and not by a manifest.
    if (this.checker.latest.cluster.spec.stopped === true)
      await this.edit("MySQLOperation.type", "start", false);
    await this.settle();
    for (const { name, member } of this.checker.latest.instances)
      if (member?.fenced) await this.edit("MySQLOperation.unfence.instances[]", name, false);
    await this.settle();
    const { latest } = this.checker;
    // Restarts may still be waiting for a maintenance window.
    const mayWait = latest.cluster.spec.maintenance?.restarts === "window";
    if (!(mayWait ? isHealthy(latest) : isConverged(latest)))
      throw new Violation("rule 2, revert did not recover", describeStatus(latest));
  }

  describe(violation: Violation): string {
    return [violation.message, ...this.transcript, `# ${describeStatus(this.checker.latest)}`].join("\n");
  }

  private async submit(request: Request, isMistake = false): Promise<Response> {
    const response = await this.environment.submit(request);
    const { denial, warnings } = response;
    const output = denial === undefined ? warnings : `rejected: ${denial}`.split("\n");
    this.transcript.push([formatKubectl(request), ...output].join("\n#   "));
    this.requestCounts[denial === undefined ? "accepted" : "rejected"]++;
    if (denial !== undefined) return response;
    this.isSettled = false;
    this.checker.recordRequest(request, warnings, isMistake);
    this.checker.checkTransition(await this.environment.observe());
    return response;
  }

  private async watch(ticks: number): Promise<void> {
    const { environment, checker } = this;
    for (let tick = 0; tick < ticks && !this.isSettled; tick++) {
      await environment.advance();
      checker.checkTransition(await environment.observe());
      this.isSettled = environment.isSettled(checker.latest);
    }
    if (this.isSettled) checker.checkSettled();
    const lost = await environment.findLostRows?.(checker.latest);
    if (lost !== undefined) throw new Violation("acknowledged rows are missing", lost);
  }
}
