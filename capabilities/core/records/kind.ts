/**
 * A record is a custom resource that refers to a cluster and reports its own outcome. This folder has the
 * logic that all such kinds share, and each capability describes its kind with a `RecordKindDefinition`.
 */
import type { PorpoiseResource, ClusterRef } from "../../../api/kinds/object";
import type { RecordOutcome } from "../../../api/wire/recordAnnotation";

export type ClusterRecordResource = PorpoiseResource<
  string,
  ClusterRef,
  {
    readonly phase?: string;
    readonly conditions?: readonly { readonly type: string; readonly message?: string }[];
  }
>;

export interface RecordKindDefinition<R extends ClusterRecordResource> {
  readonly kind: string;
  isFinished(record: R): boolean;
  /** Expired records are deleted. By default, records never expire. */
  isExpired?(record: R, now: Date): boolean;
  /** A deleted record that still needs cleanup is treated as open. By default, none does. */
  needsCleanup?(record: R): boolean;
  /** The record changes its cluster, so running it by mistake can cause an outage or lose data. */
  readonly isDisruptive?: true;
  /** Returns what a finished record's annotation holds in addition to its phase and message. */
  getOutcomeDetails(record: R): Pick<RecordOutcome, "endTime" | "data">;
  /** Builds the terminal status of a re-created record. `phase` is untrusted input. */
  buildRecreatedStatus(
    record: R,
    outcome: { readonly phase: string; readonly message: string },
    now: Date,
  ): NonNullable<ClusterRecordResource["status"]>;
  /** Reduces an object to the fields that are needed to track it. */
  trim(object: object): object;
}
