/** The intent fields that the controller would send for each value of TOPOLOGY. Pure. */
import type { ClusterIntent } from "../../../api/wire/intent";

export const TOPOLOGY_INTENTS = {
  raft: {},
  async: { lossy: { waitMs: 0 } },
  group: {},
  /** Multi-primary Group Replication. With a weaker consistency level, reads could miss committed writes. */
  writers: { writers: "all", consistency: "before" },
} as const satisfies Record<string, Partial<ClusterIntent>>;

export type TopologyName = keyof typeof TOPOLOGY_INTENTS;

export const usesGroupReplication = (name: string | undefined): boolean =>
  name === "group" || name === "writers";
