/** Evaluates the members' recovery plans and selects the member to recover from. */
import { countGtid, parseGtidSet } from "../../../api/mysql/gtid";
import type { RecoverPlan } from "../../../api/wire/recovery";
import { instanceOfMember } from "../../../api/kinds/names";
import { table } from "../frame/output";

/**
 * Holds a plan, the agent's reason for rejecting the request (`refused`), or a connection error (`silent`).
 */
export interface Answer {
  readonly instance: string;
  readonly plan?: RecoverPlan;
  readonly refused?: string;
  readonly silent?: string;
}

/** Selects the member with the highest term and, among those, the most transactions. */
export function bestOf(answers: readonly Answer[]): (Answer & { readonly plan: RecoverPlan }) | undefined {
  const planned = answers.flatMap((one) => (one.plan ? [{ ...one, plan: one.plan }] : []));
  const count = ({ received }: RecoverPlan): number => countGtid(parseGtidSet(received));
  const [best] = planned.sort((a, b) => b.plan.lastTerm - a.plan.lastTerm || count(b.plan) - count(a.plan));
  return best;
}

/** Matches an agent whose mysqld is starting, or that is waiting for another member's mysqld. */
const STARTS = /plan again when it runs|does not run \((starting|rewinding)\)|plan there first/;

export interface Wait {
  readonly reason: string;
  readonly limitMs: number;
}

/**
 * Decides whether to query the members again. Returns undefined if their responses are final.
 *
 * A survivor reports that quorum is intact until it notices that the others are gone. The wait is limited
 * because the same response is final for a primary that has quorum through a witness.
 */
export function waitedFor(answers: readonly Answer[]): Wait | undefined {
  if (answers.some(({ refused = "" }) => STARTS.test(refused)))
    return { reason: "a previous primary starts its mysqld, to say what it has", limitMs: 3 * 60_000 };
  const content = answers.filter(({ refused = "" }) => /nothing (is|need be) lost/.test(refused)).length;
  return content > 0 && content <= answers.length / 2
    ? { reason: "most members are silent; the others need a moment to see that", limitMs: 30_000 }
    : undefined;
}

export function page(answers: readonly Answer[]): string[] {
  const rows = answers.map(({ instance, plan, refused, silent }) => {
    if (plan)
      return [
        instance,
        `can begin: has seen term ${plan.lastTerm}, has ${plan.received || "no transaction"}`,
      ];
    return [instance, refused === undefined ? `does not answer: ${silent}` : `refuses: ${refused}`];
  });
  return table(rows, "  ");
}

export function proposal({ instance, plan }: Answer & { readonly plan: RecoverPlan }): string[] {
  const missing = plan.missing.map(instanceOfMember).join(", ");
  return [
    `${instance} would lead alone, and all others copy its data. Missing: ${missing || "nobody"}.`,
    `What may be lost: ${plan.mayBeLost}`,
  ];
}
