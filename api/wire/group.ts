/**
 * POST /v1/raft in a cluster with `topology: group`: what each member tells the others of itself, several
 * times a second. One way and without a guarantee of arrival; the newest counts.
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
  /** The highest it knows. */
  term: count,
  standing: oneOf("down", "out", "joins", "in", "lost"),
  /** All that it has executed or received; absent = nobody can tell. */
  has: maybe(gtids),
  /** It has given up its data for a copy. */
  isCopying: mark,
  /** What its binary logs no longer have. */
  purged: maybe(gtids),
  /** The group as it last knew it. */
  group: maybe(LAST_GROUP),
  /** Whom its group lists, whatever their state. */
  lists: maybe(listOf(name)),
  primary: maybe(name),
  /** Every member of its group takes writes: who joins has to know. */
  isMulti: mark,
  /** Clients may write there. */
  writes: mark,
  /** Of the replicas' account: it entered the group with a former one. */
  isOutdated: mark,
  /** It makes accounts, or changes the mode: nobody joins meanwhile. */
  isBusy: mark,
  /** It asks to begin a group. */
  asks: maybe(
    fields({ term: count, since: maybe(fields({ term: count, view: count })), needed: listOf(name) }),
  ),
  agreedTo: maybe(name),
  /** Of its mysqld; by it the group names its members. */
  serverUuid: maybe(text),
  /** It is primary and gives that up: who comes next was not chosen by a failure. */
  handsOver: mark,
  /** Reads may be served there. */
  serving: flag,
  lagMs: number,
  /** Of its pod. */
  address: text,
});
export type GroupAccount = MessageOf<typeof GROUP_ACCOUNT>;
