/**
 * Acts as the controller in an in-place restore: stops the cluster and restarts it on the data staged on one
 * member.
 */
import { partialDeepStrictEqual } from "node:assert";
import type { InPlaceRestoreRequest } from "../../../api/wire/restore";
import type { LoopbackCluster, LoopbackInstance } from "../process/cluster";
import { waitUntil } from "../waits";

export class InPlaceRestoreDriver {
  private swapCount = 0;

  constructor(
    private readonly cluster: LoopbackCluster,
    /** The instance whose volume holds the staged data. */
    private readonly stagingInstance: LoopbackInstance,
  ) {}

  async sendRequest(
    request: InPlaceRestoreRequest,
  ): Promise<{ readonly status: number; readonly response: unknown }> {
    const { status, body } = await this.stagingInstance.requestAgent("POST", "/v1/restore", request, 60_000);
    return { status, response: JSON.parse(body) };
  }

  /** Stops the cluster, waits until it has no primary and requests the swap. Returns the new cluster ID. */
  async requestSwap(take: "prepared" | "former"): Promise<string> {
    this.swapCount += 1;
    const clusterId = `7d3c1a52-0000-4000-8000-0000000001${String(this.swapCount).padStart(2, "0")}`;
    await this.cluster.putIntent({ stopped: true, pendingClusterId: clusterId });
    await waitUntil("every member to stop accepting writes", async () => {
      const all = await Promise.all(this.cluster.instances.map((each) => each.status()));
      return all.every(({ closed, role }) => closed === true && role !== "primary");
    });
    const ordered = await this.sendRequest({ step: "swap", take, clusterId });
    // The response to a revert may also say that it locks accounts.
    partialDeepStrictEqual(ordered, { status: 200, response: { done: false } });
    return clusterId;
  }

  /** Waits until mysqld runs on the swapped data, where the member must stay closed. */
  async waitForSwap(clusterId: string): Promise<void> {
    const { stagingInstance } = this;
    await waitUntil(
      "mysqld to run on the swapped data",
      async () => {
        const status = await stagingInstance.status().catch(() => undefined);
        return status?.clusterId === clusterId && status.mysqld === "running" && status.closed === true;
      },
      120_000,
    );
  }

  /** Commits the swap, and waits until the other members have cloned the chosen one. */
  async completeSwap(clusterId: string): Promise<void> {
    const { cluster } = this;
    await this.waitForSwap(clusterId);
    const { clusterId: former, formerClusterIds } = cluster.intent;
    await cluster.putIntent({
      clusterId,
      formerClusterIds: [...formerClusterIds, former],
      stopped: false,
      pendingClusterId: undefined,
    });
    await cluster.waitForVoters(
      cluster.instances.filter(({ role }) => role !== "learner").map(({ name }) => name),
      400_000,
    );
  }

  async swap(take: "prepared" | "former"): Promise<void> {
    await this.completeSwap(await this.requestSwap(take));
  }
}
