/**
 * Runs failover trials on Group Replication with one of two settings profiles. Both share the same three
 * servers.
 */
import { readCopy, type DataCopy } from "../../testkit/clients/member";
import { waitFor } from "../../testkit/waits";
import type { Mark } from "../trials/phases";
import { isCommon, type TrialFault } from "../trials/rows";
import { SliceWatch } from "../trials/slices";
import { prepareFault, undoAll } from "../../testkit/faults/inject";
import { BACK_LOOK_MS, type Subject, type Target } from "../trials/subject";
import type { Leadership } from "../../testkit/faults/incident";
import type { InjectedFault } from "../../testkit/faults/names";
import { APP_USER, DATABASE, type Flavour } from "./config";
import { Group } from "./group";
import { primaryService } from "./manifests";
import { primaryIn, stateOf } from "./reports";

const READY_MS = 180_000;

export class Peer implements Subject {
  readonly target: Target;
  private readonly slice: SliceWatch;
  /** Group Replication has no terms, so this counts changes of primary instead. */
  private term = 0;
  private last: string | undefined;
  /** The UID of the deleted pod. The group may list it as ONLINE for as long as it exists. */
  private deleted: string | undefined;

  constructor(
    readonly name: Flavour,
    private readonly group: Group,
  ) {
    const { host, password, ca } = group.access;
    this.target = { host, user: APP_USER, password, database: DATABASE, ca };
    this.slice = new SliceWatch(group.ref.namespace, primaryService(group.ref));
  }

  close(): void {
    this.slice.close();
  }

  async awaitWhole(deadlineMs: number): Promise<Leadership> {
    const primary = await this.group.awaitWhole(deadlineMs);
    await this.group.become(this.name);
    return this.leadership(primary);
  }

  changedAt(): number {
    return this.slice.changedAt;
  }

  async prepare(fault: TrialFault, primary: string): Promise<() => Promise<InjectedFault>> {
    if (!isCommon(fault))
      throw new Error(`fault ${fault} is not supported on the Group Replication baseline`);
    this.group.watch();
    const pod = (await this.group.pods()).find(({ name }) => name === primary);
    if (!pod) throw new Error(`pod ${primary} was not found`);
    this.deleted = fault === "pod-deleted" ? pod.uid : undefined;
    if (fault === "transfer") return () => this.handOver(primary);
    const { namespace } = this.group.ref;
    const target = { namespace, pod: pod.name, node: pod.node, processes: ["mysqld"] as const };
    const inject = await prepareFault(fault, target);
    // The tuned profile switches over before deleting the primary's pod, as a careful administrator would.
    if (fault === "pod-deleted" && this.name === "tuned") return () => this.handOverFirst(primary, inject);
    return inject;
  }

  async awaitSuccessor(before: Leadership, _faultAt: number, deadlineMs: number): Promise<Leadership> {
    return waitFor("the group to elect a new primary", { deadlineMs, everyMs: 50 }, async () => {
      for (const report of await this.group.reports()) {
        const primary = report && stateOf(report, report.by) === "ONLINE" ? primaryIn(report) : undefined;
        if (primary !== undefined && primary !== before.primary) return { value: this.leadership(primary) };
      }
      return `${before.primary} is still the primary`;
    });
  }

  async awaitBack(instance: string, deadlineMs: number): Promise<void> {
    await waitFor(`${instance} to be ONLINE again`, { deadlineMs, everyMs: BACK_LOOK_MS }, async () => {
      const pods = await this.group.relocate();
      if (pods.some(({ uid }) => uid === this.deleted)) return "the deleted pod still exists";
      const reports = await this.group.reports();
      const others = reports.filter((report) => report && report.by !== instance);
      const own = reports.find((report) => report?.by === instance);
      // All views must agree: the member's own view may be stale, but only it shows that the member has
      // caught up.
      const back = [...others, own].every((report) => stateOf(report, instance) === "ONLINE");
      if (back && others.length === reports.length - 1) return { value: undefined };
      await this.group.repair(reports);
      return `${instance} is ${stateOf(own, instance)}`;
    });
  }

  marks(since: number, { primary }: Leadership): Promise<readonly Mark[]> {
    const reported = this.group.reportOf(primary, since);
    const seen = this.slice.firstOf(this.group.member(primary).address, since);
    this.group.unwatch();
    return Promise.resolve([
      ...(reported === undefined ? [] : [{ phase: "detection", until: reported.reportedAt } as const]),
      ...(seen === undefined ? [] : [{ phase: "publication", until: seen.at } as const]),
    ]);
  }

  copies(run: string, { checksums }: { readonly checksums: boolean }): Promise<DataCopy[]> {
    return Promise.all(
      this.group.members.map(({ name, address }) =>
        readCopy(this.target, { instance: name, ip: address, runs: [run], checksums }),
      ),
    );
  }

  async repair(): Promise<void> {
    const pods = await this.group.pods();
    const { namespace } = this.group.ref;
    await undoAll(pods.map(({ name, node }) => ({ namespace, pod: name, node })));
    await this.group.awaitWhole(READY_MS);
  }

  private leadership(primary: string): Leadership {
    if (primary !== this.last) this.term++;
    this.last = primary;
    return { primary, term: this.term };
  }

  private async handOver(primary: string): Promise<InjectedFault> {
    const report = await this.group.report(this.group.member(primary));
    const next = report?.members.find(({ name, state }) => name !== primary && state === "ONLINE");
    if (!next) throw new Error("no ONLINE secondary is available for the switchover");
    const at = Date.now();
    await this.group.member(primary).query(`SELECT group_replication_set_as_primary('${next.id}')`, 30_000);
    return { at };
  }

  private async handOverFirst(primary: string, inject: () => Promise<InjectedFault>): Promise<InjectedFault> {
    const { at } = await this.handOver(primary);
    await inject();
    return { at };
  }
}
