/** TOPOLOGY=…: what the controller would tell the agents. Pure. */
import type { Intent } from "../../api/wire/intent";

export const TOPOLOGIES = {
  raft: {},
  async: { lossy: { waitMs: 0 } },
  group: {},
  /** A group with clients at every member. With less consistency a read there may miss what was committed. */
  writers: { writers: "all", consistency: "before" },
} as const satisfies Record<string, Partial<Intent>>;

export type TopologyName = keyof typeof TOPOLOGIES;

export const isOfGroup = (name: string | undefined): boolean => name === "group" || name === "writers";
