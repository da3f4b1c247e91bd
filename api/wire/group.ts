/**
 * With `topology: group`, each member reports its state to the others through POST /v1/raft several times per
 * second. Messages are one-way and may be lost. The newest one wins.
 */
import {
  count,
  fields,
  flag,
  gtids,
  listOf,
  literal,
  mark,
  maybe,
  name,
  number,
  oneOf,
  text,
} from "./schema";
import type { MessageOf } from "./schema";

const LAST_GROUP = fields({ term: count, view: count, members: listOf(name) });

export const GROUP_ACCOUNT = fields({
  type: literal("groupAccount"),
  clusterId: text,
  from: name,
  /** The highest term that the member has seen. */
  term: count,
  standing: oneOf("down", "out", "joins", "in", "lost"),
  /** All transactions that the member has executed or received. Absent if unknown. */
  has: maybe(gtids),
  /** The member has discarded its data in order to be cloned. */
  isCopying: mark,
  /** The transactions purged from the member's binary logs. */
  purged: maybe(gtids),
  /** The last group view that the member saw. */
  group: maybe(LAST_GROUP),
  /** The members that its group lists, in any state. */
  lists: maybe(listOf(name)),
  primary: maybe(name),
  /** The group is in multi-primary mode, which a joining member must know. */
  isMulti: mark,
  /** The member accepts client writes. */
  writes: mark,
  /** The member joined the group with replication credentials that have since been replaced. */
  isOutdated: mark,
  /** The member is creating accounts or changing the group's mode. No member may join meanwhile. */
  isBusy: mark,
  /** The member's proposal to bootstrap a group. */
  asks: maybe(
    fields({ term: count, since: maybe(fields({ term: count, view: count })), needed: listOf(name) }),
  ),
  agreedTo: maybe(name),
  /** The server UUID, by which Group Replication identifies the member. */
  serverUuid: maybe(text),
  /** The member is a primary that is stepping down, so the next change of primary is a switchover. */
  handsOver: mark,
  /** The member can serve reads. */
  serving: flag,
  lagMs: number,
  /** The pod's IP address. */
  address: text,
});
export type GroupAccount = MessageOf<typeof GROUP_ACCOUNT>;
