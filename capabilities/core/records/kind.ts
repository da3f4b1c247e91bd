/**
 * A record is a custom resource that refers to a cluster and reports its own outcome. This folder has the
 * logic that all such kinds share, and each capability describes its kind with a `RecordKindDefinition`.
 */
import type { PorpoiseResource, ClusterRef } from "../../../api/kinds/object";

export type ClusterRecordResource = PorpoiseResource<string, ClusterRef, { readonly phase?: string }>;

export interface RecordKindDefinition<R extends ClusterRecordResource> {
  readonly kind: string;
  /** The record has reached a terminal phase. */
  isEnded(record: R): boolean;
  /** Expired records are deleted. By default, records never expire. */
  isExpired?(record: R, now: Date): boolean;
  /** A deleted record that still needs cleanup is treated as open. By default, none does. */
  isHeld?(record: R): boolean;
  /** Reduces an object to the fields that are needed to track it. */
  trim(object: object): object;
}
