/** Builds the state of each declared resource for the controller. */
import type { AccountsReport, DeclaredState } from "../../api/wire/accountsReport";
import type { WantedAccounts } from "../../api/wire/users";
import type { Decision } from "./decide";

/**
 * `failed` describes a statement that MySQL rejected. Returns undefined while the resource is still being
 * applied.
 */
export function stateOf(
  { owner, changes, why, isAbsent, hosts, hasPasswords }: Decision,
  { failed, isLast }: { readonly failed?: string; readonly isLast: boolean },
): DeclaredState | undefined {
  const isDone = changes.length === 0;
  if (!isDone && failed === undefined && !isLast) return undefined;
  const unkept = isDone
    ? undefined
    : `These changes did not take effect in MySQL: ${changes.map(({ what }) => what).join("; ")}`;
  const reason = [failed ?? unkept, why]
    .flatMap((one) => one ?? [])
    .join(" ")
    .slice(0, 1_000);
  const state = isAbsent && isDone ? "absent" : reason === "" ? "applied" : "refused";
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
export function stillTrue(
  report: AccountsReport,
  former: WantedAccounts | undefined,
  next: WantedAccounts,
): Pick<AccountsReport, "users" | "databases"> {
  if (former === undefined || textOf(former.policy) !== textOf(next.policy))
    return { users: [], databases: [] };
  const same = (kind: "users" | "databases"): DeclaredState[] => {
    const before = new Map(former[kind].map((one) => [one.owner, textOf(one)]));
    const kept = next[kind].filter((one) => before.get(one.owner) === textOf(one));
    const owners = new Set(kept.map(({ owner }) => owner));
    return report[kind].filter(({ owner, state }) => state !== "refused" && owners.has(owner));
  };
  return { users: same("users"), databases: same("databases") };
}

const textOf = (value: object = {}): string => JSON.stringify(value);
