/** Builds the state of each declared resource for the controller. */
import type { AccountsReport, DeclaredObjectState } from "../../../api/wire/accountsReport";
import type { DesiredAccounts } from "../../../api/wire/users";
import type { PlanFailure } from "./applyPlan";
import type { DeclaredResourcePlan } from "./resourcePlan";
import { listDesiredUsers } from "./detectDrift";
import { describeLockWait } from "./lockHolder";

interface PlanProgress {
  readonly failure: PlanFailure | undefined;
  /** No further attempt follows, so a remaining change has had no effect. */
  readonly isFinal: boolean;
  /** The cluster's name, for commands in messages. */
  readonly cluster?: string | undefined;
}

const FLAGS = ["hasPasswords", "isLocked", "hasEndedSessions"] as const;

/** Returns undefined while the resource is still being applied. */
export function buildDeclaredResourceState(
  plan: DeclaredResourcePlan,
  { failure, isFinal, cluster }: PlanProgress,
): DeclaredObjectState | undefined {
  const { owner, changes, shouldBeAbsent, hosts } = plan;
  const isDone = changes.length === 0;
  const blocked = failure?.blocked;
  if (!isDone && !isFinal && !blocked) return undefined;
  const refusals = listRefusals(plan, failure);
  const waits = blocked ? [describeLockWait(blocked.description, blocked.holder, cluster)] : [];
  const why = [...refusals, ...waits].join(" ").slice(0, 1_000);
  const waitingGrants = [...new Set(failure?.waitingGrants.map(({ text }) => text))];
  const progress = refusals.length > 0 ? "refused" : blocked ? "blocked" : "applied";
  return {
    owner,
    state: shouldBeAbsent && isDone ? "absent" : progress,
    ...(why !== "" && { why }),
    ...Object.fromEntries(FLAGS.filter((flag) => plan[flag]).map((flag) => [flag, true])),
    ...(hosts && { hosts }),
    ...(waitingGrants.length > 0 && { waitingGrants }),
  };
}

function listRefusals(
  { changes, problem }: DeclaredResourcePlan,
  failure: PlanFailure | undefined,
): string[] {
  const ineffective =
    changes.length === 0 || failure
      ? undefined
      : `These changes did not take effect in MySQL: ${changes.map(({ description }) => description).join("; ")}`;
  return [failure?.rejection ?? ineffective, problem].flatMap((one) => one ?? []);
}

/**
 * Returns the reported states that remain valid for the next declaration. Applying hundreds of resources
 * changes the declaration every second, and without this none would be reported as ready until the last had
 * arrived.
 */
export function retainUnchangedResourceStates(
  report: AccountsReport,
  former: DesiredAccounts | undefined,
  next: DesiredAccounts,
): Pick<AccountsReport, "users" | "databases"> {
  if (former === undefined || serialise(former.policy) !== serialise(next.policy))
    return { users: [], databases: [] };
  const same = (kind: "users" | "databases"): DeclaredObjectState[] => {
    const list = (document: DesiredAccounts) =>
      kind === "users" ? listDesiredUsers(document) : document.databases;
    const before = new Map(list(former).map((one) => [one.owner, serialise(one)]));
    const kept = list(next).filter((one) => before.get(one.owner) === serialise(one));
    const owners = new Set(kept.map(({ owner }) => owner));
    return report[kind].filter(({ owner, state }) => state !== "refused" && owners.has(owner));
  };
  return { users: same("users"), databases: same("databases") };
}

const serialise = (value: object = {}): string => JSON.stringify(value);
