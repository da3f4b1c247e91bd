/** Decides how each declared user reads the binary log, and which address its Secret names (docs/adr/0151). Pure. */
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { getAccountName, listGrants } from "../../../api/kinds/mysqluser";
import { resourceNames } from "../../../api/kinds/names";
import { listResourceLimits, STREAM_PRIVILEGE } from "../../../api/mysql/binlogAccount";
import { GLOBAL_SCOPE } from "../../../api/mysql/scopes";
import { hasAdminPreset, hasOnlyReadPrivileges, mayReadBinlog } from "../../../api/plan/privileges";
import { canRunBinlogGateway, getServiceMysqlPort, restrictsBinlogClients } from "../../../api/plan/services";
import { MAX_BINLOG_ACCOUNTS } from "../../../api/wire/binlogAccounts";
import type { DesiredUser } from "../../../api/wire/users";
import type { UserResource } from "./resources";

/** `users` are all declared users of the cluster. Returns the function that completes each of them. */
export function createBinlogAccessResolver(
  users: readonly DesiredUser[],
  { spec, isReplicated }: { readonly spec: MySQLCluster["spec"]; readonly isReplicated: boolean },
): (user: DesiredUser) => DesiredUser {
  const hasGateway = canRunBinlogGateway(spec);
  const heirs = hasGateway ? listRoleHeirs(users) : new Set<DesiredUser>();
  // The members cannot see the consumers of a replica cluster, which has the same accounts.
  const byDefault = isReplicated ? "keep" : "keepWhileUsed";
  return (declared) => {
    const { binlogAccess = byDefault, ...user } = declared;
    const inherited = heirs.has(declared) ? [{ scope: GLOBAL_SCOPE, privileges: [STREAM_PRIVILEGE] }] : [];
    const grants = [...user.grants, ...inherited];
    const isRestricted = mayReadBinlog(grants)
      ? hasGateway
      : hasAdminPreset(grants) && restrictsBinlogClients(spec);
    return isRestricted ? { ...user, grants, binlogAccess } : user;
  };
}

/** A declared role no longer passes the privilege on in MySQL, so the users that have the role get their own. */
function listRoleHeirs(users: readonly DesiredUser[]): ReadonlySet<DesiredUser> {
  const withRoles = users.filter(({ roles }) => roles.length > 0);
  const heirs = new Set<DesiredUser>();
  if (withRoles.length === 0) return heirs;
  const isRole = ({ present, hosts }: DesiredUser): boolean => present && hosts.includes("%");
  // A set also iterates over the items that are added meanwhile.
  const readers = new Set(users.filter((one) => isRole(one) && mayReadBinlog(one.grants)));
  for (const { name } of readers)
    for (const heir of withRoles.filter(({ roles }) => roles.includes(name))) {
      heirs.add(heir);
      if (isRole(heir)) readers.add(heir);
    }
  return heirs;
}

export interface BinlogAddress {
  readonly host: string;
  readonly port: number;
  /**
   * Whether this also replaces the Secret's `host` and `port`. With `unlessDirect`, a Secret that names the primary
   * is left as it is, because a consumer that restarts may depend on direct access.
   */
  readonly replacesHost: "always" | "unlessDirect" | "never";
}

/** Returns undefined unless the user streams through the gateway. */
export function findBinlogAddress(
  user: UserResource,
  cluster: MySQLCluster | undefined,
  clusterDomain: string,
): BinlogAddress | undefined {
  if (!cluster || !usesGateway(user, cluster)) return undefined;
  const { metadata, spec } = cluster;
  const { binlogAccess, roles = [] } = user.spec;
  const isConsumer = roles.length === 0 && hasOnlyReadPrivileges(listGrants(user.spec));
  const isMoved = binlogAccess === "gateway" || !mayStreamDirectly(getAccountName(user), cluster);
  return {
    host: `${resourceNames.binlog(metadata.name)}.${metadata.namespace}.svc.${clusterDomain}`,
    port: getServiceMysqlPort(spec.services?.binlog),
    replacesHost: !isConsumer ? "never" : isMoved ? "always" : "unlessDirect",
  };
}

function usesGateway(user: UserResource, { spec, status }: MySQLCluster): boolean {
  const { binlogAccess, require, roles = [], limits } = user.spec;
  if (listResourceLimits(limits).length > 0) return false;
  if (binlogAccess === "direct" || require === "x509" || !canRunBinlogGateway(spec)) return false;
  const inherits = roles.length > 0 && status?.binlogAccounts?.gateway?.includes(getAccountName(user));
  return inherits === true || mayReadBinlog(listGrants(user.spec));
}

function mayStreamDirectly(name: string, { status }: MySQLCluster): boolean {
  const { direct } = status?.binlogAccounts ?? {};
  return !direct || direct.length >= MAX_BINLOG_ACCOUNTS || direct.some(({ user }) => user === name);
}

/** Returns the address for `host`, `port` and the connection strings, if that is the gateway's. */
export function selectGatewayAsHost(
  address: BinlogAddress | undefined,
  storedHost: string,
): Pick<BinlogAddress, "host" | "port"> | undefined {
  if (!address || address.replacesHost === "never") return undefined;
  const { host, port, replacesHost } = address;
  return replacesHost === "always" || ["", host].includes(storedHost) ? { host, port } : undefined;
}
