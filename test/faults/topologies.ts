/** The intent fields that the controller would send for each value of TOPOLOGY. Pure. */
import type { Intent } from "../../api/wire/intent";

export const TOPOLOGIES = {
  raft: {},
  async: { lossy: { waitMs: 0 } },
  group: {},
  /** Multi-primary Group Replication. With a weaker consistency level, reads could miss committed writes. */
  writers: { writers: "all", consistency: "before" },
} as const satisfies Record<string, Partial<Intent>>;

export type TopologyName = keyof typeof TOPOLOGIES;

export const isOfGroup = (name: string | undefined): boolean => name === "group" || name === "writers";
