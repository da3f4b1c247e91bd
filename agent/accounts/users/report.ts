/** Builds the state of each declared resource for the controller. */
import type { AccountsReport, DeclaredObjectState } from "../../../api/wire/accountsReport";
import type { DesiredAccounts } from "../../../api/wire/users";
import type { DeclaredResourcePlan } from "./decide";

/**
 * `errorMessage` describes a statement that MySQL rejected. Returns undefined while the resource is still
 * being applied.
 */
export function buildDeclaredResourceState(
  { owner, changes, problem, shouldBeAbsent, hosts, hasPasswords }: DeclaredResourcePlan,
  { errorMessage, isLastPass }: { readonly errorMessage?: string; readonly isLastPass: boolean },
): DeclaredObjectState | undefined {
  const isDone = changes.length === 0;
  if (!isDone && errorMessage === undefined && !isLastPass) return undefined;
  const ineffective = isDone
    ? undefined
    : `These changes did not take effect in MySQL: ${changes.map(({ description }) => description).join("; ")}`;
  const reason = [errorMessage ?? ineffective, problem]
    .flatMap((one) => one ?? [])
    .join(" ")
    .slice(0, 1_000);
  const state = shouldBeAbsent && isDone ? "absent" : reason === "" ? "applied" : "refused";
  return {
    owner,
    state,
    ...(reason !== "" && { why: reason }),
    ...(hasPasswords === true && { hasPasswords }),
    ...(hosts && { hosts }),
  };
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
    const before = new Map(former[kind].map((one) => [one.owner, serialise(one)]));
    const kept = next[kind].filter((one) => before.get(one.owner) === serialise(one));
    const owners = new Set(kept.map(({ owner }) => owner));
    return report[kind].filter(({ owner, state }) => state !== "refused" && owners.has(owner));
  };
  return { users: same("users"), databases: same("databases") };
}

const serialise = (value: object = {}): string => JSON.stringify(value);
