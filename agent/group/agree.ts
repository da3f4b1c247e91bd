/**
 * Whether a member agrees that another begins the group. Its agreement is written down, and from then on it
 * knows of no group but that one: so the choice stands until it has succeeded, or a person changes it.
 */
import { contains, isKnown, isNewer, newestGroup, recent } from "./accounts";
import type { Account, Heard, LastGroup, MemberId, Term } from "./types";

export interface Agreement {
  readonly term: Term;
  readonly to: MemberId;
  /** What takes the place of the last group that it remembers. */
  readonly group: LastGroup;
}

export const agreementOn = (to: MemberId, term: Term): Agreement => ({
  term,
  to,
  group: { term, view: 0, members: [to] },
});

/** `others`: everybody heard, the asking ones among them. `now`: monotonic ms. */
export function agree(self: Account, others: readonly Heard[], now: number): Agreement | undefined {
  const present = recent(others, now);
  // A group that anybody is in is joined, never replaced.
  if (self.standing !== "out" || !isKnown(self)) return undefined;
  if (present.some(({ standing }) => standing === "in" || standing === "joins")) return undefined;
  const asking = present
    .filter((other) => mayHave(self, other))
    .sort((a, b) => (b.asks?.term ?? 0) - (a.asks?.term ?? 0))[0];
  return asking?.asks && agreementOn(asking.from, asking.asks.term);
}

function mayHave(self: Account, { asks, has, standing }: Heard): boolean {
  if (asks === undefined || has === undefined || standing !== "out") return false;
  // An old term founds nothing.
  if (asks.term <= self.term || !contains(has, self.has ?? "")) return false;
  // It may not know of the group that this member was in last, and so not have asked those in it.
  const own = newestGroup([self]);
  return own === undefined || (asks.since !== undefined && !isNewer(own, asks.since));
}
