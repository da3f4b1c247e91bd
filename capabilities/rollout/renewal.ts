/**
 * Updates the agents in running pods to this release, one at a time, while mysqld keeps running. Followers go
 * first, and the leader goes last after transferring leadership. A faulty bundle halts the update at the
 * first member, which does not become ready until its supervisor reverts to the last working bundle. Pure.
 */
import { planOf, stepOf } from "../../api/plan/plan";
import type { Members } from "../cluster/members/members";
import { memberOf, named } from "../cluster/planned";
import { agentOnTrial, type Trials } from "../run/pendingEffects";
import type { ObservedInstance } from "../cluster/instance";
import { manualTurn } from "./pace";

export interface RenewalInput extends Trials {
  readonly members: Members;
  readonly policy: "lazy" | "window" | "now";
  /** Whether the switchover before the leader's update is automatic or manual. */
  readonly primary?: "switchover" | "manual";
  /** The last disruptive action, if its effect has not been observed yet. */
  readonly settling?: string;
}

export type Renewal =
  | { readonly do: "nothing" }
  | { readonly do: "wait"; readonly waitsFor: string; readonly byPerson?: true }
  | { readonly do: "renew"; readonly instance: ObservedInstance };

/** An agent that does not report its bundle is skipped, because it cannot accept a new one. */
export function decideRenewal(input: RenewalInput): Renewal {
  const { members, sha256, policy, primary, settling } = input;
  const old = policy !== "now" ? [] : members.all.filter((instance) => runsAnother(instance, sha256));
  const next = firstOf(old, input);
  if (!next) return { do: "nothing" };
  const earlier = settling ?? refusal(old, input) ?? agentOnTrial(members.all, input);
  if (earlier !== undefined) return { do: "wait", waitsFor: earlier };
  if (!members.leader) return { do: "wait", waitsFor: "a primary before updating the agents" };
  const isOthersTurn = next.name === members.leader.name && members.electable.length > 1;
  if (primary === "manual" && isOthersTurn)
    return { do: "wait", waitsFor: manualTurn(next.name), byPerson: true };
  if (members.mayPause(next)) return { do: "renew", instance: next };
  return { do: "wait", waitsFor: "enough healthy voters to update the agents safely" };
}

/**
 * Follows the plan that admission prints (api/plan/plan.ts). The leader's agent transfers leadership
 * automatically before it exits.
 */
function firstOf(old: readonly ObservedInstance[], { members }: RenewalInput): ObservedInstance | undefined {
  const by = (agentOf: (one: ObservedInstance) => "former" | "present") => ({
    members: members.all.map((one) => ({ ...memberOf(one), agent: agentOf(one) })),
  });
  const found = by((one) => (old.includes(one) ? "former" : "present"));
  const steps = planOf({ found, wanted: by(() => "present"), primary: members.leader?.name });
  return named(stepOf(steps, "renew")?.steps.map(({ name }) => name) ?? [], old)[0];
}

function runsAnother({ member, pod }: ObservedInstance, sha256: string | undefined): boolean {
  const own = member?.bundle?.sha256 ?? "";
  return sha256 !== undefined && own !== "" && own !== sha256 && pod?.terminating === false;
}

/** A bundle that one member rejected is not sent to any other. */
function refusal(old: readonly ObservedInstance[], { sent }: Trials): string | undefined {
  const tried = old.find(
    ({ pod, member }) => sent.has(pod?.uid ?? "") && member?.bundle?.refused !== undefined,
  );
  return (
    tried &&
    `a working agent release (${tried.name} rejected the update: ${tried.member?.bundle?.refused ?? ""})`
  );
}
