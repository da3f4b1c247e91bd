/** Validates the name and ownership of a MySQL account. */
import { MySQLUserDefaults } from "../../api/generated/mysqluser";
import { accountName, type MySQLUser } from "../../api/kinds/mysqluser";
import { refuse, type Path, type Problem } from "../../api/kinds/problem";
import { isReservedAccount } from "../../api/kinds/reservedNames";
import type { Change } from "../common/admission";
import { validateOwner } from "../common/owner";
import type { UserFacts } from "./facts";

/** Rejects system accounts. The schema checks this first, and the controller repeats it through this rule. */
export function validateName({ next }: Change<MySQLUser, UserFacts>): Problem[] {
  const named: (readonly [Path, string])[] = [
    [["spec", "name"], accountName(next)],
    ...(next.spec.roles ?? []).map((role, i) => [["spec", "roles", i], role] as const),
  ];
  return named
    .filter(([, name]) => isReservedAccount(name))
    .map(([path, got]) =>
      refuse(path, "the name is reserved", { got, remedy: "Avoid root, mysql.* and porpoise*." }),
    );
}

/** Only one MySQLUser may manage each combination of name and host. */
export function validateUserOwner({ next, previous, facts }: Change<MySQLUser, UserFacts>): Problem[] {
  const { siblings = [] } = facts;
  return validateOwner({ next, ...(previous && { previous }), siblings, claims: accountsOf });
}

/** Returns true if this resource has created an account in MySQL. A rejected resource has not. */
export const isInMysql = ({ status }: MySQLUser): boolean => (status?.hosts ?? []).length > 0;

export const accountsOf = (user: MySQLUser): string[] =>
  (user.spec.hosts ?? MySQLUserDefaults.hosts).map((host) => `${accountName(user)}@${host}`);
