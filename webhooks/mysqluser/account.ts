import { MySQLUserDefaults } from "../../api/generated/mysqluser";
import { findAccessDenial } from "../../api/kinds/access";
import { getAccountName, listGrants, type MySQLUser } from "../../api/kinds/mysqluser";
import type { KubernetesMetadata } from "../../api/kinds/metadata";
import { belongsToCluster } from "../../api/kinds/nameConflict";
import { resourceNames } from "../../api/kinds/names";
import { createAdvice, rejectField, type FieldPath, type ValidationProblem } from "../../api/kinds/problem";
import { isReservedAccount } from "../../api/kinds/reservedNames";
import { isLocalHost, restrictsRemoteHosts } from "../../api/mysql/accountHosts";
import { listResourceLimits } from "../../api/mysql/binlogAccount";
import { mayReadBinlog } from "../../api/plan/privileges";
import { canRunBinlogGateway } from "../../api/plan/services";
import type { AdmissionChange } from "../common/admission";
import { validateSingleOwner } from "../common/owner";
import type { AdmissionReader } from "../common/reader";
import type { UserAdmissionFacts } from "./facts";

/** Rejects system accounts. The schema checks this first, and the controller repeats it through this rule. */
export function rejectReservedAccountNames({
  next,
}: AdmissionChange<MySQLUser, UserAdmissionFacts>): ValidationProblem[] {
  const named: (readonly [FieldPath, string])[] = [
    [["spec", "name"], getAccountName(next)],
    ...(next.spec.roles ?? []).map((role, i) => [["spec", "roles", i], role] as const),
  ];
  return named
    .filter(([, name]) => isReservedAccount(name))
    .map(([path, got]) =>
      rejectField(path, "the name is reserved", { got, remedy: "Avoid root, mysql.* and porpoise*." }),
    );
}

/**
 * Only one MySQLUser may manage each combination of name and host. Accounts with the same name share their
 * database privileges, so a tenant's name must also differ from those in all other namespaces.
 */
export function validateAccountOwnership({
  next,
  previous,
  facts,
}: AdmissionChange<MySQLUser, UserAdmissionFacts>): ValidationProblem[] {
  const { siblings = [], cluster } = facts;
  const change = { next, ...(previous && { previous }) };
  const conflicts = validateSingleOwner({ ...change, siblings, listClaims: listUserAccounts });
  if (conflicts.length > 0 || !cluster) return conflicts;
  const isTenant = (user: MySQLUser): boolean => findAccessDenial(user, "grantRole", cluster) !== undefined;
  return validateSingleOwner({
    ...change,
    siblings: siblings.filter(
      (one) => one.metadata.namespace !== next.metadata.namespace && (isTenant(one) || isTenant(next)),
    ),
    listClaims: (user) => [`the user name ${getAccountName(user)}`],
    remedy: "Choose another name.",
  });
}

/** A proxy pod can get any address of the pod network, so admission cannot tell which hosts would match it. */
export const needsClientAddresses = ({ spec }: Pick<MySQLUser, "spec">): boolean =>
  spec.ensure !== "absent" &&
  spec.locked !== true &&
  restrictsRemoteHosts(spec.hosts ?? MySQLUserDefaults.hosts);

export function rejectHostsBehindProxy(
  user: MySQLUser,
  cluster: UserAdmissionFacts["cluster"],
): ValidationProblem[] {
  if ((cluster?.spec?.proxy?.type ?? "none") === "none" || !needsClientAddresses(user)) return [];
  return [
    rejectField(
      ["spec", "hosts"],
      "cannot be enforced, because the cluster's proxy hides the clients' addresses",
      {
        got: user.spec.hosts?.join(", "),
        remedy: "Remove hosts and set the cluster's networkPolicy.clients, or remove the proxy.",
      },
    ),
  ];
}

const usesGateway = (spec: MySQLUser["spec"], cluster: UserAdmissionFacts["cluster"]): boolean =>
  spec.binlogAccess !== "direct" &&
  cluster?.spec !== undefined &&
  canRunBinlogGateway(cluster.spec) &&
  mayReadBinlog(listGrants(spec));

export async function readTakenGatewayService(
  { spec }: MySQLUser,
  cluster: UserAdmissionFacts["cluster"],
  reader: AdmissionReader,
): Promise<string | undefined> {
  if (!cluster || !usesGateway(spec, cluster)) return undefined;
  const { name, namespace } = cluster.metadata;
  const service = resourceNames.binlog(name);
  const found = await reader.get<{ readonly metadata: KubernetesMetadata }>("Service", namespace, service);
  return found && !belongsToCluster(found.metadata, cluster.metadata) ? service : undefined;
}

export function rejectTakenGatewayService(
  { spec }: MySQLUser,
  { cluster, takenService }: UserAdmissionFacts,
): ValidationProblem[] {
  if (takenService === undefined || spec.ensure === "absent" || !usesGateway(spec, cluster)) return [];
  return [
    rejectField(["spec", "grants"], "need the binlog Service, whose name belongs to something else", {
      got: takenService,
      remedy: "Delete that Service, or set binlogAccess: direct.",
    }),
  ];
}

/** MySQL checks the client's own login, and the gateway does not have the key of the client's certificate. */
export function rejectCertificateBehindGateway(
  { spec }: MySQLUser,
  cluster: UserAdmissionFacts["cluster"],
): ValidationProblem[] {
  if (spec.require !== "x509" || !usesGateway(spec, cluster)) return [];
  return [
    rejectField(["spec", "require"], "the binlog Service cannot forward client certificates", {
      got: "x509",
      remedy: "Set require: ssl, or binlogAccess: direct.",
    }),
  ];
}

export function rejectLimitsBehindGateway(
  { spec }: MySQLUser,
  cluster: UserAdmissionFacts["cluster"],
): ValidationProblem[] {
  if (spec.ensure === "absent" || !usesGateway(spec, cluster)) return [];
  return listResourceLimits(spec.limits).map((name) =>
    rejectField(
      ["spec", "limits", name],
      "MySQL would count sessions through the binlog Service separately",
      {
        got: spec.limits?.[name],
        remedy: "Remove the limit, or set binlogAccess: direct.",
      },
    ),
  );
}

/** Advice on settings that lock out the application, or that seem to lock it out and do not. */
export function warnUnintendedAccess({ spec }: MySQLUser): ValidationProblem[] {
  const { hosts = MySQLUserDefaults.hosts, limits = {} } = spec;
  const advice = [
    hosts.every(isLocalHost) &&
      createAdvice(
        ["spec", "hosts"],
        "this account can log in only from inside the MySQL pods. For an application, add % or its network to hosts.",
      ),
    spec.require === "x509" &&
      spec.clientCertificate !== true &&
      createAdvice(
        ["spec", "require"],
        "with require x509, logins fail without a certificate from the cluster's CA. Set clientCertificate: true.",
      ),
    limits.connections === 0 &&
      createAdvice(
        ["spec", "limits", "connections"],
        "limits.connections 0 means unlimited. To block logins, set locked: true.",
      ),
  ];
  return advice.filter((one) => one !== false);
}

/** Returns true if this resource has created an account in MySQL. A rejected resource has not. */
export const hasCreatedAccount = ({ status }: MySQLUser): boolean => (status?.hosts ?? []).length > 0;

export const listUserAccounts = (user: MySQLUser): string[] =>
  (user.spec.hosts ?? MySQLUserDefaults.hosts).map((host) => `${getAccountName(user)}@${host}`);
