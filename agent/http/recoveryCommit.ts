/**
 * A quorum recovery is committed by writing its cluster ID to the primary's EndpointSlice (docs/adr/0154). The
 * survivor stays closed before that write, and the other members stay closed after it, so neither side accepts
 * commits that the other would replace.
 */
import { getErrorMessage } from "../../utils/errorMessage";
import { namesClusterId, type ClusterIntent } from "../../api/wire/intent";
import type { MemberStatus } from "../../api/wire/memberStatus";
import type { EndpointSliceStore, StoredEndpointSlice } from "../routing/publish/conditionalWrite";
import type { MemberSummary } from "../topology/member";

type ClusterIds = Pick<MemberSummary, "clusterId" | "formerClusterIds">;
type PeerIds = Pick<MemberStatus, "clusterId" | "formerClusterIds" | "ready" | "closed">;

export interface RecoveryCommitOptions {
  readonly slices: EndpointSliceStore;
  readonly sliceName: string;
  /** The IDs on this member's volume. */
  readonly getIds: () => ClusterIds;
  /** Resolves when those IDs are on disk. */
  readonly flushIds: () => Promise<void>;
}

/** Identifies the last election that the slice records. Removing a lost pod's address does not change it. */
export const getPublishedElection = (slice: StoredEndpointSlice | undefined): string =>
  `${slice?.clusterId ?? ""}:${slice?.term ?? 0}`;

/** A later attempt would no longer be part of the administrator's request. */
const MAX_COMMIT_ATTEMPTS = 3;

export class RecoveryCommitGuard {
  /** The given store, whose results this guard follows. The whole agent must use it. */
  readonly slices: EndpointSliceStore;
  /** Called when `findClosingReason` may have changed. */
  onChange: () => void = () => undefined;
  /** The ID of this member's own recovery, until the slice is known to have it. */
  private uncommittedId: string | undefined;
  private isAdoptingId = false;
  /** The ID of a recovery that was committed without this member. */
  private successorId: string | undefined;

  constructor(private readonly options: RecoveryCommitOptions) {
    const { slices } = options;
    this.slices = {
      read: async (service) => {
        const slice = await slices.read(service);
        if (service === "primary") this.onPrimarySlice(slice);
        return slice;
      },
      write: (request, version) => slices.write(request, version),
    };
  }

  /** Explains why the member must stay closed. An intent that names the recovery's ID decides in its favour. */
  findClosingReason(intent: ClusterIntent): string | undefined {
    const { uncommittedId, successorId } = this;
    const isSurvivor = this.isAdoptingId || this.options.getIds().clusterId === uncommittedId;
    if (uncommittedId !== undefined && isSurvivor && !namesClusterId(intent, uncommittedId))
      return "stays closed, because its recovery is not committed; see the cluster's Stalled condition";
    if (successorId === undefined || namesClusterId(intent, successorId)) return undefined;
    return `stays closed, because a recovery has replaced its cluster with ${successorId}. If that recovery's survivor is permanently lost, delete EndpointSlice ${this.options.sliceName}`;
  }

  /** @throws if the slice cannot be read. The member may have acknowledged writes, so the next start checks again. */
  async checkInterruptedRecovery(intent: ClusterIntent | undefined): Promise<void> {
    const { clusterId, formerClusterIds } = this.options.getIds();
    if (intent === undefined || intent.stopped === true || !formerClusterIds.includes(intent.clusterId))
      return;
    this.uncommittedId = clusterId;
    await this.slices.read("primary");
  }

  /** Keeps the member closed from before `adopt` gives it the ID until the ID is committed. */
  async adoptClusterId(clusterId: string, adopt: () => Promise<boolean>): Promise<boolean> {
    this.uncommittedId = clusterId;
    this.isAdoptingId = true;
    this.onChange();
    try {
      return await adopt();
    } finally {
      this.isAdoptingId = false;
      this.onChange();
    }
  }

  /**
   * Writes the adopted ID, unless the slice records another election than `plannedElection`. It is never
   * written later. Returns the reason for a failure, or undefined on success.
   */
  async commit(term: number, plannedElection: string): Promise<string | undefined> {
    await this.options.flushIds();
    const { clusterId, formerClusterIds } = this.options.getIds();
    const request = { service: "primary", clusterId, formerClusterIds, term, leader: "", endpoints: [] };
    let failure = "it kept changing";
    for (let attempt = 0; attempt < MAX_COMMIT_ATTEMPTS; attempt += 1) {
      try {
        const slice = await this.slices.read("primary");
        if (slice?.clusterId === clusterId) return undefined; // Only the response to the last write was lost.
        if (getPublishedElection(slice) !== plannedElection) return "another member has become the primary";
        const written = await this.slices.write(request, slice?.version);
        if (written === "conflict") continue;
        this.onPrimarySlice(written);
        return undefined;
      } catch (error) {
        failure = getErrorMessage(error);
      }
    }
    return `EndpointSlice ${this.options.sliceName} could not be written (${failure})`;
  }

  /**
   * Stands in for the slice while the API server is unreachable, and the next read of the slice overrides it. A member
   * serves under a new ID only once that is committed.
   */
  onPeerStatus({ clusterId, formerClusterIds, ready, closed }: PeerIds): void {
    if (ready && closed !== true && formerClusterIds?.includes(this.options.getIds().clusterId))
      this.setSuccessor(clusterId);
  }

  private onPrimarySlice(slice: StoredEndpointSlice | undefined): void {
    if (this.uncommittedId !== undefined && slice?.clusterId === this.uncommittedId) {
      this.uncommittedId = undefined;
      this.onChange();
    }
    const isSuperseded = slice?.formerClusterIds?.includes(this.options.getIds().clusterId) === true;
    this.setSuccessor(isSuperseded ? slice.clusterId : undefined);
  }

  private setSuccessor(successorId: string | undefined): void {
    if (successorId === this.successorId) return;
    this.successorId = successorId;
    this.onChange();
  }
}
