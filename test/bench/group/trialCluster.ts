/**
 * Runs failover trials on Group Replication with one of two settings profiles. Both share the same three
 * servers.
 */
import { readInstanceData, type InstanceDataSnapshot } from "../../kit/clients/member";
import { waitFor } from "../../kit/waits";
import type { OutagePhaseBoundary } from "../trials/phases";
import { isFaultSupportedByBaseline, type FailoverTrialFault } from "../trials/scenarios";
import { EndpointSliceWatch } from "../trials/endpointSliceWatch";
import { preparePodFault, revertAllPodFaults } from "../../kit/faults/inject";
import {
  REJOIN_POLL_INTERVAL_MS,
  type FailoverTrialCluster,
  type ClientConnectionOptions,
} from "../trials/trialCluster";
import type { PrimaryAndTerm } from "../../kit/faults/incident";
import type { InjectedFault } from "../../kit/faults/names";
import { BASELINE_APP_USER, BASELINE_DATABASE, type GroupReplicationProfile } from "./config";
import { GroupReplicationBaseline } from "./group";
import { formatBaselineServiceName } from "./manifests";
import { findPrimaryInView, getGroupMemberState } from "./views";

const READY_TIMEOUT_MS = 180_000;
/** A switchover returns only after the new primary has applied its backlog. */
const SWITCHOVER_TIMEOUT_MS = 120_000;

export class GroupReplicationTrialCluster implements FailoverTrialCluster {
  readonly target: ClientConnectionOptions;
  private readonly endpointSlice: EndpointSliceWatch;
  /** Group Replication has no terms, so this counts changes of primary instead. */
  private term = 0;
  private lastPrimary: string | undefined;
  /** The UID of the deleted pod. The group may list it as ONLINE for as long as it exists. */
  private deletedPodUid: string | undefined;

  constructor(
    readonly name: GroupReplicationProfile,
    private readonly group: GroupReplicationBaseline,
  ) {
    const { host, password, ca } = group.access;
    this.target = { host, user: BASELINE_APP_USER, password, database: BASELINE_DATABASE, ca };
    this.endpointSlice = new EndpointSliceWatch(group.ref.namespace, formatBaselineServiceName(group.ref));
  }

  close(): void {
    this.endpointSlice.close();
  }

  async waitUntilHealthy(deadlineMs: number): Promise<PrimaryAndTerm> {
    const primary = await this.group.waitUntilHealthy(deadlineMs);
    await this.group.applyProfile(this.name);
    return this.recordPrimary(primary);
  }

  getLastEndpointChange(): number {
    return this.endpointSlice.changedAt;
  }

  readAddress(instance: string): Promise<string> {
    return Promise.resolve(this.group.getMember(instance).address);
  }

  async prepareFault(fault: FailoverTrialFault, primary: string): Promise<() => Promise<InjectedFault>> {
    if (!isFaultSupportedByBaseline(fault))
      throw new Error(`fault ${fault} is not supported on the Group Replication baseline`);
    this.group.watch();
    const pod = (await this.group.listPods()).find(({ name }) => name === primary);
    if (!pod) throw new Error(`pod ${primary} was not found`);
    this.deletedPodUid = fault === "pod-deleted" ? pod.uid : undefined;
    if (fault === "transfer") return () => this.switchOver(primary);
    const { namespace } = this.group.ref;
    const target = { namespace, pod: pod.name, node: pod.node, processes: ["mysqld"] as const };
    const inject = await preparePodFault(fault, target);
    // The tuned profile switches over before deleting the primary's pod, as a careful administrator would.
    if (fault === "pod-deleted" && this.name === "tuned")
      return () => this.switchOverAndInject(primary, inject);
    return inject;
  }

  async waitForNewPrimary(
    before: PrimaryAndTerm,
    _faultAt: number,
    deadlineMs: number,
  ): Promise<PrimaryAndTerm> {
    return waitFor("the group to elect a new primary", { deadlineMs, intervalMs: 50 }, async () => {
      for (const report of await this.group.readViews()) {
        const primary =
          report && getGroupMemberState(report, report.reporter) === "ONLINE"
            ? findPrimaryInView(report)
            : undefined;
        if (primary !== undefined && primary !== before.primary)
          return { value: this.recordPrimary(primary) };
      }
      return `${before.primary} is still the primary`;
    });
  }

  async waitForRejoin(instance: string, deadlineMs: number): Promise<void> {
    await waitFor(
      `${instance} to be ONLINE again`,
      { deadlineMs, intervalMs: REJOIN_POLL_INTERVAL_MS },
      async () => {
        const pods = await this.group.refreshAddresses();
        if (pods.some(({ uid }) => uid === this.deletedPodUid)) return "the deleted pod still exists";
        const reports = await this.group.readViews();
        const others = reports.filter((report) => report && report.reporter !== instance);
        const own = reports.find((report) => report?.reporter === instance);
        // All views must agree: the member's own view may be stale, but only it shows that the member has
        // caught up.
        const back = [...others, own].every((report) => getGroupMemberState(report, instance) === "ONLINE");
        if (back && others.length === reports.length - 1) return { value: undefined };
        await this.group.repair(reports);
        return `${instance} is ${getGroupMemberState(own, instance)}`;
      },
    );
  }

  readPhaseBoundaries(since: number, { primary }: PrimaryAndTerm): Promise<readonly OutagePhaseBoundary[]> {
    const reported = this.group.findPublication(primary, since);
    const seen = this.endpointSlice.findFirstWithAddress(this.group.getMember(primary).address, since);
    this.group.unwatch();
    return Promise.resolve([
      ...(reported === undefined ? [] : [{ phase: "detection", until: reported.reportedAt } as const]),
      ...(seen === undefined ? [] : [{ phase: "publication", until: seen.observedAt } as const]),
    ]);
  }

  readMemberData(
    run: string,
    { checksums: computeChecksums }: { readonly checksums: boolean },
  ): Promise<InstanceDataSnapshot[]> {
    return Promise.all(
      this.group.members.map(({ name, address }) =>
        readInstanceData(this.target, { instance: name, ip: address, runs: [run], computeChecksums }),
      ),
    );
  }

  async repair(): Promise<void> {
    const pods = await this.group.listPods();
    const { namespace } = this.group.ref;
    await revertAllPodFaults(pods.map(({ name, node }) => ({ namespace, pod: name, node })));
    await this.group.waitUntilHealthy(READY_TIMEOUT_MS);
  }

  private recordPrimary(primary: string): PrimaryAndTerm {
    if (primary !== this.lastPrimary) this.term++;
    this.lastPrimary = primary;
    return { primary, term: this.term };
  }

  private async switchOver(primary: string): Promise<InjectedFault> {
    const report = await this.group.readView(this.group.getMember(primary));
    const next = report?.members.find(({ name, state }) => name !== primary && state === "ONLINE");
    if (!next) throw new Error("no ONLINE secondary is available for the switchover");
    const at = Date.now();
    await this.group
      .getMember(primary)
      .query(`SELECT group_replication_set_as_primary('${next.id}')`, SWITCHOVER_TIMEOUT_MS);
    return { at };
  }

  private async switchOverAndInject(
    primary: string,
    inject: () => Promise<InjectedFault>,
  ): Promise<InjectedFault> {
    const { at } = await this.switchOver(primary);
    await inject();
    return { at };
  }
}
