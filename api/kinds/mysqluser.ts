/** The MySQLUser resource. Its types are generated from crds/mysqluser.yaml. */
import type { MySQLUserSpec, MySQLUserStatus } from "../generated/mysqluser";
import type { PorpoiseResource } from "./object";

export type { MySQLUserSpec, MySQLUserStatus } from "../generated/mysqluser";

export const MYSQLUSER_KIND = "MySQLUser";

/** How long the previous password keeps working by default. */
export const DEFAULT_PASSWORD_OVERLAP = "24h";

export type MySQLUser = PorpoiseResource<typeof MYSQLUSER_KIND, MySQLUserSpec, MySQLUserStatus>;

export type MySQLUserGrant = NonNullable<MySQLUserSpec["grants"]>[number];

/**
 * Returns the grants without the notation of SHOW GRANTS: quoted names, lists with commas, and GRANT OPTION as a
 * privilege. Access rules and agents must see only the result (docs/adr/0116-advice-and-spellings.md).
 */
export const listGrants = ({ grants = [] }: Pick<MySQLUserSpec, "grants">): MySQLUserGrant[] =>
  grants.map((grant) => {
    const names = grant.privileges?.flatMap((list) => list.split(/ *, */));
    const privileges = names?.filter((name) => !/^grant[ _]+option[ _]*$/i.test(name));
    return {
      ...grant,
      scope: grant.scope.replaceAll("`", ""),
      ...(privileges && { privileges }),
      ...(privileges?.length !== names?.length && { grantOption: true }),
    };
  });

export function getAccountName({ metadata, spec }: MySQLUser): string {
  return spec.name ?? metadata.name;
}
