/** Explains why members are missing from the read Services. */
import type { MemberStatus } from "../../../api/wire/memberStatus";

export function describeStaleReads(statuses: readonly MemberStatus[]): string {
  const names = statuses.filter(({ staleReaders }) => staleReaders === "moved").map(({ name }) => name);
  if (names.length === 0) return "";
  return ` Stale data keeps ${names.join(", ")} out of the read Services. To accept older data, raise spec.services.replicas.maxLag.`;
}
